/* Real op-conductor-consensus processes and the rules of the unsafe head: the very first one, what L1 removed, and what
 * an operator says.
 */
#include "three_voters.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void expect_commit(unsigned i, const struct block *b, int want)
{
    int rc = node_commit(&cluster, i, b, COMMIT_MS);
    if (rc != want)
        fail_msg("block %llu: %d (%s), not %d", (unsigned long long)b->id.number, rc, cluster.nodes[i].commit.text,
                 want);
}

static bool have_all_told(struct cluster *c, void *ctx)
{
    (void)ctx;
    for (unsigned hearer = 0; hearer < 3; hearer++) {
        struct page_consensus page = node_page(c, hearer);
        for (unsigned i = 0; i < 3; i++) {
            const struct msg_status_report *heard = &page.servers[i].report, *said = &c->nodes[i].record;
            if (page.servers[i].report_age_ms == UINT64_MAX ||
                !block_id_equal(&heard->unsafe_head, &said->unsafe_head) ||
                memcmp(&heard->facts, &said->facts, sizeof said->facts) != 0)
                return false;
        }
    }
    return true;
}

/* What the three op-nodes say their heads are. */
static void tell(const struct block *a, const struct block *b, const struct block *c)
{
    const struct block *blocks[3] = {a, b, c};
    for (unsigned i = 0; i < 3; i++) {
        cluster.nodes[i].record.unsafe_head = blocks[i]->id;
        cluster.nodes[i].record.status_ns = clock_mono_ns();
    }
    assert_true(cluster_run(&cluster, LEADER_MS, have_all_told, NULL));
}

/* ---- in this order, on one cluster ---- */

/* A cluster formed beside a live chain: the first head is above everybody's, and everybody was heard. */
static void test_the_first_head(void **state)
{
    struct block genesis = block_make(NULL, 100, 0), live = block_make(&genesis, 100, 0),
                 next = block_make(&live, 100, 0);
    struct block behind = block_make(&genesis, 100, 1);
    (void)state;
    assert_int_equal(cluster_wait_leader(&cluster, LEADER_MS, -1), 0);
    memset(&cluster.nodes[2].record.unsafe_head, 0, sizeof(struct block_id)); /* its op-node has not answered */
    cluster.nodes[0].record.unsafe_head = cluster.nodes[1].record.unsafe_head = live.id;
    cluster_run(&cluster, 500, NULL, NULL);
    expect_commit(0, &next, OC_ENOTYET);
    tell(&genesis, &genesis, &live);
    expect_commit(0, &behind, OC_ECONFLICT); /* would fork the live chain */
    expect_commit(0, &next, 0);
    advance(next);
    extend(0, 1000);
    block_free(&genesis);
    block_free(&live);
    block_free(&behind);
}

static void commit_on(unsigned leader, uint64_t l1_number, uint64_t sequence)
{
    struct block next = block_make_on(&tip, l1_number, sequence, 0);
    int rc = node_commit(&cluster, leader, &next, COMMIT_MS);
    if (rc != 0)
        fail_msg("%s", cluster.nodes[leader].commit.text);
    advance(next);
}

/* op-node builds on another branch. Neither a permit nor repetition removes acknowledged blocks. */
static void test_acknowledged_blocks_stay(void **state)
{
    struct cnode *n = &cluster.nodes[0];
    struct block parent = {.id = tip.id};
    (void)state;
    commit_on(0, 50, 0);
    struct block other = block_make_on(&parent, 51, 0, 3), again = block_make_on(&parent, 50, 0, 3),
                 inside = block_make(&tip, 1000, 3);
    commit_on(0, 50, 1);
    for (unsigned i = 0; i < 3; i++) {
        unsigned before = n->head_events;
        node_send_permit(&cluster, 0, true);
        expect_commit(0, &other, OC_ECONFLICT);
        cluster_run(&cluster, 50, NULL, NULL);
        assert_int_equal(n->head_events, before + 1);
        assert_int_equal(n->head_event.kind, HEAD_CONFLICT);
        assert_int_equal(n->head_event.from_number, other.id.number);
        assert_memory_equal(&n->head_event.head, &tip.id, sizeof tip.id);
    }
    expect_commit(0, &again, OC_ECONFLICT);
    expect_commit(0, &inside, OC_ECONFLICT);
    block_free(&other);
    block_free(&again);
    block_free(&inside);
    extend(0, 1000);
}

