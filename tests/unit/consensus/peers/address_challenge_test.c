/* A member's frames are accepted only after it has echoed the challenge sent to its address. That adds no noticeable
 * delay, and false challenges cannot prevent it. */
#include "caller.h"
#include "frame_seal.h"

#include "shared/base/clock.h"
#include "shared/proto/reason_codes.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define CALLERS 20
#define SOON_MS 1000 /* a few milliseconds, on a machine that does nothing else */

static int callers[CALLERS];

static void prove(int fd, struct frame_challenge challenge)
{
    static struct frame_out out;
    frame_put_proof(&out, &challenge);
    send_frame(fd, &out);
}

static unsigned count_heard(const struct side *s)
{
    unsigned count = 0;
    for (unsigned i = 0; i < sizeof s->received / sizeof s->received[0]; i++)
        count += s->received[i];
    return count;
}

/* Says on two connections to b what only a member may say, each word on one of its own, for the first may end it.
 * is_heard: b must hear all of them. */
static void send_all_as(const struct frame_hello *who, const struct frame_challenge *challenge, bool is_heard)
{
    struct snapshot *s = snapshot_new();
    struct wire_msg words[] = {
        {.kind = WIRE_REQUEST_VOTE, .term = 9, .request_vote = {.candidate_id = who->raft_id}},
        {.kind = WIRE_VOTE_RESULT, .term = 9, .vote_result = {.granted = 1}},
        {.kind = WIRE_APPEND, .term = 9},
        {.kind = WIRE_APPEND_RESULT, .term = 9, .append_result = {.last_log_index = 5}},
        {.kind = WIRE_TIMEOUT_NOW, .term = 9},
        {.kind = WIRE_APPEND, .term = 9, .append = {.entry = entry_new(ENTRY_COMMAND, 9, 0)}},
        {.kind = WIRE_INSTALL_SNAPSHOT, .term = 9, .install = {.snapshot = s, .conf_index = 5}},
    };
    enum { COUNT = sizeof words / sizeof words[0], FIRST_LOG = 5 };
    s->index = 40;
    s->term = 3;
    s->membership = both();
    for (unsigned i = 0; i < COUNT; i++) {
        int fd = call(&b);
        send_hello(fd, who, i < FIRST_LOG ? PURPOSE_CONTROL : PURPOSE_LOG);
        if (challenge)
            prove(fd, *challenge);
        send_raft_msg(fd, &words[i]);
        run_for(10);
        for (unsigned ms = 0; is_heard && count_heard(&b) <= i && ms < WAIT_MS; ms++)
            run_for(1);
        close(fd);
    }
    entry_unref(words[FIRST_LOG].append.entry);
    snapshot_unref(s);
}

static void a_members_name_alone_is_not_accepted(void **state)
{
    const struct frame_challenge none = {.half = {0}}, wrong = {.half = {1, 2}};
    struct frame_report record = {.valid = true};
    static struct frame_out out;
    struct msg_status_report got;
    uint64_t age;
    (void)state;
    connect_both();
    run_for(50);
    send_all_as(&a.self, NULL, false);
    send_all_as(&a.self, &none, false);
    send_all_as(&a.self, &wrong, false);
    assert_int_equal(count_heard(&b), 0);
    callers[0] = call(&b);
    send_hello(callers[0], &a.self, PURPOSE_CONTROL);
    frame_put_report(&out, &record);
    send_frame(callers[0], &out);
    run_for(20);
    assert_false(peers_get_status_report(b.peers, a.self.raft_id, clock_mono_ms(), &got, &age));
    close(callers[0]);
    assert_int_equal(a.gone + b.gone, 0);
}

/* b's configuration has seq-0 at the listener. */
static void listen_as_a(int backlog)
{
    side_open(&a, "seq-0", 1, 7, 0);
    side_open(&b, "seq-1", 2, 7, 0);
    open_listener(a.host_port, backlog);
}

static struct frame_hello be_dialed_by_b(void)
{
    struct frame_hello hello;
    listen_as_a(16);
    struct membership m = both();
    peers_sync(b.peers, &m, false);
    callers[0] = answer(&hello);
    return hello;
}

