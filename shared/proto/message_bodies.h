/* The bodies of the messages between processes. They have no pointers. Strings are NUL-terminated within their arrays.
 * Times are CLOCK_MONOTONIC unless they are called wall_ms or timestamp. */
#ifndef OC_SHARED_PROTO_MESSAGE_BODIES_H
#define OC_SHARED_PROTO_MESSAGE_BODIES_H

#include "shared/base/time_limits.h"
#include "shared/proto/chain_facts.h"
#include "shared/proto/client_report.h"
#include "shared/proto/failover_report.h"
#include "shared/proto/orders.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/* The sizes of strings include the terminating NUL. */
#define SERVER_ID_SIZE 128
#define VERSION_SIZE 32
#define SERVER_ADDR_SIZE 264 /* For "host:port". */
#define BUILD_ID_SIZE 64
#define TEXT_SIZE 256 /* For an error message. */

struct msg_empty {
    uint64_t reserved; /* A C struct needs at least one member. */
};

struct msg_hello {
    char build_id[BUILD_ID_SIZE];
    uint32_t role;
    uint32_t incarnation;
};

struct msg_start {
    uint32_t log_level;
    uint32_t reserved;
};

struct msg_ping {
    uint64_t sequence;
};

struct msg_drain {
    uint64_t deadline_mono_ns;
};

struct msg_peer {
    uint32_t role;
    uint32_t incarnation;
    uint64_t serial; /* Numbers the channels, so that a report about an earlier channel is not applied to this one. */
};

struct msg_peer_state {
    uint64_t serial;
    uint64_t is_open;
};

struct msg_page {
    uint32_t owner_role;
    uint32_t incarnation;
};

enum listener_kind { LISTENER_RPC = 1, LISTENER_METRICS, LISTENER_ADMIN, LISTENER_FLASHBLOCKS };
struct msg_listener {
    uint32_t kind;
    uint32_t port; /* The bound port, or 0 for a Unix socket. */
};

struct msg_certificates_result {
    uint32_t is_used; /* 0 if the new certificates were rejected, and the old ones stay in use. */
    uint32_t reserved;
};

/* ---- leadership and the unsafe head ---- */

enum raft_role { RAFT_ROLE_FOLLOWER, RAFT_ROLE_CANDIDATE, RAFT_ROLE_LEADER, RAFT_ROLE_STOPPED };

/* Whether another cluster of the same servers exists. UNREACHABLE means that such a cluster may exist, but is not in
 * contact. OLDER and NEWER mean that it is running, and compare its configuration with that of this node's cluster. */
enum other_cluster { OTHER_CLUSTER_NONE, OTHER_CLUSTER_UNREACHABLE, OTHER_CLUSTER_OLDER, OTHER_CLUSTER_NEWER };

struct msg_leadership {
    uint32_t state;        /* An enum raft_role. */
    uint32_t leader_ready; /* This node leads, and has applied an entry of its own term. */
    uint64_t term;
    char leader_id[SERVER_ID_SIZE]; /* The leader's name, or "" if unknown. */
    uint32_t head_valid;
    uint32_t fresh_bootstrap;    /* This node created the cluster, and no operator has resumed it yet. */
    uint32_t is_operator_choice; /* This node leads because an operator transferred leadership to it. */
    uint32_t other_cluster;      /* An enum other_cluster. */
    uint64_t is_unstarted;       /* This node has --raft.initial-members, and no block in its log. */
    struct halt_drain_state halt_drain;
    struct block_id head;
};

struct msg_repair {
    char id[SERVER_ID_SIZE]; /* The name of the member concerned. */
    char text[TEXT_SIZE];    /* The rest of a sentence that begins with `id`. */
};

struct msg_transfer {
    char target_id[SERVER_ID_SIZE]; /* The transfer target, or "" for the most up-to-date voter. */
    char target_addr[SERVER_ADDR_SIZE];
    uint32_t timeout_ms;
    uint32_t is_operator_choice; /* An operator chose the target. */
    uint32_t steps_down;         /* Step down if the transfer fails, because this leader commits no blocks. */
    uint32_t reserved;
};

