/* Neither a non-member that connects nor a server at a dialed address can exhaust a conductor's connection slots or
 * memory, or displace its members' connections, even with a member's name and ID. */
#include "caller.h"
#include "frame_seal.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define CALLERS 300
#define LARGEST ((uint32_t)ENTRY_PAYLOAD_MAX_BYTES)
#define MIB ((size_t)1 << 20)

static struct frame_out out;
static int callers[CALLERS];

static struct frame_hello make_non_member(unsigned number)
{
    struct frame_hello h = {.election_timeout_ms = 300, .proposal_level = 1};
    snprintf(h.name, sizeof h.name, "stranger-%u", number);
    h.raft_id = identity_raft_id(h.name, h.storage_uuid);
    return h;
}

/* The header of an entry that says how much will follow. */
static void announce(int fd, uint32_t bytes)
{
    struct wire_msg m = {.kind = WIRE_APPEND, .term = 5, .append = {.entry = entry_new(ENTRY_COMMAND, 5, 1)}};
    assert_int_equal(frame_put_msg(&out, &m), 0);
    put32(out.header + AT_PAYLOAD_BYTES, bytes);
    seal(out.header);
    (void)!write(fd, out.header, FRAME_HEADER_BYTES);
    entry_unref(m.append.entry);
}

static unsigned count_closed(unsigned count)
{
    unsigned closed = 0;
    for (unsigned i = 0; i < count; i++)
        closed += is_closed(callers[i]);
    return closed;
}

static void hang_up(unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        close(callers[i]);
}

static size_t resident_bytes(void)
{
    char line[128];
    FILE *f = fopen("/proc/self/statm", "re");
    assert_non_null(f);
    assert_non_null(fgets(line, sizeof line, f));
    (void)fclose(f);
    return strtoul(strchr(line, ' '), NULL, 10) * (size_t)sysconf(_SC_PAGESIZE);
}

/* ---- places ---- */

static void non_members_evict_no_member_connection(void **state)
{
    (void)state;
    side_open(&a, "seq-0", 1, 7, 0);
    side_open(&b, "seq-1", 2, 7, 0);
    struct membership m = both();
    peers_sync(b.peers, &m, false);
    for (unsigned i = 0; i < CALLERS; i++) {
        struct frame_hello h = make_non_member(i);
        callers[i] = call(&b);
        if (i % 3)
            send_hello(callers[i], &h, PURPOSE_CONTROL + i % 2);
        run_for(1);
    }
    peers_sync(a.peers, &m, false);
    assert_true(run_until(&a.connected, 1, WAIT_MS));
    run_for(50);
    assert_true(peers_is_connected(a.peers, b.self.raft_id));
    /* And they do not take all descriptors: the oldest went. */
    assert_true(count_closed(CALLERS) >= CALLERS / 2);
    assert_true(is_closed(callers[0]));
    assert_false(is_closed(callers[CALLERS - 1]));
    /* The rest goes when it is silent for long, whatever it said it wanted. */
    peers_tick(b.peers, clock_mono_ms() + 3600000);
    run_for(20);
    assert_int_equal(count_closed(CALLERS), CALLERS);
    hang_up(CALLERS);
}

static void check_both_ways_work(void)
{
    struct wire_msg vote = {.kind = WIRE_REQUEST_VOTE, .term = 3};
    struct wire_msg append = {.kind = WIRE_APPEND, .term = 3, .append = {.entry = entry_new(ENTRY_COMMAND, 3, 100)}};
    unsigned votes = b.received[WIRE_REQUEST_VOTE], appends = b.received[WIRE_APPEND];
    memset(entry_payload(append.append.entry), 1, 100);
    peers_send(a.peers, b.self.raft_id, &vote);
    peers_send(a.peers, b.self.raft_id, &append);
    entry_unref(append.append.entry);
    assert_true(run_until(&b.received[WIRE_REQUEST_VOTE], votes + 1, 100));
    assert_true(run_until(&b.received[WIRE_APPEND], appends + 1, 100));
}