static void only_the_whole_challenge_counts(void **state)
{
    (void)state;
    struct frame_challenge right = be_dialed_by_b().challenge;
    for (unsigned half = 0; half < 2; half++) {
        struct frame_challenge wrong = right;
        wrong.half[half] ^= UINT64_C(1) << 63;
        send_all_as(&a.self, &wrong, false);
    }
    assert_int_equal(count_heard(&b), 0);
    send_all_as(&a.self, &right, true);
    assert_int_equal(count_heard(&b), 7);
    close(callers[0]);
    close_listener();
}

/* What a leader that ended had sent may still be on its way: it would keep the others from electing a new one. */
static void bytes_of_a_member_that_does_not_answer_are_no_sign_of_life(void **state)
{
    static struct frame_out out;
    struct wire_msg m = {.kind = WIRE_APPEND, .term = 9, .append = {.entry = entry_new(ENTRY_COMMAND, 9, 100000)}};
    (void)state;
    struct frame_challenge challenge = be_dialed_by_b().challenge;
    int fd = call(&b);
    send_hello(fd, &a.self, PURPOSE_LOG);
    prove(fd, challenge);
    assert_int_equal(frame_put_msg(&out, &m), 0);
    out.payload_len /= 2;
    send_frame(fd, &out);
    run_for(50);
    assert_false(is_closed(fd));
    assert_int_equal(b.progress, 0);
    entry_unref(m.append.entry);
    close(fd);
    close(callers[0]);
    close_listener();
}

/* Whoever connects or asks learns nothing that he could say elsewhere. */
static void a_challenge_is_sent_only_to_the_members_address(void **state)
{
    static const enum frame_purpose purposes[] = {PURPOSE_PROBE, PURPOSE_CONTROL, PURPOSE_LOG};
    (void)state;
    struct frame_hello told = be_dialed_by_b();
    assert_true(told.challenge.half[0] && told.challenge.half[1]);
    struct frame_hello non_member = {.proposal_level = 1, .name = "stranger"};
    non_member.raft_id = identity_raft_id(non_member.name, non_member.storage_uuid);
    for (unsigned i = 0; i < 3; i++) {
        struct frame_hello hello;
        int fd = call(&b);
        send_hello(fd, i == 0 ? &a.self : &non_member, purposes[i]);
        run_for(20);
        read_hello(fd, &hello);
        assert_int_equal(hello.raft_id, b.self.raft_id);
        assert_int_equal(hello.challenge.half[0] | hello.challenge.half[1], 0);
        assert_int_equal(hello.cluster_id[0], 7);
        assert_int_equal(hello.cluster_id[CLUSTER_ID_BYTES - 1], 0);
        close(fd);
    }
    close(callers[0]);
    close_listener();
}

/* A newer configuration than the one known here may have him. */
static void a_non_member_needs_the_cluster_key(void **state)
{
    (void)state;
    connect_both();
    struct frame_hello h = {.proposal_level = 1, .name = "seq-9"};
    h.raft_id = identity_raft_id(h.name, h.storage_uuid);
    send_all_as(&h, NULL, false);
    h.cluster_id[0] = b.self.cluster_id[0];
    send_all_as(&h, NULL, false);
    assert_int_equal(count_heard(&b), 0);
    assert_int_equal(b.added_elsewhere, 0);
    memcpy(h.cluster_id, b.self.cluster_id, sizeof h.cluster_id);
    send_all_as(&h, NULL, true);
    assert_int_equal(count_heard(&b), 7);
}

/* Before it had any configuration it heard everybody. */
static void a_non_member_that_becomes_a_member_has_to_prove_it(void **state)
{
    struct wire_msg vote = {.kind = WIRE_REQUEST_VOTE, .term = 3};
    (void)state;
    side_open(&a, "seq-0", 1, 7, 0);
    side_open(&b, "seq-1", 2, 7, 0);
    struct membership m = both();
    callers[0] = call(&b);
    send_hello(callers[0], &a.self, PURPOSE_CONTROL);
    send_raft_msg(callers[0], &vote);
    assert_true(run_until(&b.received[WIRE_REQUEST_VOTE], 1, WAIT_MS));
    peers_sync(b.peers, &m, false);
    send_raft_msg(callers[0], &vote);
    run_for(50);
    assert_int_equal(b.received[WIRE_REQUEST_VOTE], 1);
    assert_true(is_closed(callers[0]));
    close(callers[0]);
}

