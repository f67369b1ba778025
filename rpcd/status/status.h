/* Reads the shared pages of the other processes. These functions never block. A page that is older than PAGE_STALE_MS,
 * or whose owner is down, reads as "not leader".
 * rpcd/methods/descriptions.toml describes the fields of conductor_status. */
#ifndef OC_RPCD_STATUS_STATUS_H
#define OC_RPCD_STATUS_STATUS_H

#include "rpcd/status/commit_history.h"
#include "rpcd/status/failed_commits.h"
#include "rpcd/status/text_buffer.h"
#include "shared/config/worker_config.h"
#include "shared/events/event_ring.h"
#include "shared/shm/page.h"
#include "shared/shm/page_contents.h"

#include <stdbool.h>
#include <stdint.h>

struct status {
    const struct config_common *config;
    struct page_reader *pages[ROLE_RELAY + 1]; /* by owner; to be read with the functions below */
    bool is_consensus_down;                    /* its channel has ended, so its page counts as stale */
    struct event_reader *events;               /* NULL until the supervisor has sent it */
    struct commit_history commits;
    struct failed_commits failed_commits;
    uint64_t rpc_certificate_expires_s; /* Unix time; 0: no TLS on the RPC port */
};

/* Maps a shared page in place of its owner's previous one. Borrows fd. Returns 0, OC_EPROTO or -errno. */
int status_set_page(struct status *s, const struct msg_page *page, int fd);
/* That process of consensus answers on a new channel, so its page counts again. */
void status_note_consensus_alive(struct status *s, uint32_t incarnation);
/* Maps the event ring. Borrows fd. Returns 0 or -errno. */
int status_set_events(struct status *s, int fd);

/* These functions return false and zero *ret if the page is missing or stale. */
bool status_read_consensus(const struct status *s, struct page_consensus *ret);
/* Reads only the first fields, up to `transferring`. */
bool status_read_leadership(const struct status *s, struct page_consensus *ret);
/* Accepts a stale page. For facts that no decision depends on. */
bool status_read_consensus_any_age(const struct status *s, struct page_consensus *ret);
bool status_read_health(const struct status *s, struct page_health *ret);
/* This page is never stale, because rpcd exits when the supervisor dies. */
bool status_read_supervisor(const struct status *s, struct page_supervisor *ret);
/* Accepts a stale page. A relay that does not run has no source and no clients. */
void status_read_relay(const struct status *s, const struct page_supervisor *supervisor, struct page_relay *ret);
/* The halt that consensus published last, however long ago: a halt does not end because that process hangs or restarts.
 * NULL: consensus has not read its log yet. */
const struct halt *status_read_halt(const struct status *s);
/* Whether this conductor is set up to run that process. */
bool status_has_child(const struct page_supervisor *supervisor, unsigned child);

/* Returns false if there is no page of that incarnation (0: any). */
bool status_read_usage(const struct status *s, enum proc_role owner, uint32_t incarnation, struct process_usage *ret);

/* The term in which this node leads with a lease, STATUS_OVERRIDDEN, or 0. A page cannot be read while its owner
 * is held up in the middle of a write. The answer is then `previous`, until the page is stale. */
#define STATUS_OVERRIDDEN UINT64_MAX
uint64_t status_leading_term(const struct status *s, uint64_t previous);
/* What conductor_leader answers. It is false from the moment that op-conductor begins to shut down. An op-node that
 * stops before it has built its first block asks this once. If it leads, it waits for that block without a deadline,
 * even after SIGTERM, and nobody may be left to commit it. It is also false while the conductor stops a sequencer that
 * is not on the consensus head: that op-node would wait for a commit that is refused. And it is false whenever another
 * node may lead already: after a standstill, and once the target of a transfer was told to stand. */
bool status_answers_leader(const struct status *s);
/* What conductor_active answers. It is the only way in which tools for the Go op-conductor can see an ordered halt. So
 * it is also false just after a start, while `halt` is NULL. */
bool status_is_active(const struct page_supervisor *supervisor, const struct halt *halt);

/* The JSON of conductor_status. */
void status_put_json(const struct status *s, struct text *out);
/* The JSON of conductor_clusterMembership. Returns false if it is unknown, because consensus has not started. */
bool status_put_membership(const struct status *s, struct text *out);
/* Writes {"number":…,"hash":…}. */
void status_put_block(struct text *out, const struct block_id *b);
const char *status_child_name(unsigned child);

#endif
