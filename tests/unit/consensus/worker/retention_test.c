/* Three real workers keep blocks, hand them out, and get them from each other. No block becomes safe here. The tests
 * build on each other. */
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "three_voters.h"

#include <fcntl.h>
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define BLOCKS_MAX 400
#define WAIT_MS 60000
#define BATCH_MAX_MS 500 /* SOFT_DEADLINE_MAX_NS in export_payloads.c: a batch that takes this long ends early */
#define MARK "damage hits here"

static struct block chain[BLOCKS_MAX];
static unsigned count;
static unsigned got_snapshot; /* the member that did */

static void grow(unsigned blocks, size_t bytes)
{
    unsigned leader = cluster_wait_leader(&cluster, LEADER_MS, -1);
    for (unsigned i = 0; i < blocks; i++, count++) {
        chain[count] = block_make(count > 0 ? &chain[count - 1] : NULL, bytes, 0);
        assert_int_equal(node_commit(&cluster, leader, &chain[count], COMMIT_MS), 0);
    }
}

static bool keeps_all(struct cluster *c, void *ctx)
{
    const struct page_consensus page = node_page(c, *(unsigned *)ctx);
    return page.retained_count == count && block_id_equal(&page.head, &chain[count - 1].id);
}

static void wait_for_all(unsigned i)
{
    if (!cluster_run(&cluster, WAIT_MS, keeps_all, &i))
        fail_msg("seq-%u keeps %u of %u blocks", i, (unsigned)node_page(&cluster, i).retained_count, count);
}

static void assert_record(int fd, uint64_t offset, const struct block *b)
{
    uint8_t *record = malloc(b->len);
    assert_int_equal(fd_pread_all(fd, record, b->len, offset), 0);
    assert_memory_equal(record, b->record, b->len);
    free(record);
}

/* Gets all blocks as the supervisor does. Returns the number of batches. */
static unsigned export_all(unsigned i)
{
    const struct cnode *n = &cluster.nodes[i];
    unsigned batches = 0;
    for (unsigned done = 0; done < count; batches++) {
        uint64_t offset = 0;
        assert_int_equal(node_export_local(&cluster, i, chain[done].id.number - 1), 0);
        assert_in_range(n->export_result.record_count, 1, 64);
        for (uint64_t r = 0; r < n->export_result.record_count; r++, done++) {
            assert_true(offset < (8 << 20));
            assert_record(n->result_fd, offset + 8, &chain[done]);
            offset += 8 + chain[done].len;
        }
        assert_int_equal(n->export_result.total_bytes, offset);
        assert_true(block_id_equal(&n->export_result.head, &chain[done - 1].id));
        assert_int_equal(n->export_result.is_partial, done < count);
    }
    return batches;
}

static unsigned find_follower(void)
{
    return cluster_wait_leader(&cluster, LEADER_MS, -1) == 2 ? 1 : 2;
}

static bool has_level_3(struct cluster *c, void *ctx)
{
    (void)ctx;
    for (unsigned i = 0; i < 3; i++)
        if (node_page(c, i).retained_limit_bytes <= (64 << 20)) /* the window's */
            return false;
    return true;
}

static void every_member_exports_all_blocks_in_batches(void **state)
{
    (void)state;
    assert_true(cluster_run(&cluster, LEADER_MS, have_all_reported, NULL));
    grow(1, 1000);
    assert_true(cluster_run(&cluster, WAIT_MS, has_level_3, NULL));
    grow(129, 1000);
    grow(10, 1 << 20);
    for (unsigned i = 0; i < 3; i++) {
        wait_for_all(i);
        const uint64_t begun_ms = clock_mono_ms();
        const unsigned batches = export_all(i);
        assert_in_range(batches, 4, 4 + (clock_mono_ms() - begun_ms) / BATCH_MAX_MS);
        assert_int_equal(node_get_payload(&cluster, i, chain[2].id.number), 0);
        assert_record(cluster.nodes[i].result_fd, 0, &chain[2]);
        assert_int_equal(node_page(&cluster, i).retained_is_capped, 0);
    }
}

static void a_member_that_got_a_snapshot_fetches_what_it_missed(void **state)
{
    unsigned i = got_snapshot = find_follower();
    (void)state;
    node_kill(&cluster, i);
    grow(110, 1000);
    node_start(&cluster, i, false);
    wait_for_all(i);
    export_all(i);
}

