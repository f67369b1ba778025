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

/* rpcd's own part of shadow mode, which only shadow/ and the admission of requests write. */
struct shadow_status {
    bool is_configured; /* This node has --shadow.go-rpc. */
    struct shadow_report report;
    unsigned commits_in_flight;
    unsigned go_voters;    /* The number of voters in the Go cluster, or 0 if it is unknown. */
    uint64_t tokenless_ms; /* When a call without a valid token was last admitted, or 0. */
    char error[TEXT_SIZE]; /* The last failure of one of rpcd's own calls to the Go conductor, or "". */
};

struct status {
    const struct config_common *config;
    const char *runbook_base_url;              /* The value of --rpc.runbook-base-url. NULL means the same as "". */
    struct page_reader *pages[ROLE_RELAY + 1]; /* Indexed by the owner's role. Use the functions below to read them. */
    bool is_consensus_down;                    /* The channel to consensus has closed, so its page counts as stale. */
    struct event_reader *events;               /* The event ring, or NULL until the supervisor has sent it. */
    struct event_reader *history;              /* The same for the history. */
    struct event_reader *copies;               /* The same for the copies of the other members' histories. */
    struct commit_history commits;
    struct failed_commits failed_commits;
    struct shadow_status shadow;
    uint64_t rpc_certificate_expires_s; /* In Unix time, or 0 if the RPC port has no TLS. */
    uint64_t rpc_certificate_renewal_s; /* When that certificate is due for renewal, or 0. */
};

/* Maps a shared page in place of its owner's previous one. Borrows fd. Returns 0, OC_EPROTO or -errno. */
int status_set_page(struct status *s, const struct msg_page *page, int fd);
/* Records that consensus has answered on a new channel. `incarnation` identifies which start of that process answered.
 * If the mapped consensus page is from the same start, it no longer counts as stale because of the closed channel. */
void status_note_consensus_alive(struct status *s, uint32_t incarnation);
/* Maps a ring of events in place of *ring. Borrows fd. Returns 0 or -errno. */
int status_map_events(struct event_reader **ring, int fd);

/* status_read_consensus and the next four functions each copy a shared page to *ret. They return false and zero *ret if
 * the page is missing, or if it is stale and the function's comment does not say otherwise. */
bool status_read_consensus(const struct status *s, struct page_consensus *ret);
/* Copies only the leadership fields of the consensus page, which are those before `commit_index`. */
bool status_read_leadership(const struct status *s, struct page_consensus *ret);
/* Copies the shared page of consensus even if it is stale. Use this only for values on which no decision depends. */
bool status_read_consensus_any_age(const struct status *s, struct page_consensus *ret);
bool status_read_health(const struct status *s, struct page_health *ret);
/* Copies the supervisor's page. That page never counts as stale, because rpcd exits when the supervisor dies. */
bool status_read_supervisor(const struct status *s, struct page_supervisor *ret);
/* Copies the relay's page even if it is stale. If the relay is not running, the copy shows no source connection and no
 * clients. */
void status_read_relay(const struct status *s, const struct page_supervisor *supervisor, struct page_relay *ret);
/* Returns the halt state that consensus published last, however long ago, because a halt does not end when that process
 * hangs or restarts. Returns NULL if consensus has not read its log yet. */
const struct halt *status_read_halt(const struct status *s);
/* Returns whether that halt keeps the unsafe blocks from op-batcher. */
bool status_withholds_blocks(const struct status *s);
/* Returns the shadow state that consensus published last, however long ago. A node must keep forwarding while that
 * process restarts, which is safe because no takeover completes without it. Until consensus has read its log, a node
 * with --shadow.go-rpc holds commits. */
struct shadow_state status_read_shadow(const struct status *s);
/* Returns whether this conductor is configured to run the child process. The relay and a managed op-node are
 * optional. */
bool status_has_child(const struct page_supervisor *supervisor, unsigned child);

/* Reads the CPU and memory usage that the process `owner` publishes on its shared page. Returns false if there is no
 * page, or if `incarnation` is not 0 and the page is from another start of that process. */
bool status_read_usage(const struct status *s, enum proc_role owner, uint32_t incarnation, struct process_usage *ret);

/* status_leading_term returns the term in which this node leads with a lease, or STATUS_OVERRIDDEN during a leader
 * override. It returns 0 if this node does not lead, is shadowing, is transferring leadership, or has committed its
 * last block before a planned change of leader. A shared page cannot be read while its owner is suspended in the middle
 * of a write. The function then returns `previous`, the caller's last result, until the page becomes stale. */
#define STATUS_OVERRIDDEN UINT64_MAX
uint64_t status_leading_term(const struct status *s, uint64_t previous);
/* Returns the result of conductor_leader, which rpcd/commit/leader_answer.h defines. */
bool status_answers_leader(const struct status *s);
/* Returns the result of conductor_active, which is true unless this conductor is paused or stopped, or the chain is
 * halted. Tools written for the Go op-conductor can see a halt only through this method. The result is therefore also
 * false just after a start, while the halt state is unknown (`halt` is NULL). */
bool status_is_active(const struct page_supervisor *supervisor, const struct halt *halt);

/* Writes the result of conductor_status. */
void status_put_json(const struct status *s, struct text *out);
/* Writes the result of conductor_clusterMembership. Returns false if the membership is unknown because consensus has
 * not started. */
bool status_put_membership(const struct status *s, struct text *out);
/* Writes a block ID as {"number":…,"hash":…}. */
void status_put_block(struct text *out, const struct block_id *b);
const char *status_child_name(unsigned child);

/* Returns the time of a majority, or that of this machine while the supervisor does not know it. */
uint64_t status_cluster_time_ms(const struct page_supervisor *p);
/* Returns the time since the last block while the supervisor sees a stall, or else 0. */
int64_t status_stall_ms(const struct page_supervisor *p);

#endif
