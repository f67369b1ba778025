/* One health check: a round of simultaneous calls to op-node and the execution client. */
#ifndef OC_HEALTHD_CHECKS_MONITOR_ROUND_H
#define OC_HEALTHD_CHECKS_MONITOR_ROUND_H

#include "healthd/checks/health_rules.h"
#include "healthd/rpc/jsonrpc.h"
#include "healthd/rpc/node_status.h"

#include "shared/config/worker_config.h"

enum round_kind {
    ROUND_PROBE,    /* asks only whether op-node answers */
    ROUND_LIGHT,    /* reads the head and the sequencer's state */
    ROUND_LIVENESS, /* compares the heads of op-node and its execution client */
    ROUND_PING,     /* a pulse that does not ask for op-node's status, only for any answer */
    ROUND_FULL      /* asks for everything that the health rules need */
};

/* Calls that every full round makes to op-node, and to the execution client. */
#define ROUND_NODE_CALLS 4
#define ROUND_EL_CALLS 2
#define ROUND_IDENTITY_CALLS 3

enum round_call {
    CALL_SYNC,
    CALL_ACTIVE,
    CALL_ENABLED,
    CALL_PEERS,
    CALL_SUPERVISOR,
    CALL_EL_PEERS,
    CALL_EL_SYNCING,
    CALL_EL_HEAD,
    CALL_EL_NUMBER,
    CALL_CHAIN,
    CALL_SELF,
    CALL_VERSION,
    CALL_ANCESTOR,
    CALL_COUNT
};

/* The answers of a finished round. */
struct round_facts {
    struct check_facts check;  /* the caller fills in wall_s, head_unchanged_s and el_gone */
    struct node_status status; /* valid if check.sync.ok */
    enum node_tristate active, enabled, el_syncing;
    unsigned node_gone;     /* how many calls to op-node failed because the connection was refused or broke */
    unsigned node_timeouts; /* how many timed out */
    bool node_answered;     /* any call, perhaps with an error */
    bool el_answered;       /* the execution client answered, perhaps with an error */
    unsigned el_unanswered; /* how many calls to the execution client got no HTTP answer; check.el_text says why */
    unsigned el_timeouts;   /* how many of these timed out */
    uint64_t status_ms;     /* how long the status took */
    struct block_id el_head;
    uint64_t el_timestamp, gas_limit; /* of el_head */
    uint64_t el_transactions;         /* of el_head; 0: not known */
    uint64_t el_number;               /* of el_head; UINT64_MAX: not known. ROUND_LIVENESS reads only this */
    /* Only if they were asked for: */
    unsigned identity_answers; /* of ROUND_IDENTITY_CALLS. An error is an answer … */
    bool is_kind_uncertain;    /* … but the next one may be better */
    char user_agent[32], version[32];
    struct chain_id chain;
    uint64_t block_time_ms;
    struct hard_fork unknown_fork;
    uint64_t node_id;
    struct block_id ancestor;
};

struct round;

typedef void (*round_done_fn)(void *ctx, enum round_kind kind, const struct round_facts *facts);

/* Starts the calls. Calls `done` once, from the loop, when all calls are answered or have timed out. The config must
 * stay valid. Returns NULL if out of memory. */
struct round *round_start(struct outbound *h, const struct config_healthd *config, enum round_kind kind,
                          uint64_t timeout_ms, round_done_fn done, void *ctx);

/* Add calls to a round that has just been started: who op-node is, its client's head, and its client's block of that
 * number. */
void round_ask_el_head(struct round *r);
void round_ask_identity(struct round *r, uint64_t timeout_ms);
void round_ask_ancestor(struct round *r, uint64_t number);

/* Ends a round without calling its callback. Accepts NULL. */
void round_cancel(struct round *r);

#endif
