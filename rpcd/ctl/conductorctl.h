/* The parts of conductorctl. */
#ifndef OC_RPCD_CTL_CONDUCTORCTL_H
#define OC_RPCD_CTL_CONDUCTORCTL_H

#include "rpcd/report/conductor_status.h"

#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

enum ctl_exit {
    CTL_OK = 0,
    CTL_REFUSED = 1, /* the conductor refused, or the command failed */
    CTL_USAGE = 2,   /* wrong usage, or the operator did not confirm */
    CTL_UNREACHABLE = 3,
    CTL_UNMET = 4,  /* wait-ready timed out; doctor or bench-disk found an error */
    CTL_WARNED = 5, /* doctor or bench-disk found a warning */
};

#define CTL_WORDS_MAX 24
#define CTL_RPC_SIZE 2048
#define CTL_NAME_SIZE 128
/* Where op-conductor.service creates its admin socket. */
#define CTL_ADMIN_SOCKET "/run/op-conductor/admin.sock"
#define CTL_CONFIGURATION "/etc/op-conductor/op-conductor.env"

struct ctl_request;
typedef int (*ctl_run_fn)(const struct ctl_request *req);

/* The parsed command line. */
struct ctl_request {
    bool is_help, is_version, is_json, is_follow, is_watch, is_ready, is_leading, is_all, is_rolling;
    bool is_yes;                         /* --yes */
    bool is_forced;                      /* --force */
    bool is_dry_run;                     /* --dry-run */
    const char *rpc;                     /* a URL, or the path of a Unix socket */
    bool is_rpc_given;                   /* by --rpc */
    bool is_reached;                     /* that conductor has answered */
    const char *ca;                      /* --ca */
    const char *node;                    /* the member that gets the calls; NULL: the conductor at `rpc` */
    bool is_for_leader;                  /* ctl_resolve_target sets `node` */
    char leader[CTL_NAME_SIZE];          /* room for that name */
    char head_number[24], head_hash[72]; /* room for the words of adopt-head majority */
    const char *version;                 /* of conductorctl */
    const char *reason;                  /* of a halt */
    const char *command;                 /* "status", "node stop", … */
    const char *method;                  /* the RPC method to call */
    ctl_run_fn run;                      /* runs the command; NULL: the command is one call of `method` */
    char *params;                        /* a JSON array, malloc'd */
    const char *dir;                     /* NULL: not given */
    const char *limit;                   /* this and the next six: digits, or NULL */
    const char *since;
    const char *lines;
    const char *timeout;           /* seconds */
    const char *grace;             /* seconds */
    const char *block_time;        /* milliseconds */
    const char *heartbeat_timeout; /* milliseconds */
    char *words[CTL_WORDS_MAX];    /* the arguments after the command */
    unsigned word_count;
    char error[512];         /* the message of a usage error */
    bool is_dangerous;       /* may interrupt sequencing: ask first */
    bool must_confirm_twice; /* may also lose acknowledged blocks: ask twice */
};

/* Reads the command line. rpc_default is used without --rpc. Returns 0, or CTL_USAGE with `error` set.
 * The caller frees `params`. */
int ctl_parse(int argc, char **argv, const char *rpc_default, struct ctl_request *ret);

/* The address without --rpc: $CONDUCTORCTL_RPC, else the admin socket if this user may use it, else localhost with the
 * port in $OP_CONDUCTOR_RPC_PORT or op-conductor's default port. */
void ctl_default_rpc(char *ret, size_t size);
/* A setting of this machine's conductor, for example "RPC_PORT": from the environment, as in a container, else from the
 * service's configuration. Returns false with "" if it is not set. */
bool ctl_service_setting(const char *name, char *ret, size_t size);
bool ctl_read_setting(const char *path, const char *name, char *ret, size_t size);
/* Says on stderr if that configuration has a line that sets nothing, or not what it seems to. */
void ctl_warn_of_bad_line(void);
/* After a failed connection to the default address: prints on stderr what to try. */
void ctl_hint_unreachable(const struct ctl_request *req);
/* After a node has refused because it does not lead: prints on stderr who does, or why nobody does. */
void ctl_hint_leader(const struct ctl_request *req);

/* One JSON-RPC call. Returns CTL_OK with *ret_result, which the caller deletes, or another exit code after printing the
 * reason to `err` (NULL: prints nothing). */
int ctl_call(FILE *err, const char *rpc, const char *method, const char *params, cJSON **ret_result);
int ctl_call_within(FILE *err, const char *rpc, const char *method, const char *params, long timeout_ms,
                    cJSON **ret_result);

/* The same, to the member that the request is for. */
int ctl_ask(FILE *err, const struct ctl_request *req, const char *method, const char *params, cJSON **ret_result);
int ctl_ask_within(FILE *err, const struct ctl_request *req, const char *method, const char *params, long timeout_ms,
                   cJSON **ret_result);
/* Like ctl_call_within and ctl_ask_within, for conductor_status. *ret is never NULL: after a failure, it is a status
 * without has_answered, which need not be freed. Otherwise the caller frees it with ctl_status_free. */
int ctl_call_status(FILE *err, const char *rpc, long timeout_ms, struct conductor_status **ret);
int ctl_ask_status(FILE *err, const struct ctl_request *req, long timeout_ms, struct conductor_status **ret);
/* The same for conductor_clusterMembership. */
int ctl_ask_membership(FILE *err, const struct ctl_request *req, long timeout_ms, struct conductor_status **ret);
/* Decodes and owns a result of conductor_status, which may be NULL. Exits without memory. */
struct conductor_status *ctl_status_from_json(cJSON *json);
void ctl_status_free(struct conductor_status *status);
/* Checks the member of --node, or finds the leader for a command that only it accepts. Returns an exit code. */
int ctl_resolve_target(struct ctl_request *req);