/* Announces a planned leadership transfer. The next committed block is this leader's last, and the relay stops
 * forwarding with it. */
struct msg_last_block {
    uint64_t term;
    uint32_t is_wanted; /* 0 once the transfer has ended. If this node still leads, the relay forwards again. */
    uint32_t reserved;
};

struct msg_transfer_result {
    int32_t rc;            /* 0 if this node no longer leads, otherwise an OC_* error code. */
    uint32_t stepped_down; /* 1 if this node stepped down because the transfer failed. */
    char new_leader_id[SERVER_ID_SIZE];
    char text[TEXT_SIZE];
};

/* Asks consensus for the head and every payload above `above_number`. Unless `is_local` is set, this node must lead,
 * and answers after a Raft barrier in its current term. */
struct msg_export {
    uint64_t above_number;
    /* The last block to export, which must be in the chain. Number 0 stands for the consensus head. */
    struct block_id up_to;
    uint64_t deadline_mono_ns;
    uint32_t is_local; /* Export what this node has, without a barrier, even if it does not lead. */
    uint32_t reserved;
};

#define EXPORT_BLOCKS_MAX 64 /* The most retained payloads that one export contains. */

struct msg_export_result {
    int32_t rc;
    uint32_t head_valid; /* 0 if there is no consensus head yet, in which case the message has no fd. */
    uint64_t term;
    struct block_id head;
    /* The number of payload records in the fd, or 0 without an fd. Each record is preceded by its length as a u64. */
    uint64_t record_count;
    uint64_t total_bytes;
    /* The export was cut short, so `head` is only the last block in the fd. Another export yields the rest. */
    uint64_t is_partial;
};

/* Tells consensus whether op-node may replace unacknowledged blocks. The supervisor grants this permit once op-node is
 * on the consensus head in `term`. */
struct msg_permit {
    uint64_t term;
    uint32_t is_granted;
    uint32_t reserved;
};

/* Why committed blocks were discarded. The values are stored in the log. */
enum rewind_reason {
    REWIND_NONE,
    REWIND_L1_REORG, /* The blocks' L1 origins were reorged out. */
    REWIND_BAD_HASH, /* The hash of the first discarded block does not match its contents. */
    REWIND_INVALID,  /* A quorum's clients reject the first discarded block. */
    REWIND_MAJORITY, /* A quorum's op-nodes have other blocks instead. */
    REWIND_OPERATOR, /* An operator ran adopt-head. */
    REWIND_REASON_COUNT
};

enum head_event {
    HEAD_CONFLICT, /* A payload was rejected, because op-node has left the committed chain. */
    HEAD_AHEAD,    /* A payload was rejected, because op-node is ahead of the consensus head. */
    HEAD_ADOPTED,  /* The leader adopted a head that a quorum reports. */
    HEAD_REWOUND,  /* Committed blocks were discarded. Every member reports this event. */
};

/* Reports that the consensus head does not match op-node's chain, or has moved for that reason. */
struct msg_head_event {
    uint64_t term;
    uint64_t from_number;  /* The lowest height at which op-node's chain differs, or the payload's height. */
    uint32_t kind;         /* An enum head_event. */
    uint32_t reason;       /* For HEAD_REWOUND, an enum rewind_reason. */
    struct block_id head;  /* The consensus head before the event. */
    struct block_id block; /* The rejected payload, or the new head. */
    /* For HEAD_REWOUND, the first discarded block and its L1 origin, or all zero if unknown. */
    struct block_id first, lost_l1;
    uint64_t acknowledged_count; /* For HEAD_REWOUND, how many discarded blocks may have been acknowledged. */
    /* For HEAD_REWOUND and HEAD_ADOPTED, the evidence. Its kind is EVIDENCE_NONE if the log entry stores none. */
    struct evidence evidence;
    char attesting_voters[TEXT_SIZE]; /* The names of the attesting voters, separated by commas. */
};

