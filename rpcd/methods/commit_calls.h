/* Commits of unsafe payloads. rpcd decodes the payload into the ring (or a memfd) and sends it to consensus.
 *
 * While the leader is unknown, changing or restarting, rpcd holds a commit for up to commit_hold_ms after its first
 * byte arrived. When another node leads, rpcd refuses the commit at once. Every commit is answered within
 * commit_timeout_ms of its first byte. The payload stays in the ring until consensus has answered or died, because
 * consensus may read it until then. */
#ifndef OC_RPCD_METHODS_COMMIT_CALLS_H
#define OC_RPCD_METHODS_COMMIT_CALLS_H

#include "rpcd/rpc/calls.h"
#include "shared/shm/page_contents.h"

struct commits;

/* Borrows app for as long as it lives. Returns NULL when out of memory. */
struct commits *commits_new(struct rpcd *app);

/* Serves conductor_commitUnsafePayload when the end of the payload was only guessed (jsonrpc_peek_commit). If
 * the payload is malformed, the call is parsed again as a whole. */
void commit_try_fast_path(struct rpc_call *call, struct json_span payload);
/* Serves POST /commit-unsafe-payload, whose body is an SSZ envelope. */
void commit_binary(struct rpcd *app, struct http_request *req);
/* Counts and logs a commit that fails because of its encoding or size. Does not answer it. req may be NULL. */
void commit_note_unreadable(struct rpcd *app, const struct http_request *req, const char *reason);

/* Checks the held commits now instead of waiting for the timer. */
void commits_wake(struct commits *cs);
/* The number of commits that wait for a leader, and of those that wait for consensus. */
uint32_t commits_held_count(const struct commits *cs);
uint32_t commits_sent_count(const struct commits *cs);

/* COMMIT_REFUSE_OTHER: another node leads. */
enum commit_action { COMMIT_SEND, COMMIT_HOLD, COMMIT_REFUSE_OTHER, COMMIT_REFUSE_STOPPED };
/* Decides what to do with a commit now. Pure. consensus: as read by status_read_leadership, NULL if the page is stale.
 * has_channel: whether consensus is connected. */
enum commit_action commit_choose_action(const struct page_consensus *consensus, bool has_channel, const char *self_id);

#endif
