/* The conductor "a" leads in term 1, and has committed blocks 11 to 16 at 1 s. "b" and "c" are healthy voters. */
#ifndef OC_TESTS_THREE_VOTERS_H
#define OC_TESTS_THREE_VOTERS_H

#include "fixture.h"

#define LATE_MS 2300
#define NEVER_MS 400000
enum { A, B, C };

int setup_three(void **state);

struct msg_status_report *report_of(unsigned position);
void report_attempt(unsigned position, enum attempt_result result, uint64_t term);
void report_gossip(unsigned position, enum gossip_state gossip);

bool is_transferring(void);
/* Returns the time until a transfer begins. With `block_ms`, blocks are committed at that pace. */
uint64_t ms_until_transfer(uint64_t block_ms);
void expect_target(const char *name);

/* "b" is elected in term 2, and the sequencer of "a" stops. */
void follow_b(void);
/* "a" is elected in term 3, and its sequencer starts. */
void lead_again(void);
/* Commits blocks at 1 s while all members report their clocks and a fresh L1 head. Only the clock of "b" is slow. */
void build_with_clocks(unsigned count, uint64_t b_slow_ms);

#define TR(name) cmocka_unit_test_setup_teardown(name, setup_three, teardown)

#endif
