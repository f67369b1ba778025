/* The facts of member "a" in a healthy cluster of the candidates "a", "b" and "c", of which "a" leads. Blocks take 1 s,
 * and the sequencing window has 3,600 L1 blocks. */
#ifndef OC_TESTS_BATCHER_FIXTURE_H
#define OC_TESTS_BATCHER_FIXTURE_H

#include "shared/base/time_limits.h"
#include "supervisor/conductor/observe/facts.h"
#include "tests/unit/shared/testing.h"

#include <string.h>

#define HEAD 5000
#define SAFE 4000
#define L1_HEAD 10000

static struct options opts;
static struct facts f;
static struct page_consensus *const view = &f.cluster.view;

static inline struct msg_status_report *report_of(char name)
{
    return &view->servers[name - 'a'].report;
}

static inline void set_head(uint64_t number)
{
    view->head.number = f.cluster.last.head.number = f.node.health.unsafe_head.number = number;
}

/* `used` is how many L1 blocks ago the safe block's origin was. */
static inline void set_safe(uint64_t number, uint64_t used)
{
    f.node.health.safe_head.number = number;
    for (unsigned i = 0; i < 3; i++) {
        view->servers[i].report.safe_head.number = number;
        view->servers[i].report.outlook.clients.derived_origin = (struct block_id){L1_HEAD - used, {1}};
    }
}

static inline void reset_facts(void)
{
    static char *const command[] = {"op-batcher", NULL};
    opts = (struct options){.server_id = "a", .batcher_argv = command};
    f = (struct facts){.opts = &opts, .now_ns = 1000 * MS_NS, .healthd_up = true, .rpcd.is_up = true};
    f.cluster.self_id = opts.server_id;
    f.cluster.view_valid = f.node.is_checked = true;
    f.cluster.leadership = LEADERSHIP_HERE;
    f.node.health = (struct msg_health){.node_reachable = 1, .block_time_ms = 1000, .derived_l1 = L1_HEAD};
    f.node.health.outlook.l1_number = L1_HEAD;
    rollup_rules_set(&f.node.health.outlook.rules, ROLLUP_WINDOW_SIZE, (const uint8_t[8]){[6] = 0x0e, [7] = 0x10});
    *view = (struct page_consensus){.leader_ready = 1, .term = 2, .leader_id = "a", .head_valid = 1, .server_count = 3};
    for (unsigned i = 0; i < 3; i++) {
        view->servers[i].id[0] = (char)('a' + i);
        view->servers[i].report.batcher.fitness = FITNESS_FULL;
        view->servers[i].report.outlook.clients = f.node.health.outlook;
        view->servers[i].report.derivation.current_l1 = L1_HEAD;
    }
    set_head(HEAD);
    set_safe(SAFE, 100);
}

#endif
