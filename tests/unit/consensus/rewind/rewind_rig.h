/* Runs consensus/rewind on the reports of make_members.h, with stubs in place of the rest of the worker. */
#ifndef OC_TESTS_REWIND_RIG_H
#define OC_TESTS_REWIND_RIG_H

#include "consensus/core/core.h"
#include "consensus/core/leader_view.h"
#include "consensus/rewind/move_head.h"
#include "consensus/rewind/rewind.h"
#include "tests/unit/consensus/rules/make_members.h"

#define SELF (&members.of[0])

struct rig_node {
    struct core core;
    struct rewind rewind;
    struct acknowledgements acknowledgements;
};

struct rig_stub {
    struct driver_view raft;
    unsigned level, proposals, questions, adoptions;
    uint64_t start_ms;
    int reply_rc;
    struct proposal proposal;
    struct entry *pending;
    struct msg_evidence_query question;
};

extern struct rig_node node;
extern struct leader_view view;
extern struct rig_stub stub;

int setup(void **state);
int teardown(void **state);
void build_view(void);
/* Returns how many entries were proposed so far. */
unsigned review(uint64_t passed_ms);

#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

#endif
