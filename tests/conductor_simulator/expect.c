/* What must happen by itself once the faults have ended. */
#include "tests/conductor_simulator/opnode_internal.h"

#include <inttypes.h>
#include <stdio.h>

/* Sequencing resumes so soon after the last fault. It may have to wait for an old health verdict, for a node that is
 * not trusted yet, and for the retries of a transfer that fails. */
#define RESUME_MS 30000
/* By then every node has the whole chain again, also after an L1 reorg. */
#define SETTLE_MS 40000
/* How many more L1 blocks may pass until the conductors notice that the chain does not follow L1. */
#define NOTICE_L1_BLOCKS 6
#define REREAD_L1_BLOCKS 100
#define LATE_MS 60000
#define WELL_MS 4000
#define LOOK_MS 20

void run_ms(struct world *w, uint64_t ms)
{
    world_wake(w);
    for (uint64_t end = w->now_ms + ms; w->now_ms < end;)
        world_step_until(w, end);
}

void describe(struct world *w)
{
    for (unsigned i = 0; i < w->machine_count; i++) {
        const struct host *h = &w->hosts[i];
        const struct opnode *o = &h->opnode;
        const struct sim_block *b = opnode_head(o);
        world_log(w, h, "%s%s, op-node %s on %u (%u, parent %u, %s), safe %u, %u wait, sequencer %u",
                  h->absent ? "absent " : "",
                  h->witness           ? "witness"
                  : h->sup_page.paused ? "paused"
                                       : "",
                  o->up ? "up" : "down", (unsigned)b->id.number, (unsigned)o->head, (unsigned)b->parent,
                  !block_is_good(w, o->head) ? "dead"
                  : b->acked_ms != 0         ? "acknowledged"
                                             : "unknown to consensus",
                  (unsigned)w->blocks[o->safe].id.number, o->pending_count, (unsigned)o->state);
        if (h->cons.up)
            world_log(w, h, "%s%s, head %u, placement %u, recovery %u, ready reason %u", h->lost ? "lost " : "",
                      h->cons_page.body.leader_ready ? "leader" : "follower", (unsigned)h->cons_page.body.head.number,
                      (unsigned)h->cons_page.body.head_position, (unsigned)h->cons_page.body.recovery.state,
                      (unsigned)h->sup_page.ready_reason);
    }
}

/* For the message of a failure, so that --keep-going sorts seeds by their likely cause. */
static const char *describe_head(const struct world *w)
{
    static char text[TEXT_SIZE];
    uint32_t first = w->chain_head;
    if (block_is_good(w, first))
        return "the head is good";
    while (!block_is_good(w, w->blocks[first].parent) && w->blocks[first].parent != 0)
        first = w->blocks[first].parent;
    snprintf(text, sizeof text, "L1 has %s%s, and %s majority could know",
             l1_has(w, w->l1.head, w->blocks[first].origin) ? "replaced a block" : "lost an origin",
             w->blocks[first].id.number < w->first_number ? " from before the record" : "",
             operator_is_needless(w) ? "a" : "no");
    return text;
}

/* A slow reset is a fault, and ends only by itself. So is a batch of another branch, which takes effect when a quorum
 * has derived it. */
static uint64_t find_end_of_faults(struct world *w, uint64_t begin)
{
    begin = later(begin, later(w->operator.chose_ms, w->derived_move_ms));
    for (unsigned i = 0; i < w->host_count; i++)
        begin = later(begin, later(w->hosts[i].opnode.slow_until_ms, w->hosts[i].opnode.heavy.busy_until_ms));
    if (truth_head_ms(w) > w->last_acked_ms + w->block_time_ms)
        w->future_head_ms = truth_head_ms(w);
    return later(begin, w->future_head_ms);
}

/* If no endpoint can prove a reorg, only op-nodes that have rewound show it. In follow mode, each must lead for that,
 * which can take several rounds. */
static bool awaits_evidence(const struct world *w, uint64_t begin)
{
    return !block_is_good(w, w->chain_head) && !operator_is_needless(w) &&
           w->now_ms <= begin + check_liveness_longest_ms(w);
}

/* A look at everything costs more than a step, so it is not taken after each. */
static void run_a_little(struct world *w)
{
    for (uint64_t end = w->now_ms + LOOK_MS; w->now_ms < end;)
        world_step(w);
}

void expect_progress(struct world *w, uint64_t blocks)
{
    uint64_t begin = w->now_ms, awaited_ms = 0, target = w->acked_count + blocks;
    for (world_wake(w); w->acked_count < target; world_step(w)) {
        if (w->now_ms <= begin + RESUME_MS || w->now_ms <= find_end_of_faults(w, later(begin, awaited_ms)) + RESUME_MS)
            continue;
        if (awaits_evidence(w, begin)) {
            awaited_ms = w->now_ms;
            continue;
        }
        describe(w);
        world_fail(w, "nothing is sequenced %d ms after the last fault: %s", RESUME_MS, describe_head(w));
    }
    begin = earlier(find_end_of_faults(w, begin), w->now_ms);
    w->longest_resume_ms = later(w->longest_resume_ms, w->now_ms - begin);
}

void expect_good_chain(struct world *w)
{
    uint64_t begin = w->now_ms;
    for (world_wake(w); !block_is_good(w, w->last_acked); run_a_little(w)) {
        /* Without evidence, doctor asks for the operator, who cannot act before the chain has stalled. */
        const struct host *leader = world_find_leader(w);
        if (leader != NULL && leader->cons_page.body.recovery.state == RECOVERY_DIVERGED)
            begin = later(begin, w->last_acked_ms);
        if (w->now_ms <= find_end_of_faults(w, begin) + RESUME_MS + NOTICE_L1_BLOCKS * w->l1.block_time_ms)
            continue;
        describe(w);
        world_fail(w, "the chain %s on blocks that can never become safe: %s",
                   w->now_ms < w->last_acked_ms + WELL_MS ? "grows" : "stands", describe_head(w));
    }
}

/* An op-node that was away for an hour needs minutes to read L1 again, whatever the conductors do. */
static bool is_rereading_l1(const struct world *w)
{
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h->opnode.up && !h->opnode.follows_source && h->opnode.derive_ms != NEVER &&
            h->opnode.derive_ms >= w->now_ms &&
            w->l1.blocks[h->opnode.l1_current].number + REREAD_L1_BLOCKS < w->l1.blocks[w->l1.head].number)
            return true;
    return false;
}

void expect_settled(struct world *w)
{
    uint64_t begin = w->now_ms, wrong_ms = begin;
    for (world_wake(w); w->now_ms < wrong_ms + WELL_MS; run_a_little(w)) {
        const char *wrong = check_settled(w);
        if (wrong != NULL)
            wrong_ms = w->now_ms;
        if (is_rereading_l1(w))
            begin = w->now_ms;
        if (w->now_ms <= find_end_of_faults(w, begin) + SETTLE_MS)
            continue;
        describe(w);
        world_fail(w, "long after the last fault %s: %s", wrong != NULL ? wrong : "something still changes",
                   describe_head(w));
    }
}

struct host *expect_calm(struct world *w)
{
    uint64_t begin = w->now_ms;
    for (world_wake(w); !truth_is_settled(w) || world_find_leader(w) == NULL; run_a_little(w)) {
        if (w->now_ms <= begin + LATE_MS + SETTLE_MS)
            continue;
        describe(w);
        world_fail(w, "the cluster does not calm down: %s", w->playing);
    }
    return world_find_leader(w);
}
