/* Reads the shared pages of the other processes, without ever blocking. If the consensus page is older than
 * PAGE_STALE_MS, or consensus is down, this node counts as not leading. rpcd/methods/descriptions.toml describes the
 * fields of conductor_status. */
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
    struct page_reader *pages[ROLE_RELAY + 1]; /* Indexed by the owner's role. Use the functions below to read them. */
    bool is_consensus_down;                    /* The channel to consensus has closed, so its page counts as stale. */
    struct event_reader *events;               /* The event ring, or NULL until the supervisor has sent it. */
    struct commit_history commits;
    struct failed_commits failed_commits;
    uint64_t rpc_certificate_expires_s; /* In Unix time, or 0 if the RPC port has no TLS. */
};

/* Maps a shared page in place of its owner's previous one. Borrows fd. Returns 0, OC_EPROTO or -errno. */
int status_set_page(struct status *s, const struct msg_page *page, int fd);
/* Records that the consensus process with this incarnation has answered on a new channel. If the mapped page belongs to
 * that process, the page is trusted again. */
void status_note_consensus_alive(struct status *s, uint32_t incarnation);
/* Maps the event ring. Borrows fd. Returns 0 or -errno. */
int status_set_events(struct status *s, int fd);

/* This and the next four functions copy a shared page. They return false and zero *ret if the page is missing or,
 * unless noted, stale. */
bool status_read_consensus(const struct status *s, struct page_consensus *ret);
/* Copies only the leadership fields of the consensus page, which are those before `commit_index`. */
bool status_read_leadership(const struct status *s, struct page_consensus *ret);
/* Copies the consensus page even if it is stale. Use this only for facts on which no decision depends. */
bool status_read_consensus_any_age(const struct status *s, struct page_consensus *ret);
bool status_read_health(const struct status *s, struct page_health *ret);
/* The supervisor's page never counts as stale, because rpcd exits when the supervisor dies. */
bool status_read_supervisor(const struct status *s, struct page_supervisor *ret);
/* Copies the relay's page even if it is stale. If the relay is not running, the copy shows no source connection and no
 * clients. */
void status_read_relay(const struct status *s, const struct page_supervisor *supervisor, struct page_relay *ret);
/* Returns the halt state that consensus published last, however long ago, because a halt does not end when that process
 * hangs or restarts. Returns NULL if consensus has not read its log yet. */
const struct halt *status_read_halt(const struct status *s);
/* Returns whether this conductor is configured to run the child process. The relay and a managed op-node are
 * optional. */
bool status_has_child(const struct page_supervisor *supervisor, unsigned child);

/* Reads the CPU and memory usage that a process publishes on its page. Returns false if there is no page of that
 * incarnation, where 0 matches any. */
bool status_read_usage(const struct status *s, enum proc_role owner, uint32_t incarnation, struct process_usage *ret);

/* status_leading_term returns the term in which this node leads with a lease, STATUS_OVERRIDDEN during a leader
 * override, or 0. A page cannot be read while its owner is suspended in the middle of a write. In that case the result
 * is `previous`, until the page becomes stale. */
#define STATUS_OVERRIDDEN UINT64_MAX
uint64_t status_leading_term(const struct status *s, uint64_t previous);
/* Returns the result of conductor_leader, which is true for a leader with a lease and during a leader override.
 *
 * An op-node that is stopped before it has built its first block calls conductor_leader once. If the result is true, it
 * waits for that block without a deadline, even after SIGTERM. The result is therefore always false in two cases:
 *
 * - op-conductor has begun to shut down, so that no process may be left to commit the block.
 * - The conductor is stopping a sequencer that is not on the consensus head, whose commit would be refused.
 *
 * Without an override, the result is also false whenever another node may already lead: after this node was suspended,
 * and once a transfer target has been told to campaign. */
bool status_answers_leader(const struct status *s);
/* Returns the result of conductor_active. That method is the only way for tools written for the Go op-conductor to see
 * an ordered halt. The result is therefore also false just after a start, while `halt` is still NULL (unknown). */
bool status_is_active(const struct page_supervisor *supervisor, const struct halt *halt);

/* Writes the result of conductor_status. */
void status_put_json(const struct status *s, struct text *out);
/* Writes the result of conductor_clusterMembership. Returns false if the membership is unknown because consensus has
 * not started. */
bool status_put_membership(const struct status *s, struct text *out);
/* Writes a block ID as {"number":…,"hash":…}. */
void status_put_block(struct text *out, const struct block_id *b);
const char *status_child_name(unsigned child);

#endif