/* Somebody comes again and again under a's name and id. */
static void a_members_name_ends_no_connection_of_it(void **state)
{
    (void)state;
    connect_both();
    run_for(300);
    check_both_ways_work();
    unsigned connected = a.connected;
    for (unsigned i = 0; i < CALLERS; i++) {
        callers[i] = call(&b);
        send_hello(callers[i], &a.self, PURPOSE_CONTROL + i % 2);
        run_for(1);
    }
    check_both_ways_work();
    assert_int_equal(a.connected, connected);
    assert_int_equal(a.gone + b.gone, 0);
    assert_true(count_closed(CALLERS) > CALLERS - 20);
    hang_up(CALLERS);
}

/* He was there first, and talks; then the member starts. */
static void a_members_name_does_not_keep_it_out(void **state)
{
    struct frame_report record = {.valid = true};
    (void)state;
    side_open(&a, "seq-0", 1, 7, 0);
    side_open(&b, "seq-1", 2, 7, 0);
    struct membership m = both();
    peers_sync(b.peers, &m, false);
    for (unsigned i = 0; i < 20; i++) {
        callers[i] = call(&b);
        send_hello(callers[i], &a.self, PURPOSE_CONTROL + i % 2);
        run_for(1);
        frame_put_report(&out, &record);
        if (i % 2 == 0)
            send_frame(callers[i], &out);
        run_for(1);
    }
    peers_sync(a.peers, &m, false);
    assert_true(run_until(&a.connected, 1, WAIT_MS));
    run_for(50);
    check_both_ways_work();
    hang_up(20);
}

/* It would keep the others from electing a new leader. */
static void a_members_name_does_not_keep_it_alive(void **state)
{
    static const uint8_t zeros[1 << 16];
    (void)state;
    connect_both();
    run_for(50);
    struct frame_hello dead = a.self;
    side_close(&a);
    assert_true(run_until(&b.gone, 1, WAIT_MS));
    unsigned progress = b.progress;
    callers[0] = call(&b);
    send_hello(callers[0], &dead, PURPOSE_LOG);
    announce(callers[0], LARGEST);
    for (unsigned i = 0; i < 5; i++) {
        (void)!write(callers[0], zeros, sizeof zeros);
        run_for(30);
    }
    assert_true(is_closed(callers[0]));
    assert_int_equal(b.progress, progress);
    hang_up(1);
}

/* ---- memory ---- */

static void an_announcement_takes_no_memory(void **state)
{
    enum { COUNT = 40 };
    (void)state;
    connect_both();
    size_t before = resident_bytes();
    for (unsigned i = 0; i < COUNT; i++) {
        struct frame_hello h = make_non_member(i);
        callers[i] = call(&b);
        if (i % 4) /* the others say nothing of themselves */
            send_hello(callers[i], i % 4 == 1 ? &a.self : &h, PURPOSE_LOG);
        run_for(1);
        announce(callers[i], LARGEST);
        run_for(1);
    }
    run_for(50);
    size_t more = resident_bytes() - before;
    if (more > 4 * MIB * COUNT) /* a sanitizer takes an eighth of what is allocated */
        fail_msg("%zu MiB for nothing", more / MIB);
    for (unsigned i = 0; i < COUNT; i += 4)
        assert_true(is_closed(callers[i])); /* first a hello */
    hang_up(COUNT);
    check_both_ways_work();
}