/* A joining server replays old configurations, in which the leader may have an address that it has since left. A
 * challenge sent there is never echoed, so the server would never receive the entry with the leader's new address. */
static void a_server_that_has_not_joined_demands_no_proof(void **state)
{
    struct wire_msg append = {.kind = WIRE_APPEND, .term = 3};
    (void)state;
    listen_as_a(16);
    struct membership old = both();
    old.members[0] = *identity_find_id(&old, a.self.raft_id);
    old.count = 1;
    peers_sync(b.peers, &old, false);
    callers[0] = call(&b);
    send_hello(callers[0], &a.self, PURPOSE_CONTROL);
    send_raft_msg(callers[0], &append);
    assert_true(run_until(&b.received[WIRE_APPEND], 1, WAIT_MS));
    close(callers[0]);
    close_listener();
}

/* Messages are dropped until the connections are up, so they are sent repeatedly. */
static uint64_t time_until_heard(const struct side *from, const struct side *to)
{
    struct wire_msg vote = {.kind = WIRE_REQUEST_VOTE, .term = 3};
    uint64_t start = clock_mono_ms();
    unsigned before = to->received[WIRE_REQUEST_VOTE];
    while (to->received[WIRE_REQUEST_VOTE] == before && clock_mono_ms() < start + WAIT_MS) {
        peers_send(from->peers, to->self.raft_id, &vote);
        run_for(1);
    }
    return clock_mono_ms() - start;
}

static void check_accepted_soon(void)
{
    uint64_t there_ms = time_until_heard(&a, &b), back_ms = time_until_heard(&b, &a);
    if (there_ms + back_ms > SOON_MS)
        fail_msg("heard after %u and %u ms", (unsigned)there_ms, (unsigned)back_ms);
}

static void a_member_is_accepted_soon_after_a_start(void **state)
{
    (void)state;
    connect_both();
    check_accepted_soon();
    for (unsigned i = 0; i < 10; i++) {
        struct side *again = i % 2 ? &a : &b;
        uint16_t port = port_of(again);
        side_close(again);
        run_for(i * 37); /* the other one tries again less and less often */
        side_open(again, again == &a ? "seq-0" : "seq-1", again == &a ? 1 : 2, 7, port);
        struct membership m = both();
        peers_sync(again->peers, &m, false);
        check_accepted_soon();
    }
}

/* While packets are lost a connection is asked for twice in two seconds only. */
static void a_member_is_asked_at_once_when_it_comes(void **state)
{
    struct frame_hello hello;
    (void)state;
    listen_as_a(0);
    struct membership m = both();
    int first = call(&a); /* the kernel drops whoever comes after it */
    send_hello(first, &b.self, PURPOSE_PROBE);
    peers_sync(b.peers, &m, false);
    run_for(1200);
    close(answer(&hello));
    close(first);
    uint64_t start = clock_mono_ms();
    callers[0] = call(&b);
    send_hello(callers[0], &a.self, PURPOSE_CONTROL);
    int fd = answer(&hello);
    assert_in_range(clock_mono_ms() - start, 0, 500);
    assert_int_not_equal(hello.challenge.half[0], 0);
    close(fd);
    close(callers[0]);
    close_listener();
}

/* A non-member keeps sending each member false challenges under the other member's name. */
static void wrong_challenges_do_no_harm(void **state)
{
    (void)state;
    connect_both();
    for (unsigned round = 0; round < 4; round++) {
        for (unsigned i = 0; i < CALLERS; i++) {
            struct frame_hello h = i % 2 ? a.self : b.self;
            h.challenge = (struct frame_challenge){{i + 1, round}};
            callers[i] = call(i % 2 ? &b : &a);
            send_hello(callers[i], &h, PURPOSE_CONTROL + i / 2 % 2);
            run_for(1);
        }
        check_accepted_soon();
        uint16_t port = port_of(&b);
        side_close(&b);
        side_open(&b, "seq-1", 2, 7, port);
        struct membership m = both();
        peers_sync(b.peers, &m, false);
        check_accepted_soon();
        for (unsigned i = 0; i < CALLERS; i++)
            close(callers[i]);
    }
}

