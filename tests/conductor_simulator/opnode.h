/* A model of op-node with its execution client, after op-node's source (rollup/sequencing, driver, sync, engine and
 * status): it builds blocks, commits each with two tries in one second, gossips what was acknowledged, adopts what it
 * hears, follows L1 or another node, and fails in many ways. With the world's quirks, it is like another client. */
#ifndef OC_TESTS_SIMULATION_OPNODE_H
#define OC_TESTS_SIMULATION_OPNODE_H

#include <stdbool.h>
#include <stdint.h>

#define OPNODE_PENDING_MAX 96
#define OPNODE_HEARD_MAX 64
#define OPNODE_STOPS_MAX 8
#define OPNODE_POSTS_MAX 8
#define OPNODE_TOLD_MAX 64
#define OPNODE_CALLS_MAX 64
#define OPNODE_SEALING_MS 50 /* a block is sealed this long before its timestamp */

struct host;

enum opnode_state {
    OPNODE_IDLE,
    OPNODE_BEGIN,   /* until it chooses the origin of the next block */
    OPNODE_BUILD,   /* until it seals that block */
    OPNODE_COMMIT,  /* a try is under way */
    OPNODE_RETRY,   /* between two tries */
    OPNODE_BACKOFF, /* after a failed commit */
};

/* What it does when blocks are missing below one that it has heard. */
enum opnode_gaps {
    GAPS_STAY,
    GAPS_ASK_PEERS,    /* --p2p.sync.req-resp */
    GAPS_CLIENT_SYNCS, /* its execution client fetches them, also from another branch */
    GAPS_COUNT
};

/* Whether its status shows its heads. */
enum opnode_sight {
    SIGHT_SHOWN,
    SIGHT_AWAITS_BLOCK, /* with execution-layer sync, it has none until it gets a block … */
    SIGHT_FIRST_SYNC,   /* … and its execution client has executed that */
    SIGHT_HIDDEN,       /* it has them, and shows them when its engine has done something */
};

struct admin_call {
    enum { CALL_IS_ACTIVE, CALL_IS_ENABLED, CALL_START, CALL_STOP } what;
    uint64_t id; /* NEVER: not from healthd */
    uint32_t block;
};

/* Which blocks are heavy, and how much longer they take. */
struct slowdown {
    uint64_t first, period; /* in block numbers; period 0: only the first one */
    uint64_t build_ms, import_ms;
};

