/* The bodies of the messages between the supervisor and healthd: health reports, and commands for op-node. */
#ifndef OC_SHARED_PROTO_MESSAGES_SUPERVISOR_HEALTHD_H
#define OC_SHARED_PROTO_MESSAGES_SUPERVISOR_HEALTHD_H

#include "shared/proto/batcher_report.h"
#include "shared/proto/chain_facts.h"
#include "shared/proto/client_report.h"
#include "shared/proto/client_versions.h"
#include "shared/proto/health_reason.h"
#include "shared/proto/messages_common.h"
#include "shared/proto/outlook_report.h"

#include <stdint.h>

/* The result of healthd's latest checks of op-node, the execution client and L1. */
struct msg_health {
    uint32_t healthy;
    uint32_t reason;            /* The first failing check (enum health_reason), or HEALTH_OK. */
    uint32_t node_reachable;    /* op-node answered optimism_syncStatus. */
    uint32_t conductor_enabled; /* An enum node_tristate, from admin_conductorEnabled. */
    uint32_t sequencer_active;  /* An enum node_tristate, from admin_sequencerActive. */
    uint32_t el_syncing;        /* An enum node_tristate: whether execution-layer sync is in progress. */
    uint32_t node_incarnation;  /* Counts the starts of the managed op-node. It is 0 for an unmanaged one. */
    uint32_t is_full_check;     /* 1 if this report follows a full check, and not a lighter update. */
    uint32_t node_gone;         /* op-node refused or closed the connections of the last full check. */
    uint32_t failing;           /* Every failing check, as HEALTH_BIT() of each enum health_reason. */
    uint64_t sequence;
    uint64_t checked_mono_ns;
    struct block_id unsafe_head; /* op-node's unsafe_l2. */
    uint64_t unsafe_timestamp;
    struct block_id unsafe_origin; /* The L1 origin of `unsafe_head`. */
    struct block_id safe_head, local_safe_head;
    uint64_t pending_safe_number; /* The last block that derivation has compared, even within a span batch. */
    uint64_t safe_timestamp;
    struct block_id l1_head;
    uint64_t status_ns;              /* When the last answered sync status request was sent. */
    uint64_t l1_timestamp;           /* The timestamp of `l1_head`, in seconds. */
    uint64_t l1_reorg_count;         /* How often an L1 head of op-node has contradicted an earlier one. */
    uint64_t l1_discontinuity_count; /* How often an L1 head has contradicted an earlier one or skipped blocks. */
    /* healthd has read op-node's chain ID and peer ID, and has seen no sign since then that op-node was restarted or
     * replaced. */
    uint64_t is_identified;
    uint64_t derived_l1;    /* The number of the L1 block up to which op-node has derived the chain. */
    uint64_t block_time_ms; /* The block time in the rollup config, which has whole seconds, or 0 if unknown. */
    struct block_id el_head;
    /* Calls to the execution client have timed out, as opposed to being refused. If HEALTH_EL_GONE is reported, the
     * client may then be merely overloaded. */
    uint64_t el_times_out;
    /* Since when the execution client of a sequencing op-node has answered nothing, not even slowly, or 0. */
    uint64_t el_silent_since_ns;
    uint64_t peer_count;
    /* The number of consecutive blocks without user transactions while the transaction pool kept growing. The value is
     * 0 unless the pool has grown often enough to justify a warning. */
    uint64_t empty_blocks;
    /* `rewind_count` counts op-node's rewinds, except those caused by its execution client losing blocks.
     * `rewound_from` and `rewound_to` are op-node's unsafe head before and after the last counted rewind. */
    uint64_t rewind_count;
    struct block_id rewound_from, rewound_to;
    struct chain_facts facts;
    uint8_t ancestor_parent[HASH_SIZE]; /* The parent hash of facts.ancestor. */
    struct endpoint_report endpoint;
    struct client_report client;
    struct client_outlook outlook;
    struct client_versions versions;
    char text[TEXT_SIZE]; /* Describes the failing check, or is "" if there is none. */
};

/* Tells healthd whether this machine's clock agrees with the peers' clocks. Until this message arrives, healthd trusts
 * the clock. */
struct msg_clock {
    uint32_t is_trusted;
    uint32_t reserved;
    int64_t offset_ms; /* How far this machine's clock is ahead of the median of the members' clocks. */
};

struct msg_batcher_duties {
    uint64_t watches_account;         /* The cluster knows of an op-batcher, managed or not. */
    struct batcher_throttle throttle; /* The managed op-batcher's limits, for this node's execution client. */
};

