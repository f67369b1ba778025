/* Gives each test a new conductor called "a". */
#ifndef OC_TESTS_FIXTURE_H
#define OC_TESTS_FIXTURE_H

#include "fake_node.h"

extern struct fake_node *f;

int setup(void **state);
int setup_managed(void **state);
/* "a" has committed the blocks 11 to 13, and has measured the block time. "b" is a fully eligible voter. */
int setup_building(void **state);
int teardown(void **state);

/* "a" leads and sequences, and "b" is another voter. */
void lead_beside(enum ready_reason reason);
/* The chain has blocks of one second. They are committed at this pace, and op-node is checked after each. */
void build_blocks(unsigned count, uint64_t every_ms);
/* op-node stays at that head, and is checked all the time. */
void stay(uint64_t ms, uint64_t head, enum node_tristate active);
struct fake_sent expect_command(enum node_verb verb);
/* Expects that a planned transfer has begun, and commits its last block. */
void end_block(void);
/* Expects that the sequencer is stopped, and confirms it. Returns the transfer that follows. */
struct fake_sent stop_for_transfer(void);

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
#define TM(name) cmocka_unit_test_setup_teardown(name, setup_managed, teardown)

#endif
