/* A member's backfill with a made-up disk and made-up peers. The chain has the blocks 1 to 30, and the window four of
 * them. */
#ifndef OC_TESTS_UNIT_CONSENSUS_BACKFILL_BACKFILL_RIG_H
#define OC_TESTS_UNIT_CONSENSUS_BACKFILL_BACKFILL_RIG_H

#include "consensus/backfill/backfill.h"
#include "consensus/core/core.h"
#include "consensus/rewind/rewind.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/state/make_record.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { SELF = 1, LEADER, FOLLOWER };
enum { HEAD = 30, NUMBERS = 64, LIMIT = 1000, STEP = 100 };

extern struct rig_node {
    struct core core;
    struct backfill backfill;
    struct rewind rewind;
} node;
extern uint64_t now_ms, next_index;
extern struct entry *entry_in_memory;
extern struct rig_disk {
    bool has[NUMBERS], stores_nothing;
    struct retention_status state;
    struct retention_policy rule;
    unsigned stored, reads, snapshots;
} disk;
extern struct rig_sent {
    uint64_t id, number;
    unsigned wanted, given, denied;
    struct run_request run;
} sent;
extern struct rig_peer {
    struct payload_holdings holdings;
    bool is_old; /* It runs 0.6.0. */
    bool is_disconnected;
} peer[FOLLOWER + 1];

struct entry *make_entry(uint64_t number, uint64_t fork, uint64_t parent_fork);
void apply(struct entry *e); /* Takes ownership of the entry, as does answer. */
void tick(uint64_t later_ms);
void lose(uint64_t from, uint64_t to);
int answer(uint64_t from_id, uint64_t number, struct entry *e);
void enter_level_3(void);
int setup(void **state);
int teardown(void **state);

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

#endif