/* The block's offset varies, because the leader writes the entries that raise the feature level between the blocks. */
static void damage_block(unsigned i, const struct block *b)
{
    static uint8_t start[1 << 20];
    char pattern[300];
    glob_t files;
    snprintf(pattern, sizeof pattern, "%s/*.kept", cluster.nodes[i].dir);
    assert_int_equal(glob(pattern, 0, NULL, &files), 0); /* the first is the log that the snapshot has replaced */
    int fd = open(files.gl_pathv[0], O_RDWR | O_CLOEXEC);
    globfree(&files);
    assert_int_equal(fd_pread_all(fd, start, sizeof start, 0), 0);
    const uint8_t *found = memmem(start, sizeof start, b->record, b->len);
    assert_non_null(found);
    assert_int_equal(pwrite(fd, MARK, sizeof MARK, found - start + 400), sizeof MARK);
    close(fd);
}

static void a_damaged_block_is_fetched_again(void **state)
{
    const unsigned i = got_snapshot, damaged = 30;
    (void)state;
    /* With a peer to fetch from, the background verification could repair the block before the test reads it. */
    node_kill(&cluster, (i + 1) % 3);
    node_kill(&cluster, (i + 2) % 3);
    damage_block(i, &chain[damaged]);
    for (unsigned b = 0; b < 64; b++)
        assert_int_equal(node_get_payload(&cluster, i, chain[b].id.number) != 0, b == damaged);
    node_start(&cluster, (i + 1) % 3, false);
    node_start(&cluster, (i + 2) % 3, false);
    grow(1, 1000);
    wait_for_all(i);
    export_all(i);
    assert_int_equal(node_page(&cluster, i).retained_damaged_total, 1);
}

static void an_emptied_member_fetches_and_retains_all_payloads(void **state)
{
    unsigned i = find_follower(), leader = cluster_wait_leader(&cluster, LEADER_MS, -1);
    (void)state;
    node_kill(&cluster, i);
    node_wipe(&cluster, i);
    node_start(&cluster, i, false);
    change(leader, MEMBER_ADD_VOTER, i, 0);
    wait_for_all(i);
    for (unsigned other = 0; other < 3; other++)
        node_kill(&cluster, other);
    assert_int_equal(node_force(&cluster, i, true), 0);
    node_start(&cluster, i, false);
    wait_for_all(i);
    export_all(i);
}

static bool has_reported(struct cluster *c, void *ctx)
{
    unsigned i = *(unsigned *)ctx;
    return node_page(c, i).servers[0].report.unsafe_head.number == c->nodes[i].record.unsafe_head.number;
}

static void discarded_blocks_are_not_exported(void **state)
{
    unsigned i = cluster_wait_leader(&cluster, LEADER_MS, -1);
    (void)state;
    resume(i);
    cluster.nodes[i].record.unsafe_head = chain[99].id;
    assert_true(cluster_run(&cluster, WAIT_MS, has_reported, &i));
    if (node_adopt_head(&cluster, i, &chain[99].id, true) != 0)
        fail_msg("%s", cluster.nodes[i].member.text);
    while (count > 100)
        block_free(&chain[--count]);
    assert_int_equal(node_get_payload(&cluster, i, chain[99].id.number + 1), OC_EUNKNOWN);
    assert_int_equal(node_get_payload(&cluster, i, 0), 0);
    assert_record(cluster.nodes[i].result_fd, 0, &chain[99]);
    for (; count < 170; count++) {
        chain[count] = block_make(&chain[count - 1], 900, 7);
        assert_int_equal(node_commit(&cluster, i, &chain[count], COMMIT_MS), 0);
    }
    node_kill(&cluster, i);
    node_start(&cluster, i, false);
    wait_for_all(i);
    export_all(i);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_member_exports_all_blocks_in_batches),
        cmocka_unit_test(a_member_that_got_a_snapshot_fetches_what_it_missed),
        cmocka_unit_test(a_damaged_block_is_fetched_again),
        cmocka_unit_test(an_emptied_member_fetches_and_retains_all_payloads),
        cmocka_unit_test(discarded_blocks_are_not_exported),
    };
    int failed = cmocka_run_group_tests_name("kept", tests, open_three_voters, close_cluster);
    while (count > 0)
        block_free(&chain[--count]);
    return failed;
}
