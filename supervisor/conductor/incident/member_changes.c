#include "supervisor/conductor/incident/member_changes.h"

#include "shared/shm/page_members.h"

#include <stdio.h>
#include <string.h>

void member_changes_note_request(struct member_changes *m, uint64_t version, const char *by)
{
    /* A second request that finds the change made has not caused it. */
    if (version == m->asked_version)
        return;
    m->asked_version = version;
    snprintf(m->asker, sizeof m->asker, "%s", by);
}

static bool is_member(const struct page_consensus *view, const char *id)
{
    FOR_EACH_PAGE_SERVER (s, view)
        if (strcmp(s->id, id) == 0)
            return true;
    return false;
}

static const struct known_member *find_known(const struct member_changes *m, const char *id)
{
    for (unsigned i = 0; i < m->count; i++)
        if (strcmp(m->members[i].id, id) == 0)
            return &m->members[i];
    return NULL;
}

static void add_clause(char text[TEXT_SIZE], const char *id, const char *what, const char *rest)
{
    const size_t len = strlen(text);
    snprintf(text + len, TEXT_SIZE - len, "%s%s %s%s", len > 0 ? ", and " : "", id, what, rest);
}

static void describe(const struct member_changes *m, const struct page_consensus *view, char ret[TEXT_SIZE])
{
    ret[0] = '\0';
    for (unsigned i = 0; i < m->count; i++)
        if (!is_member(view, m->members[i].id))
            add_clause(ret, m->members[i].id, "was removed", "");
    FOR_EACH_PAGE_SERVER (s, view) {
        const struct known_member *known = find_known(m, s->id);
        const bool is_voter = s->suffrage == SUFFRAGE_VOTER;
        if (known == NULL)
            add_clause(ret, s->id, "was added ", is_voter ? "as a voter" : "without a vote");
        else if (known->is_voter != is_voter)
            add_clause(ret, s->id, is_voter ? "became a voter" : "lost its vote", "");
        else if (strcmp(known->addr, s->addr) != 0)
            add_clause(ret, s->id, "moved to ", s->addr);
    }
}

static void remember(struct member_changes *m, const struct page_consensus *view)
{
    m->count = 0;
    FOR_EACH_PAGE_SERVER (s, view) {
        struct known_member *known = &m->members[m->count++];
        memcpy(known->id, s->id, sizeof known->id);
        memcpy(known->addr, s->addr, sizeof known->addr);
        known->is_voter = s->suffrage == SUFFRAGE_VOTER;
    }
    m->version = view->membership_version;
    m->changed_ns = 0;
}

bool member_changes_observe(struct member_changes *m, const struct page_consensus *view, const char *self_id,
                            uint64_t now_ns, struct member_change *ret)
{
    if (view->membership_version == m->version) {
        m->changed_ns = 0;
        if (view->leader_id[0] != '\0')
            memcpy(m->leader_id, view->leader_id, sizeof m->leader_id);
        return false;
    }
    if (m->changed_ns == 0)
        m->changed_ns = now_ns;
    const bool has_asker = m->asked_version == view->membership_version;
    const bool is_leader = strcmp(m->leader_id, self_id) == 0 || strcmp(view->leader_id, self_id) == 0;
    const bool has_lost_leader = m->leader_id[0] != '\0' && !is_member(view, m->leader_id);
    const bool is_ours = m->count > 0 && view->server_count > 0 && (is_leader || has_lost_leader);
    ret->age_ms = (now_ns - m->changed_ns) / MS_NS;
    if (is_ours && is_leader && !has_asker && ret->age_ms < LIMIT_UNREACHABLE_MS)
        return false;
    ret->by = has_asker ? m->asker : "";
    describe(m, view, ret->text);
    remember(m, view);
    return is_ours && ret->text[0] != '\0';
}
