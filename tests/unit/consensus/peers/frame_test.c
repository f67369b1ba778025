/* The frame codec: round trips, truncation, every bit flip, hostile lengths, random bytes. */
#include "frame_examples.h"
#include "frame_seal.h"
#include "shared/base/err.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct bytes wire; /* static: large */

static uint64_t random_state = 0x9e3779b97f4a7c15u;

static uint32_t next_random(void)
{
    random_state ^= random_state << 13;
    random_state ^= random_state >> 7;
    random_state ^= random_state << 17;
    return (uint32_t)(random_state >> 16);
}

static void test_round_trips_in_any_pieces(void **state)
{
    static const size_t steps[] = {1, 7, 71, 72, 73, 4096, SIZE_MAX};
    (void)state;
    for (int which = 0; which < EX_COUNT; which++) {
        frame_encode((enum example)which, &wire);
        for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
            struct frame f;
            assert_int_equal(frame_decode_one(&wire, steps[i], &f), 1);
            frame_check_same((enum example)which, &f);
            wire_msg_clear(&f.msg);
        }
    }
}

static void test_many_frames_on_one_stream(void **state)
{
    static struct bytes all;
    struct frame_receiver *r = frame_receiver_new();
    size_t at = 0;
    (void)state;
    all.len = 0;
    for (int which = 0; which < EX_COUNT; which++) {
        frame_encode((enum example)which, &wire);
        assert_true(all.len + wire.len <= sizeof all.data);
        memcpy(all.data + all.len, wire.data, wire.len);
        all.len += wire.len;
    }
    for (int which = 0; which < EX_COUNT; which++) {
        struct frame f = {.kind = 0};
        size_t used;
        assert_int_equal(frame_feed(r, all.data + at, all.len - at, 1000, &f, &used), 1);
        frame_check_same((enum example)which, &f);
        wire_msg_clear(&f.msg);
        at += used;
    }
    assert_int_equal(at, all.len);
    frame_receiver_free(r);
}

static void test_every_truncation_waits(void **state)
{
    (void)state;
    for (int which = 0; which < EX_COUNT; which++) {
        frame_encode((enum example)which, &wire);
        size_t full = wire.len, step = full > 4096 ? 997 : 1;
        for (size_t len = 0; len < full; len += step) {
            struct frame f;
            wire.len = len;
            assert_int_equal(frame_decode_one(&wire, SIZE_MAX, &f), 0);
        }
    }
}

static void test_every_bit_flip_is_refused(void **state)
{
    (void)state;
    for (int which = 0; which < EX_COUNT; which++) {
        if (which == EX_SNAPSHOT)
            continue; /* too long for all bits; its parts are like the others */
        frame_encode((enum example)which, &wire);
        for (size_t bit = 0; bit < wire.len * 8; bit++) {
            struct frame f;
            wire.data[bit / 8] ^= (uint8_t)(1u << (bit % 8));
            int rc = frame_decode_one(&wire, SIZE_MAX, &f);
            if (rc >= 0)
                fail_msg("example %d, bit %zu: %d", which, bit, rc);
            wire.data[bit / 8] ^= (uint8_t)(1u << (bit % 8));
        }
    }
}