static bool all_rewound(struct cluster *c, void *ctx)
{
    const struct block_id *head = ctx;
    for (unsigned i = 0; i < 3; i++)
        if (c->nodes[i].head_event.kind != HEAD_REWOUND || !block_id_equal(&c->nodes[i].head_event.block, head))
            return false;
    return true;
}

static void tell_of_l1(unsigned i, uint64_t lost)
{
    struct chain_facts *facts = &cluster.nodes[i].record.facts;
    facts->endpoint_state = L1_ENDPOINT_OK;
    facts->endpoint = (struct l1_view){.head = {lost + 1, {0xee}},
                                       .confirmed = {lost - 1, {(uint8_t)(lost - 1)}},
                                       .replaced = {lost, {(uint8_t)lost}},
                                       .replacement_hash = {0xef}};
}

static bool names_last_good(struct cluster *c, void *ctx)
{
    const struct page_consensus page = node_page(c, *(const unsigned *)ctx);
    return page.head_position == POSITION_ON_ORPHANED && block_id_equal(&page.last_good, &tip.id);
}

/* Puts an epoch of two blocks on the chain, and lets L1 take it away. Returns its first block; the tip is below it. */
static struct block lose_an_epoch(unsigned leader, uint64_t l1_number)
{
    commit_on(leader, l1_number - 1, 0);
    struct block first = block_make_on(&tip, l1_number, 0, 0), second = block_make_on(&first, l1_number, 1, 0);
    expect_commit(leader, &first, 0);
    expect_commit(leader, &second, 0);
    for (unsigned i = 0; i < 3; i++)
        cluster_wait_head(&cluster, i, &second.id, LEADER_MS);
    const unsigned other = (leader + 1) % 3;
    for (unsigned i = 0; i < 3; i++) { /* Evidence counts only after a member has reported a new L1 head. */
        cluster.nodes[i].record.facts.endpoint_state = L1_ENDPOINT_OK;
        cluster.nodes[i].record.facts.endpoint = (struct l1_view){.head = {l1_number, {0xed}}};
    }
    tell(&second, &second, &second);
    cluster_run(&cluster, 300, NULL, NULL);
    /* The leader's word alone proves nothing, and neither do lower heads. */
    tell_of_l1(leader, l1_number);
    tell(&tip, &tip, &tip);
    cluster_run(&cluster, 300, NULL, NULL);
    cluster_wait_head(&cluster, leader, &second.id, 100);
    assert_int_equal(node_page(&cluster, leader).last_good.number, 0);
    /* With proof, a leader whose op-node is still on them learns where to lead it. */
    tell(&second, &second, &second);
    node_send_permit(&cluster, leader, false);
    tell_of_l1(other, l1_number);
    assert_true(cluster_run(&cluster, LEADER_MS, names_last_good, &leader));
    tell(&tip, &tip, &tip);
    assert_true(cluster_run(&cluster, LEADER_MS, all_rewound, &tip.id));
    for (unsigned i = 0; i < 3; i++) {
        const struct msg_head_event *event = &cluster.nodes[i].head_event;
        const uint8_t l1_hash[HASH_SIZE] = {(uint8_t)l1_number};
        cluster_wait_head(&cluster, i, &tip.id, LEADER_MS);
        assert_int_equal(event->reason, REWIND_L1_REORG);
        assert_memory_equal(&event->head, &second.id, sizeof second.id);
        assert_memory_equal(&event->first, &first.id, sizeof first.id);
        assert_int_equal(event->lost_l1.number, l1_number);
        assert_memory_equal(event->lost_l1.hash, l1_hash, HASH_SIZE);
        assert_int_equal(event->evidence.kind, EVIDENCE_L1_HASH);
        assert_int_equal(event->evidence.found.hash[0], 0xef);
        assert_non_null(strstr(event->attesting_voters, cluster.nodes[other].name));
        assert_null(strstr(event->attesting_voters, cluster.nodes[(leader + 2) % 3].name));
    }
    for (unsigned i = 0; i < 3; i++)
        cluster.nodes[i].record.facts = (struct chain_facts){0};
    tell(&tip, &tip, &tip);
    block_free(&second);
    return first;
}