/* The resolver takes 127.9 for a name of 127.0.0.9, where nobody listens. Returns whether b finds a at 127.0.0.1. */
static bool is_found_where_it_calls_from(const char *host, bool knows_key)
{
    side_open(&a, "seq-0", 1, 7, 0);
    side_open(&b, "seq-1", 2, 7, 0);
    struct membership m = both();
    struct frame_hello h = a.self;
    snprintf(m.members[0].address, sizeof m.members[0].address, "seq-0@%s:%u", host, port_of(&a));
    peers_sync(b.peers, &m, false);
    h.cluster_id[CLUSTER_ID_BYTES - 1] ^= !knows_key;
    int fd = call(&b);
    send_hello(fd, &h, PURPOSE_CONTROL);
    bool is_found = run_until(&b.connected, 1, SOON_MS);
    close(fd);
    side_close(&a);
    side_close(&b);
    return is_found;
}

static void only_the_key_moves_a_member_and_only_one_with_a_name(void **state)
{
    (void)state;
    assert_true(is_found_where_it_calls_from("127.9", true));
    assert_false(is_found_where_it_calls_from("127.9", false));
    assert_false(is_found_where_it_calls_from("127.0.0.9", true));
}

/* The hello is that of release 0.5.0, which ends before the chain ID. */
static void a_release_before_0_6_0_is_refused_by_name(void **state)
{
    static struct frame_out out;
    uint8_t frame[FRAME_HEADER_BYTES + HELLO_BYTES - sizeof(struct chain_id)];
    struct frame_hello hello;
    (void)state;
    side_open(&a, "seq-0", 1, 7, 0);
    side_open(&b, "seq-1", 2, 7, 0);
    open_listener(a.host_port, 4);
    struct membership m = both();
    peers_sync(b.peers, &m, false);
    int fd = answer(&hello);
    a.self.purpose = hello.purpose;
    frame_put_hello(&out, &a.self);
    memcpy(frame, out.header, FRAME_HEADER_BYTES);
    memcpy(frame + FRAME_HEADER_BYTES, out.payload, sizeof frame - FRAME_HEADER_BYTES);
    seal_payload(frame, sizeof frame);
    assert_int_equal(write(fd, frame, sizeof frame), sizeof frame);
    for (unsigned i = 0; i < WAIT_MS && !is_closed(fd); i++)
        run_for(1);
    const char *refusal = peers_refusal(b.peers, a.self.raft_id);
    assert_non_null(strstr(refusal, "upgrade every member to 0.6.0 first"));
    assert_int_equal(reason_from_text(REASON_OF_MEMBERSHIP, refusal), REASON_INCOMPATIBLE_RELEASE);
    assert_int_equal(b.connected, 0);
    close(fd);
    close_listener();
}

int main(void)
{
    (void)signal(SIGPIPE, SIG_IGN);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_members_name_alone_is_not_accepted, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(only_the_whole_challenge_counts, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(bytes_of_a_member_that_does_not_answer_are_no_sign_of_life, rig_setup,
                                        rig_teardown),
        cmocka_unit_test_setup_teardown(a_challenge_is_sent_only_to_the_members_address, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(a_non_member_needs_the_cluster_key, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(a_non_member_that_becomes_a_member_has_to_prove_it, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(a_server_that_has_not_joined_demands_no_proof, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(a_member_is_accepted_soon_after_a_start, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(a_member_is_asked_at_once_when_it_comes, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(only_the_key_moves_a_member_and_only_one_with_a_name, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(a_release_before_0_6_0_is_refused_by_name, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(wrong_challenges_do_no_harm, rig_setup, rig_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
