/* What a later version says and writes: frames that grew at their end are understood; and a real op-conductor-consensus
 * process whose log has an entry that it does not know must not go on as if the entry were not there.
 */
#include "three_voters.h"

#include "consensus/disk/storage.h"
#include "consensus/entries/identity.h"
#include "consensus/state/state_snapshot.h"
#include "shared/base/err.h"
#include "shared/worker/worker.h"
#include "tests/unit/consensus/peers/frame_seal.h"

#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define MAGIC_AT 1 /* of a proposal's header */
#define VERSION_AT 4
#define KIND_AT 6
#define WAIT_MS 20000

#define MORE_BYTES 40

/* Receives a frame as if it had more bytes at its end. */
static void receive_grown(struct frame_out *out, struct frame *ret)
{
    uint8_t wire[FRAME_HEADER_BYTES + FRAME_SMALL_MAX_BYTES];
    size_t len = out->payload_len + MORE_BYTES;
    struct frame_receiver *r = frame_receiver_new();
    size_t done = 0, room;
    int rc = 0;
    memcpy(wire, out->header, FRAME_HEADER_BYTES);
    memcpy(wire + FRAME_HEADER_BYTES, out->payload, out->payload_len);
    memset(wire + FRAME_HEADER_BYTES + out->payload_len, 0xee, MORE_BYTES);
    seal_payload(wire, FRAME_HEADER_BYTES + len);
    while (rc == 0 && done < FRAME_HEADER_BYTES + len) {
        uint8_t *to = frame_receiver_buffer(r, &room);
        memcpy(to, wire + done, room);
        done += room;
        rc = frame_receiver_advance(r, room, ret);
    }
    assert_int_equal(rc, 1);
    frame_receiver_free(r);
}

static void frames_may_grow(void **state)
{
    static struct frame_out out;
    struct frame_hello hello = {
        .purpose = PURPOSE_LOG, .proposal_level = 9, .membership_index = 7, .name = "seq-0", .version = "v9.9.9"};
    struct frame_report record = {.valid = true, .report = {.reason = READY_LAGGING, .unsafe_head = {.number = 5}}};
    struct frame f;
    (void)state;
    hello.raft_id = identity_raft_id(hello.name, hello.storage_uuid);
    frame_put_hello(&out, &hello);
    receive_grown(&out, &f);
    assert_memory_equal(&f.hello, &hello, sizeof hello);
    frame_put_report(&out, &record);
    receive_grown(&out, &f);
    assert_int_equal(f.report.report.reason, READY_LAGGING);
    assert_int_equal(f.report.report.unsafe_head.number, 5);
    record.report.reason = READY_REASON_COUNT;
    frame_put_report(&out, &record);
    receive_grown(&out, &f);
    assert_int_equal(f.report.report.reason, READY_UNKNOWN);
}

static void append(struct storage *s, uint64_t index, struct entry *e)
{
    struct storage_event event;
    struct pollfd poll_fd = {.fd = storage_fd(s), .events = POLLIN};
    entry_set_term(e, 1);
    storage_append(s, index, e);
    entry_unref(e);
    assert_int_equal(poll(&poll_fd, 1, WAIT_MS), 1);
    assert_int_equal(storage_poll(s, &event), 1);
    assert_int_equal(event.kind, STORAGE_ENTRIES_DURABLE);
    assert_int_equal(event.index, index);
    assert_int_equal(storage_poll(s, &event), 0);
}

/* Opens the node's storage and reads it back. */
static struct storage *open_log(struct cnode *n, bool is_new, struct driver_recovered *ret_recovered)
{
    const struct storage_options options = {.dir = n->dir, .name = n->name};
    char text[STORAGE_TEXT_SIZE], address[MEMBER_ADDRESS_SIZE];
    struct storage *s;
    assert_int_equal(storage_open(&options, &s, text), 0);
    assert_int_equal(identity_format_address(n->name, n->addr, address, sizeof address), 0);
    if (is_new)
        assert_int_equal(storage_bootstrap(s, identity_raft_id(n->name, storage_identity(s)->uuid), address), 0);
    assert_int_equal(storage_recover(s, ret_recovered, text), 0);
    for (unsigned i = 0; i < ret_recovered->entry_count; i++)
        entry_unref(ret_recovered->entries[i]);
    snapshot_unref(ret_recovered->snapshot);
    return s;
}

