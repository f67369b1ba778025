/* The frames that request and deliver a retained payload. A side's storage number is also its feature level. */
#include "frame_examples.h"
#include "frame_seal.h"
#include "peer_rig.h"
#include "shared/base/err.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>

#include <cmocka.h>

static const struct block_id BLOCK = {.number = 77, .hash = {1, 2, 3, [31] = 9}};

static void connect_at(uint8_t level_of_b)
{
    side_open(&a, "seq-0", 3, 7, 0);
    side_open(&b, "seq-1", level_of_b, 7, 0);
    struct membership m = both();
    peers_sync(a.peers, &m, false);
    peers_sync(b.peers, &m, false);
    while (!peers_is_connected(a.peers, b.self.raft_id) || !peers_is_connected(b.peers, a.self.raft_id))
        run_for(1);
}

static void a_block_is_asked_for_and_comes(void **state)
{
    struct entry *e = entry_new(ENTRY_COMMAND, 0, 700000);
    (void)state;
    memset(entry_payload(e), 5, entry_len(e));
    connect_at(4);
    peers_request_block(a.peers, b.self.raft_id, &BLOCK);
    assert_true(run_until(&b.block_requests, 1, WAIT_MS));
    assert_true(block_id_equal(&b.block, &BLOCK) && b.from == a.self.raft_id);
    peers_send_block(b.peers, a.self.raft_id, BLOCK.number, e);
    assert_true(run_until(&a.blocks, 1, WAIT_MS));
    assert_true(a.block.number == BLOCK.number && a.block_bytes == entry_len(e));
    peers_send_block(b.peers, a.self.raft_id, BLOCK.number + 1, NULL);
    assert_true(run_until(&a.blocks, 2, WAIT_MS));
    assert_true(a.block.number == BLOCK.number + 1 && a.block_bytes == 0);
    entry_unref(e);
}

static void a_member_of_level_2_is_not_asked(void **state)
{
    (void)state;
    connect_at(2);
    peers_request_block(a.peers, b.self.raft_id, &BLOCK);
    peers_send(a.peers, b.self.raft_id, &(struct wire_msg){.kind = WIRE_APPEND, .term = 1}); /* comes behind it */
    assert_true(run_until(&b.received[WIRE_APPEND], 1, WAIT_MS));
    assert_int_equal(b.block_requests, 0);
}

static const struct run_request RUN = {.id = 5, .blocks = {77, 99}, .received_bytes = 8192, .window_bytes = 65536};

static void a_run_is_asked_for(void **state)
{
    (void)state;
    side_features = FEATURE_RUNS;
    connect_at(4);
    side_features = 0;
    peers_request_run(a.peers, b.self.raft_id, &RUN);
    assert_true(run_until(&b.block_requests, 1, WAIT_MS));
    assert_memory_equal(&b.run, &RUN, sizeof RUN);
}

static void a_member_of_0_6_0_is_asked_for_no_run(void **state)
{
    (void)state;
    connect_at(7);
    assert_false(peers_serves_runs(a.peers, b.self.raft_id));
    peers_request_run(a.peers, b.self.raft_id, &RUN);
    peers_send(a.peers, b.self.raft_id, &(struct wire_msg){.kind = WIRE_APPEND, .term = 1}); /* comes behind it */
    assert_true(run_until(&b.received[WIRE_APPEND], 1, WAIT_MS));
    assert_int_equal(b.block_requests, 0);
}

static void a_bad_header_is_refused_before_it_takes_memory(void **state)
{
    static const struct {
        bool is_block;
        enum frame_scope scope;
        size_t at;
        uint8_t value;
    } rows[] = {{false, FRAMES_ALL, 8, HASH_SIZE - 1},
                {false, FRAMES_ALL, 9, 1},
                {false, FRAMES_ALL, 6, 8},
                {false, FRAMES_HELLO, 6, 0},
                {true, FRAMES_ALL, 11, 3},
                {true, FRAMES_ALL, 6, 8},
                {true, FRAMES_SMALL, 9, 1},
                {true, FRAMES_HELLO, 9, 1}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct frame_receiver *r = frame_receiver_new();
        struct frame_out out = {.payload_len = 0};
        struct frame f = {.kind = 0};
        if (rows[i].is_block)
            frame_put_block(&out, BLOCK.number, NULL);
        else
            frame_put_block_request(&out, &BLOCK);
        out.header[rows[i].at] = rows[i].value;
        seal(out.header);
        frame_receiver_limit(r, rows[i].scope);
        assert_int_equal(frame_feed(r, out.header, FRAME_HEADER_BYTES, SIZE_MAX, &f, NULL), OC_EPROTO);
        frame_receiver_free(r);
    }
}

int main(void)
{
    (void)signal(SIGPIPE, SIG_IGN); /* as every worker does */
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_block_is_asked_for_and_comes, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(a_member_of_level_2_is_not_asked, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(a_run_is_asked_for, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(a_member_of_0_6_0_is_asked_for_no_run, rig_setup, rig_teardown),
        cmocka_unit_test(a_bad_header_is_refused_before_it_takes_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
