/* Real op-conductor-consensus processes and the corners of membership: the leader itself, a name with another
 * storage, a majority that is lost for good.
 */
#include "three_voters.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/worker/worker.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static uint64_t suffrage_of(unsigned at, const char *name)
{
    struct page_consensus page = node_page(&cluster, at);
    for (unsigned i = 0; i < page.server_count; i++)
        if (strcmp(page.servers[i].id, name) == 0)
            return page.servers[i].suffrage;
    return UINT64_MAX;
}

/* ---- in this order, on one cluster ---- */

/* The demoted leader continues as a non-voter under another leader, and is promoted again. */
static void test_demote_the_leader(void **state)
{
    unsigned old = cluster_wait_leader(&cluster, LEADER_MS, -1);
    struct cnode *n = &cluster.nodes[old];
    (void)state;
    change(old, MEMBER_DEMOTE, old, 0);
    unsigned next = cluster_wait_leader(&cluster, LEADER_MS, (int)old);
    extend(next, 1000);
    cluster_wait_head(&cluster, old, &tip.id, LEADER_MS);
    assert_int_equal(suffrage_of(next, n->name), SUFFRAGE_NONVOTER);
    assert_int_not_equal(n->leadership.state, RAFT_ROLE_LEADER);
    change(next, MEMBER_DEMOTE, old, 0); /* again: nothing to do */
    change(next, MEMBER_ADD_VOTER, old, 0);
    assert_int_equal(suffrage_of(next, n->name), SUFFRAGE_VOTER);
    extend(next, 1000);
}

/* With two voters the leader has to hand over first: else nobody could tell a majority that it left. */
static void test_the_leader_of_two_stays(void **state)
{
    unsigned leader = cluster_wait_leader(&cluster, LEADER_MS, -1), other = (leader + 1) % 3, third = (leader + 2) % 3;
    (void)state;
    change(leader, MEMBER_REMOVE, third, 0);
    change(leader, MEMBER_REMOVE, third, 0); /* again: nothing to do */
    change(leader, MEMBER_REMOVE, leader, OC_ERANGE);
    printf("remove the leader of two: %s\n", cluster.nodes[leader].member.text);
    assert_non_null(strstr(cluster.nodes[leader].member.text, "transfer leadership first"));
    change(leader, MEMBER_DEMOTE, leader, OC_ERANGE);
    int rc = node_transfer(&cluster, leader, cluster.nodes[other].name);
    for (unsigned k = 0; k < 5 && rc == OC_EDEADLINE; k++) /* a loaded machine: the target was too late */
        rc = node_transfer(&cluster, leader, cluster.nodes[other].name);
    assert_int_equal(rc, 0);
    assert_int_equal(cluster_wait_leader(&cluster, LEADER_MS, (int)leader), other);
    change(other, MEMBER_REMOVE, leader, 0);
    extend(other, 1000);
    change(other, MEMBER_REMOVE, other, OC_ERANGE);
    assert_non_null(strstr(cluster.nodes[other].member.text, "at least one voter"));
    change(other, MEMBER_ADD_VOTER, leader, 0);
    change(other, MEMBER_ADD_VOTER, third, 0);
    for (unsigned i = 0; i < 3; i++)
        cluster_wait_head(&cluster, i, &tip.id, LEADER_MS);
}

/* The two who stay could not even take it back. */
static void test_a_live_voter_stays_beside_a_dead_one(void **state)
{
    unsigned leader = cluster_wait_leader(&cluster, LEADER_MS, -1), live = (leader + 1) % 3, dead = (leader + 2) % 3;
    struct cnode *n = &cluster.nodes[leader];
    (void)state;
    node_kill(&cluster, dead);
    change(leader, MEMBER_REMOVE, live, OC_ERANGE);
    printf("a live one beside a dead one: %s\n", n->member.text);
    assert_non_null(strstr(n->member.text, cluster.nodes[dead].name));
    change(leader, MEMBER_DEMOTE, live, OC_ERANGE);
    extend(leader, 1000);
    change(leader, MEMBER_REMOVE, dead, 0);
    extend(leader, 1000);
    node_start(&cluster, dead, false);
    change(leader, MEMBER_ADD_VOTER, dead, 0);
}

