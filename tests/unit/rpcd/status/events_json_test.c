/* What users see of the records: sentences, and the JSON of conductor_events. */
#include "rpcd/status/event_sentence.h"
#include "rpcd/status/events_json.h"
#include "shared/proto/ready_reason.h"
#include "tests/unit/shared/testing.h"

#include <cjson/cJSON.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define FROM(kind_, ...)                                                                                               \
    {                                                                                                                  \
        .kind = RECORDED_##kind_, __VA_ARGS__                                                                          \
    }

static void every_kind_has_its_sentence(void **state)
{
    static const struct {
        struct event_record r;
        const char *want;
    } rows[] = {
        {FROM(STARTED, .text = "first start", .detail = "version v1"),
         "op-conductor started (version v1): first start"},
        {FROM(STOPPING, .text = "Terminated"), "op-conductor is stopping: Terminated"},
        {FROM(ENDED, .code = 1), "op-conductor has stopped everything except consensus, exit code 1"},
        {FROM(PROCESS_UP, .subject = "rpcd", .count = 7), "rpcd is running (process 7)"},
        {FROM(PROCESS_DOWN, .subject = "rpcd", .count = 7, .text = "exit code 70"), "rpcd (process 7): exit code 70"},
        {FROM(LEADERSHIP, .subject = "me", .code = 1, .term = 5), "this node leads in term 5"},
        {FROM(LEADERSHIP, .subject = "other", .term = 5), "other leads in term 5"},
        {FROM(LEADERSHIP, .subject = "me", .term = 5, .text = "elected, not ready yet"),
         "me leads in term 5: elected, not ready yet"},
        {FROM(LEADERSHIP, .text = "consensus is down"), "no leader is known: consensus is down"},
        {FROM(DECISION, .subject = "hand over to b", .text = "unhealthy"),
         "decided to transfer leadership to b: unhealthy"},
        {FROM(DECISION, .subject = "stop", .text = "not the leader"), "decided to stop the sequencer: not the leader"},
        {FROM(DECISION, .subject = "restart the sequencer"), "decided to restart the sequencer"},
        {FROM(SEQ_START, .head = {.number = 9}, .count = 1),
         "the sequencer was started on block 9 (1 missing payload replayed)"},
        {FROM(SEQ_START, .code = 7, .text = "op-node took too long"),
         "the sequencer could not be started: op-node took too long"},
        {FROM(SEQ_ADOPT, .head = {.number = 9}, .count = 2),
         "the sequencer was already running and was left running on block 9 (2 missing payloads replayed)"},
        {FROM(SEQ_ADOPT, .code = 4, .text = "unsafe head mismatch"),
         "the sequencer is running, but not on the consensus head: unsafe head mismatch"},
        {FROM(SEQ_STOP, .code = 0), "the sequencer was stopped"},
        {FROM(SEQ_STOP, .code = 2, .text = "no answer"), "the sequencer could not be stopped: no answer"},
        {FROM(SEQ_SEEN, .code = 1), "op-node is sequencing"},
        {FROM(SEQ_SEEN, .code = 0), "op-node is not sequencing"},
        {FROM(TRANSFER, .subject = "b", .detail = "automatic"), "leadership was transferred to b (automatic)"},
        {FROM(TRANSFER, .subject = "b", .detail = "automatic", .code = -1, .text = "timeout"),
         "leadership could not be transferred to b (automatic): timeout"},
        {FROM(TAKEN_OVER, .code = 0), "another node is sequencing now"},
        {FROM(TAKEN_OVER, .code = -1, .text = "not in time"), "not in time"},
        {FROM(PERMIT, .code = 1), "the commit permit was granted: op-node sequences on the consensus head"},
        {FROM(PERMIT, .code = 0), "the commit permit has ended"},
        {FROM(HEALTH, .subject = "unhealthy", .text = "sequencer is not healthy: no peers"), "unhealthy: no peers"},
        {FROM(HEALTH, .subject = "unhealthy", .text = "cannot connect to sequencer rpc endpoints: op-node hangs: 4 s"),
         "unhealthy: op-node hangs: 4 s"},
        {FROM(HEALTH, .subject = "unhealthy", .text = "too few peers"), "unhealthy: too few peers"},
        {FROM(READY, .code = READY_OK, .text = "ready"), "ready"},
        {FROM(READY, .code = READY_PAUSED, .text = "paused"), "not ready: paused"},
        {FROM(MEMBERSHIP, .count = 3, .detail = "a voter, b standby"),
         "the members are a voter, b standby (version 3)"},
        {FROM(OPERATOR, .subject = "pause"), "operator request: pause"},
        {FROM(OPERATOR, .subject = "pause", .request.by = "uid 0 via a"), "operator request: pause, by uid 0 via a"},
        {FROM(OPERATOR, .code = -3, .subject = "conductor_acceptLoss", .text = "no", .request = {"[]", "uid 0"}),
         "operator request conductor_acceptLoss by uid 0 was refused: no"},
        {FROM(OPERATOR, .subject = "restart worker", .text = "rpcd"), "operator request: restart worker rpcd"},
        {FROM(OPERATOR, .code = -22, .text = "no such worker"), "operator request was refused: no such worker"},
        {FROM(OPERATOR, .subject = "conductor_removeServer", .text = "[\"b\",0]"),
         "operator request: conductor_removeServer [\"b\",0]"},
        {FROM(OPERATOR, .code = -3, .subject = "conductor_removeServer", .text = "no such server"),
         "operator request conductor_removeServer was refused: no such server"},
        {FROM(HEAD, .subject = "left", .head = {.number = 8}, .text = "consensus head 10, from 8"),
         "op-node diverged from the committed chain; rejected block: 8 (consensus head 10, from 8)"},
        {FROM(HEAD, .subject = "rewound", .head = {.number = 7}, .text = "consensus head 10, from 8"),
         "UNSAFE REORG: the cluster discarded committed blocks; new head: 7 (consensus head 10, from 8)"},
        {FROM(HEAD, .subject = "adopted", .head = {.number = 12}, .text = "consensus head 10, from 10"),
         "the chain advanced outside consensus; adopting the head that a quorum reports: 12 (consensus head 10, "
         "from 10)"},
        {FROM(HEAD, .subject = "rewound", .head = {.number = 7}, .text = "consensus head 10, from 8",
              .code = EVIDENCE_L1_HASH, .evidence = {"a, c", 2, 3, {.number = 55}, {.number = 55}}),
         "UNSAFE REORG: the cluster discarded committed blocks; new head: 7 (consensus head 10, from 8). Evidence: "
         "their L1 origin, block 55, was reorged out. Attested by: a, c (2 of 3 voters)"},
        {FROM(CONTACT, .subject = "b", .code = 0), "b is unreachable"},
        {FROM(CONTACT, .subject = "b", .code = 1), "b is reachable again"},
        {FROM(REPAIR, .subject = "b", .text = "has lost its storage"), "b has lost its storage"},
        {FROM(ORDER, .subject = "halt", .text = "exploit", .detail = "uid 0"),
         "the chain was halted by uid 0: exploit"},
        {FROM(ORDER, .subject = "pause", .text = "most voters are paused"),
         "the chain is halted: most voters are paused"},
        {FROM(ORDER, .subject = "resume", .detail = "uid 0"), "the halt was ended by uid 0"},
        {FROM(ORDER, .subject = "drain", .text = "b", .detail = "uid 0"), "b was drained by uid 0"},
        {FROM(ORDER, .subject = "undrain", .text = "b"), "b was undrained"},
        {FROM(STALL, .subject = "ended", .text = "a went silent", .head.number = 7, .duration_us = 2400000),
         "the chain stalled for 2.4 s after block 7: a went silent"},
        {FROM(STALL, .subject = "halted", .code = 1, .head.number = 7, .duration_us = 125000000),
         "the chain stalled for about 2 min 5 s after block 7, until it was halted"},
        {FROM(STALL, .subject = "ongoing", .head.number = 7, .duration_us = 4000000),
         "this node has seen no block after 7 for 4.0 s so far"},
        {FROM(STALL, .subject = "repeated", .count = 7, .last_number = 30, .repeats = 12, .duration_us = 4000000),
         "the chain stalled 12 times from block 7 on, for up to 4.0 s"},
        {FROM(HOLE, .count = 7, .last_number = 7),
         "probably no follower received block 7 by gossip, so nodes without a conductor need an execution peer or L1 "
         "to continue"},
        {FROM(HOLE_END, .count = 7, .last_number = 9),
         "the hole has ended: probably no follower received blocks 7 to 9 by gossip"},
        {FROM(SEQUENCER, .subject = "a", .count = 8, .duration_us = 2300000, .text = "a went silent"),
         "this node took over from a with block 8, after a gap of 2.3 s: a went silent"},
        {FROM(OPERATOR, .subject = "resume", .request = {.by = "uid 0", .command = "unpause"}),
         "operator request: end the pause, by uid 0 (typed: conductorctl unpause)"},
        {FROM(RECOVER_MODE, .code = 1), "turning op-node's recover mode on: the sequencing window has expired"},
        {FROM(RECOVER_MODE, .code = 0), "turned op-node's recover mode off: batches reach L1 in time again"},
        {FROM(ORDER, .subject = "drain", .text = "@op-batcher", .detail = "uid 0"), "op-batcher was stopped by uid 0"},
        {FROM(SAFE_STALL, .subject = "ongoing", .head.number = 7, .text = "op-batcher was not running"),
         "the safe head stands still at block 7: op-batcher was not running"},
        {FROM(MILESTONE, .subject = "members", .text = "b was removed", .detail = "uid 0"), "b was removed, by uid 0"},
        {FROM(MILESTONE, .subject = "transfer", .text = "a test", .detail = "uid 0"),
         "transferring leadership for uid 0: a test"},
        {FROM(ORDER, .subject = "news"), "an event that this version does not know (news)"},
        {FROM(HEAD, .subject = "news"), "an event that this version does not know (news)"},
        {{.kind = 1000}, "an event that this version does not know (1000)"},
    };
    bool seen[EVENT_KIND_COUNT] = {false};
    char got[EVENT_SENTENCE_SIZE];

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        event_sentence_make(&rows[i].r, got, sizeof got);
        assert_string_equal(got, rows[i].want);
        if (rows[i].r.kind < EVENT_KIND_COUNT)
            seen[rows[i].r.kind] = true;
    }
    for (unsigned kind = 1; kind < EVENT_KIND_COUNT; kind++)
        assert_true(seen[kind]);
}

