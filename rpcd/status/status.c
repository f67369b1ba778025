#include "rpcd/status/status.h"

#include "rpcd/commit/leader_answer.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/time_limits.h"

#include <errno.h>
#include <stddef.h>
#include <string.h>

int status_set_page(struct status *s, const struct msg_page *page, int fd)
{
    static const size_t bytes[] = {[ROLE_SUPERVISOR] = sizeof(struct page_supervisor),
                                   [ROLE_CONSENSUS] = sizeof(struct page_consensus),
                                   [ROLE_HEALTHD] = sizeof(struct page_health),
                                   [ROLE_RELAY] = sizeof(struct page_relay)};
    uint32_t owner = page->owner_role;
    if (owner >= sizeof bytes / sizeof bytes[0] || bytes[owner] == 0)
        return OC_EPROTO;
    struct page_reader *reader = page_open(fd, (enum proc_role)owner, bytes[owner]);
    if (reader == NULL)
        return -errno;
    /* Before the old consensus page is closed, let status_read_halt and status_read_shadow cache its state, because the
     * new page stays empty until the restarted consensus process has read its log. */
    if (owner == ROLE_CONSENSUS) {
        (void)status_read_halt(s);
        (void)status_read_shadow(s);
    }
    page_close(s->pages[owner]);
    s->pages[owner] = reader;
    if (owner == ROLE_CONSENSUS)
        s->is_consensus_down = false;
    return 0;
}

void status_note_consensus_alive(struct status *s, uint32_t incarnation)
{
    const struct page_reader *page = s->pages[ROLE_CONSENSUS];
    if (page != NULL && page_incarnation(page) == incarnation)
        s->is_consensus_down = false;
}

int status_map_events(struct event_reader **ring, int fd)
{
    struct event_reader *events = event_reader_open(fd);
    if (events == NULL)
        return -errno;
    event_reader_close(*ring);
    *ring = events;
    return 0;
}

static bool is_fresh(const struct page_reader *page, uint64_t stale_ms)
{
    return page != NULL && page_age_ms(page, clock_mono_ns()) <= stale_ms;
}

static bool read_page(const struct page_reader *page, void *ret, size_t bytes)
{
    if (page != NULL && page_read(page, ret, bytes) == 0)
        return true;
    memset(ret, 0, bytes);
    return false;
}

#define END(text) ((text)[sizeof(text) - 1] = '\0')

static const struct page_reader *fresh_consensus(const struct status *s)
{
    const struct page_reader *page = s->pages[ROLE_CONSENSUS];
    return !s->is_consensus_down && is_fresh(page, PAGE_STALE_MS) ? page : NULL;
}

bool status_read_leadership(const struct status *s, struct page_consensus *ret)
{
    bool is_there = read_page(fresh_consensus(s), ret, offsetof(struct page_consensus, commit_index));
    END(ret->leader_id);
    END(ret->leader_addr);
    return is_there;
}

/* Copies the whole consensus page, and clears `leader_ready` in the copy if the leader lease has ended. A faulty
 * consensus process could write garbage to the page, so the strings are terminated and the member count is capped. */
static bool read_consensus(const struct page_reader *page, struct page_consensus *ret)
{
    bool is_there = read_page(page, ret, sizeof *ret);
    END(ret->leader_id);
    END(ret->leader_addr);
    END(ret->non_member_text);
    END(ret->halt.by);
    END(ret->halt.reason);
    END(ret->other_cluster.name);
    END(ret->outside_head.member);
    END(ret->cancelled_switch);
    ret->leader_ready = leader_answer_has_lease(ret, clock_mono_ms());
    if (ret->server_count > CLUSTER_SERVERS_MAX)
        ret->server_count = CLUSTER_SERVERS_MAX;
    for (uint64_t i = 0; i < ret->server_count; i++) {
        END(ret->servers[i].id);
        END(ret->servers[i].addr);
        END(ret->servers[i].version);
        END(ret->servers[i].report.batcher.assignment.holder);
        END(ret->servers[i].report.batcher.process.failure);
        client_outlook_sanitize(&ret->servers[i].report.outlook.clients);
        client_versions_sanitize(&ret->servers[i].report.versions);
    }
    return is_there;
}

bool status_read_consensus_any_age(const struct status *s, struct page_consensus *ret)
{
    return read_consensus(s->pages[ROLE_CONSENSUS], ret);
}

bool status_read_consensus(const struct status *s, struct page_consensus *ret)
{
    return read_consensus(fresh_consensus(s), ret);
}

const struct halt *status_read_halt(const struct status *s)
{
    static struct halt last_read;
    static bool is_known;
    struct page_consensus consensus;
    if (read_page(s->pages[ROLE_CONSENSUS], &consensus, offsetof(struct page_consensus, halt) + sizeof last_read)) {
        last_read = consensus.halt;
        END(last_read.by);
        END(last_read.reason);
        is_known = true;
    }
    return is_known ? &last_read : NULL;
}