/* One call of the request's method, by a command that goes on asking. If the conductor cannot be reached and
 * `can_wait`, sets *is_disconnected and returns CTL_OK without a result. Reports only the first of several failures. */
int ctl_poll_call(const struct ctl_request *req, const char *params, bool can_wait, bool *is_disconnected,
                  cJSON **ret_result);

/* Writes the header that lets a call pass --rpc.jwt-secret. Returns false if there is none for this method, or if this
 * user cannot read the secret. `secret` counts the secrets in the file from 0. */
bool ctl_authorize(const char *method, unsigned secret, char *ret, size_t size);
/* After a conductor has asked for a token: says why there is none. */
void ctl_hint_secret(FILE *err);

/* Writes the header that tells the event record who asks. */
void ctl_format_user_header(char *ret, size_t size);
/* Names the file of --ca. NULL: the default. */
void ctl_set_ca_file(const char *ca);
/* Before a call with TLS. Returns a problem as a sentence, or NULL. */
const char *ctl_load_authorities(void);

/* From now on, Ctrl-C ends the program with CTL_OK: it is the normal end of --follow. */
void ctl_exit_on_interrupt(void);
/* Flushes stdout, then sleeps. */
void ctl_sleep_ms(unsigned ms);

/* Asks for confirmation on the terminal, twice if `must_confirm_twice`. Returns false if the operator declines or stdin
 * is no terminal, and says so on stderr. */
bool ctl_confirm(const char *what, const char *warning, bool is_twice);
/* Pure: describes how a dangerous command affects sequencing, from the status of the node asked. Returns false if it
 * has no effect, so that no confirmation is needed. */
bool ctl_describe_impact(const struct ctl_request *req, const struct conductor_status *status, char *ret, size_t size);
/* Shows what a dangerous command does and costs, and asks for confirmation. Returns an exit code. */
int ctl_confirm_request(const struct ctl_request *req);
int ctl_dry_run(const struct ctl_request *req);
/* Gives adopt-head majority its block, so that the one that is confirmed is the one that is adopted. Returns an exit
 * code; CTL_OK for all other commands. */
int ctl_resolve_head(struct ctl_request *req);

/* For adopt-head without --force: refuses a block above the unsafe head that may not build on it. Returns an exit code;
 * CTL_OK for all other commands. */
int ctl_check_head(const struct ctl_request *req);
/* Pure: why the block may not build on the unsafe head. at_wanted and at_head are the hashes that the execution client
 * has at the heights of the two blocks, "" if unknown. NULL: it does, or consensus will refuse the block itself. */
const char *ctl_check_ancestry(const struct ctl_request *req, const struct conductor_status *status,
                               const char *at_wanted, const char *at_head);

/* Commands that need more than one call. Each returns an exit code. */
int ctl_events(const struct ctl_request *req);
int ctl_timeline(const struct ctl_request *req);
int ctl_report(const struct ctl_request *req);
int ctl_halt(const struct ctl_request *req);
int ctl_pause(const struct ctl_request *req);
int ctl_resume(const struct ctl_request *req);
int ctl_drain(const struct ctl_request *req);
int ctl_undrain(const struct ctl_request *req);
int ctl_transfer(const struct ctl_request *req);
int ctl_change_member(const struct ctl_request *req);
int ctl_reload(const struct ctl_request *req);
int ctl_rolling_restart(const struct ctl_request *req);
int ctl_node_logs(const struct ctl_request *req);
int ctl_watch_status(const struct ctl_request *req);
int ctl_flashblocks(const struct ctl_request *req);
int ctl_wait_ready(const struct ctl_request *req);
int ctl_bootstrap(const struct ctl_request *req);
int ctl_doctor(const struct ctl_request *req);
int ctl_discarded(const struct ctl_request *req);
int ctl_bench_disk(const struct ctl_request *req);
int ctl_token(const struct ctl_request *req);
int ctl_pki_init(const struct ctl_request *req);
int ctl_pki_issue(const struct ctl_request *req);
int ctl_invite(const struct ctl_request *req);
int ctl_rollout_guard(const struct ctl_request *req);
int ctl_rollout_prepare(const struct ctl_request *req);
/* Replaces this process by op-conductor-consensus, which works on the storage of a stopped conductor. Returns only on
 * failure. */
int ctl_run_offline_tool(const struct ctl_request *req);

/* Prints a result, as text or as JSON. */
void ctl_print(const struct ctl_request *req, const cJSON *result);
/* Flushes stdout. If output was lost, prints the reason (except for a closed pipe) and returns CTL_REFUSED. */
int ctl_flush(void);
/* Prints one line of compact JSON. `value` may be NULL after an allocation failure. */
void ctl_print_json_line(const cJSON *value);
void ctl_print_json_text(const char *json);
void ctl_print_event(FILE *out, const cJSON *event);
/* With its field "node", in a column of this width. */
void ctl_print_member_event(FILE *out, const cJSON *event, int width);
#define CTL_HALT_SIZE 768
/* Why, who and when. */
void ctl_describe_halt(const struct status_halt *halt, char *ret, size_t size);
/* Local time, with milliseconds. */
#define CTL_TIME_SIZE 96
void ctl_format_time(uint64_t wall_ms, char *ret, size_t size);
/* Prints the cluster as a table. */
void ctl_print_cluster(FILE *out, const struct conductor_status *status);
/* Prints that table, and the node that was asked. */
void ctl_print_status(FILE *out, const struct conductor_status *status);
/* The width of a column with all members' names, or with their addresses. */
int ctl_column_width(const struct conductor_status *status, bool is_address, int least);

#endif
