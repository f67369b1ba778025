/* The parsed request, the exit codes and the functions that the files of conductorctl share. */
#ifndef OC_RPCD_CONDUCTORCTL_CONDUCTORCTL_H
#define OC_RPCD_CONDUCTORCTL_CONDUCTORCTL_H

#include "rpcd/conductorctl/terminal.h"
#include "rpcd/status_reader/conductor_status.h"

#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

enum ctl_exit {
    CTL_OK = 0,
    CTL_REFUSED = 1, /* The conductor refused the command, or the command failed. */
    CTL_USAGE = 2,   /* The usage was wrong, or the operator did not confirm. */
    CTL_UNREACHABLE = 3,
    CTL_UNMET = 4,  /* wait-ready or batcher timed out, or doctor or bench-disk found an error. */
    CTL_WARNED = 5, /* doctor or bench-disk found a warning. */
};

#define CTL_WORDS_MAX 24
#define CTL_RPC_SIZE 2048
#define CTL_NAME_SIZE 128
#define CTL_LABEL_SIZE 48
/* The path at which op-conductor.service creates its admin socket. */
#define CTL_ADMIN_SOCKET "/run/op-conductor/admin.sock"
#define CTL_CONFIGURATION "/etc/op-conductor/op-conductor.env"

struct ctl_request;
typedef int (*ctl_run_fn)(const struct ctl_request *req);

/* A value on the command line that looks like a mistake (see arguments.h). */
struct ctl_suspect {
    char label[CTL_LABEL_SIZE]; /* The option, or the argument's name in the help. */
    const char *value;
    bool is_about_connection; /* The value is the conductor's address or CA. */
    const char *problem;      /* The rest of a sentence about the value, or NULL if no value is suspected. */
};

/* The parsed command line. */
struct ctl_request {
    bool is_help, is_version, is_json, is_follow, is_watch, is_ready, is_leading, is_publishing, is_all, is_rolling;
    bool is_yes;        /* --yes skips the confirmation prompts. */
    bool is_verbose;    /* --verbose shows on a terminal what a pipe always gets. */
    bool is_if_healthy; /* transfer NAME does nothing unless NAME is as healthy as the leader. */
    bool is_forced;     /* --force skips the command's safety checks. */
    bool is_abort;      /* --abort makes migrate go back to the old sequencer. */
    bool is_here;       /* batcher start --here runs op-batcher on a node without a leader. */
    bool is_withholding,
        is_posting;              /* halt --withhold keeps the unsafe blocks from op-batcher, and --post ends that. */
    const char *node_rpc;        /* The address of --node-rpc, or NULL. */
    bool is_dry_run;             /* --dry-run only shows what the command would discard. */
    const char *rpc;             /* The URL or Unix socket of the conductor to call: --rpc or its default. */
    char rpc_text[CTL_RPC_SIZE]; /* Storage for `rpc`. */
    bool is_rpc_given;           /* Whether `rpc` comes from --rpc instead of a default. */
    bool is_reached;             /* Whether the conductor at `rpc` has answered. */
    const char *ca;              /* The file of --ca, or NULL. */
    const char *node;            /* The member to forward calls to, or NULL for the conductor at `rpc`. */
    bool is_node_given;          /* Whether --node was given, even if it names the conductor at `rpc`. */
    bool is_for_leader;          /* Whether ctl_resolve_target must set `node` to the leader. */
    char leader[CTL_NAME_SIZE];  /* Storage for `node` when it names the leader. */
    char head_number[24], head_hash[72]; /* The block that ctl_resolve_head picks for `adopt-head majority`. */
    const char *version;                 /* The version of conductorctl. */
    const char *reason;                  /* The value of --reason, or NULL. */
    const char *command;                 /* The command's name, such as "status" or "node stop". */
    const char *method;                  /* The RPC method to call. */
    ctl_run_fn run;                      /* The command's implementation, or NULL for one call of `method`. */
    char *params;                        /* The params of `method`, as an allocated JSON array. */
    const char *dir;                     /* The directory of --dir, or NULL. */
    const char *since;                   /* The value of --since, or NULL. */
    bool has_since_time;                 /* That value is a time, and not a sequence number. */
    uint64_t since_ms;                   /* That time, in Unix milliseconds. */
    const char *until;                   /* The value of --until, or NULL. */
    uint64_t until_ms;
    /* The value of --limit. This and the next five fields are digit strings, or NULL if the option is absent. */
    const char *limit;
    const char *lines;
    const char *timeout;           /* --timeout, in seconds. */
    const char *grace;             /* --grace, in seconds. */
    const char *block_time;        /* --block-time, in milliseconds. */
    const char *heartbeat_timeout; /* --heartbeat-timeout, in milliseconds. */
    char *words[CTL_WORDS_MAX];    /* The arguments after the command's name. */
    unsigned word_count;
    const char *member;                /* The existing member that --node or the first argument should name, or NULL. */
    char masked_member[CTL_NAME_SIZE]; /* Storage for that option or argument, once the member has been found. */
    uint64_t sent_ms; /* The monotonic time at which the command began to run, after any confirmation. */
    struct ctl_suspect suspect;
    char error[512];         /* The message of a usage error. */
    bool is_dangerous;       /* The command may interrupt sequencing, so it needs confirmation. */
    bool must_confirm_twice; /* The command may discard acknowledged blocks, so it is confirmed twice. */
};