static bool leads_alone(struct cluster *c, void *ctx)
{
    const struct cnode *n = ctx;
    (void)c;
    return n->leadership.leader_ready && n->leadership.fresh_bootstrap;
}

/* A machine was replaced whose configuration still says --raft.bootstrap: it forms a cluster of its own. That one
 * counts for nothing, and adding the server is all there is to do. */
static void test_a_needless_bootstrap(void **state)
{
    unsigned leader = cluster_wait_leader(&cluster, LEADER_MS, -1), emptied = (leader + 1) % 3;
    struct cnode *n = &cluster.nodes[emptied];
    char mark[sizeof n->dir + 8];
    (void)state;
    snprintf(mark, sizeof mark, "%s.joined", n->dir);
    node_kill(&cluster, emptied);
    node_wipe(&cluster, emptied);
    assert_int_equal(unlink(mark), 0);
    node_start(&cluster, emptied, true);
    assert_true(cluster_run(&cluster, LEADER_MS, leads_alone, n));
    change(leader, MEMBER_REMOVE, emptied, 0);
    change_within(leader, MEMBER_ADD_VOTER, emptied, OC_EDEADLINE,
                  2000); /* it ends, to come back without its cluster */
    assert_int_equal(node_wait_exit(&cluster, emptied, LEADER_MS), WORKER_EXIT_TRY_LATER);
    node_start(&cluster, emptied, true);
    change(leader, MEMBER_ADD_VOTER, emptied, 0);
    cluster_wait_head(&cluster, emptied, &tip.id, LEADER_MS);
    assert_int_equal(n->leadership.fresh_bootstrap, 0);
}

/* Where only the directory was emptied, a mark beside it is left: then no other cluster is even begun. */
static void test_a_former_member_forms_no_cluster(void **state)
{
    unsigned leader = cluster_wait_leader(&cluster, LEADER_MS, -1), emptied = (leader + 1) % 3;
    (void)state;
    node_kill(&cluster, emptied);
    node_wipe(&cluster, emptied);
    for (unsigned i = 0; i < 2; i++) { /* nor after another restart */
        node_start(&cluster, emptied, true);
        cluster_run(&cluster, 500, NULL, NULL);
        assert_int_equal(node_page(&cluster, emptied).server_count, 0);
        node_kill(&cluster, emptied);
    }
    node_start(&cluster, emptied, true);
    change(leader, MEMBER_REMOVE, emptied, 0);
    change(leader, MEMBER_ADD_VOTER, emptied, 0);
    cluster_wait_head(&cluster, emptied, &tip.id, LEADER_MS);
}

/* A leader without its majority steps down, and nobody is elected by a vote that does not count. */
static bool has_leader(struct cluster *c, void *ctx)
{
    (void)ctx;
    for (unsigned i = 0; i < 3; i++)
        if (c->nodes[i].pid && c->nodes[i].leadership.leader_ready)
            return true;
    return false;
}

static void test_an_emptied_disk_has_no_vote(void **state)
{
    unsigned leader = cluster_wait_leader(&cluster, LEADER_MS, -1), wiped = (leader + 1) % 3, dead = (leader + 2) % 3;
    (void)state;
    node_kill(&cluster, wiped);
    node_kill(&cluster, dead);
    node_wipe(&cluster, wiped);
    node_start(&cluster, wiped, false);
    struct block next = block_make(&tip, 100, 0);
    assert_int_not_equal(node_commit(&cluster, leader, &next, 1000), 0);
    cluster_run(&cluster, 1000, NULL, NULL);
    assert_false(cluster_run(&cluster, 2000, has_leader, NULL));
    assert_int_equal(node_page(&cluster, wiped).head_valid, 0);
    /* the dead one comes back: a majority again, and the wiped one can be added anew */
    node_start(&cluster, dead, false);
    leader = cluster_wait_leader(&cluster, LEADER_MS, -1);
    assert_int_equal(node_commit(&cluster, leader, &next, COMMIT_MS), 0); /* it may have been stored meanwhile */
    block_free(&tip);
    tip = next;
    extend(leader, 1000);
    change(leader, MEMBER_REMOVE, wiped, 0);
    change(leader, MEMBER_ADD_VOTER, wiped, 0);
    cluster_wait_head(&cluster, wiped, &tip.id, LEADER_MS);
    assert_int_equal(node_page(&cluster, leader).server_count, 3);
}

