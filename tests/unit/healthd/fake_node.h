/* A fake op-node for tests: a thread that answers JSON-RPC over HTTP on a loopback port, and misbehaves when told to.
 * The test may call all functions at any time. */
#ifndef TEST_FAKE_NODE_H
#define TEST_FAKE_NODE_H

#include "shared/proto/chain_facts.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct fake_node;

/* How it answers the calls of a method. */
enum fake_mode {
    FAKE_NORMAL,
    FAKE_HANGS,      /* never answers */
    FAKE_HTTP_500,   /* answers without JSON */
    FAKE_GARBAGE,    /* answers no JSON-RPC */
    FAKE_ERROR,      /* answers the error text given */
    FAKE_NO_REASON,  /* answers -32603, like the Rust clients */
    FAKE_UNKNOWN,    /* answers that there is no such method */
    FAKE_RESULT,     /* answers the text given as result */
    FAKE_IGNORES,    /* posts only: says yes, but nothing follows */
    FAKE_DROPS_FIRST /* posts only: the first one of each block is lost */
};

enum fake_method {
    FAKE_SYNC,
    FAKE_POST,
    FAKE_START,
    FAKE_STOP,
    FAKE_ACTIVE,
    FAKE_ENABLED,
    FAKE_PEERS,
    FAKE_SYNCING,
    FAKE_BLOCK,
    FAKE_EL_PEERS,
    FAKE_ADMIN_PEERS,
    FAKE_SUPERVISOR,
    FAKE_OUTPUT,
    FAKE_RESET,
    FAKE_CHAIN_ID, /* 1 */
    FAKE_ROLLUP_CONFIG,
    FAKE_SELF,
    FAKE_EL_NUMBER,
    FAKE_VERSION,
    FAKE_NEW_PAYLOAD,
    FAKE_FORKCHOICE, /* moves the head */
    FAKE_METHOD_COUNT
};

/* Started at this head, not sequencing. Fails the test when it cannot listen. */
struct fake_node *fake_node_new(uint64_t number);
void fake_node_free(struct fake_node *n); /* like a process that dies; accepts NULL */

void fake_node_url(const struct fake_node *n, char *ret, size_t size);

void fake_node_set_mode(struct fake_node *n, enum fake_method method, enum fake_mode mode, const char *text);
void fake_node_set_head(struct fake_node *n, const struct block_id *head);
void fake_node_set_timestamp(struct fake_node *n, uint64_t seconds);
void fake_node_set_peers(struct fake_node *n, unsigned count);
void fake_node_set_active(struct fake_node *n, bool active);
/* Answers to a call of the method come this much later. */
void fake_node_set_delay(struct fake_node *n, enum fake_method method, unsigned ms);
/* What a GET is answered with. */
void fake_node_set_get(struct fake_node *n, int status, const char *body);
/* The status is all zeros, like that of a real op-node until its engine is initialised. */
void fake_node_set_blank(struct fake_node *n, bool blank);
/* A post of that block is answered with HTTP 413. 0: of none. */
void fake_node_set_too_large(struct fake_node *n, uint64_t number);

/* As an L1 endpoint: eth_getBlockByNumber has other blocks from `fork` on, and answers null from `missing` on when it
 * is asked by number. 0: never. */
void fake_node_set_branch(struct fake_node *n, uint64_t fork, uint64_t missing);

bool fake_node_is_active(struct fake_node *n);
struct block_id fake_node_head(struct fake_node *n);
unsigned fake_node_calls(struct fake_node *n, enum fake_method method);
/* How many calls came with a JSON web token. */
unsigned fake_node_tokens(struct fake_node *n);

/* Blocks of the test chain. The hash follows from the number. */
void fake_hash(uint64_t number, uint8_t ret[HASH_SIZE]);
struct block_id fake_block(uint64_t number);

/* A sealed memfd with the records of blocks from..to of the test chain; -1 on failure. */
int fake_export(uint64_t from, uint64_t to);

#endif