struct msg_node_event {
    uint32_t up; /* 1 if op-node was started, 0 if it exited. */
    uint32_t node_incarnation;
};

/* The commands that the supervisor sends to op-node through healthd. */
enum node_verb {
    NODE_CMD_START = 1,         /* Call admin_startSequencer on `head`. */
    NODE_CMD_STOP,              /* Call admin_stopSequencer. */
    NODE_CMD_TAKEOVER,          /* Replay the missing payloads, wait until op-node has them, and start the sequencer. */
    NODE_CMD_ACCEPT_RUNNING,    /* Replay the missing payloads to a running sequencer, and wait until it has them. */
    NODE_CMD_RESET,             /* Reset the derivation pipeline, if `head` is still the L1 origin of op-node's head. */
    NODE_CMD_START_ON_OWN_HEAD, /* Stop the sequencer, and start it on op-node's own head if that is still `head`. */
    NODE_CMD_FOLLOW,            /* Replay the missing payloads to an op-node that does not sequence. */
    NODE_CMD_SET_RECOVER_MODE,  /* Call admin_setRecoverMode with `recover_mode`. */
    NODE_CMD_CANCEL,            /* Abort the current replay. This command has no answer. */
    NODE_CMD_CHECK,             /* Run a full health check now. The answer is MSG_HEALTH. */
    NODE_CMD_CHECK_WEDGED       /* Find out whether the stopped sequencer is stuck on a block. There is no answer. */
};

struct msg_node_cmd {
    uint32_t verb;
    uint32_t head_valid; /* 0 if there is no consensus head yet, so NODE_CMD_TAKEOVER starts on op-node's own head. */
    struct block_id head;
    uint64_t deadline_mono_ns;
    uint64_t record_count; /* The number of payload records in the fd, which ascend by block number. */
    /* The last msg_health.rewind_count that the supervisor has seen. If op-node has rewound again since, nothing is
     * replayed. */
    uint64_t rewind_count;
    uint32_t client_kind; /* An enum client_kind. */
    uint32_t needs_blocks;
    uint64_t may_rewind;   /* op-node must abandon its newest blocks, so the replay may start below its head. */
    uint64_t recover_mode; /* A command that starts the sequencer must turn op-node's recover mode on first. */
    struct chain_id chain; /* The cluster's chain, if known. An op-node that healthd finds on another gets no call. */
};

enum node_rc {
    NODE_OK,
    NODE_ALREADY,     /* The sequencer was already started, or already stopped. */
    NODE_UNREACHABLE, /* op-node did not answer, or not with an HTTP 2xx status. */
    NODE_REFUSED,     /* op-node answered with an error. */
    NODE_MISMATCH,    /* op-node has another block at the height of the consensus head, or cannot reach that head. */
    NODE_AHEAD,       /* op-node's head is above the consensus head. */
    NODE_GAP,         /* op-node lacks blocks whose payloads are not among those sent with the command. */
    NODE_TIMEOUT,     /* The deadline passed. */
    NODE_BAD_HASH,    /* The hash of a replayed block does not match its contents. */
    NODE_REWOUND,     /* op-node rewound to msg_node_result.head during the command. */
    /* healthd also reports each of the next four results as the enum client_fault of the same name. */
    NODE_NO_HEAD,
    NODE_TOO_LARGE,
    NODE_BLOCK_UNSEEN,
    NODE_STUCK, /* A replay cannot move op-node's head, and the client needs a restart to recover. */
    NODE_RC_COUNT
};

struct msg_node_result {
    uint32_t verb;
    uint32_t rc;               /* An enum node_rc. */
    uint32_t sequencer_active; /* An enum node_tristate, for the state after the command. */
    uint32_t posted_count;
    /* op-node's unsafe head after the command. For NODE_CMD_STOP it is the block that admin_stopSequencer returned. For
     * NODE_BAD_HASH it is instead the replayed block whose hash is wrong. */
    struct block_id head;
    /* For NODE_REWOUND, the first replayed block, if op-node reset before any sync status showed that block. */
    struct block_id first_posted;
    /* The oversized block for NODE_TOO_LARGE and NODE_BLOCK_UNSEEN, or op-node's head for NODE_STUCK. */
    struct block_id large;
    uint64_t large_bytes;
    uint64_t duration_us;
    char text[TEXT_SIZE];
};

#endif
