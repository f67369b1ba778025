/* The state of the command queue and of the running command, which the op_node_*.c files share. */
#ifndef OC_HEALTHD_COMMANDS_OP_NODE_COMMANDS_INTERNAL_H
#define OC_HEALTHD_COMMANDS_OP_NODE_COMMANDS_INTERNAL_H

#include "healthd/commands/op_node_commands.h"
#include "healthd/commands/payloads.h"
#include "healthd/commands/replay_step.h"
#include "healthd/rpc/jsonrpc.h"

enum stage {
    STAGE_READ_STATUS,
    STAGE_QUERY_EL, /* Reads a block from the execution client. */
    STAGE_POST,
    STAGE_NEW_PAYLOAD, /* This stage and STAGE_FORKCHOICE import a block through the Engine API. */
    STAGE_FORKCHOICE,
    STAGE_RESET,
    STAGE_RECOVER_MODE,
    STAGE_START,
    STAGE_STOP,
    STAGE_ASK_ACTIVE, /* Calls admin_sequencerActive after a start or stop has failed with an unclear error. */
    STAGE_COUNT
};

/* Whether op-node answers admin_stopSequencer. After a rejected commit, some consensus clients retry the block forever,
 * and meanwhile do not answer that call. After two unanswered calls, op-node counts as wedged, and needs a restart. */
enum stop_state { STOP_ANSWERED, STOP_UNANSWERED, STOP_WEDGED };

struct job {
    uint64_t request_id;
    struct msg_node_cmd cmd;
    struct payloads *records;
    uint64_t submitted_ns;
};

struct commands {
    struct outbound *outbound;
    const struct config_healthd *config;
    struct commands_events events;
    bool may_be_active;
    uint64_t rewind_count;
    struct block_id reported_head;
    struct chain_id reported_chain;
    enum stop_state stop_state;
    /* A repeat of an unanswered admin_stopSequencer call, or NULL. It runs independently of `job`. */
    struct rpc_call *second_stop;
    struct job queue[COMMANDS_QUEUE_MAX];
    size_t queued;

    bool busy; /* True while `job` is running. */
    struct job job;
    enum stage stage;      /* The stage of the call in flight, or of the next call if `call` is NULL. */
    struct rpc_call *call; /* The call in flight, or NULL while waiting for next_call_ns. */
    /* The call that wakes op-node's event loop, so that a newly started sequencer builds immediately, or NULL. It runs
     * independently of `job`. */
    struct rpc_call *wake_call;
    uint64_t next_call_ns;
    /* If a stop command is queued, the latest time at which `job` is cancelled to make way for it. Otherwise 0. */
    uint64_t cancel_ns;
    struct block_id head;       /* op-node's last known unsafe head, which may have come from the execution client. */
    struct block_id shown_head; /* The unsafe head exactly as op-node's last status reported it. */
    struct block_id first_posted;
    struct replay_input replay;
    uint64_t query_number;
    struct block_id large; /* The last block that was too large for op-node's RPC. It is remembered across jobs. */
    uint64_t large_bytes, large_ns;
    enum stage refused_stage;        /* In STAGE_ASK_ACTIVE, the stage that failed: STAGE_START or STAGE_STOP. */
    enum client_error refused_error; /* In STAGE_ASK_ACTIVE, the error of the failed start or stop. */
    size_t next_post, post_end;      /* The range of payloads that remain to be sent. */
    bool has_read; /* `head` was read from op-node during this job, so a lower head now means a rewind. */
    /* The job has skipped reading op-node's sync status, and uses the head from the last health report (reported_head)
     * instead. */
    bool skips_status;
    bool lacks_safe_head;
    bool has_set_recover_mode; /* The previous call has turned recover mode on. */
    bool has_moved;            /* op-node's head has changed since the job sent it the first payload. */
    bool is_head_stuck;        /* op-node's head was still unchanged STUCK_NS after the first payload was sent. */
    uint64_t first_post_ns, asked_ns;
    bool has_stopped;     /* In a NODE_CMD_START_ON_OWN_HEAD, op-node has answered the first admin_stopSequencer. */
    uint64_t progress_ns; /* When the last payload was sent, or when op-node's head last changed. */
    unsigned failures;    /* The number of consecutive failed calls. */
    unsigned start_failures;
    uint32_t posted_count;
    char text[TEXT_SIZE]; /* The message of the last failure. */
};

/* ---- op_node_commands.c ---- */
/* Ends the command that is running, and reports its result. */
void command_finish(struct commands *c, enum node_rc rc, enum node_tristate active, const char *text, uint64_t now_ns);

/* Returns whether op-node follows another chain than the current or last command has named. The supervisor sends no
 * commands then, but one that has hung decides before it has read the health reports that have piled up. */
static inline bool command_is_for_other_chain(const struct commands *c)
{
    return chain_id_differs(&c->job.cmd.chain, &c->reported_chain);
}

/* ---- op_node_post_blocks.c ---- */
void command_begin(struct commands *c, const struct job *job, uint64_t now_ns);
void command_on_answer(void *ctx, const struct rpc_answer *a);
bool command_has_quirk(const struct commands *c, enum client_quirk quirk);
void command_call_now(struct commands *c, enum stage stage, uint64_t now_ns);
void command_call_later(struct commands *c, enum stage stage, uint64_t at_ns);
void command_retry_or_fail(struct commands *c, enum node_rc rc, const char *text, enum stage again, uint64_t now_ns);

/* ---- op_node_start_stop.c ---- */
bool command_can_start_directly(const struct commands *c);
void command_on_start(struct commands *c, const struct rpc_answer *a, uint64_t now_ns);
void command_on_stop(struct commands *c, const struct rpc_answer *a, uint64_t now_ns);
void command_on_active(struct commands *c, const struct rpc_answer *a, uint64_t now_ns);

/* ---- op_node_recover_mode.c ---- */
void command_on_recover_mode(struct commands *c, const struct rpc_answer *a, uint64_t now_ns);

/* ---- op_node_calls.c ---- */
/* Makes the JSON-RPC call for the current stage. */
void command_make_call(struct commands *c, uint64_t now_ns);

#endif
