/* Counts the requests that access control has refused, and logs them at a limited rate. */
#ifndef OC_RPCD_ACCESS_REFUSALS_H
#define OC_RPCD_ACCESS_REFUSALS_H

#include <stdint.h>

enum refusal {
    REFUSED_TOKEN,    /* The token is missing or wrong. */
    REFUSED_ACCESS,   /* The token does not allow the method. */
    REFUSED_WEB_PAGE, /* The request came from a web page whose origin is not allowed. */
    REFUSAL_COUNT
};

#define REFUSAL_LOGS_MAX 8

struct refusals {
    uint64_t count[REFUSAL_COUNT];
    /* The recent log lines. `key` identifies the caller's address. */
    struct logged_refusal {
        uint64_t key, logged_ms;
    } logged[REFUSAL_LOGS_MAX];
    uint64_t unlogged;
};

/* Returns the label for metrics: "token", "access" or "web_page". */
const char *refusal_name(enum refusal refusal);

/* Counts a refusal, and logs it unless that caller, or many others, had a line recently. `from` is the caller's
 * address. */
void refusals_add(struct refusals *r, enum refusal refusal, const char *from, const char *problem, uint64_t now_ms);

#endif