/* The readiness reason: why a node cannot sequence at once. ready_reason.h has the texts. */
enum ready_reason {
    READY_OK,
    READY_UNKNOWN,
    READY_NODE_DOWN,
    READY_CONDUCTOR_DISABLED,
    READY_UNHEALTHY,
    READY_EL_SYNCING,
    READY_LAGGING,
    READY_PAUSED,
    READY_STOPPED,
    READY_HELD_DOWN,
    READY_WITNESS, /* The node is a witness, and has no op-node. */
    /* The next three reasons appear only in the node's own shared page, and are never sent to peers. */
    READY_NO_CONSENSUS, /* The consensus worker is down. */
    READY_NOT_MEMBER,   /* The node is not in its own Raft configuration. */
    READY_NO_LEADER,    /* The node has had no contact with a leader for a while. */
    /* The remaining reasons are sent to peers. Releases that do not have them read them as READY_UNKNOWN. */
    READY_SPLIT_BRAIN,     /* The cluster is new, and a sequencer outside the cluster builds the same chain. */
    READY_NO_RPC,          /* rpcd is down, unstable or cut off from consensus, so op-node cannot commit. */
    READY_AWAITS_EVIDENCE, /* op-node has rewound, and consensus waits for evidence of an L1 reorg. */
    READY_OTHER_BRANCH,    /* op-node has diverged from the committed chain. */
    READY_REJECTS_BLOCK,   /* op-node has received the next committed block, and rejects it. */
    READY_OTHER_CHAIN,     /* op-node follows another chain. */
    READY_SHARED_NODE,     /* Another member uses the same op-node. */
    READY_DRAINED,         /* The node is drained, but otherwise ready. */
    READY_REASON_COUNT
};

/* The wait reason: what keeps a conductor from taking its next step. wait_reason.h has the texts. */
enum wait_reason {
    WAIT_NONE, /* The node is a follower, or a leader that commits blocks. */
    WAIT_START,
    WAIT_STOP,
    WAIT_BLOCK_END,
    WAIT_TRANSFER,
    WAIT_OPERATOR,
    WAIT_LEADER,
    WAIT_HEALTH_CHECK,
    WAIT_OP_NODE,
    WAIT_RETRY,
    WAIT_EVIDENCE,
    WAIT_ADOPTION,
    WAIT_CLIENT_HEAD,
    WAIT_QUIET,
    WAIT_OTHER_SEQUENCER,
    WAIT_TURN,
    WAIT_SAFE_HEAD,
    WAIT_BLOCK,
    WAIT_BETTER_VOTER,
    WAIT_FAILOVER_DELAY,
    WAIT_HALT,
    WAIT_REASON_COUNT
};

/* How well a node could sequence, from worst to best. The values are sent to peers. JSON calls this `ability`. */
enum eligibility {
    ELIGIBILITY_UNREPORTED,      /* The node runs a release that does not report its eligibility. */
    ELIGIBILITY_NONE,            /* The node cannot sequence, or is not allowed to. */
    ELIGIBILITY_HELD_DOWN,       /* The node has failed as leader in this stall, and is backing off. */
    ELIGIBILITY_MAYBE,           /* The node may be able to sequence, but not at once. */
    ELIGIBILITY_RECENTLY_FAILED, /* Sent only by 0.2.0, for a healthy node that recently failed as leader. */
    ELIGIBILITY_DEGRADED, /* The node leads and commits blocks, although its health checks suggest that it cannot. */
    ELIGIBILITY_FULL,
    ELIGIBILITY_COUNT
};

/* What a node reports about itself so that the voters can be ranked (supervisor/conductor/decide/ranking.h). */
struct rank_inputs {
    uint32_t eligibility;  /* An enum eligibility. */
    uint32_t failures;     /* How many times in a row the node has failed as leader. */
    uint32_t failing;      /* The failing health checks, as HEALTH_BIT() of each enum health_reason. */
    uint32_t is_behind;    /* op-node's unsafe head is stale, is not the consensus head, and is not catching up. */
    uint64_t l1_timestamp; /* The timestamp of op-node's L1 head, in seconds. */
};

