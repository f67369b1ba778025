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

/* Sizes of strings include the NUL. */
#define SERVER_ID_SIZE 128
#define VERSION_SIZE 32
#define SERVER_ADDR_SIZE 264 /* host:port */
#define BUILD_ID_SIZE 64
#define TEXT_SIZE 256 /* an error message */

struct msg_empty {
    uint64_t reserved; /* a body cannot be empty */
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
    uint64_t serial; /* of the channel, so that news of an earlier one is not taken for news of this one */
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
    uint32_t port; /* as bound; 0 for a Unix socket */
};

struct msg_certificates_result {
    uint32_t is_used; /* 0: refused, and the old ones stay in use */
    uint32_t reserved;
};

/* ---- leadership and the unsafe head ---- */

enum raft_role { RAFT_ROLE_FOLLOWER, RAFT_ROLE_CANDIDATE, RAFT_ROLE_LEADER, RAFT_ROLE_STOPPED };

/* Whether another cluster of the same servers exists. AWAY: it is not heard, but may come back. OLDER, NEWER: it is
 * alive, and its configuration is older or newer than ours. */
enum other_cluster { OTHER_CLUSTER_NONE, OTHER_CLUSTER_UNREACHABLE, OTHER_CLUSTER_OLDER, OTHER_CLUSTER_NEWER };

struct msg_leadership {
    uint32_t state;        /* enum raft_role */
    uint32_t leader_ready; /* leader, and an entry of its own term is committed and applied */
    uint64_t term;
    char leader_id[SERVER_ID_SIZE]; /* "" when unknown */
    uint32_t head_valid;
    uint32_t fresh_bootstrap;    /* this node created the cluster, and no operator has resumed it yet */
    uint32_t is_operator_choice; /* leader because an operator transferred leadership to this node */
    uint32_t other_cluster;      /* enum other_cluster */
    uint64_t is_unstarted;       /* this node has --raft.initial-members, and no block in its log */
    struct halt_drain_state halt_drain;
    struct block_id head;
};

struct msg_repair {
    char id[SERVER_ID_SIZE]; /* of a server */
    char text[TEXT_SIZE];    /* continues a sentence that begins with the id */
};

struct msg_transfer {
    char target_id[SERVER_ID_SIZE]; /* "": the most up-to-date voter */
    char target_addr[SERVER_ADDR_SIZE];
    uint32_t timeout_ms;
    uint32_t is_operator_choice; /* an operator chose the target */
    uint32_t
        steps_down; /* this leader commits nothing: if the transfer cannot succeed, it ends its term all the same */
    uint32_t reserved;
};

/* A planned handover is due. The next block that consensus commits is this leader's last: the relay closes with it. */
struct msg_last_block {
    uint64_t term;
    uint32_t is_wanted; /* 0: the handover is over. If this node still leads, the relay opens again */
    uint32_t reserved;
};

struct msg_transfer_result {
    int32_t rc;            /* 0: this node leads no more; OC_* otherwise */
    uint32_t stepped_down; /* 1: because the transfer did not succeed */
    char new_leader_id[SERVER_ID_SIZE];
    char text[TEXT_SIZE];
};

/* Asks the leader for the head and every payload above `above_number`, after a barrier in the current term. */
struct msg_export {
    uint64_t above_number;
    struct block_id up_to; /* end with this block, and fail if the chain does not have it. Number 0: the head */
    uint64_t deadline_mono_ns;
    uint32_t is_local; /* take what this node has, without a barrier; it need not lead */
    uint32_t reserved;
};

#define EXPORT_BLOCKS_MAX 64 /* kept blocks in one export */

struct msg_export_result {
    int32_t rc;
    uint32_t head_valid; /* 0: no head yet, no fd */
    uint64_t term;
    struct block_id head;
    /* Of the payload records in the fd; 0 without fd. Each record follows its length as u64. */
    uint64_t record_count;
    uint64_t total_bytes;
    uint64_t is_partial; /* there were too many: `head` is only the last one in the fd. Ask again for the rest */
};

/* Tells consensus whether op-node may replace blocks. Granted: op-node stands on the consensus head in this term. */
struct msg_permit {
    uint64_t term;
    uint32_t is_granted;
    uint32_t reserved;
};

/* Why blocks that consensus had were given up. */
enum rewind_reason {
    REWIND_NONE,
    REWIND_L1_REORG, /* L1 blocks that they build on are gone */
    REWIND_BAD_HASH, /* the hash of the first one does not match its contents */
    REWIND_INVALID,  /* most execution clients refuse the first one */
    REWIND_MAJORITY, /* most op-nodes have another block instead */
    REWIND_OPERATOR, /* an operator said so */
    REWIND_REASON_COUNT
};

