/* A cluster of whole conductors in one process, on a simulated clock.
 * Real: the consensus worker with its formation, but without its loop, channels, storage and peers; the supervisor's
 * conductor; healthd's monitor and commands; rpcd's decisions about commits and conductor_leader. Simulated: time,
 * disks, network, channels, the rest of rpcd, L1, op-node with its execution client, and all faults.
 *
 * Time jumps from one event to the next. So each part has a function that says when it is due, and one that does what
 * is due.
 *
 * At link time the simulator replaces these parts of the product:
 *   shared/base/clock.h, shared/shm/page.h                        stubs.c
 *   consensus/node{,_start}.c, consensus/wiring/dispatch_messages.h      consensus.c
 *   consensus/disk/storage.h, consensus/disk/was_member_file.h    storage.c
 *   consensus/disk/retention/retention.h                                       retained_payloads.c
 *   consensus/peers/peers.h                                       peers.c, peer_probe.c
 *   shared/outbound/outbound.h, healthd/main.c                                health.c
 */
#ifndef OC_TESTS_SIMULATION_WORLD_H
#define OC_TESTS_SIMULATION_WORLD_H

#include "consensus/wiring/node.h"
#include "rpcd/commit/commit_decisions.h"
#include "shared/shm/page_contents.h"
#include "supervisor/conductor/conductor.h"
#include "tests/conductor_simulator/batcher.h"
#include "tests/conductor_simulator/check_history.h"
#include "tests/conductor_simulator/check_orders.h"
#include "tests/conductor_simulator/check_rates.h"
#include "tests/conductor_simulator/faults.h"
#include "tests/conductor_simulator/l1.h"
#include "tests/conductor_simulator/liveness.h"
#include "tests/conductor_simulator/opnode.h"
#include "tests/conductor_simulator/replica.h"
#include "tests/conductor_simulator/replica_member.h"
#include "tests/conductor_simulator/truth.h"
#include "tests/op_node_simulator/quirks.h"
#include "tests/raft_simulator/agreement.h"
#include "tests/raft_simulator/dice.h"
#include "tests/raft_simulator/sim_disk.h"
#include "tests/raft_simulator/sim_network.h"

#define HOSTS_MAX NETWORK_NODES_MAX
#define BLOCKS_MAX 32768
#define COMMITS_MAX 12
#define NODE_ET_MS 300
#define NEVER UINT64_MAX
#define CLUSTERS_MAX 32
#define PROPOSED_MAX 64
#define L2_CHAIN_ID 901

