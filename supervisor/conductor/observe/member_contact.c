#include "supervisor/conductor/observe/member_contact.h"

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <string.h>

void contacts_note_suspension(struct contacts *contacts, uint64_t passed_ns)
{
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++)
        contacts->of[i].last_contact_ns += passed_ns;
}

static bool check_member(struct member_contact *m, const struct page_server *s, uint64_t now_ns,
                         struct contact_change *ret)
{
    uint64_t age_ns = min_u64(s->contact_age_ms, now_ns / MS_NS) * MS_NS;
    /* The silence of a new member counts from now, so that it is not immediately reported as unreachable. */
    if (strcmp(m->id, s->id) != 0) {
        *m = (struct member_contact){.last_contact_ns = now_ns};
        memcpy(m->id, s->id, sizeof m->id);
    }
    *ret = (struct contact_change){s, age_ns > LIMIT_UNREACHABLE_MS * MS_NS, now_ns - m->last_contact_ns};
    const bool was_unreachable = m->is_unreachable;
    if (ret->is_unreachable) {
        if (ret->silence_ns > LIMIT_UNREACHABLE_MS * MS_NS)
            m->is_unreachable = true;
    } else {
        m->is_unreachable = false;
        m->last_contact_ns = now_ns - age_ns;
    }
    return m->is_unreachable != was_unreachable;
}

/* Finds the members whose reachability has changed. Only the time since a member's last message counts, because the
 * connection to a hung or partitioned member may stay open. */
unsigned contacts_check(struct contacts *contacts, const struct known_cluster *k, uint64_t now_ns,
                        struct contact_change ret[CLUSTER_SERVERS_MAX])
{
    unsigned count = 0;
    /* While the consensus worker is down, no message can arrive, so that time does not count as silence. */
    if (!k->view_valid || !k->is_up) {
        for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++)
            if (!contacts->of[i].is_unreachable)
                contacts->of[i].last_contact_ns = now_ns;
        return 0;
    }
    for (const struct page_server *s = k->view.servers; s < k->view.servers + k->view.server_count; s++)
        if (strcmp(s->id, k->self_id) != 0 && check_member(&contacts->of[s - k->view.servers], s, now_ns, &ret[count]))
            count++;
    return count;
}