enum head_event {
    HEAD_CONFLICT, /* refused a payload, because op-node left acknowledged blocks */
    HEAD_AHEAD,    /* refused a payload, because op-node is above the consensus head */
    HEAD_ADOPTED,  /* adopted a head that a majority reports */
    HEAD_REWOUND,  /* gave up acknowledged blocks; all members report this */
};

/* The unsafe head of consensus does not match op-node's chain, or was changed because of that. */
struct msg_head_event {
    uint64_t term;
    uint64_t from_number;  /* the lowest height at which op-node's chain differs, or the payload's height */
    uint32_t kind;         /* enum head_event */
    uint32_t reason;       /* REWOUND: enum rewind_reason */
    struct block_id head;  /* of consensus, before the change */
    struct block_id block; /* the refused payload, or the new head */
    /* REWOUND: the first block that was given up, and the L1 block that it builds on. All zero: not known. */
    struct block_id first, lost_l1;
    uint64_t acknowledged_count;      /* REWOUND: how many of the discarded blocks may have been acknowledged */
    struct evidence evidence;         /* REWOUND, ADOPTED. EVIDENCE_NONE: the entry is of a level that stores none */
    char attesting_voters[TEXT_SIZE]; /* their names, with commas */
};

/* Why a node cannot sequence. */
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
    READY_WITNESS, /* has no op-node */
    /* These three are only in the node's own shared page. Peers are not told. */
    READY_NO_CONSENSUS, /* its consensus worker is down */
    READY_NOT_MEMBER,   /* it is not in a cluster, as far as it knows */
    READY_NO_LEADER,    /* it has not heard a leader for a while */
    /* Peers are told these. Older versions read them as READY_UNKNOWN. */
    READY_SPLIT_BRAIN,     /* its cluster is new, and a sequencer outside of it builds the same chain */
    READY_NO_RPC,          /* its rpcd is down, unstable or cut off from consensus, so op-node cannot commit */
    READY_AWAITS_EVIDENCE, /* its op-node went back, and consensus waits for evidence */
    READY_OTHER_BRANCH,    /* its op-node is on blocks that consensus does not have */
    READY_REJECTS_BLOCK,   /* its op-node has got the next block of consensus, and does not take it */
    READY_OTHER_CHAIN,     /* its op-node follows another chain */
    READY_SHARED_NODE,     /* another member has the same op-node */
    READY_DRAINED,         /* nothing else is wrong */
    READY_REASON_COUNT
};

