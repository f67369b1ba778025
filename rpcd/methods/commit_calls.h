/* The commit path in rpcd: conductor_commitUnsafePayload (JSON) and POST /commit-unsafe-payload (SSZ).
 *
 * rpcd decodes the payload once, into memory that it shares with consensus (decode_payload.h). Whether the commit is
 * then held, sent or refused is decided in rpcd/commit/commit_decisions.h. This module has the requests, the memory and
 * the timer.
 *
 * When a sent commit fails at its deadline, consensus may still be reading its payload. The commit and its memory
 * therefore outlive the answer, until consensus replies, its channel closes, or another 60 s have passed.
 *
 * The error of a JSON commit may be delayed, because some clients gossip a block even if its commit fails
 * (commit_error_response.h). */
#ifndef OC_RPCD_METHODS_COMMIT_CALLS_H
#define OC_RPCD_METHODS_COMMIT_CALLS_H

#include "rpcd/rpc/calls.h"
#include "shared/proto/incident_report.h"

#define COMMIT_PATH "/commit-unsafe-payload"

struct commits;

/* Creates the list of commits in progress, which borrows `app` for its lifetime. Returns NULL when out of memory. */
struct commits *commits_new(struct rpcd *app);

/* Serves a conductor_commitUnsafePayload request that has not been parsed as a whole. jsonrpc_peek_commit has only
 * guessed where `payload` ends, so if the payload turns out to be malformed, the whole request is parsed and served
 * again. */
void commit_try_fast_path(struct rpc_call *call, struct json_span payload);
/* Serves POST /commit-unsafe-payload, whose body is an SSZ envelope. */
void commit_binary(struct rpcd *app, struct http_request *req);
/* Tells the supervisor that a commit was turned away, so that it can name the cause of a stall. */
void commit_note_refusal(struct rpcd *app, enum commit_refusal refusal);
/* Counts and logs a commit that fails because of its encoding or size, without answering it. `req` may be NULL. */
void commit_note_unreadable(struct rpcd *app, const struct http_request *req, int rc, const char *reason);

/* Sends or refuses the commits that wait for a leader, if that is possible now, and fails overdue commits. A timer also
 * does this periodically. */
void commits_wake(struct commits *cs);
/* These return the number of held commits, which wait for a leader, and of sent commits, which wait for consensus. */
uint32_t commits_held_count(const struct commits *cs);
uint32_t commits_sent_count(const struct commits *cs);

#endif
