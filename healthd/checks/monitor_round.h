/* Runs one health check, which is a round of concurrent calls to op-node and the execution client. monitor.h explains
 * when each kind of round is used. */
#ifndef OC_HEALTHD_CHECKS_MONITOR_ROUND_H
#define OC_HEALTHD_CHECKS_MONITOR_ROUND_H

#include "healthd/checks/health_rules.h"
#include "healthd/rpc/jsonrpc.h"
#include "healthd/rpc/node_status.h"

#include "shared/config/worker_config.h"
#include "shared/proto/client_versions.h"

enum round_kind {
    ROUND_PROBE,    /* Reads only op-node's status, to learn whether op-node responds. */
    ROUND_LIGHT,    /* Reads op-node's status. The caller normally adds round_ask_sequencer. */
    ROUND_LIVENESS, /* Reads op-node's status and the execution client's block number. */
    ROUND_PING,     /* Like ROUND_LIVENESS, but calls optimism_version instead of a slow optimism_syncStatus. */
    ROUND_FULL      /* Reads everything that the health rules need. */
};

/* The number of calls that every full round makes to the execution client. */
#define ROUND_EL_CALLS 2
/* The number of calls that identify op-node (chain, peer ID and version). round_ask_identity adds them to a round. */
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
    CALL_SUPERNODE,
    CALL_ANCESTOR,
    CALL_COUNT
};

/* The results of a finished round. "el" stands for the execution client. */
struct round_facts {
    struct check_facts check;  /* The caller adds the facts that depend on the clock or on earlier rounds. */
    struct node_status status; /* Valid only if check.sync.ok is set. */
    enum node_tristate active, enabled, el_syncing;
    unsigned node_calls;    /* The number of calls to op-node, except those that identify it. */
    unsigned node_gone;     /* How many of them found their connection refused or broken. */
    unsigned node_timeouts; /* How many of them timed out. */
    unsigned admin_calls;   /* How many of them round_ask_sequencer has added. */
    bool node_answered;     /* op-node responded to at least one call, even if with an error. */
    bool el_answered;       /* The execution client responded to at least one call, even if with an error. */
    /* The number of calls to the execution client without a response. check.el_text has the error. */
    unsigned el_unanswered;
    unsigned el_timeouts; /* The number of calls to the execution client that timed out. */
    uint64_t status_ms;   /* The duration of the optimism_syncStatus call. */
    uint64_t active_ms;   /* The duration of the admin_sequencerActive call. */
    struct block_id el_head;
    uint64_t el_timestamp, gas_limit; /* The timestamp and gas limit of el_head. */
    uint64_t el_transactions;         /* The number of transactions in el_head, or 0 if unknown. */
    uint64_t el_bytes;                /* The size of el_head, or 0 if unknown. */
    uint64_t el_number;               /* The execution client's newest block number, or UINT64_MAX if unknown. */
    /* The following fields are set only after round_ask_identity or round_ask_ancestor. */
    unsigned identity_answers; /* How many identity calls got a result or a JSON-RPC error. */
    bool is_kind_uncertain; /* An identity call failed with a generic error, so a retry may reveal the client's kind. */
    bool is_supernode;
    char user_agent[32], version[sizeof((struct client_versions){0}.consensus)];
    struct chain_id chain;
    uint64_t block_time_ms;
    struct rollup_rules rules;
    uint64_t node_id;
    struct block_id ancestor;
    uint8_t ancestor_parent[HASH_SIZE];
};

struct round;

typedef void (*round_done_fn)(void *ctx, enum round_kind kind, const struct round_facts *facts);

/* Starts a round. `done` is called once, from the event loop, when every call has finished or timed out. `config` must
 * outlive the round. Returns NULL if out of memory. */
struct round *round_start(struct outbound *h, const struct config_healthd *config, enum round_kind kind,
                          uint64_t timeout_ms, round_done_fn done, void *ctx);

/* Tells a round that has just been started which unsafe head op-node had before. */
void round_note_earlier_head(struct round *r, uint64_t number);
/* Adds a call that asks whether op-node sequences to a round that has just been started. A full round also asks whether
 * op-node uses its conductor. */
void round_ask_sequencer(struct round *r, uint64_t timeout_ms);
/* Adds a call for the execution client's head to a round that has just been started. */
void round_ask_el_head(struct round *r);
/* Adds calls for op-node's chain, peer ID and version to a round that has just been started. */
void round_ask_identity(struct round *r, uint64_t timeout_ms);
/* Adds a call for the execution client's block at height `number` to a round that has just been started. */
void round_ask_ancestor(struct round *r, uint64_t number);

/* Ends a round without calling its callback. Accepts NULL. */
void round_cancel(struct round *r);

#endif