static void test_force_new_cluster(void **state)
{
    unsigned survivor = cluster_wait_leader(&cluster, LEADER_MS, -1), lost = (survivor + 1) % 3,
             other = (survivor + 2) % 3;
    struct page_consensus before = node_page(&cluster, survivor), now;
    char events[sizeof cluster.nodes[0].dir + 8];
    (void)state;
    snprintf(events, sizeof events, "%s.events", cluster.nodes[survivor].dir);
    assert_int_equal(node_force(&cluster, survivor, true), 1); /* in use */
    for (unsigned i = 0; i < 3; i++)
        node_kill(&cluster, i);
    assert_int_equal(node_force(&cluster, 4, true), 2);         /* no such directory */
    assert_int_equal(node_force(&cluster, survivor, false), 2); /* nobody to ask */
    node_start(&cluster, survivor, false);
    assert_false(cluster_run(&cluster, 1000, has_leader, NULL)); /* nothing was done */
    node_kill(&cluster, survivor);
    assert_int_equal(access(events, F_OK), -1);
    assert_int_equal(node_force(&cluster, survivor, true), 0);
    assert_int_equal(access(events, F_OK), 0);                 /* what was done can be read later */
    assert_int_equal(node_force(&cluster, survivor, true), 0); /* again: nothing to do */
    node_start(&cluster, survivor, false);
    assert_int_equal(cluster_wait_leader(&cluster, LEADER_MS, -1), survivor);
    cluster_wait_head(&cluster, survivor, &tip.id, LEADER_MS);
    now = node_page(&cluster, survivor);
    assert_int_equal(now.server_count, 1);
    assert_true(now.membership_version > before.membership_version);
    assert_memory_not_equal(now.cluster_id, before.cluster_id, sizeof now.cluster_id);
    assert_int_equal(cluster.nodes[survivor].leadership.fresh_bootstrap, 1); /* paused until an operator resumes it */
    resume(survivor);
    extend(survivor, 1000);
    /* An old member comes back with its old disk: it changes nothing, and cannot be added like that. */
    node_start(&cluster, lost, false);
    cluster_run(&cluster, 1500, NULL, NULL);
    extend(survivor, 1000);
    assert_int_equal(node_page(&cluster, survivor).server_count, 1);
    change(survivor, MEMBER_ADD_VOTER, lost, OC_ECONFLICT);
    printf("an old member: %s\n", cluster.nodes[survivor].member.text);
    /* Emptied, both join; and they find the one that is left, although its machine has another address now. */
    node_kill(&cluster, survivor);
    node_renumber(&cluster, survivor);
    node_start(&cluster, survivor, false);
    assert_int_equal(cluster_wait_leader(&cluster, LEADER_MS, -1), survivor);
    node_kill(&cluster, lost);
    node_wipe(&cluster, lost);
    node_wipe(&cluster, other);
    for (unsigned i = 0; i < 3; i++) {
        if (i == survivor)
            continue;
        node_start(&cluster, i, false);
        change(survivor, MEMBER_ADD_VOTER, i, 0);
        cluster_wait_head(&cluster, i, &tip.id, LEADER_MS);
    }
    /* And the new cluster lives on without the one it came from. */
    node_kill(&cluster, survivor);
    extend(cluster_wait_leader(&cluster, LEADER_MS, (int)survivor), 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_demote_the_leader),
        cmocka_unit_test(test_the_leader_of_two_stays),
        cmocka_unit_test(test_a_live_voter_stays_beside_a_dead_one),
        cmocka_unit_test(test_a_needless_bootstrap),
        cmocka_unit_test(test_a_former_member_forms_no_cluster),
        cmocka_unit_test(test_an_emptied_disk_has_no_vote),
        cmocka_unit_test(test_force_new_cluster),
    };
    return cmocka_run_group_tests(tests, open_three_voters_with_a_block, close_cluster);
}