static void test_an_l1_reorg_discards_blocks(void **state)
{
    (void)state;
    struct block lost = lose_an_epoch(0, 60);
    expect_commit(0, &lost, OC_ECONFLICT); /* an old request that was long under way */
    assert_non_null(strstr(cluster.nodes[0].commit.text, "was discarded"));
    struct page_consensus page = node_page(&cluster, 2);
    assert_int_equal(page.rewinds_total, 1);
    assert_int_equal(page.rewound_blocks_total, 2);
    /* L1 returns to its old branch, and op-node builds the same block again. */
    node_send_permit(&cluster, 0, true);
    cluster_run(&cluster, 50, NULL, NULL);
    expect_commit(0, &lost, 0);
    advance(lost);
    commit_on(0, 61, 0);
}

static void test_adopt_head(void **state)
{
    struct cnode *n = &cluster.nodes[0];
    struct block ahead = block_make(&tip, 100, 7), later = block_make(&ahead, 100, 7),
                 next = block_make(&later, 100, 7);
    (void)state;
    expect_commit(0, &next, OC_EGAP);
    cluster_run(&cluster, 50, NULL, NULL);
    assert_int_equal(n->head_event.kind, HEAD_AHEAD);
    assert_int_equal(node_adopt_head(&cluster, 0, &later.id, false), OC_EUNKNOWN);
    printf("unknown: %s\n", n->member.text);
    tell(&tip, &tip, &later);
    assert_int_equal(node_adopt_head(&cluster, 1, &later.id, false), OC_ENOTLEADER);
    assert_int_equal(node_adopt_head(&cluster, 0, &later.id, false), OC_ECONFLICT); /* it may be another branch */
    assert_non_null(strstr(n->member.text, "--force"));
    cluster.nodes[2].record.facts.ancestor = tip.id;
    tell(&tip, &tip, &later);
    assert_int_equal(node_adopt_head(&cluster, 0, &later.id, false), 0);
    assert_int_equal(node_adopt_head(&cluster, 0, &later.id, false), 0); /* it is */
    for (unsigned i = 0; i < 3; i++)
        cluster_wait_head(&cluster, i, &later.id, LEADER_MS);
    expect_commit(0, &next, 0);
    /* and back, over acknowledged blocks: only if that is really meant */
    tell(&tip, &next, &next);
    assert_int_equal(node_adopt_head(&cluster, 0, &tip.id, false), OC_ECONFLICT);
    printf("back: %s\n", n->member.text);
    assert_non_null(strstr(n->member.text, ": 3 acknowledged blocks would be discarded"));
    assert_non_null(strstr(n->member.text, "--force"));
    cluster_wait_head(&cluster, 1, &next.id, LEADER_MS);
    assert_int_equal(node_adopt_head(&cluster, 0, &tip.id, true), 0);
    for (unsigned i = 0; i < 3; i++)
        cluster_wait_head(&cluster, i, &tip.id, LEADER_MS);
    /* A quorum of op-nodes has the discarded blocks, which must stay discarded. */
    cluster.nodes[1].record.facts.ancestor = tip.id;
    expect_commit(0, &next, OC_EGAP);
    cluster_run(&cluster, 10500, NULL, NULL);
    expect_commit(0, &next, OC_EGAP);
    cluster_run(&cluster, 100, NULL, NULL);
    struct page_consensus page = node_page(&cluster, 0);
    assert_memory_equal(&page.head, &tip.id, sizeof tip.id);
    extend(0, 1000);
    block_free(&ahead);
    block_free(&later);
    block_free(&next);
}