static void test_hostile_headers_are_refused(void **state)
{
    static const struct {
        const char *what;
        int example;
        int rc;
        size_t at;
        uint8_t value;
    } rows[] = {
        {"another version", EX_HEARTBEAT, OC_EVERSION, 4, 2},
        {"kind 0", EX_HEARTBEAT, OC_EPROTO, 5, 0},
        {"unknown kind", EX_HEARTBEAT, OC_EPROTO, 5, 99},
        {"unknown flag", EX_HEARTBEAT, OC_EPROTO, 6, 0x80},
        {"heartbeat with an entry type", EX_HEARTBEAT, OC_EPROTO, 62, 1},
        {"heartbeat with a payload", EX_HEARTBEAT, OC_EPROTO, 8, 1},
        {"heartbeat with an entry term", EX_HEARTBEAT, OC_EPROTO, 48, 1},
        {"reserved byte", EX_HEARTBEAT, OC_EPROTO, 63, 1},
        {"reserved word", EX_HEARTBEAT, OC_EPROTO, 65, 1},
        {"vote with a payload", EX_REQUEST_VOTE, OC_EPROTO, 8, 1},
        {"entry type 0", EX_APPEND, OC_EPROTO, 62, 0},
        {"entry type 4", EX_APPEND, OC_EPROTO, 62, 4},
        {"entry of term 0", EX_APPEND, OC_EPROTO, 48, 0},
        {"entry of a later term", EX_APPEND, OC_EPROTO, 48, 8},
        {"entry of 4 GiB", EX_APPEND, OC_EPROTO, 11, 0xff},
        {"entry above the cap", EX_APPEND, OC_EPROTO, 11, 0x03},
        {"hello too short", EX_HELLO, OC_EPROTO, 9, 0},
        {"hello of 16 MiB", EX_HELLO, OC_EPROTO, 11, 1},
        {"snapshot at index 0", EX_SNAPSHOT, OC_EPROTO, 24, 0},
        {"snapshot of 2^56 bytes", EX_SNAPSHOT, OC_EPROTO, 55, 1},
        {"snapshot of a later term", EX_SNAPSHOT, OC_EPROTO, 32, 8},
        {"progress with a payload", EX_PROGRESS, OC_EPROTO, 9, 1},
        {"proof with half a token", EX_PROOF, OC_EPROTO, 8, 8},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct frame f;
        frame_encode((enum example)rows[i].example, &wire);
        wire.data[rows[i].at] = rows[i].value;
        seal(wire.data);
        int rc = frame_decode_one(&wire, SIZE_MAX, &f);
        if (rc != rows[i].rc)
            fail_msg("%s: %d instead of %d", rows[i].what, rc, rows[i].rc);
    }
}