struct msg_status_report {
    uint32_t reason; /* An enum ready_reason. */
    uint32_t paused;
    uint32_t sequencing;
    uint32_t health_unknown;
    struct block_id unsafe_head;
    uint64_t wall_ms;
    /* Each of the following fields is all zero if it is unknown, or if the member's release does not report it. */
    struct block_id unsafe_origin; /* The L1 origin of `unsafe_head`. */
    struct block_id safe_head;
    struct block_id
        /* op-node's unsafe head after and before its last rewind on the current branch of L1. A lower head is not
         * reported as a rewind if the execution client may have lost blocks. */
        rewound_to;
    struct block_id rewound_from;
    uint64_t priority;            /* The value of --raft.priority while the node can take over at once, otherwise 0. */
    struct block_id acknowledged; /* The newest acknowledged block. Consensus sets this field, on the leader only. */
    struct chain_facts facts;
    struct rank_inputs rank_inputs;
    uint64_t disk_ms;             /* The recent duration of a durable write. Consensus sets this field. */
    uint64_t pause_state;         /* An enum pause_state. */
    uint64_t resumed_halt_serial; /* The serial of the halt by pausing that a resume of this node has ended, or 0. */
    struct derivation_report derivation;
    /* The oldest block whose payload may be retained, and the applied log index. Consensus sets both fields. */
    uint64_t retained_from, applied_index;
    /* The consensus head, if this member proposed but never acknowledged it. Consensus sets this field. */
    struct block_id unacknowledged;
    struct failover_report failover;
    struct endpoint_report endpoint;
    /* The remaining fields are only for the local consensus worker, and are not sent to peers. */
    uint64_t saw_halt_by_pausing; /* The supervisor has seen both steps of a halt by pausing. */
    uint64_t campaigns_later;     /* This node delays its campaign, so that healthier voters campaign first. */
    uint64_t late_ms;             /* The time without a block after which a leader is late. */
    uint64_t rewound_ns;          /* When op-node rewound, or 0 if its L1 heads have reorged or skipped since. */
    uint64_t is_rewind_repeated;  /* op-node made the same rewind while it had an earlier L1 head. */
};

/* Returns the member's pause state. Earlier releases send none, so it is inferred, and an active member counts as
 * resumed. */
static inline enum pause_state status_report_pause_state(const struct msg_status_report *r)
{
    if (r->pause_state != PAUSE_STATE_UNREPORTED)
        return (enum pause_state)r->pause_state;
    if (r->paused)
        return PAUSE_STATE_PAUSED;
    if (r->reason == READY_STOPPED || r->reason == READY_WITNESS)
        return PAUSE_STATE_INACTIVE;
    return PAUSE_STATE_RESUMED;
}

/* ---- op-node ---- */

enum health_reason {
    HEALTH_OK,
    HEALTH_UNKNOWN,          /* No check has finished yet. */
    HEALTH_NODE_UNREACHABLE, /* op-node does not answer. */
    HEALTH_UNSAFE_LAG,
    HEALTH_SAFE_LAG,
    HEALTH_PEERS,
    HEALTH_SUPERVISOR_UNREACHABLE,
    HEALTH_EL_PEERS,
    HEALTH_EL_PEERS_ERROR,
    HEALTH_BOOST_UNREACHABLE,
    HEALTH_BOOST_PARTIAL,
    HEALTH_BOOST_UNHEALTHY,
    HEALTH_EL_GONE,    /* The execution client answered earlier, but no longer does. */
    HEALTH_EL_LOST,    /* The execution client has lost blocks that op-node has. */
    HEALTH_WEDGED,     /* op-node's sequencer does not answer stop calls (CLIENT_FAULT_WEDGED). */
    HEALTH_NODE_HANGS, /* Accompanies HEALTH_NODE_UNREACHABLE if calls time out instead of being refused. */
    HEALTH_REASON_COUNT
};

