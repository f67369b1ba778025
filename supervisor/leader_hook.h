/* Runs --hook.leader-change when the leader or its term changes. One command runs at a time. Changes that happen
 * meanwhile become one more run, with the newest facts. Never blocks. */
#ifndef OC_SUPERVISOR_LEADER_HOOK_H
#define OC_SUPERVISOR_LEADER_HOOK_H

#include "shared/proto/message_bodies.h"
#include "supervisor/output/child_output.h"
#include "supervisor/process/loop.h"
#include "supervisor/process/role_users.h"
#include "supervisor/process/spawn.h"

#define HOOK_LIMIT_NS (30000 * MS_NS)
/* The limit when op-conductor stops: the cluster lacks a voter until it is back. */
#define HOOK_STOP_LIMIT_NS (2000 * MS_NS)
/* Every change passes through a moment without a leader. That is news only if it lasts. */
#define HOOK_NO_LEADER_NS (2000 * MS_NS)

struct hook_leadership {
    char leader[SERVER_ID_SIZE]; /* "": none */
    uint64_t term;               /* of the last leader that was known */
};

struct leader_hook {
    const struct options *opts;
    const char *search_path; /* NULL: the shell's default */
    struct role_user user;
    struct loop *loop;
    struct output *out;
    struct child_line_style log_style;

    struct hook_leadership newest, notified;
    uint64_t leader_seen_ns;

    struct spawned process; /* pid 0: no command runs */
    uint64_t started_ns;
    struct child_output log;
    struct loop_source log_source;
};

/* Borrows all arguments. Returns 0, or a negative code with a message in `error`. */
int leader_hook_init(struct leader_hook *h, const struct options *opts, char *const envp[], struct loop *loop,
                     struct output *out, char *error, size_t error_size);

/* Starts, kills and reaps the command. Call it in every turn of the loop: SIGCHLD and the page's heartbeat bring enough
 * of them. is_stopping: consensus is stopped for good. */
void leader_hook_tick(struct leader_hook *h, const struct msg_leadership *m, bool is_stopping, uint64_t now_ns);

#endif