/* They send what they announce, and stop before its end. */
static void non_members_share_a_memory_limit(void **state)
{
    enum { COUNT = 12 };
    static const uint8_t zeros[1 << 16];
    size_t each = 20 * MIB;
    (void)state;
    connect_both();
    for (unsigned i = 0; i < COUNT; i++) {
        struct frame_hello h = make_non_member(i);
        size_t sent = 0;
        callers[i] = call(&b);
        send_hello(callers[i], &h, PURPOSE_LOG);
        announce(callers[i], LARGEST);
        while (sent < each) {
            ssize_t n = send(callers[i], zeros, sizeof zeros, MSG_DONTWAIT);
            if (n < 0 && errno != EAGAIN)
                break;
            sent += n > 0 ? (size_t)n : 0;
            uv_run(&loop, UV_RUN_NOWAIT);
        }
        run_for(2);
    }
    unsigned closed = count_closed(COUNT);
    assert_in_range(closed, 6, 7); /* 128 MiB for all */
    assert_true(is_closed(callers[0]));
    assert_false(is_closed(callers[COUNT - 1]));
    check_both_ways_work();
    hang_up(COUNT);
}

/* ---- who is dialed ---- */

/* What a member's address says is no better than what dials us. */
static void a_dialed_address_is_untrusted(void **state)
{
    enum { COUNT = 12 };
    char host_port[SERVER_ADDR_SIZE];
    struct frame_hello hello;
    (void)state;
    side_open(&a, "seq-0", 1, 7, 0);
    side_open(&b, "seq-1", 2, 7, 0);
    open_listener(host_port, 16);
    struct membership m = both();
    identity_format_address(b.self.name, host_port, m.members[1].address, MEMBER_ADDRESS_SIZE);
    peers_sync(a.peers, &m, false);
    size_t before = resident_bytes();
    for (unsigned i = 0; i < COUNT; i++) {
        callers[i] = answer(&hello);
        if (i >= COUNT / 2)
            send_hello(callers[i], &b.self, hello.purpose);
        run_for(1);
        announce(callers[i], LARGEST);
        run_for(10);
        if (!is_closed(callers[i]))
            fail_msg("number %u may go on", i);
    }
    assert_true(resident_bytes() - before < 4 * MIB * COUNT);
    assert_int_equal(a.received[WIRE_APPEND], 0);
    hang_up(COUNT);
    /* a member of another cluster now, by its own word */
    struct frame_hello other = b.self;
    unsigned connected = a.connected;
    other.cluster_id[0]++;
    for (unsigned i = 0; i < 2; i++) {
        callers[i] = answer(&hello);
        send_hello(callers[i], &other, hello.purpose);
        run_for(20);
        assert_true(is_closed(callers[i]));
    }
    assert_int_equal(a.connected, connected);
    hang_up(2);
    close_listener();
}

static unsigned probe_answers;
static int probe_rc;

static void on_probe(void *ctx, int rc, const struct frame_hello *hello, const char *text)
{
    (void)ctx;
    (void)hello;
    (void)text;
    probe_answers++;
    probe_rc = rc;
}

static void a_probed_address_is_untrusted(void **state)
{
    char host_port[SERVER_ADDR_SIZE];
    struct frame_hello hello;
    (void)state;
    side_open(&a, "seq-0", 1, 7, 0);
    side_open(&b, "seq-1", 2, 7, 0);
    open_listener(host_port, 16);
    size_t before = resident_bytes();
    assert_non_null(peer_probe_start(a.peers, host_port, WAIT_MS, on_probe, NULL));
    callers[0] = answer(&hello);
    assert_int_equal(hello.purpose, PURPOSE_PROBE);
    announce(callers[0], LARGEST);
    assert_true(run_until(&probe_answers, 1, 500));
    assert_int_equal(probe_rc, OC_EPROTO);
    assert_true(resident_bytes() - before < 8 * MIB);
    hang_up(1);
    close_listener();
}

int main(void)
{
    (void)signal(SIGPIPE, SIG_IGN);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(non_members_evict_no_member_connection, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(a_members_name_ends_no_connection_of_it, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(a_members_name_does_not_keep_it_out, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(a_members_name_does_not_keep_it_alive, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(an_announcement_takes_no_memory, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(non_members_share_a_memory_limit, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(a_dialed_address_is_untrusted, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(a_probed_address_is_untrusted, rig_setup, rig_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