/* An adopted head survives a restart of everybody. */
static void test_adopted_head_persists(void **state)
{
    struct block ahead = block_make(&tip, 100, 9);
    (void)state;
    cluster.nodes[0].record.facts.ancestor = tip.id;
    tell(&ahead, &tip, &tip);
    assert_int_equal(node_adopt_head(&cluster, 0, &ahead.id, false), 0);
    for (unsigned i = 0; i < 3; i++)
        cluster_wait_head(&cluster, i, &ahead.id, LEADER_MS);
    for (unsigned i = 0; i < 3; i++)
        node_kill(&cluster, i);
    for (unsigned i = 0; i < 3; i++)
        node_spawn(&cluster, i, false);
    for (unsigned i = 0; i < 3; i++)
        node_wait_ready(&cluster, i);
    advance(ahead);
    extend(cluster_wait_leader(&cluster, LEADER_MS, -1), 1000);
}

/* Nor does a restart bring them back, or make the supervisor act a second time. Nothing shows whether the last entry
 * was applied before the restart, so its rewind is told again, but only for the history. */
static void test_discarded_blocks_stay_discarded(void **state)
{
    unsigned before[3], leader = cluster_wait_leader(&cluster, LEADER_MS, -1);
    (void)state;
    struct block lost = lose_an_epoch(leader, 70);
    const uint64_t log_index = cluster.nodes[leader].head_event.log_index;
    assert_int_not_equal(log_index, 0);
    for (unsigned i = 0; i < 3; i++) {
        node_kill(&cluster, i);
        before[i] = cluster.nodes[i].head_events;
    }
    for (unsigned i = 0; i < 3; i++)
        node_spawn(&cluster, i, false);
    for (unsigned i = 0; i < 3; i++)
        node_wait_ready(&cluster, i);
    leader = cluster_wait_leader(&cluster, LEADER_MS, -1);
    for (unsigned i = 0; i < 3; i++)
        cluster_wait_head(&cluster, i, &tip.id, LEADER_MS);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(cluster.nodes[i].head_events, before[i] + cluster.nodes[i].head_event.is_past);
        assert_int_equal(cluster.nodes[i].head_event.log_index, log_index);
    }
    expect_commit(leader, &lost, OC_ECONFLICT);
    assert_non_null(strstr(cluster.nodes[leader].commit.text, "was discarded"));
    commit_on(leader, 71, 0);
    block_free(&lost);
}

/* After an expired sequencing window, that block lacks recover mode, so L1 would replace it too. */
static void test_a_block_on_a_derived_head_awaits_a_new_permit(void **state)
{
    const unsigned leader = cluster_wait_leader(&cluster, LEADER_MS, -1);
    struct block derived = block_make_on(&tip, 71, 1, 3), next = block_make_on(&derived, 71, 2, 3);
    (void)state;
    commit_on(leader, 71, 1);
    node_send_permit(&cluster, leader, true);
    cluster_run(&cluster, 50, NULL, NULL);
    for (unsigned i = 0; i < 3; i++) {
        cluster.nodes[i].record.safe_head = derived.id;
        cluster.nodes[i].record.facts.node_l1.head = (struct block_id){80, {0xed}};
    }
    tell(&derived, &derived, &derived);
    assert_true(cluster_run(&cluster, LEADER_MS, all_rewound, &derived.id));
    expect_commit(leader, &next, OC_ENOTYET);
    node_send_permit(&cluster, leader, true);
    cluster_run(&cluster, 50, NULL, NULL);
    expect_commit(leader, &next, 0);
    block_free(&derived);
    advance(next);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_first_head),
        cmocka_unit_test(test_acknowledged_blocks_stay),
        cmocka_unit_test(test_an_l1_reorg_discards_blocks),
        cmocka_unit_test(test_adopt_head),
        cmocka_unit_test(test_adopted_head_persists),
        cmocka_unit_test(test_discarded_blocks_stay_discarded),
        cmocka_unit_test(test_a_block_on_a_derived_head_awaits_a_new_permit),
    };
    return cmocka_run_group_tests(tests, open_three_voters, close_cluster);
}
