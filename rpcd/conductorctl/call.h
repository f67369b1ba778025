/* JSON-RPC calls from conductorctl to one conductor, which may forward them to other members. */
#ifndef OC_RPCD_CONDUCTORCTL_CALL_H
#define OC_RPCD_CONDUCTORCTL_CALL_H

#include "shared/proto/reason_codes.h"

#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdio.h>

/* A timeout that is longer than rpcd's own timeout for any method. */
#define CALL_TIMEOUT_LONG_MS 40000L
/* The timeout for reads that a conductor answers from memory. */
#define CALL_TIMEOUT_SHORT_MS 2000L
#define CALL_PROBLEM_SIZE 1024

enum call_failure {
    CALL_SUCCEEDED,
    CALL_REFUSED,        /* The answer is a JSON-RPC error, or the caller lacks the permission. */
    CALL_NO_CONDUCTOR,   /* The conductor at `rpc` is unreachable. */
    CALL_UNKNOWN_METHOD, /* The server is another program, or runs an earlier release. */
    CALL_NOT_REACHED,    /* `member` did not answer, but it may have received the call. */
};

struct outbound;

struct call {
    const char *rpc;
    const char *member; /* The member to forward the call to, or NULL for the conductor at `rpc`. */
    const char *method; /* If this is NULL, call_all skips the call and preserves its outcome. */
    const char *params;
    const char *plain_params; /* If `params` are rejected, call_ask tries again with these, unless they are NULL. */
    long timeout_ms;
    bool accepts_old_release; /* Without this, the status of a release before OLDEST_RELEASE ends the program. */
    /* call_all writes the outcome into the following fields. */
    enum call_failure failure;
    enum reason_code reason;
    bool needs_token;
    bool has_invalid_params; /* The conductor has rejected the parameters, and so has done nothing. */
    cJSON *result;           /* The result after a success, which the caller must delete. */
    char problem[CALL_PROBLEM_SIZE];
};

/* Makes the calls concurrently, so that a hung member delays no other call, and returns when all have ended. */
void call_all(struct call *calls, unsigned count);
/* Returns an HTTP client for call_ask, or NULL if out of memory. The caller frees it with outbound_free. */
struct outbound *call_new_client(void);
/* Makes one call, prints the reason of a failure to `err` unless that is NULL, and returns the exit code. `client` is
 * NULL, or keeps its connection for a series of calls. Those must be reads, because they may be sent twice. */
int call_ask(FILE *err, struct outbound *client, struct call *call, cJSON **ret_result);
struct ctl_request;
/* The same for a command: the call goes where `req` says, and a failure gets that command's hints. */
int ctl_ask_call(FILE *err, const struct ctl_request *req, struct call *call, cJSON **ret_result);
/* Returns call->problem without its "refused: " prefix. */
const char *call_cause(const struct call *call);
/* Returns whether the call has failed without a decision of the conductor, which may therefore still carry it out. */
bool call_is_unanswered(const struct call *call);
/* Returns the enum ctl_exit that corresponds to the call's outcome. */
int call_exit_code(const struct call *call);

#endif