/* These bits are sent to peers, so the values of enum health_reason must not change. */
#define HEALTH_BIT(reason) (UINT32_C(1) << (reason))
#define HEALTH_BITS_BUILDER                                                                                            \
    (HEALTH_BIT(HEALTH_BOOST_UNREACHABLE) | HEALTH_BIT(HEALTH_BOOST_PARTIAL) | HEALTH_BIT(HEALTH_BOOST_UNHEALTHY))

/* The checks that fail on every node when the chain stalls. */
#define HEALTH_BITS_OF_PROGRESS (HEALTH_BITS_BUILDER | HEALTH_BIT(HEALTH_UNSAFE_LAG) | HEALTH_BIT(HEALTH_SAFE_LAG))

enum node_tristate { NODE_NO, NODE_YES, NODE_DONT_KNOW };

struct msg_health {
    uint32_t healthy;
    uint32_t reason;            /* An enum health_reason. */
    uint32_t node_reachable;    /* op-node answered optimism_syncStatus. */
    uint32_t conductor_enabled; /* An enum node_tristate. */
    uint32_t sequencer_active;  /* An enum node_tristate, from admin_sequencerActive. */
    uint32_t el_syncing;        /* An enum node_tristate. */
    uint32_t node_incarnation;  /* Counts the starts of the managed op-node. It is 0 for an unmanaged one. */
    uint32_t is_full_check;     /* 0 if only the result of a command has changed since the last report. */
    uint32_t node_gone;         /* op-node refused or closed the connections of the last full check. */
    uint32_t failing;           /* Every failing check, as HEALTH_BIT() of each enum health_reason. */
    uint64_t sequence;
    uint64_t checked_mono_ns;
    struct block_id unsafe_head; /* op-node's unsafe_l2. */
    uint64_t unsafe_timestamp;
    struct block_id unsafe_origin; /* The L1 origin of `unsafe_head`. */
    struct block_id safe_head, local_safe_head;
    uint64_t safe_timestamp;
    struct block_id l1_head;
    uint64_t status_ns;              /* When the last answered sync status request was sent. */
    uint64_t l1_timestamp;           /* The timestamp of `l1_head`, in seconds. */
    uint64_t l1_reorg_count;         /* How often an L1 head of op-node has contradicted an earlier one. */
    uint64_t l1_discontinuity_count; /* How often an L1 head has contradicted an earlier one or skipped blocks. */
    uint64_t is_identified; /* op-node has been identified, and cannot have been replaced by another process since. */
    uint64_t derived_l1;    /* The number of the L1 block up to which op-node has derived the chain. */
    uint64_t block_time_ms; /* The block time in the rollup config, which has whole seconds, or 0 if unknown. */
    struct block_id el_head;
    /* With HEALTH_EL_GONE, the execution client's calls time out, so it may only be overloaded. */
    uint64_t el_times_out;
    uint64_t peer_count;
    /* The number of consecutive blocks without user transactions while the pool grew, or 0 if there is no cause to
     * warn. */
    uint64_t empty_blocks;
    /* How often op-node has rewound although its execution client had lost no blocks, and its unsafe head before and
     * after the last such rewind. */
    uint64_t rewind_count;
    struct block_id rewound_from, rewound_to;
    struct chain_facts facts;
    struct endpoint_report endpoint;
    struct client_report client;
    char text[TEXT_SIZE]; /* Describes the failing check, or is "" if there is none. */
};

/* Tells healthd whether this machine's clock agrees with the peers' clocks. Until this message arrives, healthd trusts
 * the clock. */
struct msg_clock {
    uint32_t is_trusted;
    uint32_t reserved;
    int64_t offset_ms; /* The median of this machine's time minus each peer's time. */
};

struct msg_node_event {
    uint32_t up; /* 1 if op-node was started, 0 if it exited. */
    uint32_t node_incarnation;
};