/* ---- conductor_events ---- */

static cJSON *ask(const struct event_reader *reader, const uint64_t *since, uint64_t limit)
{
    struct text out = {0};
    size_t len = 0;
    events_put_json(reader, "seq-\"0\"", since, limit, &out);
    char *json = text_finish(&out, &len);
    assert_non_null(json);
    cJSON *root = cJSON_ParseWithLengthOpts(json, len, NULL, false);
    assert_non_null(root);
    free(json);
    return root;
}

static double number(const cJSON *object, const char *key)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(object, key);
    assert_true(cJSON_IsNumber(item));
    return item->valuedouble;
}

static const char *text(const cJSON *object, const char *key)
{
    const char *s = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(object, key));
    assert_non_null(s);
    return s;
}

static void pages_come_in_order(void **state)
{
    static const struct {
        int64_t since; /* -1: not given */
        uint64_t limit;
        uint64_t first, count;
    } rows[] = {
        {-1, 10, EVENT_SLOTS + 491, 10},               /* the newest */
        {-1, EVENT_SLOTS, 501, EVENT_SLOTS},           /* no more than there are */
        {0, 10, 501, 10},                              /* the oldest that are left */
        {600, 10, 601, 10},                            /* after one */
        {EVENT_SLOTS + 498, 10, EVENT_SLOTS + 499, 2}, /* the last two */
        {EVENT_SLOTS + 500, 10, 0, 0},                 /* nothing new */
        {1000000, 10, 0, 0},                           /* of another life */
    };
    struct event_ring *ring = event_ring_new();
    struct event_reader *reader = event_reader_open(event_ring_fd(ring));

    (void)state;
    for (unsigned i = 1; i <= EVENT_SLOTS + 500; i++) {
        struct event_record r = FROM(READY, .count = i);
        (void)event_ring_put(ring, &r);
    }
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint64_t since = (uint64_t)rows[i].since;
        cJSON *root = ask(reader, rows[i].since >= 0 ? &since : NULL, rows[i].limit);
        const cJSON *event, *events = cJSON_GetObjectItemCaseSensitive(root, "events");
        uint64_t at = rows[i].first;

        assert_int_equal(cJSON_GetArraySize(events), rows[i].count);
        cJSON_ArrayForEach(event, events) assert_int_equal((uint64_t)number(event, "sequence"), at++);
        assert_int_equal((uint64_t)number(root, "next_sequence"), EVENT_SLOTS + 501);
        cJSON_Delete(root);
    }
    event_reader_close(reader);
    event_ring_free(ring);
}

