/* Shared by op_node_commands.c, which queues commands, and by the files that carry them
 * out.
 */
#ifndef OC_HEALTHD_COMMANDS_OP_NODE_COMMANDS_INTERNAL_H
#define OC_HEALTHD_COMMANDS_OP_NODE_COMMANDS_INTERNAL_H

#include "healthd/commands/op_node_commands.h"
#include "healthd/commands/payloads.h"
#include "healthd/commands/replay_step.h"
#include "healthd/rpc/jsonrpc.h"

enum stage {
    STAGE_READ_STATUS,
    STAGE_QUERY_EL, /* at the execution client */
    STAGE_POST,
    STAGE_NEW_PAYLOAD, /* these two go to the Engine API */
    STAGE_FORKCHOICE,
    STAGE_RESET,
    STAGE_START,
    STAGE_STOP,
    STAGE_ASK_ACTIVE, /* after a start or a stop whose error says nothing */
    STAGE_COUNT
};

/* Some clients never let go of a refused block. It shows in that they do not answer a stop. */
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
    enum stop_state stop_state;
    struct rpc_call *second_stop; /* see commands_note_inactive. Independent of `job` */
    struct job queue[COMMANDS_QUEUE_MAX];
    size_t queued;

    bool busy; /* `job` is running */
    struct job job;
    enum stage stage;           /* of the current call, or of the next one if there is none */
    struct rpc_call *call;      /* NULL: the next call is made at next_call_ns */
    struct rpc_call *wake_call; /* see wake_sequencer. Independent of `job` */
    uint64_t next_call_ns;
    uint64_t cancel_ns;         /* when to cancel the job, because a STOP waits; 0: never */
    struct block_id head;       /* op-node's last known unsafe head */
    struct block_id shown_head; /* in its last status; `head` may be its execution client's instead */
    struct block_id first_posted;
    struct replay_input replay;
    uint64_t query_number;
    struct block_id large; /* the last block that op-node has found too large, in any job */
    uint64_t large_bytes, large_ns;
    enum stage refused_stage;        /* in STAGE_ASK_ACTIVE: the start or the stop … */
    enum client_error refused_error; /* … and what its error said */
    size_t next_post, post_end;      /* the records to post */
    bool has_read;                   /* `head` is from this job */
    bool skips_status;               /* seen.own is reported_head */
    bool lacks_safe_head;
    bool has_moved;     /* op-node's head has changed since the first post */
    bool is_head_stuck; /* a status that was asked for well after that post shows that it has not */
    uint64_t first_post_ns, asked_ns;
    bool has_stopped;     /* RESTART: op-node has answered a stop with success */
    uint64_t progress_ns; /* time of the last post or change of the head */
    unsigned failures;    /* in a row */
    unsigned start_failures;
    uint32_t posted_count;
    char text[TEXT_SIZE]; /* of the last failure */
};

/* ---- op_node_commands.c ---- */
/* Ends the command that is running, and reports its result. */
void command_finish(struct commands *c, enum node_rc rc, enum node_tristate active, const char *text, uint64_t now_ns);

/* ---- op_node_steps.c ---- */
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

/* ---- op_node_calls.c ---- */
/* Makes the call of the current stage. */
void command_make_call(struct commands *c, uint64_t now_ns);

#endif