enum node_verb {
    NODE_CMD_START = 1, /* Call admin_startSequencer on `head`. */
    NODE_CMD_STOP,      /* Call admin_stopSequencer. */
    NODE_CMD_TAKEOVER,  /* Replay the missing payloads, wait until op-node has them, and start the sequencer. */
    NODE_CMD_ADOPT,     /* Replay and wait like NODE_CMD_TAKEOVER, but do not start the sequencer. */
    NODE_CMD_RESET,     /* Reset the derivation pipeline, if `head` is still the L1 origin of op-node's head. */
    NODE_CMD_RESTART,   /* Stop the sequencer, and start it on op-node's own head if that is still `head`. */
    NODE_CMD_FOLLOW,    /* Replay the missing payloads to an op-node that does not sequence. */
    NODE_CMD_CANCEL,    /* Abort the current replay. This command has no answer. */
    NODE_CMD_CHECK      /* Run a full health check now. The answer is MSG_HEALTH. */
};

struct msg_node_cmd {
    uint32_t verb;
    uint32_t head_valid; /* 0 if there is no consensus head yet, so NODE_CMD_TAKEOVER starts on op-node's own head. */
    struct block_id head;
    uint64_t deadline_mono_ns;
    uint64_t record_count; /* The number of payload records in the fd, which ascend by block number. */
    /* The last known msg_health.rewind_count. If op-node has rewound since, nothing is replayed. */
    uint64_t rewind_count;
    uint32_t client_kind; /* An enum client_kind. */
    uint32_t needs_blocks;
    uint64_t may_rewind; /* op-node must leave its blocks, so the replay may start below its unsafe head. */
};

enum node_rc {
    NODE_OK,
    NODE_ALREADY,     /* The sequencer was already started, or already stopped. */
    NODE_UNREACHABLE, /* op-node did not answer, or not with an HTTP 2xx status. */
    NODE_REFUSED,     /* op-node answered with an error. */
    NODE_MISMATCH,    /* op-node has another block at the height of the consensus head, or cannot reach that head. */
    NODE_AHEAD,       /* op-node's head is above the consensus head. */
    NODE_GAP,         /* op-node lacks blocks below the exported payloads. */
    NODE_TIMEOUT,     /* The deadline passed. */
    NODE_BAD_HASH,    /* The hash of a replayed block does not match its contents. */
    NODE_REWOUND,     /* op-node rewound to msg_node_result.head during the command. */
    /* The next four results correspond to values of enum client_fault. */
    NODE_NO_HEAD,
    NODE_TOO_LARGE,
    NODE_BLOCK_UNSEEN,
    NODE_STUCK, /* The deadline has passed too. */
    NODE_RC_COUNT
};

struct msg_node_result {
    uint32_t verb;
    uint32_t rc;               /* An enum node_rc. */
    uint32_t sequencer_active; /* An enum node_tristate, for the state after the command. */
    uint32_t posted_count;
    /* op-node's unsafe head after the command. For NODE_CMD_STOP it is op-node's answer, and for NODE_BAD_HASH the bad
     * block. */
    struct block_id head;
    struct block_id
        first_posted; /* For NODE_REWOUND, the first replayed block, if op-node reset directly after receiving it. */
    /* The oversized block for NODE_TOO_LARGE and NODE_BLOCK_UNSEEN, or op-node's head for NODE_STUCK. */
    struct block_id large;
    uint64_t large_bytes;
    uint64_t duration_us;
    char text[TEXT_SIZE];
};

/* ---- operators ---- */

enum admin_verb {
    ADMIN_PAUSE = 1,
    ADMIN_RESUME,
    ADMIN_STOP,
    ADMIN_OVERRIDE,    /* Sets the leader override to msg_admin.flag. */
    ADMIN_TRANSFER,    /* Transfers leadership to the healthiest voter. */
    ADMIN_TRANSFER_TO, /* Transfers leadership to the member in msg_admin.id and msg_admin.addr. */
    ADMIN_NODE_START,
    ADMIN_NODE_STOP,
    ADMIN_NODE_RESTART,
    ADMIN_RESTART_WORKER /* Restarts the worker whose role msg_admin.id names. */
};