/* A cluster of this one node, entry 2 of its log with another byte at that place of the proposal's header, and so many
 * behind it. */
static void write_log(struct cnode *n, size_t at, uint8_t value, unsigned behind)
{
    const struct proposal p = {.kind = PROPOSAL_ADOPT, .block = {.number = 5, .hash = {1}}, .proposer = 1};
    struct driver_recovered recovered;
    struct storage *s = open_log(n, true, &recovered);
    assert_int_equal(storage_start(s), 0);
    struct entry *e = proposal_entry_new(0);
    assert_non_null(e);
    proposal_entry_seal(e, &p);
    if (at > 0)
        entry_payload(e)[at] = value;
    append(s, 2, e);
    for (uint64_t i = 0; i < behind; i++) {
        e = entry_new(ENTRY_BARRIER, 1, 8);
        assert_non_null(e);
        memset(entry_payload(e), 0, 8);
        append(s, 3 + i, e);
    }
    storage_close(s);
}

static void an_entry_of_this_version_is_applied(void **state)
{
    const struct block_id head = {.number = 5, .hash = {1}};
    (void)state;
    write_log(&cluster.nodes[0], 0, 0, 0);
    node_start(&cluster, 0, false);
    cluster_wait_head(&cluster, 0, &head, WAIT_MS);
    node_kill(&cluster, 0);
}

/* It is in the logs of all members, from a version that took it: to stop for it would end the cluster for good. */
static void an_invalid_entry_is_ignored(void **state)
{
    struct block first = block_make(NULL, 100, 0);
    (void)state;
    write_log(&cluster.nodes[0], MAGIC_AT, 0x5a, 0);
    for (unsigned i = 0; i < 2; i++) {
        node_start(&cluster, 0, false);
        assert_int_equal(cluster_wait_leader(&cluster, WAIT_MS, -1), 0);
        resume(0);
        assert_int_equal(node_commit(&cluster, 0, &first, WAIT_MS), 0);
        cluster_wait_head(&cluster, 0, &first.id, WAIT_MS);
        assert_true(i > 0 || node_page(&cluster, 0).mismatches_total == 1);
        node_kill(&cluster, 0);
    }
    block_free(&first);
}

static void a_newer_entry_stops_the_worker(void **state)
{
    static const struct {
        size_t at;
        uint8_t value;
    } rows[] = {{VERSION_AT, PROPOSAL_VERSION + 1}, {KIND_AT, PROPOSAL_KIND_HIGHEST + 1}};
    (void)state;
    for (unsigned i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        write_log(&cluster.nodes[1 + i], rows[i].at, rows[i].value, 0);
        node_spawn(&cluster, 1 + i, false);
        assert_int_equal(node_wait_exit(&cluster, 1 + i, WAIT_MS), WORKER_EXIT_CONFIG);
    }
}

/* Nothing behind it is applied, so nothing may be written that says so: with the right version it goes on from there.
 */
static void no_state_goes_past_a_later_entry(void **state)
{
    struct driver_recovered recovered;
    (void)state;
    write_log(&cluster.nodes[0], KIND_AT, PROPOSAL_KIND_HIGHEST + 1, 100); /* a snapshot would be due */
    node_spawn(&cluster, 0, false);
    assert_int_equal(node_wait_exit(&cluster, 0, WAIT_MS), WORKER_EXIT_CONFIG);
    struct storage *s = open_log(&cluster.nodes[0], false, &recovered);
    assert_null(recovered.snapshot);
    assert_true(recovered.entry_count >= 102);
    storage_close(s);
}