static void events_are_whole_and_well_formed(void **state)
{
    struct event_ring *ring = event_ring_new();
    struct event_reader *reader = event_reader_open(event_ring_fd(ring));
    struct event_record r = FROM(PROCESS_DOWN, .wall_ms = 1700000000123, .mono_ns = 5000, .term = 3, .code = -9,
                                 .duration_us = 77, .count = 4242, .repeats = 2, .head = {.number = 12});
    (void)state;
    r.head.hash[0] = 0xab;
    strcpy(r.subject, "op-node");
    /* What a process printed may be anything: quotes, controls, halves of characters, all of the room. */
    memset(r.detail, '\xff', sizeof r.detail);
    memcpy(r.detail, "panic: \"x\"\n\x01\x02\\", 14);
    memset(r.text, '\x80', sizeof r.text);
    (void)event_ring_put(ring, &r);
    cJSON *root = ask(reader, NULL, 5);
    assert_string_equal(text(root, "node"), "seq-\"0\"");
    assert_int_equal(number(root, "run"), 1);
    assert_int_equal(number(root, "run_first_sequence"), 1);
    const cJSON *event = cJSON_GetArrayItem(cJSON_GetObjectItemCaseSensitive(root, "events"), 0);
    assert_string_equal(text(event, "kind"), "process_down");
    assert_string_equal(text(event, "subject"), "op-node");
    assert_non_null(strstr(text(event, "what"), "op-node (process 4242): "));
    assert_int_equal(strncmp(text(event, "detail"), "panic: \"x\"\n  \\", 14), 0);
    assert_true(number(event, "time_ms") == 1700000000123.0);
    assert_int_equal(number(event, "mono_us"), 5);
    assert_int_equal(number(event, "code"), -9);
    assert_int_equal(number(event, "term"), 3);
    assert_int_equal(number(event, "duration_us"), 77);
    assert_int_equal(number(event, "repeats"), 2);
    assert_int_equal(number(cJSON_GetObjectItemCaseSensitive(event, "head"), "number"), 12);
    assert_int_equal(strncmp(text(cJSON_GetObjectItemCaseSensitive(event, "head"), "hash"), "0xab00", 6), 0);
    cJSON_Delete(root);
    event_reader_close(reader);
    event_ring_free(ring);
    /* No recorder at all. */
    root = ask(NULL, NULL, 5);
    assert_int_equal(cJSON_GetArraySize(cJSON_GetObjectItemCaseSensitive(root, "events")), 0);
    cJSON_Delete(root);
}

