/* JSON-RPC answers to healthd, and what its requests ask. Written without printf, which would cost most of a run. */
#ifndef OC_TESTS_SIMULATION_ANSWERS_H
#define OC_TESTS_SIMULATION_ANSWERS_H

#include "tests/conductor_simulator/world.h"

#define ANSWER_SIZE 2048

/* A block of L1 or L2 as the clients describe it. */
struct block_ref {
    struct block_id id;
    uint8_t parent_hash[HASH_SIZE];
    uint64_t time_ms;
    struct block_id origin; /* only L2 */
    uint64_t sequence;
};

struct sync_status {
    struct block_ref head_l1, current_l1, unsafe, safe, finalized;
};

struct block_ref ref_of_l1(const struct world *w, uint32_t block);
struct block_ref ref_of_l2(const struct world *w, uint32_t block);
/* Of another network, which has nothing in common with this one. */
struct block_ref ref_of_elsewhere(uint64_t number, uint64_t time_ms);

/* The name of the method, up to its closing quote. */
const char *request_method(const char *body);
bool request_is(const char *method, const char *name);
/* The first parameter as a number; NEVER: it is a label, such as "latest". */
uint64_t request_number(const char *body);

void answer_error(struct world *w, uint64_t id, const char *text);
void answer_bool(struct world *w, uint64_t id, bool value);
void answer_quantity(struct world *w, uint64_t id, uint64_t value);
void answer_hash(struct world *w, uint64_t id, const uint8_t hash[HASH_SIZE]);
/* As eth_getBlockBy… does. */
void answer_block(struct world *w, uint64_t id, const struct block_ref *b);
void answer_status(struct world *w, uint64_t id, const struct sync_status *s);
void answer_rollup_config(struct world *w, uint64_t id, uint64_t l2_id, const uint8_t genesis[HASH_SIZE]);
void answer_self(struct world *w, uint64_t id, unsigned peer);
void answer_version(struct world *w, uint64_t id);
void answer_peers(struct world *w, uint64_t id, unsigned count);

#endif
