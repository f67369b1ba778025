/* A cluster with a chain (see three_voters.h). */
#include "three_voters.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

struct cluster cluster;
struct block tip;

static bool is_resumed(struct cluster *c, void *ctx)
{
    const struct cnode *n = ctx;
    (void)c;
    return n->leadership.fresh_bootstrap == 0;
}

void resume(unsigned i)
{
    const struct msg_empty empty = {0};
    assert_int_equal(chan_send(cluster.nodes[i].sup, MSG_RESUMED, 0, &empty, -1), 0);
    assert_true(cluster_run(&cluster, LEADER_MS, is_resumed, &cluster.nodes[i]));
}

int open_cluster(void **state)
{
    (void)state;
    cluster_open(&cluster);
    return 0;
}

int open_three_voters(void **state)
{
    open_cluster(state);
    node_start(&cluster, 0, true);
    cluster_wait_leader(&cluster, LEADER_MS, -1);
    resume(0);
    for (unsigned i = 1; i < 3; i++) {
        node_start(&cluster, i, false);
        change(0, MEMBER_ADD_VOTER, i, 0);
    }
    return 0;
}

int open_three_voters_with_a_block(void **state)
{
    open_three_voters(state);
    assert_true(cluster_run(&cluster, LEADER_MS, have_all_reported, NULL));
    extend(0, 1000);
    return 0;
}

int close_cluster(void **state)
{
    (void)state;
    for (unsigned i = 0; i < CLUSTER_NODES; i++)
        if (cluster.nodes[i].pid)
            kill(cluster.nodes[i].pid, SIGCONT);
    cluster_close(&cluster);
    block_free(&tip);
    return 0;
}

bool have_all_reported(struct cluster *c, void *ctx)
{
    struct page_consensus page = node_page(c, 0);
    (void)ctx;
    for (unsigned i = 0; i < page.server_count; i++)
        if (page.servers[i].report_age_ms == UINT64_MAX)
            return false;
    return page.server_count == 3;
}

void advance(struct block next)
{
    block_free(&tip);
    tip = next;
}

void extend(unsigned leader, size_t bytes)
{
    struct block next = block_make(tip.record != NULL ? &tip : NULL, bytes, 0);
    int rc = node_commit(&cluster, leader, &next, COMMIT_MS);
    if (rc != 0)
        fail_msg("commit of %zu bytes on seq-%u: %d (%s)", bytes, leader, rc, cluster.nodes[leader].commit.text);
    const struct msg_commit_result *result = &cluster.nodes[leader].commit;
    assert_int_equal(result->head_valid, 1);
    assert_memory_equal(&result->head, &next.id, sizeof next.id);
    assert_true(result->stamps.copied <= result->stamps.proposed);
    assert_true(result->stamps.proposed <= result->stamps.applied);
    advance(next);
}

void change_within(unsigned leader, enum member_verb verb, unsigned target, int want, unsigned deadline_ms)
{
    struct cnode *n = &cluster.nodes[leader];
    int rc = node_member_op(&cluster, leader, verb, &cluster.nodes[target], 0, deadline_ms);
    if (rc != want)
        fail_msg("change %d of seq-%u: %d (%s), not %d", verb, target, rc, n->member.text, want);
}

void change(unsigned leader, enum member_verb verb, unsigned target, int want)
{
    change_within(leader, verb, target, want, MEMBER_MS);
}