static void evidence_is_shown_if_the_record_has_it(void **state)
{
    struct event_ring *ring = event_ring_new();
    struct event_reader *reader = event_reader_open(event_ring_fd(ring));
    struct event_record earlier = FROM(HEAD, .subject = "rewound");
    struct event_record r =
        FROM(HEAD, .subject = "rewound", .code = EVIDENCE_BAD_HASH, .evidence = {"a, c", 2, 3, .lost = {8, {0xab}}});
    char sentence[EVENT_SENTENCE_SIZE];
    (void)state;
    (void)event_ring_put(ring, &earlier);
    (void)event_ring_put(ring, &r);
    cJSON *root = ask(reader, NULL, 5);
    const cJSON *first = cJSON_GetObjectItemCaseSensitive(root, "events")->child;
    assert_true(cJSON_IsNull(cJSON_GetObjectItemCaseSensitive(first, "evidence")));
    assert_string_equal(text(first->next, "detail"), "a, c");
    char *json = cJSON_PrintUnformatted(cJSON_GetObjectItemCaseSensitive(first->next, "evidence"));
    assert_string_equal(json, "{\"kind\":\"bad_hash\",\"lost\":{\"number\":8,\"hash\":"
                              "\"0xab00000000000000000000000000000000000000000000000000000000000000\"},\"found\":null,"
                              "\"witnesses\":[\"a\",\"c\"],\"witness_count\":2,\"voters\":3}");
    for (r.code = 1; r.code <= EVIDENCE_KIND_COUNT; r.code++) {
        event_sentence_make(&r, sentence, sizeof sentence);
        assert_int_equal(strstr(sentence, "does not know") != NULL, r.code == EVIDENCE_KIND_COUNT);
        assert_int_equal(strcmp(event_evidence_name(&r), "unknown") == 0, r.code == EVIDENCE_KIND_COUNT);
    }
    free(json);
    cJSON_Delete(root);
    event_reader_close(reader);
    event_ring_free(ring);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_kind_has_its_sentence),
        cmocka_unit_test(pages_come_in_order),
        cmocka_unit_test(events_are_whole_and_well_formed),
        cmocka_unit_test(evidence_is_shown_if_the_record_has_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