/* Parses the command line. `rpc_default` applies if there is no --rpc. Returns 0, or CTL_USAGE with ret->error set. The
 * caller frees ret->params. */
int ctl_parse(int argc, char **argv, const char *rpc_default, struct ctl_request *ret);

/* Writes the default RPC address. It is $CONDUCTORCTL_RPC if that is set, else the admin socket if this user may use
 * it, else localhost with the port in $OP_CONDUCTOR_RPC_PORT or op-conductor's default port. */
void ctl_default_rpc(char *ret, size_t size);
/* Looks up a setting of this machine's conductor, such as "RPC_PORT". It tries the environment first, which a container
 * uses, and then the service's configuration file. If the setting is absent, it writes "" and returns false. */
bool ctl_service_setting(const char *name, char *ret, size_t size);
bool ctl_read_setting(const char *path, const char *name, char *ret, size_t size);
/* Warns on stderr if the service's configuration file has a line that is ignored or does not mean what it appears
 * to. */
void ctl_warn_of_bad_line(void);
/* Prints on stderr what to try after a connection to the default RPC address has failed. */
void ctl_hint_unreachable(const struct ctl_request *req);
/* After a node has refused a call because it is not the leader, this prints on stderr which node leads, or why none
 * does. */
void ctl_hint_leader(const struct ctl_request *req);

/* Makes one JSON-RPC call. On success, returns CTL_OK and sets *ret_result, which the caller deletes. Otherwise returns
 * another exit code, and prints the reason to `err` unless that is NULL. */
int ctl_call(FILE *err, const char *rpc, const char *method, const char *params, cJSON **ret_result);
int ctl_call_within(FILE *err, const char *rpc, const char *method, const char *params, long timeout_ms,
                    cJSON **ret_result);

/* These functions make one JSON-RPC call to the conductor at req->rpc, which forwards it to req->node if that is set.
 * They report their results as ctl_call does. */
int ctl_ask(FILE *err, const struct ctl_request *req, const char *method, const char *params, cJSON **ret_result);
int ctl_ask_within(FILE *err, const struct ctl_request *req, const char *method, const char *params, long timeout_ms,
                   cJSON **ret_result);
/* These functions call conductor_status and decode the answer. ctl_ask_status has the call forwarded to req->node if
 * that is set. Both return an exit code. *ret is never NULL: after a failure, it is a status whose has_answered is
 * false, which need not be freed. Otherwise the caller frees it with ctl_status_free. */
int ctl_call_status(FILE *err, const char *rpc, long timeout_ms, struct conductor_status **ret);
int ctl_ask_status(FILE *err, const struct ctl_request *req, long timeout_ms, struct conductor_status **ret);
/* Calls conductor_clusterMembership, and decodes the answer into a status in which only the membership fields are set.
 * Forwarding, failures and freeing work as for ctl_ask_status. */
int ctl_ask_membership(FILE *err, const struct ctl_request *req, long timeout_ms, struct conductor_status **ret);
/* Decodes a result of conductor_status, which may be NULL, and takes ownership of it. The program exits when out of
 * memory. */