/* What a node waits for before it acts. Texts: wait_reason.h. */
enum wait_reason {
    WAIT_NONE, /* it follows, or it leads and commits blocks */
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

/* Whether a node can build blocks, from worst to best. These numbers are sent to peers. */
enum eligibility {
    ELIGIBILITY_UNREPORTED,      /* an earlier release */
    ELIGIBILITY_NONE,            /* it cannot, or must not */
    ELIGIBILITY_HELD_DOWN,       /* it has failed as leader in this stall, and backs off */
    ELIGIBILITY_MAYBE,           /* it may be able to, but not at once */
    ELIGIBILITY_RECENTLY_FAILED, /* sent only by 0.2.0: it is healthy, but failed as leader recently */
    ELIGIBILITY_DEGRADED,        /* it leads and commits blocks, although it does not look able to */
    ELIGIBILITY_FULL,
    ELIGIBILITY_COUNT
};

/* What a node says of itself for the ranking: see supervisor/conductor/decide/ranking.h. */
struct rank_inputs {
    uint32_t eligibility;  /* enum eligibility */
    uint32_t failures;     /* how often in a row it had to give way */
    uint32_t failing;      /* the health checks that fail: a bit for each enum health_reason */
    uint32_t is_behind;    /* its head is old, and neither that of consensus nor catching up */
    uint64_t l1_timestamp; /* of op-node's L1 head, in seconds */
};

struct msg_status_report {
    uint32_t reason; /* enum ready_reason */
    uint32_t paused;
    uint32_t sequencing;
    uint32_t health_unknown;
    struct block_id unsafe_head;
    uint64_t wall_ms;
    /* All zero: not known, or the member has an older version. */
    struct block_id unsafe_origin; /* the L1 block that the unsafe head builds on */
    struct block_id safe_head;
    struct block_id
        rewound_to; /* where op-node went back to on its present branch of L1; its client had lost nothing */
    struct block_id rewound_from;
    uint64_t priority;            /* --raft.priority while it can take over at once, else 0 */
    struct block_id acknowledged; /* consensus fills it in on a leader: see leader_view_find_acknowledged() */
    struct chain_facts facts;
    struct rank_inputs rank_inputs;
    uint64_t disk_ms;             /* consensus fills it in: how long a durable write takes lately */
    uint64_t pause_state;         /* enum pause_state */
    uint64_t resumed_halt_serial; /* the serial of a halt by pauses that a resume of this node has ended; 0: none */
    struct derivation_report derivation;
    uint64_t retained_from, applied_index; /* consensus fills them in: see retained_first_to_report() */
    struct block_id unacknowledged; /* from consensus: the head, if this member proposed but never acknowledged it */
    struct failover_report failover;
    struct endpoint_report endpoint;
    /* Not for peers: */
    uint64_t saw_halt_by_pausing; /* see pause_watch.h */
    uint64_t campaigns_later;     /* in an election, better voters go first */
    uint64_t late_ms;             /* after this long without a block, a leader is late */
    uint64_t rewound_ns;          /* 0: op-node's L1 heads have broken or skipped since */
    uint64_t is_rewind_repeated;  /* it had done the same on an earlier L1 head */
};

/* An earlier release does not say why it is active, so it may have been resumed. */
static inline enum pause_state status_report_pause_state(const struct msg_status_report *r)
{
    if (r->pause_state != PAUSE_STATE_UNREPORTED)
        return (enum pause_state)r->pause_state;
    return r->paused                                                  ? PAUSE_STATE_PAUSED
           : r->reason == READY_STOPPED || r->reason == READY_WITNESS ? PAUSE_STATE_INACTIVE
                                                                      : PAUSE_STATE_RESUMED;
}

/* ---- op-node ---- */

enum health_reason {
    HEALTH_OK,
    HEALTH_UNKNOWN,          /* no check finished yet */
    HEALTH_NODE_UNREACHABLE, /* "cannot connect to sequencer rpc endpoints" */
    HEALTH_UNSAFE_LAG,
    HEALTH_SAFE_LAG,
    HEALTH_PEERS,
    HEALTH_SUPERVISOR_UNREACHABLE,
    HEALTH_EL_PEERS,
    HEALTH_EL_PEERS_ERROR,
    HEALTH_BOOST_UNREACHABLE,
    HEALTH_BOOST_PARTIAL,
    HEALTH_BOOST_UNHEALTHY,
    HEALTH_EL_GONE,    /* the execution client answered earlier, but not any more */
    HEALTH_EL_LOST,    /* the execution client has lost blocks that op-node has */
    HEALTH_WEDGED,     /* see CLIENT_FAULT_WEDGED */
    HEALTH_NODE_HANGS, /* only beside HEALTH_NODE_UNREACHABLE: its calls time out, and none is refused */
    HEALTH_REASON_COUNT
};

/* Peers are told these bits, so a reason keeps its number. */
#define HEALTH_BIT(reason) (UINT32_C(1) << (reason))
#define HEALTH_BITS_BUILDER                                                                                            \
    (HEALTH_BIT(HEALTH_BOOST_UNREACHABLE) | HEALTH_BIT(HEALTH_BOOST_PARTIAL) | HEALTH_BIT(HEALTH_BOOST_UNHEALTHY))

/* These fail on every node when the chain stands still. */
#define HEALTH_BITS_OF_PROGRESS (HEALTH_BITS_BUILDER | HEALTH_BIT(HEALTH_UNSAFE_LAG) | HEALTH_BIT(HEALTH_SAFE_LAG))

enum node_tristate { NODE_NO, NODE_YES, NODE_DONT_KNOW };

struct msg_health {
    uint32_t healthy;
    uint32_t reason;            /* enum health_reason */
    uint32_t node_reachable;    /* optimism_syncStatus answered */
    uint32_t conductor_enabled; /* enum node_tristate */
    uint32_t sequencer_active;  /* enum node_tristate, from admin_sequencerActive */
    uint32_t el_syncing;        /* enum node_tristate */
    uint32_t node_incarnation;  /* of the managed op-node; 0 when not managed */
    uint32_t is_full_check;     /* 0: only what a control call reports has changed */
    uint32_t node_gone;         /* op-node refused or closed the connections of the last full check */
    uint32_t failing;           /* all rules that fail, not only the first: a bit for each enum health_reason */
    uint64_t sequence;
    uint64_t checked_mono_ns;
    struct block_id unsafe_head; /* op-node's unsafe_l2 */
    uint64_t unsafe_timestamp;
    struct block_id unsafe_origin; /* the L1 block that the unsafe head builds on */
    struct block_id safe_head, local_safe_head;
    uint64_t safe_timestamp;
    struct block_id l1_head;
    uint64_t status_ns;              /* when op-node was last asked for a status that it answered */
    uint64_t l1_timestamp;           /* of l1_head, in seconds */
    uint64_t l1_reorg_count;         /* how often one of op-node's L1 heads has contradicted an earlier one … */
    uint64_t l1_discontinuity_count; /* … or has done that or skipped some */
    uint64_t is_identified; /* op-node has said who it is, and no other process can have taken its place since */
    uint64_t derived_l1;    /* the number of the L1 block that op-node has read the batches up to */
    uint64_t block_time_ms; /* as its rollup config has it, in whole seconds; 0: not known */
    struct block_id el_head;
    uint64_t el_times_out; /* with HEALTH_EL_GONE: the execution client has not exited, so it may only be overloaded */
    uint64_t peer_count;
    uint64_t empty_blocks; /* consecutive blocks without user transactions while the pool grew; 0: no cause to warn */
    /* The last time that op-node left blocks that its client had not lost: the newest, and where it went back to. */
    uint64_t rewind_count; /* how often; 0: never */
    struct block_id rewound_from, rewound_to;
    struct chain_facts facts;
    struct endpoint_report endpoint;
    struct client_report client;
    char text[TEXT_SIZE]; /* what failed, "" when nothing */
};

/* Whether this machine's clock agrees with those of its peers. Until this message arrives, healthd trusts the clock. */
struct msg_clock {
    uint32_t is_trusted;
    uint32_t reserved;
    int64_t offset_ms; /* the median of our time minus the peers' time */
};

struct msg_node_event {
    uint32_t up; /* 1 spawned, 0 exited */
    uint32_t node_incarnation;
};

enum node_verb {
    NODE_CMD_START = 1, /* admin_startSequencer(head.hash) */
    NODE_CMD_STOP,      /* admin_stopSequencer */
    NODE_CMD_TAKEOVER,  /* post the missing payloads, wait until op-node has adopted them, start */
    NODE_CMD_ADOPT,     /* the same, but do not start */
    NODE_CMD_RESET,     /* admin_resetDerivationPipeline, if `head` is still the L1 origin of op-node's head */
    NODE_CMD_RESTART,   /* stop the sequencer, and start it on op-node's own head if that is still `head` */
    NODE_CMD_FOLLOW,    /* post the missing payloads to an op-node that does not sequence */
    NODE_CMD_CANCEL,    /* post no more payloads; has no answer */
    NODE_CMD_CHECK      /* run a full health check now; the answer is HEALTH */
};

struct msg_node_cmd {
    uint32_t verb;
    uint32_t head_valid; /* 0: there is no consensus head yet, so TAKEOVER starts on op-node's own */
    struct block_id head;
    uint64_t deadline_mono_ns;
    uint64_t record_count; /* in the fd, ascending by number */
    uint64_t rewind_count; /* see msg_health. If op-node has gone back since, nothing is posted */
    uint32_t client_kind;  /* see client_report, as for the next one */
    uint32_t needs_blocks;
    uint64_t may_rewind; /* op-node is on blocks that it must leave, and takes any block */
};

enum node_rc {
    NODE_OK,
    NODE_ALREADY,     /* start while active, stop while inactive */
    NODE_UNREACHABLE, /* no answer, or not an HTTP 2xx */
    NODE_REFUSED,     /* op-node answered with an error */
    NODE_MISMATCH,    /* op-node has another block at the height of the consensus head, or cannot reach that head */
    NODE_AHEAD,       /* op-node's head is above the consensus head */
    NODE_GAP,         /* payloads below the window are missing */
    NODE_TIMEOUT,     /* the deadline passed */
    NODE_BAD_HASH,    /* the hash of a posted block does not match its contents */
    NODE_REWOUND,     /* op-node went back to `head` during the command */
    /* See enum client_fault: */
    NODE_NO_HEAD,
    NODE_TOO_LARGE,
    NODE_BLOCK_UNSEEN,
    NODE_STUCK, /* also a timeout */
    NODE_RC_COUNT
};

struct msg_node_result {
    uint32_t verb;
    uint32_t rc;               /* enum node_rc */
    uint32_t sequencer_active; /* enum node_tristate after the call */
    uint32_t posted_count;
    struct block_id head; /* op-node's unsafe head after the call; STOP: op-node's answer; BAD_HASH: the bad block */
    struct block_id
        first_posted;      /* LEFT_BLOCKS: the first block that was posted, if op-node has reset right after that */
    struct block_id large; /* TOO_LARGE, UNAWARE: that block, and its size. STUCK: op-node's head */
    uint64_t large_bytes;
    uint64_t duration_us;
    char text[TEXT_SIZE];
};

/* ---- operators ---- */

enum admin_verb {
    ADMIN_PAUSE = 1,
    ADMIN_RESUME,
    ADMIN_STOP,
    ADMIN_OVERRIDE,    /* flag */
    ADMIN_TRANSFER,    /* to the best voter */
    ADMIN_TRANSFER_TO, /* id, addr */
    ADMIN_NODE_START,
    ADMIN_NODE_STOP,
    ADMIN_NODE_RESTART,
    ADMIN_RESTART_WORKER /* id names the role */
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
    uint64_t is_reload; /* 0: only show them */
    char who[WHO_SIZE];
};

/* An operator's request to consensus and its result, for the event record. */
struct msg_note {
    int32_t rc;
    uint32_t reserved;
    char request[SERVER_ID_SIZE]; /* the method */
    char params[TEXT_SIZE];       /* JSON, may be cut */
    char text[TEXT_SIZE];         /* why it failed */
    char who[WHO_SIZE];
};

/* Asks for the output of the managed op-node. */
struct msg_node_log {
    uint64_t after;      /* the oldest lines after this sequence */
    uint32_t is_newest;  /* the newest line_limit lines instead */
    uint32_t line_limit; /* fewer come if they do not fit */
};

/* Between the lines of op-node stand the supervisor's notes that it has started and ended. */
enum node_log_kind { NODE_LOG_LINE, NODE_LOG_STARTED, NODE_LOG_ENDED, NODE_LOG_KIND_COUNT };

struct node_log_line {
    uint64_t wall_ms;
    uint32_t kind; /* enum node_log_kind */
    uint32_t len;
};

#define NODE_LOG_RESULT_LINES 128
#define NODE_LOG_RESULT_BYTES 14000

struct msg_node_log_result {
    int32_t rc; /* OC_EUNKNOWN: op-node is not managed */
    uint32_t line_count;
    uint64_t instance;       /* changes when op-conductor restarts; sequences then begin at 1 again */
    uint64_t first_sequence; /* of lines[0] */
    uint64_t next_sequence;  /* of the line that op-node will write next */
    struct node_log_line lines[NODE_LOG_RESULT_LINES];
    char text[NODE_LOG_RESULT_BYTES]; /* of all lines, one behind the other, without line ends */
};

/* ---- rpcd <-> consensus ---- */

struct msg_ring {
    uint64_t bytes;
};

/* When a commit reached each stage, in ns; 0 = not reached. */
struct commit_stamps {
    uint64_t first_byte;
    uint64_t body_complete;
    uint64_t parsed;
    uint64_t copied;   /* consensus copied the payload */
    uint64_t proposed; /* passed to Raft and sent to followers */
    uint64_t leader_durable;
    uint64_t quorum; /* the commit index reached it */
    uint64_t applied;
};

#define COMMIT_IN_FD UINT64_MAX

struct msg_commit {
    uint64_t offset; /* in the ring, or COMMIT_IN_FD */
    uint64_t len;    /* of the payload record */
    uint64_t deadline_mono_ns;
    struct block_id block;
    struct commit_stamps stamps;
};

struct msg_commit_result {
    int32_t rc; /* 0: on the disks of a majority and applied here */
    uint32_t head_valid;
    uint64_t index;
    struct block_id head;
    struct commit_stamps stamps;
    char text[TEXT_SIZE];
};

enum member_verb { MEMBER_ADD_VOTER = 1, MEMBER_ADD_NONVOTER, MEMBER_REMOVE, MEMBER_DEMOTE };

struct msg_member_op {
    uint32_t verb;
    uint32_t is_forced; /* even if too few voters would be left alive */
    uint64_t version;   /* 0: unconditional */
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
    uint64_t is_forced; /* even if no voter is left that may sequence */
    uint64_t deadline_mono_ns;
};

/* After a rewind for a bad hash, another payload can have the same number and hash. The time tells them apart. */
struct payload_identity {
    struct block_id block;
    uint64_t head_changed_ms;
};

struct msg_payload_get {
    struct block_id block;         /* by its number; 0: the head */
    uint64_t is_discarded;         /* a block that is no longer in the chain. Its hash is optional */
    struct payload_identity known; /* of the payload that rpcd still has; all zero: none */
};

struct msg_payload_result {
    int32_t rc;            /* OC_EUNKNOWN: the payload is not retained */
    uint32_t is_unchanged; /* it is the known one, so the message has no fd */
    struct payload_identity version;
    uint64_t bytes;
};

#endif