/* Payload bytes changed together with both checksums: what only the field checks can catch. */
static void test_hostile_payloads_are_refused(void **state)
{
    static const struct {
        const char *what;
        size_t at;
        int example;
        uint8_t value;
    } rows[] = {
        {"hello without purpose", 0, EX_HELLO, 0},
        {"hello with an unknown purpose", 0, EX_HELLO, 9},
        {"hello whose id is not its digest", 8, EX_HELLO, 0x55},
        {"hello without a name", 56, EX_HELLO, 0},
        {"hello with a bad name", 57, EX_HELLO, '@'},
        {"hello without a level", 56 + SERVER_ID_SIZE + SERVER_ADDR_SIZE + 8, EX_HELLO, 0},
        {"record with validity 2", 0, EX_RECORD, 2},
        {"membership of 17", 8, EX_SNAPSHOT_EMPTY, 17},
        {"membership of none", 8, EX_SNAPSHOT_EMPTY, 0},
        {"membership with one more than its bytes", 8, EX_SNAPSHOT_EMPTY, 3},
        {"member with an unknown role", 20, EX_SNAPSHOT_EMPTY, 3},
        {"member with id 0", 12, EX_SNAPSHOT_EMPTY, 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct frame f;
        frame_encode((enum example)rows[i].example, &wire);
        wire.data[FRAME_HEADER_BYTES + rows[i].at] = rows[i].value;
        seal_payload(wire.data, wire.len);
        int rc = frame_decode_one(&wire, SIZE_MAX, &f);
        if (rc != OC_EPROTO)
            fail_msg("%s: %d", rows[i].what, rc);
    }
}

static void test_strings_without_an_end_are_refused(void **state)
{
    static const struct {
        int example;
        size_t from, len;
    } rows[] = {{EX_HELLO, 56, SERVER_ID_SIZE},
                {EX_HELLO, 56 + SERVER_ID_SIZE, SERVER_ADDR_SIZE},
                {EX_REFUSE, 0, TEXT_SIZE},
                {EX_SNAPSHOT_EMPTY, 24, MEMBER_ADDRESS_SIZE}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct frame f;
        frame_encode((enum example)rows[i].example, &wire);
        memset(wire.data + FRAME_HEADER_BYTES + rows[i].from, 'x', rows[i].len);
        seal_payload(wire.data, wire.len);
        assert_int_equal(frame_decode_one(&wire, SIZE_MAX, &f), OC_EPROTO);
    }
}

static void test_a_hello_from_before_0_6_0_only_names_its_sender(void **state)
{
    /* The lengths are spelled out, because they are those that releases have sent. */
    static const struct {
        size_t lacks;
        bool is_too_old;
    } rows[] = {{0, false}, {4, false}, {5, true}, {4 + 48, true}, {4 + 48 + 4, true}, {4 + 48 + 4 + 24 + 16, true}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct frame f;
        frame_encode(EX_HELLO, &wire);
        wire.len -= rows[i].lacks;
        seal_payload(wire.data, wire.len);
        assert_int_equal(frame_decode_one(&wire, SIZE_MAX, &f), 1);
        assert_string_equal(f.hello.version, "v1.2.3");
        assert_int_equal(f.hello.is_too_old, rows[i].is_too_old);
    }
}

/* The beginning of a snapshot, then its first chunk with one field of the header changed. */
static int decode_with_chunk(const struct snapshot *s, size_t announced, size_t at, uint8_t value)
{
    static struct frame_out out;
    struct snapshot head = *s;
    struct wire_msg m = {.kind = WIRE_INSTALL_SNAPSHOT, .term = 7, .install = {.snapshot = &head, .conf_index = 44}};
    struct frame_cursor cursor = {.part = 0};
    struct frame f;
    head.data_len = announced;
    wire.len = 0;
    assert_int_equal(frame_put_msg(&out, &m), 0);
    frame_add(&wire, &out);
    frame_put_chunk(&out, s, &cursor);
    if (at > 0)
        out.header[at] = value;
    seal(out.header);
    frame_add(&wire, &out);
    return frame_decode_one(&wire, SIZE_MAX, &f);
}

static void test_chunks_must_fit_their_snapshot(void **state)
{
    static struct frame_out out;
    struct snapshot *s = frame_make_snapshot(100);
    struct wire_msg m = {.kind = WIRE_INSTALL_SNAPSHOT, .term = 7, .install = {.snapshot = s, .conf_index = 44}};
    struct frame_cursor cursor = {.part = 0};
    struct frame f;
    (void)state;
    /* a chunk without a beginning */
    wire.len = 0;
    frame_put_chunk(&out, s, &cursor);
    frame_add(&wire, &out);
    assert_int_equal(frame_decode_one(&wire, SIZE_MAX, &f), OC_EPROTO);
    /* of another snapshot; too late; of another part; of an empty, a too short, a too large part */
    assert_int_equal(decode_with_chunk(s, 100, 24, 91), OC_EPROTO);
    assert_int_equal(decode_with_chunk(s, 100, 32, 10), OC_EPROTO);
    assert_int_equal(decode_with_chunk(s, 100, 40, 1), OC_EPROTO);
    assert_int_equal(decode_with_chunk(s, 100, 48, 0), OC_EPROTO);
    assert_int_equal(decode_with_chunk(s, 100, 48, 29), OC_EPROTO);
    assert_int_equal(decode_with_chunk(s, 100, 51, 3), OC_EPROTO);
    assert_int_equal(decode_with_chunk(s, 100, 55, 1), OC_EPROTO);
    /* more data than announced */
    assert_int_equal(decode_with_chunk(s, 29, 0, 0), OC_EPROTO);
    /* too large to be sent at all */
    s->data_len = SNAPSHOT_MAX_BYTES + 1;
    assert_int_equal(frame_put_msg(&out, &m), OC_ERANGE);
    s->data_len = 100;
    snapshot_unref(s);
}

/* A bounded fuzz loop: valid frames with random damage whose checksums are made good again half of the
 * time, and plain noise. Nothing may crash, hang or read outside (the sanitizers watch). */
static void test_random_damage(void **state)
{
    unsigned frames = 0, errors = 0;
    (void)state;
    for (int round = 0; round < 20000; round++) {
        struct frame f;
        int which = (int)(next_random() % EX_COUNT);
        if (which == EX_SNAPSHOT && round % 50)
            which = EX_SNAPSHOT_EMPTY;
        frame_encode((enum example)which, &wire);
        for (unsigned k = next_random() % 4 + 1; k > 0; k--)
            wire.data[next_random() % (wire.len < 600 ? wire.len : 600)] = (uint8_t)next_random();
        if (round % 2 && wire.len > FRAME_HEADER_BYTES)
            put32(wire.data + 12, crc32c(0, wire.data + FRAME_HEADER_BYTES, wire.len - FRAME_HEADER_BYTES));
        if (round % 2) {
            put32(wire.data, FRAME_MAGIC);
            wire.data[4] = FRAME_VERSION;
            seal(wire.data);
        }
        int rc = frame_decode_one(&wire, next_random() % 200 + 1, &f);
        frames += rc == 1;
        errors += rc < 0;
        if (rc == 1)
            wire_msg_clear(&f.msg);
    }
    for (int round = 0; round < 2000; round++) {
        struct frame f;
        wire.len = next_random() % 2000;
        for (size_t i = 0; i < wire.len; i++)
            wire.data[i] = (uint8_t)next_random();
        assert_true(frame_decode_one(&wire, next_random() % 200 + 1, &f) <= 0);
    }
    printf("damaged frames: %u refused, %u still well-formed\n", errors, frames);
    assert_true(errors > 5000 && frames > 0);
}

static void a_report_of_the_previous_version_has_no_priority(void **state)
{
    (void)state;
    struct frame_out out;
    struct frame_report r = {.report = {.rewound_from.number = 5, .priority = 7}};
    frame_put_report(&out, &r);
    assert_int_equal(frame_get_report(out.small, out.payload_len, &r), 0);
    assert_int_equal(r.report.priority, 7);
    assert_int_equal(frame_get_report(out.small, 232, &r), 0);
    assert_int_equal(r.report.rewound_from.number, 5);
    assert_int_equal(r.report.priority, 0);
}

/* Fails if struct chain_facts gets a field that frame_report.c does not know. */
static void a_status_report_carries_every_fact(void **state)
{
    struct frame_out out = {.payload_len = 0};
    struct frame_report sent = {.valid = true}, got;
    (void)state;
    for (size_t i = 0; i < sizeof sent.report.facts; i++)
        ((uint8_t *)&sent.report.facts)[i] = (uint8_t)(1 + i % 251);
    sent.report.facts.endpoint_state = L1_ENDPOINT_OK;
    frame_put_report(&out, &sent);
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_memory_equal(&got.report.facts, &sent.report.facts, sizeof sent.report.facts);
}

#define AFTER_OUTLOOK_BYTES                                                                                            \
    (sizeof(struct outside_report) + sizeof(struct payload_holdings) + sizeof(struct batcher_report) +                 \
     2 * sizeof(uint64_t) + sizeof(struct client_versions))
/* What a status report has beyond those of release 0.3.0. */
#define AFTER_SHADOW_BYTES                                                                                             \
    (sizeof(uint64_t) + sizeof(struct hole_report) + sizeof(struct split_brain_report) +                               \
     sizeof(struct replication_report) + sizeof(struct outlook_report) + AFTER_OUTLOOK_BYTES)
#define AFTER_ATTEMPT_BYTES (sizeof(struct incident_report) + sizeof(struct shadow_report) + AFTER_SHADOW_BYTES)
#define AFTER_ENDPOINT_BYTES (sizeof(struct branch_report) + sizeof(struct attempt_report) + AFTER_ATTEMPT_BYTES)

/* Fails if struct failover_report gets a field that frame.c does not know. */
static void a_status_report_carries_the_failover_report(void **state)
{
    static const struct failover_report none;
    struct frame_out out = {.payload_len = 0};
    struct frame_report sent = {.valid = true, .report.unacknowledged.number = 9}, got;
    (void)state;
    for (size_t i = 0; i < sizeof none; i++)
        ((uint8_t *)&sent.report.failover)[i] = (uint8_t)(1 + i);
    frame_put_report(&out, &sent);
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_int_equal(got.report.failover.gossip, GOSSIP_UNKNOWN); /* a value of a later release */
    sent.report.failover.gossip = GOSSIP_MISSING;
    frame_put_report(&out, &sent);
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_memory_equal(&got.report.failover, &sent.report.failover, sizeof none);
    assert_int_equal(
        frame_get_report(out.small, out.payload_len - AFTER_ENDPOINT_BYTES - sizeof sent.report.endpoint - sizeof none,
                         &got),
        0);
    assert_memory_equal(&got.report.failover, &none, sizeof none);
    assert_int_equal(got.report.unacknowledged.number, 9);
}

static void a_status_report_carries_the_attempt(void **state)
{
    const struct attempt_report none = {0},
                                attempt = {
                                    {1, 2, 11}, 3,  4, ATTEMPT_STALLED, ELIGIBILITY_FULL, 5, 6, 7, 8, 9, 10, 12, 13,
                                    14,         15, 16};
    struct frame_out out = {.payload_len = 0};
    struct frame_report sent = {.valid = true, .report.attempt = attempt}, got;
    (void)state;
    frame_put_report(&out, &sent);
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_memory_equal(&got.report.attempt, &attempt, sizeof attempt);
    assert_int_equal(frame_get_report(out.small, out.payload_len - AFTER_ATTEMPT_BYTES - sizeof attempt, &got), 0);
    assert_memory_equal(&got.report.attempt, &none, sizeof none);
    sent.report.attempt.result = ATTEMPT_RESULT_COUNT; /* a value of a later release */
    frame_put_report(&out, &sent);
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_memory_equal(&got.report.attempt, &none, sizeof none);
}

static void a_status_report_carries_the_endpoint_report(void **state)
{
    struct frame_out out = {.payload_len = 0};
    struct frame_report sent = {.valid = true, .report.endpoint = {1700000000, -32005}}, got;
    (void)state;
    frame_put_report(&out, &sent);
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_memory_equal(&got.report.endpoint, &sent.report.endpoint, sizeof sent.report.endpoint);
    assert_int_equal(
        frame_get_report(out.small, out.payload_len - AFTER_ENDPOINT_BYTES - sizeof sent.report.endpoint, &got), 0);
    assert_int_equal(got.report.endpoint.quota_code, 0);
}

static void a_status_report_carries_the_branch_report(void **state)
{
    struct frame_out out = {.payload_len = 0};
    struct frame_report sent = {.valid = true, .report.branch = {{1}, {2, {3}}, 4}}, got;
    (void)state;
    frame_put_report(&out, &sent);
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_memory_equal(&got.report.branch, &sent.report.branch, sizeof sent.report.branch);
    assert_int_equal(frame_get_report(out.small, out.payload_len - AFTER_ENDPOINT_BYTES, &got), 0);
    assert_int_equal(got.report.branch.failed_index, 0);
}

static void a_status_report_carries_the_incident_report(void **state)
{
    struct frame_out out = {.payload_len = 0};
    struct frame_report sent = {.valid = true}, got;
    (void)state;
    for (size_t i = 0; i < sizeof sent.report.incident; i++)
        ((uint8_t *)&sent.report.incident)[i] = (uint8_t)(1 + i);
    frame_put_report(&out, &sent);
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_memory_equal(&got.report.incident, &sent.report.incident, sizeof sent.report.incident);
    assert_int_equal(frame_get_report(out.small, out.payload_len - AFTER_ATTEMPT_BYTES, &got), 0);
    assert_int_equal(got.report.incident.basis, STALL_BASIS_NONE);
}

static void a_status_report_carries_the_split_brain_report(void **state)
{
    struct frame_out out = {.payload_len = 0};
    struct frame_report sent = {.valid = true, .report.split_brain = {VETO_OTHER_CLUSTER, {7, 8, 1, "b"}}}, got;
    (void)state;
    frame_put_report(&out, &sent);
    out.payload_len -= sizeof sent.report.replication + sizeof sent.report.outlook + AFTER_OUTLOOK_BYTES;
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_memory_equal(&got.report.split_brain, &sent.report.split_brain, sizeof sent.report.split_brain);
    assert_int_equal(frame_get_report(out.small, out.payload_len - sizeof sent.report.split_brain, &got), 0);
    assert_int_equal(got.report.split_brain.veto, VETO_NONE);
    out.small[out.payload_len - 1] = 'x'; /* The name is no longer terminated. */
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_int_equal(got.report.split_brain.other_cluster.height, 0);
}

static void a_status_report_carries_the_replication_report(void **state)
{
    struct frame_out out = {.payload_len = 0};
    struct frame_report sent = {.valid = true, .report.replication = {.slow_commits = {700, 1}}}, got;
    (void)state;
    sent.report.replication.members[CLUSTER_SERVERS_MAX - 1] = (struct member_replication){9, 34000, {150, 120}};
    frame_put_report(&out, &sent);
    out.payload_len -= sizeof sent.report.outlook + AFTER_OUTLOOK_BYTES;
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_memory_equal(&got.report.replication, &sent.report.replication, sizeof sent.report.replication);
    assert_int_equal(frame_get_report(out.small, out.payload_len - sizeof sent.report.replication, &got), 0);
    assert_int_equal(got.report.replication.slow_commits.took_ms, 0);
}

static void a_status_report_carries_the_outside_head(void **state)
{
    struct frame_out out = {.payload_len = 0};
    struct frame_report sent = {.valid = true, .report.outside = {{{9, {2}}, 3, 1, 1, "b"}, {4, 5}, 1}}, got;
    (void)state;
    frame_put_report(&out, &sent);
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_memory_equal(&got.report.outside, &sent.report.outside, sizeof sent.report.outside);
    assert_int_equal(frame_get_report(out.small, out.payload_len - AFTER_OUTLOOK_BYTES, &got), 0);
    assert_false(outside_head_exists(&got.report.outside.head));
}

static void a_status_report_carries_the_holdings(void **state)
{
    struct frame_out out = {.payload_len = 0};
    struct frame_report sent = {.valid = true,
                                .report.payloads = {HOLDINGS_KNOWN, 90, 5, 4, {{{1, 8, 0}, [15] = {70, 75, 1}}}}},
                        got;
    (void)state;
    frame_put_report(&out, &sent);
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_memory_equal(&got.report.payloads, &sent.report.payloads, sizeof sent.report.payloads);
    assert_int_equal(frame_get_report(out.small, out.payload_len - AFTER_OUTLOOK_BYTES, &got), 0);
    assert_int_equal(got.report.payloads.state, HOLDINGS_UNREPORTED);
}

static void a_status_report_carries_the_outlook(void **state)
{
    struct frame_out out = {.payload_len = 0};
    struct frame_report sent = {.valid = true}, got;
    struct outlook_report *outlook = &sent.report.outlook;
    (void)state;
    *outlook = (struct outlook_report){
        .clients = {{1, {2}, {{"jovian", 3}}}, {4, 1, {"karst", 5}, 6}, {7, {8}}, 13, 14, 9}, {10, 11}, 12, -32601};
    frame_put_report(&out, &sent);
    out.payload_len -= AFTER_OUTLOOK_BYTES;
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_memory_equal(&got.report.outlook, outlook, sizeof *outlook);
    assert_int_equal(frame_get_report(out.small, out.payload_len - sizeof *outlook, &got), 0);
    assert_false(rollup_rules_are_known(&got.report.outlook.clients.rules));
    memset(out.small + out.payload_len - sizeof *outlook, '\n', sizeof *outlook);
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_string_equal(got.report.outlook.clients.execution.fork.name, "???????????????????????????????");
}

static void a_status_report_carries_the_shadow_report(void **state)
{
    struct frame_out out = {.payload_len = 0};
    struct frame_report sent = {.valid = true, .report.shadow = {GO_PAUSED, 1, 3, 1, 5, 6, 7, 8, 9, 1}}, got;
    (void)state;
    sent.report.has_published_nothing = 1;
    sent.report.holes = (struct hole_report){11, 12, 13, 14};
    frame_put_report(&out, &sent);
    assert_int_equal(frame_get_report(out.small, out.payload_len, &got), 0);
    assert_memory_equal(&got.report.shadow, &sent.report.shadow, sizeof sent.report.shadow);
    assert_int_equal(got.report.has_published_nothing, 1);
    assert_memory_equal(&got.report.holes, &sent.report.holes, sizeof sent.report.holes);
    const size_t len_of_0_4_0 = out.payload_len - AFTER_SHADOW_BYTES;
    assert_int_equal(frame_get_report(out.small, len_of_0_4_0, &got), 0);
    assert_true(got.report.shadow.go_state == GO_PAUSED && got.report.has_published_nothing == 0);
    assert_int_equal(frame_get_report(out.small, len_of_0_4_0 - sizeof sent.report.shadow, &got), 0);
    assert_int_equal(got.report.shadow.go_state, GO_NOT_CONFIGURED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trips_in_any_pieces),
        cmocka_unit_test(test_many_frames_on_one_stream),
        cmocka_unit_test(test_every_truncation_waits),
        cmocka_unit_test(test_every_bit_flip_is_refused),
        cmocka_unit_test(test_hostile_headers_are_refused),
        cmocka_unit_test(test_hostile_payloads_are_refused),
        cmocka_unit_test(test_strings_without_an_end_are_refused),
        cmocka_unit_test(test_a_hello_from_before_0_6_0_only_names_its_sender),
        cmocka_unit_test(test_chunks_must_fit_their_snapshot),
        cmocka_unit_test(test_random_damage),
        cmocka_unit_test(a_status_report_carries_every_fact),
        cmocka_unit_test(a_status_report_carries_the_failover_report),
        cmocka_unit_test(a_status_report_carries_the_attempt),
        cmocka_unit_test(a_status_report_carries_the_endpoint_report),
        cmocka_unit_test(a_status_report_carries_the_branch_report),
        cmocka_unit_test(a_status_report_carries_the_incident_report),
        cmocka_unit_test(a_status_report_carries_the_shadow_report),
        cmocka_unit_test(a_status_report_carries_the_split_brain_report),
        cmocka_unit_test(a_status_report_carries_the_replication_report),
        cmocka_unit_test(a_status_report_carries_the_outlook),
        cmocka_unit_test(a_status_report_carries_the_outside_head),
        cmocka_unit_test(a_status_report_carries_the_holdings),
        cmocka_unit_test(a_report_of_the_previous_version_has_no_priority),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