struct msg_admin {
    uint32_t verb;
    uint32_t flag;
    char id[SERVER_ID_SIZE];
    char addr[SERVER_ADDR_SIZE];
    char who[WHO_SIZE];
};

struct msg_admin_result {
    int32_t rc;
    uint32_t reserved;
    char text[TEXT_SIZE];
};

struct msg_ask_settings {
    uint64_t is_reload; /* 1 to reload the settings, 0 to only show them. */
    char who[WHO_SIZE];
};

/* An operator's request to consensus and its result, which the supervisor records as an event. */
struct msg_note {
    int32_t rc;
    uint32_t reserved;
    char request[SERVER_ID_SIZE]; /* The JSON-RPC method. */
    char params[TEXT_SIZE];       /* The parameters as JSON, possibly truncated. */
    char text[TEXT_SIZE];         /* The error message, if the request failed. */
    char who[WHO_SIZE];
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

/* ---- rpcd <-> consensus ---- */

struct msg_ring {
    uint64_t bytes;
};

/* When a commit reached each stage, in nanoseconds, or 0 if it has not. */
struct commit_stamps {
    uint64_t first_byte;
    uint64_t body_complete;
    uint64_t parsed;
    uint64_t copied;   /* Consensus has copied the payload. */
    uint64_t proposed; /* The entry was passed to Raft and sent to the followers. */
    uint64_t leader_durable;
    uint64_t quorum; /* Raft's commit index has reached the entry. */
    uint64_t applied;
};

#define COMMIT_IN_FD UINT64_MAX

struct msg_commit {
    uint64_t offset; /* The payload record's offset in the ring buffer, or COMMIT_IN_FD. */
    uint64_t len;    /* The length of the payload record. */
    uint64_t deadline_mono_ns;
    struct block_id block;
    struct commit_stamps stamps;
};

struct msg_commit_result {
    int32_t rc; /* 0 if a quorum has stored the block and this node has applied it. */
    uint32_t head_valid;
    uint64_t index;
    struct block_id head;
    struct commit_stamps stamps;
    char text[TEXT_SIZE];
};

enum member_verb { MEMBER_ADD_VOTER = 1, MEMBER_ADD_NONVOTER, MEMBER_REMOVE, MEMBER_DEMOTE };

struct msg_member_op {
    uint32_t verb;
    uint32_t is_forced; /* Make the change even if too few reachable voters would remain. */
    uint64_t version;   /* The configuration version that the caller expects, or 0 for any. */
    uint64_t deadline_mono_ns;
    char id[SERVER_ID_SIZE];
    char addr[SERVER_ADDR_SIZE];
};

struct msg_member_result {
    int32_t rc;
    uint32_t reserved;
    uint64_t version;
    char text[TEXT_SIZE];
};

struct msg_order {
    struct order_command order;
    uint64_t is_forced; /* Drain the member even if no voter that may sequence would remain. */
    uint64_t deadline_mono_ns;
};

/* Identifies one payload. The time is needed because, after a rewind for a bad hash, another payload can have the same
 * number and hash. */
struct payload_identity {
    struct block_id block;
    uint64_t head_changed_ms;
};

struct msg_payload_get {
    struct block_id block;         /* The block to fetch, by number. Number 0 stands for the consensus head. */
    uint64_t is_discarded;         /* Fetch a discarded block, for which the hash in `block` is optional. */
    struct payload_identity known; /* The payload that rpcd has cached, or all zero. */
};

struct msg_payload_result {
    int32_t rc;            /* OC_EUNKNOWN if the payload is not retained. */
    uint32_t is_unchanged; /* The payload is the one that rpcd has cached, so the message has no fd. */
    struct payload_identity version;
    uint64_t bytes;
};

#endif