static void run_in(const struct cnode *n, const char *command)
{
    char line[1024];
    snprintf(line, sizeof line, "cd '%s' && %s", n->dir, command);
    assert_int_equal(system(line), 0);
}

#define LIST_FILES "stat -c '%n %s %y' *"

static void expect_too_new(struct cnode *n, const char *version)
{
    const struct storage_options options = {.dir = n->dir, .name = n->name, .is_too_new = state_is_too_new};
    struct driver_recovered recovered;
    char text[STORAGE_TEXT_SIZE];
    struct storage *s;
    run_in(n, "touch later.tmp && " LIST_FILES " > .before");
    assert_int_equal(storage_open(&options, &s, text), 0);
    assert_int_equal(storage_recover(s, &recovered, text), OC_EVERSION);
    storage_close(s);
    if (strstr(text, version) == NULL)
        fail_msg("\"%s\" is not in \"%s\"", version, text);
    node_spawn(&cluster, (unsigned)(n - cluster.nodes), false);
    assert_int_equal(node_wait_exit(&cluster, (unsigned)(n - cluster.nodes), WAIT_MS), WORKER_EXIT_CONFIG);
    run_in(n, LIST_FILES " | cmp - .before && rm .before later.tmp");
}

static void a_later_entry_leaves_the_storage_untouched(void **state)
{
    struct driver_recovered recovered;
    (void)state;
    write_log(&cluster.nodes[0], VERSION_AT, 73, 0);
    expect_too_new(&cluster.nodes[0], "entry 2 has version 73");
    write_log(&cluster.nodes[1], KIND_AT, 73, 3);
    expect_too_new(&cluster.nodes[1], "entry 2 has kind 73");
    /* As the last record it must not pass for a torn one. */
    struct storage *s = open_log(&cluster.nodes[2], true, &recovered);
    assert_int_equal(storage_start(s), 0);
    append(s, 2, entry_new((enum entry_type)73, 1, 0));
    storage_close(s);
    expect_too_new(&cluster.nodes[2], "entry 2 has type 73");
}

static void a_later_snapshot_leaves_the_storage_untouched(void **state)
{
    struct driver_recovered recovered;
    struct state_machine *w = state_new(1, 1);
    struct snapshot *snapshot = snapshot_new();
    (void)state;
    assert_int_equal(state_snapshot_save(w, snapshot), 0);
    entry_payload(snapshot->parts[0])[VERSION_AT] = 73;
    snapshot->index = snapshot->term = 1;
    snapshot->membership = (struct membership){.index = 1, .count = 1, .members = {{1, MEMBER_VOTER, "a@host:1"}}};
    struct storage *s = open_log(&cluster.nodes[0], true, &recovered);
    assert_int_equal(storage_start(s), 0);
    storage_save_snapshot(s, snapshot, 1, false);
    struct pollfd poll_fd = {.fd = storage_fd(s), .events = POLLIN};
    assert_int_equal(poll(&poll_fd, 1, WAIT_MS), 1);
    storage_close(s);
    expect_too_new(&cluster.nodes[0], "part 0 has version 73");
    snapshot_unref(snapshot);
    state_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(frames_may_grow),
        cmocka_unit_test_setup_teardown(an_entry_of_this_version_is_applied, open_cluster, close_cluster),
        cmocka_unit_test_setup_teardown(an_invalid_entry_is_ignored, open_cluster, close_cluster),
        cmocka_unit_test_setup_teardown(a_newer_entry_stops_the_worker, open_cluster, close_cluster),
        cmocka_unit_test_setup_teardown(no_state_goes_past_a_later_entry, open_cluster, close_cluster),
        cmocka_unit_test_setup_teardown(a_later_entry_leaves_the_storage_untouched, open_cluster, close_cluster),
        cmocka_unit_test_setup_teardown(a_later_snapshot_leaves_the_storage_untouched, open_cluster, close_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
