/* Runs the command of --hook.leader-change when the leader or its term changes. Only one command runs at a time. All
 * changes during a run are coalesced into one more run, which receives the newest leader and term. No function here
 * blocks. */
#ifndef OC_SUPERVISOR_NOTIFY_LEADER_HOOK_H
#define OC_SUPERVISOR_NOTIFY_LEADER_HOOK_H

#include "shared/base/time_limits.h"
#include "shared/proto/messages_common.h"
#include "shared/proto/messages_supervisor_consensus.h"
#include "supervisor/output/child_output.h"
#include "supervisor/process/loop.h"
#include "supervisor/process/role_users.h"
#include "supervisor/process/spawn.h"

#define HOOK_LIMIT_NS (30000 * MS_NS)
/* The hook's time limit while op-conductor shuts down. It is short, because the cluster lacks a voter until this node
 * has restarted. */
#define HOOK_STOP_LIMIT_NS (2000 * MS_NS)
/* The hook is told that there is no leader only after none has been known for this long, because every leader change
 * includes a moment without a leader. */
#define HOOK_NO_LEADER_NS (2000 * MS_NS)

struct hook_leadership {
    char leader[SERVER_ID_SIZE]; /* The leader's name, or "" if there is no leader. */
    uint64_t term;               /* The term of the most recent known leader. */
};

struct leader_hook {
    const struct options *opts;
    const char *search_path; /* The hook's PATH, or NULL for the shell's default. */
    struct role_user user;
    struct loop *loop;
    struct output *out;
    struct child_line_style log_style;

    struct hook_leadership newest;   /* The current leader and term. */
    struct hook_leadership notified; /* The leader and term that the last run of the hook received. */
    uint64_t leader_seen_ns;
    bool is_owed; /* The hook must run even if no leader becomes known (leader_hook_note_unclean_end). */

    struct spawned process; /* The running command. Its pid is 0 if none runs. */
    uint64_t started_ns;
    struct child_output log;
    struct loop_source log_source;
};

/* Initializes *h without running the hook. All pointer arguments except `error` must outlive *h. Returns 0, or a
 * negative code with a message in `error`. */
int leader_hook_init(struct leader_hook *h, const struct options *opts, char *const envp[], struct loop *loop,
                     struct output *out, char *error, size_t error_size);

/* Notes that the previous conductor did not shut down cleanly, so the hook may last have been told that this node
 * leads. It may hold a floating address, for example. It then also runs if no leader becomes known. */
void leader_hook_note_unclean_end(struct leader_hook *h, uint64_t now_ns);

/* Starts, kills and reaps the hook command. Call this in every turn of the event loop. No timer is needed, because the
 * loop wakes on SIGCHLD and several times a second. `is_stopping` means that the shutdown has reached its last stage,
 * in which the consensus worker stops. */
void leader_hook_tick(struct leader_hook *h, const struct msg_leadership *m, bool is_stopping, uint64_t now_ns);

#endif