struct conductor_status *ctl_status_from_json(cJSON *json);
void ctl_status_free(struct conductor_status *status);
/* Checks that the member named by --node is reachable. For a command that only the leader accepts, sets req->node to
 * the leader instead. Returns an exit code. */
int ctl_resolve_target(struct ctl_request *req);

/* Calls the request's method once for a command that polls, as with --follow. If the conductor is unreachable and
 * `can_wait` is set, it sets *is_disconnected and returns CTL_OK without a result. Only the first of consecutive
 * failures is printed. */
int ctl_poll_call(const struct ctl_request *req, const char *params, bool can_wait, bool *is_disconnected,
                  cJSON **ret_result);

/* Writes an Authorization header with a token that permits `method`. The secret file may hold several JWT secrets, and
 * `secret` is the zero-based index of the one to use. Returns false if the method is unknown, or if that secret does
 * not exist or this user cannot read it. */
bool ctl_authorize(const char *method, unsigned secret, char *ret, size_t size);
/* After a conductor has demanded a token, this prints why the JWT secret cannot be read, if that is the cause. */
void ctl_hint_secret(FILE *err);

/* Writes the X-Conductor-User header, from which the conductor's event history gets the operator's name. */
void ctl_format_user_header(char *ret, size_t size);
/* Remembers the command that was typed and the member that it names. Other arguments may be secret. */
void ctl_set_command(const struct ctl_request *req);
/* Returns the X-Conductor-Command header, from which the conductor's events get that command, or NULL. */
const char *ctl_command_header(void);
/* Sets the CA file of --ca for later TLS calls. NULL selects the default CAs. */
void ctl_set_ca_file(const char *ca);
/* Loads the trusted CAs. Call this before any call over TLS. Returns NULL, or a sentence that describes a problem. */
const char *ctl_load_authorities(void);

/* Makes Ctrl-C exit the program with CTL_OK, because that is the normal way to end --follow. */
void ctl_exit_on_interrupt(void);
/* Flushes stdout, then sleeps. */
void ctl_sleep_ms(unsigned ms);

/* Asks for confirmation on the terminal, and a second time if `is_twice`. If the operator declines or stdin is not a
 * terminal, it says so on stderr and returns false. */
bool ctl_confirm(const char *what, const char *warning, bool is_twice);
/* Describes how a dangerous command would affect sequencing, given the status of the node that would execute it.
 * Returns false if the command has no such effect, so that no confirmation is needed. */
bool ctl_describe_impact(const struct ctl_request *req, const struct conductor_status *status, char *ret, size_t size);
/* Shows the impact of a dangerous command, including any blocks that it would discard, and asks for confirmation.
 * Returns an exit code. */
int ctl_confirm_request(const struct ctl_request *req);
int ctl_dry_run(const struct ctl_request *req);
/* For the command `adopt-head majority`, looks up the block to adopt and stores it in `req`. This precedes the
 * confirmation, so that the block that the operator confirms is the one adopted. Returns an exit code, which is CTL_OK
 * for all other commands. */
int ctl_resolve_head(struct ctl_request *req);

/* Refuses adopt-head without --force if the block is above the consensus head but is not known to descend from it.
 * Returns an exit code, which is CTL_OK for all other commands. */
int ctl_check_head(const struct ctl_request *req);
/* Returns why the block that adopt-head is asked to adopt might not descend from the consensus head. Returns NULL if it
 * does descend, or if consensus will reject it anyway. `at_wanted` and `at_head` are the execution client's hashes at
 * the heights of that block and of the consensus head, or "" if unknown. */
const char *ctl_check_ancestry(const struct ctl_request *req, const struct conductor_status *status,
                               const char *at_wanted, const char *at_head);