static inline uint64_t earlier(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

static inline uint64_t later(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

/* The first millisecond that is not before it. */
static inline uint64_t ms_from_ns(uint64_t ns)
{
    return ns / 1000000 + (ns % 1000000 != 0);
}

/* ---- blocks: known to all by their number in the table, which is also in their hash ---- */

struct sim_block {
    struct block_id id;
    uint32_t parent;
    uint32_t skip;     /* a distant ancestor, which keeps searches fast in long runs */
    uint32_t origin;   /* an L1 block */
    uint64_t sequence; /* among the blocks of that origin; the first has 0 */
    uint64_t slot_ms;  /* wall clock */
    uint64_t built_ms;
    uint64_t acked_ms; /* answered with success; 0: never */
    uint64_t job;      /* of the op-node that built it */
    bool was_fed;      /* to the op-node of a follower */
    bool was_discarded, was_discarded_by_operator;
    bool was_always_good;        /* until then */
    bool is_off_consensus_chain; /* its sequencer was started on another head than the consensus head */
};

/* ---- channels of one host ---- */

enum edge {
    SUP_TO_CONS,
    CONS_TO_SUP,
    SUP_TO_HEALTH,
    HEALTH_TO_SUP,
    RPC_TO_CONS,
    CONS_TO_RPC,
    RPC_TO_SUP,
    SUP_TO_RPC,
    EDGE_COUNT
};

struct letter {
    struct letter *next;
    uint64_t at_ms;
    enum msg_type type;
    uint64_t request_id;
    int fd;
    size_t len;
    _Alignas(16) uint8_t body[];
};

struct channel {
    struct letter *first, **end;
    uint64_t last_ms;
};

static inline uint64_t channel_due_ms(const struct channel *c)
{
    return c->first != NULL ? c->first->at_ms : NEVER;
}

/* ---- what the replaced parts work on ---- */

struct page_writer {
    bool published;
    uint64_t beat_ns;
    struct page_consensus body;
};

struct storage {
    struct host *host;
    struct sim_disk disk;
    struct storage_identity identity;
    bool has_mark;     /* of was_member_file.h */
    bool is_set_aside; /* consensus ends, and comes back with an empty one */
    uint64_t hangs_until_ms;
    uint64_t slow_write_ms, slow_until_ms;
    uint64_t flush_ms;     /* when the newest write of a slow disk begins */
    uint64_t vote_done_ms; /* consensus waits for its disk until then */
};

struct peers {
    struct host *host;
    const struct host *sender; /* of the last message */
    uint64_t contact_ms[HOSTS_MAX], contact_id[HOSTS_MAX];
    struct {
        bool valid;
        uint64_t at_ms, raft_id; /* raft_id: as who it said that */
        struct msg_status_report record;
    } told[HOSTS_MAX], coming[HOSTS_MAX]; /* by who says it */
    uint64_t coming_ms;                   /* of the next one of these */
    struct peer_probe *probes;
    uint32_t committing_ms;
    struct frame_formation formation;
    struct chain_id chain;
    bool is_dialed_by[HOSTS_MAX];
    uint64_t dial_ms, wanted_ms, other_cluster_ms;
    bool is_other_cluster_newer;
};

/* A commit that is on its way to rpcd, or in it. */
struct rpc_commit {
    bool in_use, is_caller_gone;
    bool has_lost_channel; /* Consensus ended after it was sent, and rpcd has yet to notice. */
    uint64_t caller;       /* op-node's number for this call, or 0 for a late duplicate, whose answer nobody reads. */
    uint64_t request_id;
    uint32_t block;
    uint64_t due_ms;             /* When it arrives, and then when rpcd next looks at it. */
    uint64_t first_byte_ns;      /* 0 until rpcd has read the request. */
    struct pending_commit state; /* All zeros until then. */
};

struct process {
    bool up;
    uint64_t up_at_ms; /* when down: when it starts; NEVER */
    uint64_t frozen_until_ms;
};

struct health;

/* What --l1.rpc leads to. */
struct endpoint {
    struct l1_source *source; /* op-node's, or `own`; NULL: the flag is not set */
    struct l1_source own;
    enum { NETWORK_RIGHT, NETWORK_OTHER, NETWORK_OTHER_WITH_SAME_ID } network;
    uint64_t silent_until_ms;
};

/* rollup-boost with its builder, by what /healthz answers. */
enum { BUILDER_HEALTHY = 200, BUILDER_PARTIAL = 206, BUILDER_DOWN = 503 };
struct builder {
    uint64_t partial_until_ms, down_until_ms;
    uint64_t overloaded_until_ms; /* it is unhealthy only while its op-node sequences */
    uint64_t look_ms;             /* when it next looks at the age of the head */
    bool saw_old_head;
};

/* A temporary step of op-node's wall clock. */
struct clock_jump {
    uint64_t until_ms;
    int64_t by_ms;
    bool includes_conductor;
};

/* What the members of one cluster must agree on. While servers look for each other, they may form several. */
struct cluster {
    uint8_t id[CLUSTER_ID_BYTES];
    struct agreement agreement;
    struct membership committed; /* the newest that was applied anywhere */
    uint64_t committed_index;    /* up to which a leader was seen to be right in finding it on a majority */
    struct {
        uint64_t index, term, at_ms;
    } proposed[PROPOSED_MAX]; /* when the newest entries were first given to a disk, by index */
};

struct host {
    struct world *world;
    unsigned index;
    uint64_t raft_id;  /* another one with every emptied disk */
    bool absent;       /* there is no such machine (yet, or any more) */
    uint64_t leave_ms; /* removed, to be switched off then; NEVER: forgotten, it runs on; 0: it stays */
    bool witness;
    bool powered;
    bool lost;        /* off or cut off for good */
    int64_t clock_ms; /* ahead of the others */
    bool managed;     /* op-node is the conductor's child */
    struct process sup, cons, health, rpc;
    uint64_t rpc_ended_ms;
    uint64_t due_ms; /* nothing happens here before; 0: something may have changed */
    struct l1_source node_l1;
    struct endpoint endpoint;
    bool may_fork;                 /* it is of the minority that may see a fork of L1 */
    uint64_t loses_large_until_ms; /* its link passes heartbeats, and no blocks */
    struct builder builder;
    struct clock_jump jump;
    struct host_truth truth;
    struct host_orders orders;
    /* supervisor */
    struct options options;
    char *node_argv[2];
    struct conductor *conductor;
    struct page_supervisor sup_page;
    char logged_attempt[TEXT_SIZE]; /* the last line of log_attempt() */
    uint64_t sup_wake_ns;
    uint64_t takeover_ms; /* when it last told healthd to start the sequencer */
    uint32_t last_verb;   /* of its commands that bring blocks */
    bool leaving, left;
    uint64_t restart_ms;    /* when an operator ends a stop; 0: not planned */
    bool resumed;           /* by an operator, ever */
    bool must_resume;       /* as soon as it is up */
    bool must_resume_again; /* A resume was refused until blocks from outside the cluster are adopted. */
    /* consensus */
    struct node *node;
    struct storage storage;
    struct sim_disk lost_disk; /* what it had before it was replaced by an empty one, as who */
    uint64_t lost_id;
    struct peers peers;
    struct page_writer cons_page;
    uint64_t last_applied;
    uint64_t cons_wake_ms; /* 0: it has news */
    /* healthd */
    struct health *healthd;
    struct opnode *asks; /* its own op-node, or by mistake that of another host */
    uint64_t call_count;
    enum client_fault trouble; /* that doctor names … */
    uint64_t trouble_ms;       /* … and since when the operator knows; 0: nothing to do */
    /* rpcd */
    struct rpc_commit commits[COMMITS_MAX];
    unsigned commit_count;
    struct {
        uint64_t caller, request_id; /* caller 0: there is none */
        int rc;
    } refusal; /* waits until the supervisor has ended op-node */
    struct recent_commits recent_commits;
    uint8_t *ring;
    uint64_t next_request_id;
    struct channel channels[EDGE_COUNT];
    struct opnode opnode;
};

/* The operator who changes the membership: one change at a time, asked for until it is done. */
struct operator
{
    enum {
        MOVE_NONE,
        MOVE_ADD,
        MOVE_ADD_NON_VOTER,
        MOVE_DEMOTE,
        MOVE_REMOVE,
        MOVE_REPLACE,
        MOVE_LOSE_DISK,
        MOVE_COUNT
    } move;
    struct host *host;  /* whose membership it is about */
    struct host *asked; /* NULL: nobody at present */
    uint64_t request_id, give_up_ms, next_ms;
    uint64_t chose_ms;          /* a head; the time that a person takes is not the conductors' */
    uint64_t restarted_ms;      /* the op-nodes that stayed on other blocks then */
    uint64_t look_ms;           /* when it next looks at the cluster */
    uint64_t dead_ms;           /* since when only a person can know that the head is orphaned; 0: it is not so */
    bool has_paused;            /* all conductors, for that */
    uint64_t moves[MOVE_COUNT]; /* done so far */
};

struct world {
    uint64_t seed;
    const struct quirks *like; /* of all clients */
    struct dice dice;
    bool verbose;
    uint64_t now_ms, ticks;
    uint64_t waited_ms;         /* in the call that has just returned */
    const struct host *running; /* whose wall clock is told; NULL: the true one */
    unsigned host_count;        /* The hosts that may vote, now or later. */
    unsigned machine_count;     /* These and the replica member. */
    struct host hosts[HOSTS_MAX];
    struct network network;
    struct cluster *clusters[CLUSTERS_MAX];
    unsigned cluster_count;
    struct cluster *cluster;          /* the last one that had a leader */
    const struct cluster *sequencing; /* the one that has started a sequencer */
    uint64_t leaders_seen;
    struct operator operator;
    struct l1 l1;
    unsigned gossip_loss_percent;
    uint64_t block_time_ms;
    uint64_t status_ms;  /* what a client's status takes, because it asks L1 */
    uint64_t fill_ms;    /* what op-node needs at least to fill a block */
    const char *playing; /* for the message of a failure */
    struct truth truth;
    struct true_history history;
    struct world_orders orders;
    struct batchers batchers;
    struct replica replica;
    struct replica_member replica_member;
    struct liveness liveness;
    struct rate election_rate, start_rate;
    /* The newest block of which users have seen flashblocks, and how many such blocks were never acknowledged. */
    uint64_t job_count, shown_job, shown_number, voided_count;
    uint64_t leaked_ms;       /* when a client last gossiped a block whose commit had failed; 0: never */
    uint64_t derived_move_ms; /* when the head last moved to a block that a quorum had derived on another branch */
    uint64_t future_head_ms;  /* when the last head with a future timestamp stopped being ahead */
    bool late_duplicates;
    bool slow_resets;
    enum { BEGIN_FORMED, BEGIN_BOOTSTRAP, BEGIN_LISTED } begin; /* the last: empty disks and --raft.initial-members */
    bool was_resumed;                                           /* anywhere, by an operator */
    struct sim_block *blocks;
    uint32_t block_count;
    /* what was acknowledged: the newest block of each height, and how far */
    uint32_t *acked_at; /* by block number; 0: none */
    uint64_t acked_count, last_acked_ms, longest_gap_ms;
    uint64_t late_acked_count; /* Blocks that were acknowledged after their term. `acked_count` omits them. */
    uint32_t last_acked;
    uint32_t chain_head; /* of consensus, after the newest entry that was applied anywhere */
    bool has_chain;
    /* Since when the log says which chain it is. Until then, no op-node is known to be foreign. */
    uint64_t named_index, named_ms;
    uint64_t first_number; /* of the oldest block since which consensus has got all blocks by commits */
    uint32_t last_sent;    /* to the batcher: acknowledged, or built under an override */
    uint64_t fed_count, starts, rewinds, adoptions, forced_heads, longest_resume_ms;
};

/* ---- world.c ---- */
struct world_setup {
    const struct quirks *like; /* The kind of all clients. */
    unsigned hosts_min;
    bool is_formed;   /* The cluster exists already. Otherwise the seed decides that. */
    bool has_replica; /* It implies `is_formed`. */
    bool verbose;
};
void world_init(struct world *w, uint64_t seed, const struct world_setup *setup);
void world_free(struct world *w);
/* To the next millisecond in which something happens … */
void world_step(struct world *w);
/* … but no further than this. */
void world_step_until(struct world *w, uint64_t end_ms);
/* Faults and operators change hosts from outside. After that, every host must look again when it is due. */
void world_wake(struct world *w);
/* Fails the run: prints seed, time and how to replay it, and ends the process. */
void world_fail(struct world *w, const char *format, ...) __attribute__((format(printf, 2, 3), noreturn));
/* With --verbose. */
void world_log(struct world *w, const struct host *h, const char *format, ...) __attribute__((format(printf, 3, 4)));
uint64_t world_true_ms(const struct world *w); /* of the wall */
uint64_t world_wall_ms(const struct world *w); /* as the running host's clock has it */
uint64_t world_conductor_ms(const struct host *h);
uint64_t world_op_node_ms(const struct host *h);
/* Both directions. */
bool world_is_connected(const struct world *w, unsigned a, unsigned b);
/* Neither loses large packets. */
bool world_passes_blocks(const struct host *a, const struct host *b);
/* The host that is, or was, known by that id to Raft; NULL: none. */
struct host *world_find_id(struct world *w, uint64_t raft_id);
/* Takes part in the cluster by its newest committed membership, as the one it is now. */
const struct member *world_member(const struct host *h);
bool world_is_voter(const struct host *h);
unsigned world_count_voters(const struct world *w);
/* The ready leader of the highest term; NULL: none. */
struct host *world_find_leader(struct world *w);
/* The cluster that its storage belongs to. */
struct cluster *world_cluster_of(struct host *h);
/* Its disk is replaced by an empty one. */
void world_empty_disk(struct host *h);

/* ---- blocks.c ---- */
uint32_t block_new(struct world *w, uint32_t parent, uint64_t slot_ms, uint32_t origin);
/* 0 when the hash is of no block. */
uint32_t block_find(const struct world *w, const uint8_t hash[HASH_SIZE]);
bool block_is_ancestor(const struct world *w, uint32_t ancestor, uint32_t of);
/* The block with that number on the way to `head`, at most `head`. */
uint32_t block_at(const struct world *w, uint32_t head, uint64_t number);
/* The canonical L1 has its origin, and so those of all its ancestors, and derives no other block. */
bool block_is_good(const struct world *w, uint32_t block);
/* And at no moment since then was it otherwise. */
bool block_was_always_good(const struct world *w, uint32_t block, uint64_t since_ms);

/* ---- channels.c ---- */
void channel_send(struct host *h, enum edge e, enum msg_type type, uint64_t request_id, const void *body, size_t len,
                  int fd);
/* The next letter that has arrived, for the caller to free; NULL: none. */
struct letter *channel_take(struct world *w, struct channel *c);
void letter_free(struct letter *l);
void channel_clear(struct channel *c);

/* ---- supervisor.c ---- */
void supervisor_start(struct host *h);
void supervisor_kill(struct host *h); /* and with it all its workers, and a managed op-node */
uint64_t supervisor_due_ms(const struct host *h);
void supervisor_step(struct host *h);
void supervisor_tell_worker(struct host *h, enum proc_role role, bool up);
void supervisor_tell_node(struct host *h, bool up);
void supervisor_admin(struct host *h, enum admin_verb verb, const char *id);
void supervisor_shutdown(struct host *h);

/* ---- consensus.c ---- */
void consensus_start(struct host *h);
/* Its process ends; the disk keeps what it has, and may or may not get what was under way. */
void consensus_kill(struct host *h, bool peers_see_it);
uint64_t consensus_due_ms(const struct host *h);
void consensus_step(struct host *h);
void consensus_deliver(struct host *h, struct packet *p);
/* Its channel to rpcd has ended. */
void consensus_rpc_gone(struct host *h);
/* The link between the two hosts works again after a break. */
void consensus_reconnect(struct host *a, struct host *b);

/* ---- storage.c ---- */
/* Its empty disk gets the first entry of the cluster with this number. */
void storage_begin_log(struct host *h, const struct membership *m, unsigned cluster);
/* How long a write takes while the disk is slow; else 0. */
uint64_t storage_write_ms(const struct storage *s);

/* ---- retained_payloads.c ---- */
bool retained_payloads_has(const struct host *h, const struct block_id *block);

/* ---- builder.c ---- */
long builder_answer(struct host *h);
/* Its op-node begins a block, and gets the number of that job. */
uint64_t builder_begin_block(struct host *h);
void builder_note_acknowledged(struct world *w, const struct sim_block *b);

/* ---- peers.c ---- */
void peers_start(struct host *h);
uint64_t peers_due_ms(const struct host *h);
void peers_step(struct host *h);
/* They are not in different clusters. */
bool peers_may_talk(const struct host *a, const struct host *b);
void peers_make_hello(const struct host *h, struct frame_hello *ret);

/* ---- peer_probe.c ---- */
uint64_t peer_probe_due_ms(const struct host *h);
void peer_probe_step(struct host *h);

/* ---- health.c ---- */
void health_start(struct host *h);
void health_kill(struct host *h);
uint64_t health_due_ms(const struct host *h);
void health_step(struct host *h);
/* Answers a request of a healthd: `json` is "\"result\":…" or "\"error\":{…}"; NULL: the connection broke. */
void health_answer(struct world *w, uint64_t id, const char *json);
/* The answer to that request arrives no sooner. */
void health_delay(struct world *w, uint64_t id, uint64_t until_ms);
/* That op-node has ended. */
void health_drop_connections(struct opnode *o);
/* healthd has not given that request up. */
bool health_waits_for(const struct world *w, uint64_t id);

/* ---- l1_endpoint.c ---- */
/* healthd's JSON-RPC request `id` to --l1.rpc. */
void endpoint_request(struct host *h, uint64_t id, const char *body);

/* ---- rpc.c ---- */
void rpc_kill(struct host *h);
uint64_t rpc_due_ms(const struct host *h);
void rpc_step(struct host *h);
/* op-node calls conductor_commitUnsafePayload; answered by opnode_commit_answer with that number. */
void rpc_commit(struct host *h, uint64_t caller, uint32_t block, uint64_t delay_ms);
/* op-node does not wait for it any more. */
void rpc_forget_caller(struct host *h, uint64_t caller);
/* The connections from op-node broke. */
void rpc_drop_callers(struct host *h);
void rpc_consensus_down(struct host *h);
/* conductor_leader: 1, 0, or -1 without an answer. */
int rpc_leader(const struct host *h);

/* ---- checks.c ---- */
void check_applied(struct host *h, uint64_t index, uint64_t term, struct entry *e);
void check_restored(struct host *h, const struct snapshot *s);
void check_view(struct host *h);
/* After every step of consensus: it goes by the newest configuration in its log. */
void check_members(struct host *h);
/* Consensus answers a commit with success. */
void check_acknowledged(struct host *h, uint32_t block, uint64_t index);
/* NULL when everybody agrees and one sequences; else what is missing. */
const char *check_settled(struct world *w);

/* ---- check_chain.c ---- */
/* An entry is given to a disk. */
void check_appended(struct host *h, uint64_t index, struct entry *e);
/* An entry was applied for the first time anywhere. */
void check_head_moved(struct host *h, uint64_t index, struct entry *e);
/* A conductor gives op-node `block`. */
void check_posted(struct opnode *o, uint32_t block);
/* A conductor asks op-node to reset. */
void check_reset(struct opnode *o);
/* op-node is about to leave its head. */
void check_leaving(struct opnode *o);
/* op-node is told that its commit has failed. */
void check_refused(struct opnode *o, int rc);
/* op-node begins to sequence on its head, at the request of the conductor on `caller`. */
void check_started(struct opnode *o, struct host *caller);

/* ---- operator.c ---- */
/* Perhaps begins a change of the membership that leaves a majority. */
void operator_move(struct world *w);
/* Switches the machine on and makes it a voter. */
void operator_join(struct world *w, struct host *h);
void operator_demote(struct world *w, struct host *h);
uint64_t operator_due_ms(const struct world *w);
void operator_step(struct world *w);
/* Consensus answers. */
void operator_answer(struct host *h, uint64_t request_id, const struct msg_member_result *result);
uint64_t operator_count_moves(const struct world *w); /* that are done */
bool operator_is_busy(const struct world *w);
/* A configuration that is not committed may still become the valid one. */
bool operator_is_change_pending(const struct world *w);

/* ---- operator_head.c ---- */
/* A majority of the voters could know that the head is orphaned, by their op-nodes or by their endpoints. */
bool operator_is_needless(const struct world *w);
/* The same if so many voters have a working op-node or endpoint. can_show: an op-node can sequence on the chain. */
bool operator_could_prove(const struct world *w, unsigned op_nodes, unsigned endpoints, bool can_show);
/* L1 has returned to that block before op-node left it, or to the one that op-node would go back to. */
bool operator_has_stayed_behind(const struct world *w, uint32_t block);
/* conductorctl adopt-head */
void operator_adopt_head(struct host *leader, const struct block_id *head, bool is_forced);
/* Perhaps does that. */
void operator_choose_head(struct world *w);

/* ---- operator_obedient.c ---- */
/* Runs the command that the advice of any member names. Returns whether there was one. */
bool operator_obey(struct world *w);

/* ---- operator_client.c ---- */
/* Restarts it if doctor has asked for that for a while. Returns whether it did. */
bool operator_restart_client(struct host *h);
/* Takes clients off dead blocks that they keep, if the conductors cannot know of these. */
void operator_put_clients_back(struct world *w);

/* ---- faults_l1.c ---- */
/* L1 replaces blocks, returns to its former branch, or derives another L2 block. */
void faults_change_l1(struct world *w);
/* A host's sources of L1 lag, hang, answer late or not at all. */
void faults_break_source(struct world *w);
/* A minority of the voters sees a fork for so long; `first` is among them if it may be. False: there is none. */
bool faults_fork_l1(struct world *w, struct host *first, uint64_t for_ms);
/* A majority shares a provider that hangs on a block for so long. L1 orphans that block and moves on. */
void faults_hang_provider(struct world *w, uint64_t for_ms);
/* Lets time pass until every --l1.rpc is stuck. Then a minority with `first` follows a fork for so long, and the
 * endpoints of all others show the first block of that fork. */
void faults_strand_endpoints(struct world *w, struct host *first, uint64_t for_ms);
void faults_end_l1(struct world *w);

/* ---- faults_clients.c ---- */
/* Several or all execution clients lose the same blocks, up to so many. */
void faults_lose_same_blocks(struct world *w, unsigned most);
/* A host gets the op-node of another chain, or asks that of another host. Returns it; NULL: not now. */
struct host *faults_mix_up_op_node(struct world *w);
void faults_end_mix_up(struct world *w);

/* ---- expect.c: these let time pass without new faults ---- */
void run_ms(struct world *w, uint64_t ms);
/* With --verbose, where every op-node is. */
void describe(struct world *w);
void expect_progress(struct world *w, uint64_t blocks);
/* The blocks that can never become safe are discarded. */
void expect_good_chain(struct world *w);
/* The cluster becomes healthy again and stays healthy. */
void expect_settled(struct world *w);
/* The same by truth.h, which takes longer. Returns the leader. */
struct host *expect_calm(struct world *w);

/* ---- run_seeds.c: ends the process ---- */
void seed_failed(const char *message) __attribute__((noreturn));

#endif
