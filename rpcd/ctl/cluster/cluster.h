/* What the commands for the whole cluster share: they reach every member through the conductor that was asked. */
#ifndef OC_RPCD_CTL_CLUSTER_CLUSTER_H
#define OC_RPCD_CTL_CLUSTER_CLUSTER_H

#include "rpcd/ctl/call.h"
#include "rpcd/ctl/conductorctl.h"
#include "rpcd/ctl/leader_route.h"
#include "rpcd/ctl/preflight.h"
#include "rpcd/fields/json_field.h"
#include "shared/proto/chain_facts.h"

/* The node that was asked need not be a member. */
#define CLUSTER_NODES_MAX (CLUSTER_SERVERS_MAX + 1)
#define CLUSTER_POLL_MS 100
/* How long a command waits for a leader, and for news to reach another member. */
#define CLUSTER_SETTLE_MS 2000

/* The leader's status, else that of the node asked, which may not have answered. route_check says why. The caller frees
 * it. */
struct conductor_status *cluster_fetch_status(const struct ctl_request *req);
/* Polls that until `is_reached`, and returns the last one. */
typedef bool (*cluster_goal_fn)(const struct conductor_status *status, const char *name);
struct conductor_status *cluster_wait(const struct ctl_request *req, cluster_goal_fn is_reached, const char *name,
                                      uint64_t timeout_ms);
/* A goal: a leader is ready for commands, or waiting would not help. */
bool cluster_is_settled(const struct conductor_status *status, const char *unused);
/* Prints "conductorctl: ", `lead_in`, why the leader is not reached, and the next step. */
void cluster_explain_route(const char *lead_in, const struct conductor_status *status);

/* A JSON array of one or two texts, and `true` if `is_forced`. The caller frees it. Never NULL. */
char *cluster_make_params(const char *first, const char *second, bool is_forced);
uint64_t cluster_read_seconds_ms(const char *digits, uint64_t default_s);
/* Prints a line for people: on stdout, or with --json on stderr. */
__attribute__((format(printf, 2, 3))) void cluster_print_line(const struct ctl_request *req, const char *fmt, ...);
/* Prints "done", or null with --json. */
void cluster_print_done(const struct ctl_request *req);

/* All members and the node that was asked, each with its latest call. */
struct survey {
    struct conductor_status *status; /* of the node that was asked */
    unsigned count, self;
    const char *names[CLUSTER_NODES_MAX];
    struct call calls[CLUSTER_NODES_MAX];
};

/* Lists the nodes. Unreachable ones count as failed at once. Returns an exit code; after CTL_OK the caller
 * must call survey_end. */
int survey_begin(FILE *err, const struct ctl_request *req, struct survey *ret);
/* Prepares a call for call_all, unless an earlier call to that node has failed. */
void survey_prepare(struct survey *s, unsigned node, const char *method, const char *params, long timeout_ms);
/* Makes the prepared calls. */
void survey_send(struct survey *s);
/* Asks every node that has not failed yet. */
void survey_ask_all(struct survey *s, const char *method, const char *params, long timeout_ms);
/* Decodes the answer of a node to conductor_status. The caller frees it. */
struct conductor_status *survey_decode_status(struct survey *s, unsigned node);
/* Names each node that failed, on stderr. Returns CTL_REFUSED if there is one. */
int survey_explain(const struct survey *s, const char *command);
/* Prints {"members": [{"node", "result", "error"}]}. */
void survey_print_json(const struct survey *s);
void survey_end(struct survey *s);

#endif
