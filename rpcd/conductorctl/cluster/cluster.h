/* Helpers for the commands that concern the whole cluster. conductorctl connects only to the node at --rpc (or its
 * default), which forwards calls to the other members. */
#ifndef OC_RPCD_CONDUCTORCTL_CLUSTER_CLUSTER_H
#define OC_RPCD_CONDUCTORCTL_CLUSTER_CLUSTER_H

#include "rpcd/conductorctl/call.h"
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/leader_route.h"
#include "rpcd/conductorctl/preflight.h"
#include "rpcd/status_reader/json_field.h"
#include "shared/proto/chain_facts.h"

/* The most nodes that a command calls: all members, plus the node at --rpc, which need not be a member. */
#define CLUSTER_NODES_MAX (CLUSTER_SERVERS_MAX + 1)
#define CLUSTER_POLL_MS 100
/* How long a command waits for a leader, or for a change to become visible on another member. */
#define CLUSTER_SETTLE_MS 2000

/* Returns the leader's status if it can be fetched. Otherwise returns the status of the node at --rpc, in which
 * has_answered is false if that node is unreachable too. Pass the result to route_check to find out whether it is the
 * leader's. The caller frees the status. */
struct conductor_status *cluster_fetch_status(const struct ctl_request *req);
/* cluster_wait polls cluster_fetch_status until is_reached(status, name) returns true or the timeout expires. It
 * returns the last status, which the caller frees. */
typedef bool (*cluster_goal_fn)(const struct conductor_status *status, const char *name);
struct conductor_status *cluster_wait(const struct ctl_request *req, cluster_goal_fn is_reached, const char *name,
                                      uint64_t timeout_ms);
/* A predicate for cluster_wait. Returns true if a reachable leader holds a lease, or if waiting for one would not
 * help. */
bool cluster_is_settled(const struct conductor_status *status, const char *unused);
/* Prints on stderr "conductorctl: ", then `lead_in`, the reason why the leader cannot be reached, and the operator's
 * next step. */
void cluster_explain_route(const char *lead_in, const struct conductor_status *status);

/* Returns whether every reachable member has reported that its managed op-batcher is off. */
bool cluster_has_ended_batcher(const struct conductor_status *status);
/* Returns whether a member may still run op-batcher although it should not, and names each one on stderr. */
bool cluster_warn_of_running_batcher(const struct conductor_status *status);

/* Returns a JSON array with `first`, then `second` unless it is NULL, then `true` if `is_forced`. The caller frees it.
 * The program exits when out of memory. */
char *cluster_make_params(const char *first, const char *second, bool is_forced);
/* Deletes `params`, and returns them as a text that the caller frees. */
char *cluster_print_params(cJSON *params);
uint64_t cluster_read_seconds_ms(const char *digits, uint64_t default_s);
/* Prints a human-readable line on stdout, or on stderr with --json. */
__attribute__((format(printf, 2, 3))) void cluster_print_line(const struct ctl_request *req, const char *fmt, ...);
/* Prints the outcome with ctl_print_outcome, or "null" with --json. */
void cluster_print_done(const struct ctl_request *req);

/* A survey calls all members and the node at --rpc concurrently. It holds the latest call to each of them. */
struct survey {
    struct conductor_status *status; /* The status of the node at --rpc. */
    unsigned count, self;
    const char *names[CLUSTER_NODES_MAX];
    struct call calls[CLUSTER_NODES_MAX];
};

/* Begins a survey, which calls every member. It takes the members from the status of the node at --rpc, and marks the
 * unreachable ones as failed. Returns an exit code. After CTL_OK, the caller must call survey_end. */
int survey_begin(FILE *err, const struct ctl_request *req, struct survey *ret);
/* Prepares a call to one node for survey_send, unless an earlier call to that node has failed. */
void survey_prepare(struct survey *s, unsigned node, const char *method, const char *params, long timeout_ms);
/* Makes the prepared calls concurrently, and waits for all of them. */
void survey_send(struct survey *s);
/* Calls the method on every node whose earlier calls have all succeeded. */
void survey_ask_all(struct survey *s, const char *method, const char *params, long timeout_ms);
/* Removes a node's answer to conductor_status from the survey, and returns it decoded. The caller frees the status. */
struct conductor_status *survey_decode_status(struct survey *s, unsigned node);
/* Prints each failed node and the reason on stderr. Returns CTL_REFUSED if any node failed or the members are unknown,
 * and otherwise CTL_OK. */
int survey_explain(const struct survey *s, const char *command);
/* Prints the outcome of each node's latest call as {"members": [{"node", "result", "error"}]}. */
void survey_print_json(const struct survey *s);
void survey_end(struct survey *s);

#endif