/* These functions implement the commands that are more than a single RPC call. Each returns an exit code. */
int ctl_events(const struct ctl_request *req);
int ctl_history(const struct ctl_request *req);
int ctl_timeline(const struct ctl_request *req);
int ctl_report(const struct ctl_request *req);
int ctl_halt(const struct ctl_request *req);
int ctl_pause(const struct ctl_request *req);
int ctl_resume(const struct ctl_request *req);
int ctl_unpause(const struct ctl_request *req);
int ctl_switch_control(const struct ctl_request *req);
int ctl_migrate(const struct ctl_request *req);
int ctl_drain(const struct ctl_request *req);
int ctl_undrain(const struct ctl_request *req);
int ctl_transfer(const struct ctl_request *req);
int ctl_change_member(const struct ctl_request *req);
int ctl_reload(const struct ctl_request *req);
int ctl_rolling_restart(const struct ctl_request *req);
int ctl_node_logs(const struct ctl_request *req);
int ctl_watch_status(const struct ctl_request *req);
int ctl_flashblocks(const struct ctl_request *req);
int ctl_batcher(const struct ctl_request *req);
/* Also implements `batcher move` and `batcher restart`. */
int ctl_batcher_start(const struct ctl_request *req);
int ctl_batcher_stop(const struct ctl_request *req);
int ctl_batcher_flush(const struct ctl_request *req);
int ctl_wait_ready(const struct ctl_request *req);
int ctl_bootstrap(const struct ctl_request *req);
int ctl_doctor(const struct ctl_request *req);
int ctl_discarded(const struct ctl_request *req);
int ctl_bench_disk(const struct ctl_request *req);
int ctl_token(const struct ctl_request *req);
int ctl_pki_init(const struct ctl_request *req);
int ctl_pki_issue(const struct ctl_request *req);
int ctl_pki_renew_rpc(const struct ctl_request *req);
int ctl_invite(const struct ctl_request *req);
int ctl_rollout_guard(const struct ctl_request *req);
int ctl_rollout_prepare(const struct ctl_request *req);
/* Executes op-conductor-consensus in place of this process, to work on the storage of a stopped conductor. Returns only
 * on failure. */
int ctl_run_offline_tool(const struct ctl_request *req);

/* Prints the result of an RPC call as text, or as JSON with --json. */
void ctl_print(const struct ctl_request *req, const cJSON *result);
/* Says what is true now that the command has succeeded. It waits a few seconds at most to observe that, and otherwise
 * says that it has not. */
void ctl_print_outcome(const struct ctl_request *req);
/* Prints on stderr the "warnings" in a result of conductor_settings or conductor_reload. `node` may be NULL. */
void ctl_print_warnings(const char *node, const cJSON *result);
/* Flushes stdout. If output was lost, prints the reason (except for a closed pipe) and returns CTL_REFUSED. */
int ctl_flush(void);
/* Prints one line of compact JSON, or "out of memory" if `value` is NULL. */
void ctl_print_json_line(const cJSON *value);
void ctl_print_json_text(const char *json);
/* Says on stderr if `result`, an answer of conductor_events, lacks events of the period of --since. */
void ctl_warn_of_lost_events(const struct ctl_request *req, const char *node, const cJSON *result);
/* Says on stderr that only the last `limit` events were shown. */
void ctl_hint_earlier_events(const struct ctl_request *req, uint64_t limit);
void ctl_print_event(FILE *out, const cJSON *event);
/* Prints an event together with its "node" field, which gets a column of `width` characters. */
void ctl_print_member_event(FILE *out, const cJSON *event, int width);
#define CTL_HALT_SIZE 768
/* Describes a halt with its reason, its author and its start time. */
void ctl_describe_halt(const struct status_halt *halt, char *ret, size_t size);
/* Prints the blocks that a halt keeps from L1, and how to post them. Prints nothing if there are none. */
void ctl_print_unposted(FILE *out, const struct conductor_status *status);
/* The buffer size for ctl_format_time, which writes local time with milliseconds. */
#define CTL_TIME_SIZE 96
void ctl_format_time(uint64_t wall_ms, char *ret, size_t size);
/* Prints what an operator must know beside the headline: a halt, drains, and members that run another version. */
void ctl_print_notices(FILE *out, const struct conductor_status *status);
void ctl_print_member_table(FILE *out, struct terminal t, const struct conductor_status *status);
/* Prints the headline, the notices and the member table. Unless t.is_brief, the details of the node that sent `status`
 * follow. */
void ctl_print_status(FILE *out, struct terminal t, const struct conductor_status *status);
/* Returns the width of a column that fits all members' names, or their addresses if `is_address`. The result is at
 * least `least`. */
int ctl_column_width(const struct conductor_status *status, bool is_address, int least);

#endif
