/* One simulated node: everything its parts share. */
#ifndef OC_SIM_SIM_H
#define OC_SIM_SIM_H

#include "shared/config/jwt_secret.h"
#include "shared/http/server.h"
#include "tests/op_node_simulator/chain.h"
#include "tests/op_node_simulator/config.h"
#include "tests/op_node_simulator/journal.h"
#include "tests/op_node_simulator/l1.h"
#include "tests/op_node_simulator/misbehave.h"
#include "tests/op_node_simulator/rpc.h"
#include "tests/outbound_loop.h"

#include <uv.h>

struct sequencer;
struct gossip;
struct head;
struct derivation;
struct flashblocks;

struct sim {
    struct config cfg;
    uv_loop_t *loop;
    struct journal journal;
    struct chain *chain;
    struct block_ref genesis;
    struct l1 l1;
    struct l1 stuck_l1; /* what /l1 shows while l1_rpc_stuck is on */
    uint64_t stuck_l1_head;
    uint64_t l1_lost_ms;           /* wall clock: when no_l1 was switched on */
    struct block_ref head_at_wait; /* what the status shows while loop_waits is on */
    struct head *head;
    struct derivation *derivation;
    struct sequencer *sequencer;
    struct gossip *gossip;
    struct flashblocks *flashblocks; /* NULL: none */
    struct outbound *conductor_client;
    struct outbound *peer_client;
    struct http_server *node_server, *el_server;
    uint16_t rpc_port, el_port;
    struct misbehave mis;
    uint64_t seed;
    uint64_t status_turn_ms; /* monotonic: when the last caller in line gets its status */
    uint8_t jwt_secret[JWT_SECRET_BYTES];
    int batches_fd;          /* of --batches, or -1 */
    uint64_t max_da_size[2]; /* the arguments of the last miner_setMaxDASize */
    bool leader_overridden;
    bool recover_mode; /* The sequencer builds the empty blocks that derivation would. A restart forgets this. */
};

/* The head may move and blocks may be built: nothing hangs, is frozen or is being reset. */
bool sim_is_moving(const struct sim *s);

/* The wall-clock time up to which op-node knows L1. */
uint64_t sim_l1_known_ms(const struct sim *s);

/* Whether the execution client refuses this block. Notes that in the journal. */
bool sim_finds_invalid(struct sim *s, const struct block_ref *ref);

/* Offers a block from elsewhere after block_check. Returns an enum chain_result or a negative code. */
int sim_add_block(struct sim *s, const struct block_ref *ref, const uint8_t *record, size_t len, const char *via);

/* The same for a payload that reaches op-node unasked: it waits while op-node cannot look at it, and is lost on a node
 * that does not move. */
int sim_take_payload(struct sim *s, const struct block_ref *ref, const uint8_t *record, size_t len, const char *via);

/* Drops the blocks above `number`; event is "rewind" (discarded: others may take their place), "l1_rewind" (the same,
 * because L1 contradicts them) or "lost" (this node forgot them). Returns 0 or a negative code. */
int sim_rewind(struct sim *s, uint64_t number, const char *event);

/* Runs fn(s, data) once, later. Aborts when out of memory. */
void sim_after(struct sim *s, uint64_t delay_ms, void (*fn)(struct sim *s, void *data), void *data);

/* Ends the process in good order. */
void sim_stop(struct sim *s);

/* rpc_node.c, rpc_el.c, rpc_l1.c */
extern const struct rpc_method rpc_node_methods[];
extern const struct rpc_method rpc_el_methods[];
extern const struct rpc_method rpc_l1_methods[];
void rpc_el_block_by_number(struct sim *s, struct rpc_call *call, struct json_span params);
void rpc_el_block_by_hash(struct sim *s, struct rpc_call *call, struct json_span params);
void rpc_el_chain_id(struct sim *s, struct rpc_call *call, struct json_span params);

/* rpc_engine.c: the path /engine of the execution client. */
void rpc_engine_serve(struct sim *s, struct http_request *req);

#endif