bool status_withholds_blocks(const struct status *s)
{
    struct page_consensus consensus;
    return read_page(s->pages[ROLE_CONSENSUS], &consensus, offsetof(struct page_consensus, halt)) &&
           consensus.withholds_blocks != 0;
}

struct shadow_state status_read_shadow(const struct status *s)
{
    static struct shadow_state last_read;
    static bool is_known;
    struct page_consensus consensus;
    if (read_page(s->pages[ROLE_CONSENSUS], &consensus, offsetof(struct page_consensus, commit_index))) {
        last_read = consensus.shadow;
        is_known = true;
    }
    if (is_known)
        return last_read;
    return (struct shadow_state){.mode = s->shadow.is_configured ? SHADOW_STARTING : SHADOW_OFF};
}

bool status_read_health(const struct status *s, struct page_health *ret)
{
    const struct page_reader *page = s->pages[ROLE_HEALTHD];
    bool is_there = read_page(is_fresh(page, HEALTH_PAGE_STALE_MS) ? page : NULL, ret, sizeof *ret);
    END(ret->last.text);
    client_versions_sanitize(&ret->last.versions);
    return is_there;
}

bool status_read_supervisor(const struct status *s, struct page_supervisor *ret)
{
    return read_page(s->pages[ROLE_SUPERVISOR], ret, sizeof *ret);
}

/* Replaces the unprintable characters in a text from the relay's page by "?". These texts can quote a remote server,
 * and the source's URL becomes the label of a metric. */
static void make_printable(char text[TEXT_SIZE])
{
    text[TEXT_SIZE - 1] = '\0';
    for (; *text != '\0'; text++)
        if (*text < ' ' || *text > '~')
            *text = '?';
}

void status_read_relay(const struct status *s, const struct page_supervisor *supervisor, struct page_relay *ret)
{
    (void)read_page(s->pages[ROLE_RELAY], ret, sizeof *ret);
    make_printable(ret->source);
    make_printable(ret->source_error);
    if (supervisor->children[CHILD_RELAY].state != LIFE_RUNNING)
        ret->is_connected = ret->client_count = 0;
}

bool status_has_child(const struct page_supervisor *supervisor, unsigned child)
{
    if (child == CHILD_NODE)
        return supervisor->node_managed != 0;
    if (child == CHILD_RELAY)
        return supervisor->relay_port != 0;
    return true;
}

bool status_read_usage(const struct status *s, enum proc_role owner, uint32_t incarnation, struct process_usage *ret)
{
    const struct page_reader *page = s->pages[owner];
    if (page == NULL || (incarnation != 0 && page_incarnation(page) != incarnation))
        return false;
    page_read_usage(page, ret);
    return true;
}

static bool is_overridden(const struct status *s, bool if_unknown)
{
    struct page_supervisor supervisor;
    bool is_known = read_page(s->pages[ROLE_SUPERVISOR], &supervisor, offsetof(struct page_supervisor, leader));
    return is_known ? supervisor.overridden != 0 : if_unknown;
}

uint64_t status_leading_term(const struct status *s, uint64_t previous)
{
    struct page_consensus consensus;
    if (status_read_shadow(s).mode != SHADOW_OFF)
        return 0;
    if (is_overridden(s, previous == STATUS_OVERRIDDEN))
        return STATUS_OVERRIDDEN;
    if (!status_read_leadership(s, &consensus))
        return fresh_consensus(s) != NULL ? previous : 0;
    const uint64_t now_ms = clock_mono_ms();
    bool forwards =
        consensus.transferring == 0 && now_ms < consensus.lease_end_ms && now_ms >= consensus.relay_opens_ms;
    return consensus.leader_ready != 0 && forwards ? consensus.term : 0;
}

bool status_answers_leader(const struct status *s)
{
    struct page_consensus consensus;
    struct page_supervisor supervisor;
    bool is_known = read_page(s->pages[ROLE_SUPERVISOR], &supervisor, offsetof(struct page_supervisor, leader));
    bool is_current = status_read_leadership(s, &consensus);
    const struct shadow_state shadow = is_current ? consensus.shadow : status_read_shadow(s);
    const struct leader_facts facts = {.supervisor = is_known ? &supervisor : NULL,
                                       .consensus = is_current ? &consensus : NULL,
                                       .shadow = (enum shadow_mode)shadow.mode};
    return leader_answer_decide(&facts, clock_mono_ms());
}

bool status_is_active(const struct page_supervisor *supervisor, const struct halt *halt)
{
    return supervisor->paused == 0 && supervisor->stopped == 0 && halt != NULL && halt->kind == HALT_NONE;
}

uint64_t status_cluster_time_ms(const struct page_supervisor *p)
{
    return p->cluster_time_lead_ms != 0 ? clock_mono_ms() + (uint64_t)p->cluster_time_lead_ms : clock_wall_ms();
}

int64_t status_stall_ms(const struct page_supervisor *p)
{
    return p->is_stalled != 0 ? (int64_t)clock_mono_ms() - p->stalled_since_ms : 0;
}
