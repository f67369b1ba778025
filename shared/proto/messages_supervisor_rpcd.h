/* The bodies of the messages with which rpcd passes operators' requests to the supervisor. */
#ifndef OC_SHARED_PROTO_MESSAGES_SUPERVISOR_RPCD_H
#define OC_SHARED_PROTO_MESSAGES_SUPERVISOR_RPCD_H

#include "shared/proto/batcher_report.h"
#include "shared/proto/messages_common.h"
#include "shared/proto/orders.h"

#include <stdint.h>

enum admin_verb {
    ADMIN_PAUSE = 1,
    ADMIN_RESUME, /* With msg_admin.flag, it also gives up the blocks from outside the cluster. */
    ADMIN_STOP,
    ADMIN_OVERRIDE,    /* Sets the leader override to msg_admin.flag. */
    ADMIN_TRANSFER,    /* Transfers leadership to the healthiest voter. */
    ADMIN_TRANSFER_TO, /* Transfers leadership to the member in msg_admin.id and msg_admin.addr. */
    ADMIN_NODE_START,
    ADMIN_NODE_STOP,
    ADMIN_NODE_RESTART,
    ADMIN_RESTART_WORKER, /* Restarts the worker whose role msg_admin.id names. */
    ADMIN_MIGRATE,        /* Lets the cluster succeed this node's single sequencer. */
    ADMIN_ABORT_MIGRATION,
    ADMIN_BATCHER_MOVE, /* Moves op-batcher to the member in msg_admin.id, or to the best other one if that is "". */
    ADMIN_BATCHER_RESTART,
    ADMIN_BATCHER_FLUSH,
    ADMIN_BATCHER_TAKE, /* Runs op-batcher on this member, which has no leader. */
    ADMIN_NOTE_DEPLOY   /* Only records msg_admin.text in the history. */
};

struct msg_admin {
    uint32_t verb;
    uint32_t flag;
    uint64_t elapsed_ms; /* For ADMIN_MIGRATE, how long ago the caller began this migration. */
    char id[SERVER_ID_SIZE];
    char addr[SERVER_ADDR_SIZE];
    char text[TEXT_SIZE]; /* The reason for a transfer, or a note. */
    char who[WHO_SIZE];
    char command[COMMAND_SIZE];
};

struct msg_ask_settings {
    uint64_t is_reload; /* 1 to reload the settings, 0 to only show them. */
    char who[WHO_SIZE];
};

enum note_effect { EFFECT_OTHER, EFFECT_MEMBERS, EFFECT_HEAD };

/* An operator's request to consensus and its result, which the supervisor records as an event. */
struct msg_note {
    int32_t rc;
    uint32_t effect;              /* An enum note_effect: what the request was to change. */
    uint64_t number;              /* The resulting version of the membership, or the number of the chosen head. */
    char request[SERVER_ID_SIZE]; /* The JSON-RPC method. */
    char params[TEXT_SIZE];       /* The parameters as JSON, possibly truncated. */
    char text[TEXT_SIZE];         /* The error message, if the request failed. */
    char who[WHO_SIZE];
    char command[COMMAND_SIZE];
};

struct msg_commit_refused {
    uint64_t refusal; /* An enum commit_refusal. */
};

struct msg_miner_answer {
    int64_t error; /* The JSON-RPC error code if op-batcher exits on it, and otherwise 0. */
};

/* What op-batcher has done since the last such message. */
struct msg_batcher_calls {
    uint32_t is_managed;
    uint32_t has_twins;               /* Two unmanaged instances load the same blocks. */
    uint64_t loaded_number;           /* The last further block that it has loaded, or 0. */
    struct batcher_throttle throttle; /* Only for the managed one. */
};

struct msg_batcher_refused {
    uint64_t refusal; /* An enum batcher_refusal. */
};

/* Asks for the output of the managed op-node. */
struct msg_node_log {
    uint64_t after;      /* Return the oldest lines after this sequence number. */
    uint32_t is_newest;  /* Ignore `after`, and return the newest lines. */
    uint32_t line_limit; /* The most lines to return. Fewer are returned if they do not fit. */
};

/* Besides op-node's output lines, the log holds the supervisor's markers for each start and exit of op-node. */
enum node_log_kind { NODE_LOG_LINE, NODE_LOG_STARTED, NODE_LOG_ENDED, NODE_LOG_KIND_COUNT };

struct node_log_line {
    uint64_t wall_ms;
    uint32_t kind; /* An enum node_log_kind. */
    uint32_t len;
};

#define NODE_LOG_RESULT_LINES 128
#define NODE_LOG_RESULT_BYTES 14000

struct msg_node_log_result {
    int32_t rc; /* 0, or OC_EUNKNOWN if op-node is not managed. */
    uint32_t line_count;
    uint64_t instance;       /* Changes when op-conductor restarts, which also restarts sequence numbers at 1. */
    uint64_t first_sequence; /* The sequence number of lines[0]. */
    uint64_t next_sequence;  /* The sequence number of the next line that op-node will write. */
    struct node_log_line lines[NODE_LOG_RESULT_LINES];
    char text[NODE_LOG_RESULT_BYTES]; /* The concatenated text of all lines, without line ends. */
};

#endif
