/* JSON-RPC calls to one conductor, which may pass them on to other members. */
#ifndef OC_RPCD_CTL_CALL_H
#define OC_RPCD_CTL_CALL_H

#include "shared/proto/reason_codes.h"

#include <cjson/cJSON.h>
#include <stdbool.h>

/* Longer than rpcd takes for any method. */
#define CALL_TIMEOUT_LONG_MS 40000L
/* For a question to a member, which answers from its memory. */
#define CALL_TIMEOUT_SHORT_MS 2000L
#define CALL_PROBLEM_SIZE 1024

enum call_failure {
    CALL_SUCCEEDED,
    CALL_REFUSED,        /* a JSON-RPC error, or the caller lacks the right */
    CALL_NO_CONDUCTOR,   /* the conductor at `rpc` cannot be reached */
    CALL_UNKNOWN_METHOD, /* it is another program, or of an earlier release */
    CALL_NOT_REACHED,    /* the member gave no answer. It may have got the call */
};

struct call {
    const char *rpc;
    const char *member; /* NULL: the conductor at `rpc` itself */
    const char *method; /* NULL: no call is made, and the outcome stays as it is */
    const char *params;
    long timeout_ms;
    /* The outcome. */
    enum call_failure failure;
    enum reason_code reason;
    bool needs_token;
    cJSON *result; /* the caller deletes it */
    char problem[CALL_PROBLEM_SIZE];
};

/* Makes the calls at the same time, so that a member that hangs delays no other. */
void call_all(struct call *calls, unsigned count);
/* `problem` without the word that marks it as a rejection. */
const char *call_cause(const struct call *call);
/* An exit code. */
int call_exit_code(const struct call *call);

#endif
