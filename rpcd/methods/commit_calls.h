/* The commit path in rpcd: conductor_commitUnsafePayload (JSON) and POST /commit-unsafe-payload (SSZ).
 *
 * op-node gossips a block only after this call succeeds. rpcd reports success only when consensus does, so nothing here
 * decides whether a block is committed. In particular, a stale view of leadership can only delay or fail a commit.
 *
 * rpcd decodes the payload once, into memory that it shares with consensus (decode_payload.h). The commit is then in
 * one of two states:
 *
 *   held  rpcd polls the shared page of consensus (commit_choose_action). It sends the commit if this node leads and
 *         has committed an entry of its term, and refuses it at once if another node leads. During an election, a
 *         leadership transfer or a restart of consensus, it waits for up to commit_hold_ms after the first byte.
 *   sent  rpcd waits for consensus. A transient error, such as a lost leadership or a closed channel, puts the commit
 *         back on hold. Sending it again is safe, because committing an already committed block succeeds.
 *
 * Holding hides short interruptions from op-node: if this node wins the election, the commit still succeeds.
 *
 * A commit fails if it has not succeeded within commit_timeout_ms of the request's first byte. If it was already sent,
 * it may still take effect, and consensus may still be reading its payload. The commit and its memory therefore outlive
 * the answer, until consensus replies, its channel closes, or another 60 s have passed.
 *
 * The error of a JSON commit may be delayed, because some clients gossip a block even if its commit fails
 * (refuse_commit.h). */
#ifndef OC_RPCD_METHODS_COMMIT_CALLS_H
#define OC_RPCD_METHODS_COMMIT_CALLS_H

#include "rpcd/rpc/calls.h"
#include "shared/shm/page_contents.h"

struct commits;

/* Creates the list of commits in progress, which borrows `app` for its lifetime. Returns NULL when out of memory. */
struct commits *commits_new(struct rpcd *app);

/* Serves a conductor_commitUnsafePayload request that has not been parsed as a whole. jsonrpc_peek_commit has only
 * guessed where `payload` ends, so if the payload turns out to be malformed, the whole request is parsed and served
 * again. */
void commit_try_fast_path(struct rpc_call *call, struct json_span payload);
/* Serves POST /commit-unsafe-payload, whose body is an SSZ envelope. */
void commit_binary(struct rpcd *app, struct http_request *req);
/* Counts and logs a commit that fails because of its encoding or size, without answering it. `req` may be NULL. */
void commit_note_unreadable(struct rpcd *app, const struct http_request *req, const char *reason);

/* Sends or refuses the commits that wait for a leader, if that is possible now, and fails overdue commits. A timer also
 * does this periodically. */
void commits_wake(struct commits *cs);
/* These return the number of held commits, which wait for a leader, and of sent commits, which wait for consensus. */
uint32_t commits_held_count(const struct commits *cs);
uint32_t commits_sent_count(const struct commits *cs);

/* What to do with a commit that rpcd has not yet sent to consensus: send it, keep holding it, or refuse it because
 * another node leads (OTHER) or because Raft has stopped on this node (STOPPED). */
enum commit_action { COMMIT_SEND, COMMIT_HOLD, COMMIT_REFUSE_OTHER, COMMIT_REFUSE_STOPPED };
/* Decides what to do with a commit that has not yet been sent to consensus, without side effects. `consensus` is the
 * shared page from status_read_leadership, or NULL if that page is stale. `has_channel` says whether the channel to
 * consensus is open. */
enum commit_action commit_choose_action(const struct page_consensus *consensus, bool has_channel, const char *self_id);

#endif
