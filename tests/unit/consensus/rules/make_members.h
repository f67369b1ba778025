/* A cluster whose members report what a test says. Its block index has the blocks 100 to 119 (make_history.h), on the
 * L1 blocks 25 to 29. The first member is this node. At first all op-nodes are on the head, and know nothing of L1. */
#ifndef OC_TESTS_MAKE_MEMBERS_H
#define OC_TESTS_MAKE_MEMBERS_H

#include "consensus/rules/validate_head_move.h"
#include "tests/unit/consensus/state/make_history.h"

enum { FIRST_BLOCK = 100, HEAD_BLOCK = 119, L1_HEAD = 32 };

extern const struct chain_id OUR_CHAIN, OTHER_CHAIN;
extern struct block_index *block_index;
extern struct member_reports members;

/* Begins anew with so many voters. */
void members_open(unsigned count);
int members_setup(void **state); /* three */
int members_teardown(void **state);

/* A view of L1 with that head. It has fork 1 below the block `lost`, and `fork` from there on. lost 0: only fork 1. */
struct l1_view make_view(uint64_t head, uint64_t lost, uint64_t fork);
/* The same from an op-node that has seen nothing but that head. */
struct l1_view make_blind_view(uint64_t head, uint64_t fork);
void member_asks_l1(struct member_report *m, struct l1_view view);
void member_rewinds(struct member_report *m, uint64_t number);
/* Evaluates the reports, and validates a head move with the other fields of `c`. */
struct head_verdict members_validate(struct head_input c);

#define MEMBERS_TEST(f) cmocka_unit_test_setup_teardown(f, members_setup, members_teardown)

#endif