struct opnode {
    struct host *host;
    uint64_t due_ms;
    bool follows_source; /* --l2.follow.source: it derives nothing */
    bool seals_once;     /* its client hands a built payload out only once, as op-reth does */
    enum opnode_gaps gaps;
    struct {
        bool is_on; /* it runs for another chain */
        bool is_active, is_ahead;
        uint64_t known_ms; /* from when on its conductor must know that */
    } foreign;
    bool up;
    uint32_t incarnation;
    uint64_t up_at_ms;
    uint64_t kill_ms;      /* when its supervisor learns that a kill has ended it; 0: there is none */
    bool disables_el_sync; /* its next start is without execution-layer sync */
    enum opnode_sight sight;
    uint64_t status_free_ms; /* until then, earlier callers wait for their status */
    uint64_t blank_until_ms, hang_until_ms, refuse_until_ms, stop_hangs_until_ms, syncing_until_ms, deaf_until_ms;
    uint64_t client_hang_until_ms;
    uint64_t idle_until_ms;      /* its sequencer builds nothing, and nothing shows that */
    uint64_t spoiled_until_ms;   /* it commits only blocks that fit nowhere */
    uint64_t blind_until_ms;     /* it has no L1 */
    uint64_t lonely_until_ms;    /* it has no peers */
    uint64_t unsigned_until_ms;  /* its signer fails, so it commits blocks but does not publish them */
    uint64_t no_gossip_until_ms; /* it has peers, but receives no blocks from them */
    /* Its event loop waits for L1, so it neither derives nor imports, and its status keeps these heads. Since optimism
     * pull request 22241, its sequencer goes on meanwhile. */
    struct opnode_loop {
        uint64_t waits_until_ms;
        uint32_t head, safe;
    } loop;
    struct {
        struct slowdown slowdown;
        uint64_t until_ms;
        uint64_t longest_ms;    /* the delay of a block, at most, among slowdowns that overlap */
        uint64_t busy_until_ms; /* the end of the last slow build or import */
        uint32_t importing;     /* the block that occupies its engine until then; 0: none */
    } heavy;
    uint32_t head, safe, finalized; /* blocks */
    uint32_t client_head;           /* of its execution client; see opnode_is_executed */
    uint32_t client_kept;           /* the newest block that its client has, perhaps on a branch that op-node left */
    uint32_t client_side;           /* the end of the branch before that */
    uint32_t l1_head;               /* the last one that it was told */
    uint64_t l1_cached;             /* from this number up to l1_head, it does not ask its source */
    uint32_t l1_current;            /* how far it has read L1 */
    uint64_t poll_period_ms;        /* 0: it has subscribed to new heads */
    uint64_t poll_ms;
    uint64_t derive_ms; /* when it reads the next L1 block, or asks the node that it follows */
    bool reset_asked;
    uint64_t reset_ms, reset_end_ms; /* NEVER: there is none */
    uint64_t slow_until_ms;          /* the end of its last slow reset */
    uint32_t reset_head;             /* what the reset under way has found */
    uint32_t origin, next_origin;    /* as its origin selector has cached them; L1_NONE */
    bool active;
    bool overridden; /* an operator told it that it leads: it asks no conductor */
    enum opnode_state state;
    uint64_t wake_ms;
    bool is_just_started; /* it has not begun a block since */
    uint64_t job;
    uint32_t job_origin; /* of the block that it builds */
    uint32_t built;      /* sealed, not acknowledged; 0: none */
    uint32_t committed;  /* the last block whose commit succeeded; 0: none */
    uint64_t commit_deadline_ms;
    unsigned tries;
    bool is_refused;        /* a try has failed */
    bool is_stop_forgotten; /* it was stopped during this commit, and the healthd that knew that has ended */
    uint64_t caller;        /* number of the try under way */
    uint32_t pending[OPNODE_PENDING_MAX];
    unsigned pending_count;
    struct {
        uint32_t block;
        uint64_t at_ms;
    } heard[OPNODE_HEARD_MAX]; /* gossip on its way */
    unsigned heard_count;
    uint64_t adopt_ms; /* when the next pending one may be adopted */
    uint64_t sync_ms;  /* when it asks a peer for what it misses */
    struct opnode_stop {
        uint64_t id; /* NEVER: not from healthd */
        uint64_t give_up_ms;
        bool awaits_head; /* else the end of a commit */
    } stops[OPNODE_STOPS_MAX];
    unsigned stop_count;
    uint64_t posts[OPNODE_POSTS_MAX]; /* these are answered when the reset ends */
    unsigned post_count;
    struct {
        uint64_t id;
        uint32_t hash_block;
        uint64_t at_ms;
    } start;                                   /* waits for conductor_leader; id 0: none */
    struct admin_call calls[OPNODE_CALLS_MAX]; /* wait for the end of a commit */
    unsigned call_count;
    /* for the checks */
    uint64_t inserted_ms; /* when a block from outside last became its head without any check */
    uint64_t lacked_ms;   /* when its execution client last moved while it lacked op-node's head */
    uint64_t start_count;
    unsigned refused_starts;   /* by this process, in one outage */
    uint64_t acked_at_refusal; /* the world's acked_count at the last of them */
    bool is_started_off_head;
    uint64_t diverged_ms; /* when it last left a head that was not good, or not in the chain */
    struct {
        uint64_t at_ms, number;
    } told[OPNODE_TOLD_MAX]; /* its head in the newest answers to healthd */
    unsigned told_count;
};

void opnode_init(struct opnode *o);
void opnode_start(struct opnode *o);
/* Its process ends; comes back (after `down_ms`) `behind` blocks behind. */
void opnode_kill(struct opnode *o, uint64_t down_ms, unsigned behind);
/* Something has changed from outside. */
void opnode_wake(struct opnode *o);
/* Call it at due_ms. */
void opnode_step(struct opnode *o);
/* L1 has a new head. */
void opnode_announce_l1(struct opnode *o);
/* admin_stopSequencer from somebody who does not read the answer. */
void opnode_stop_by_hand(struct opnode *o);
/* Returns how many starts this process has rejected in the current outage. */
unsigned opnode_count_refused_starts(const struct opnode *o);
void opnode_note_refused_start(struct opnode *o);
/* healthd's JSON-RPC request `id`. */
void opnode_request(struct opnode *o, uint64_t id, const char *body);
/* How a commit ended. */
void opnode_commit_answer(struct opnode *o, uint64_t caller, int rc);
/* A payload by gossip, from a peer or posted. */
void opnode_receive(struct opnode *o, uint32_t block);
/* Its execution client loses its newest blocks. It may still find them by their hashes. */
void opnode_lose_blocks(struct opnode *o, unsigned count, bool still_finds);
/* Its execution client has its head. That may have lost blocks, or lack the parent of a block that op-node took. */
bool opnode_is_executed(const struct opnode *o);
/* It has no head until it gets a block. */
bool opnode_awaits_block(const struct opnode *o);
/* It sends a block again and again whose commit has failed. */
bool opnode_holds_refused(const struct opnode *o);
/* Answers, is not blank, builds. */
bool opnode_is_able(const struct opnode *o);
unsigned opnode_count_peers(const struct opnode *o);
/* Its derivation has further L1 blocks to read. */
bool opnode_is_reading_l1(const struct opnode *o);
/* --sequencer.max-safe-lag forbids the next block. */
bool opnode_is_at_safe_lag(const struct opnode *o);

#endif
