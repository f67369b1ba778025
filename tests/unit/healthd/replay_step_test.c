/* What is done on the way to the consensus head, for every place where op-node may be. Posting itself is tested with a
 * fake op-node (op_node_commands_test.c, client_commands_test.c). */
#include "fake_node.h"

#include "healthd/commands/replay_step.h"
#include "shared/base/fd.h"
#include "shared/clients/client_kinds.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static struct block_id block(uint64_t number, uint8_t fork)
{
    return (struct block_id){.number = number, .hash = {fork, (uint8_t)number}};
}

static void only_the_very_head_is_good_enough(void **state)
{
    const struct block_id head = block(100, 1);
    const struct {
        const char *what;
        struct block_id own;
        enum replay_action act;
        enum node_rc rc;
    } rows[] = {
        {"there", block(100, 1), REPLAY_AT_HEAD, NODE_OK},
        {"one behind, and nothing to post", block(99, 1), REPLAY_FAIL, NODE_GAP},
        {"another block of that height", block(100, 2), REPLAY_FAIL, NODE_MISMATCH},
        {"ahead", block(101, 1), REPLAY_FAIL, NODE_AHEAD},
        {"no head yet", {0}, REPLAY_WAIT, NODE_OK},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct msg_node_cmd cmd = {.verb = NODE_CMD_FOLLOW, .head_valid = 1, .head = head};
        struct replay_step step;
        replay_decide(&(struct replay_input){.cmd = &cmd, .own = rows[i].own}, &step);
        if (step.action != rows[i].act || (step.action == REPLAY_FAIL && step.rc != rows[i].rc))
            fail_msg("%s: act %d, code %d (%s)", rows[i].what, (int)step.action, (int)step.rc, step.text);
    }
}

static void without_a_consensus_head_any_head_qualifies(void **state)
{
    const struct msg_node_cmd cmd = {.verb = NODE_CMD_FOLLOW};
    struct replay_step step;
    (void)state;
    replay_decide(&(struct replay_input){.cmd = &cmd, .own = block(7, 1)}, &step);
    assert_int_equal(step.action, REPLAY_AT_HEAD);
}

/* ---- by kind of client. The consensus head is 100, and the records are 96 to 100 ---- */

enum { FIRST = 96, HEAD = 100 };
/* Added to the number of a block: it is on another branch. Block 0 stands for none. */
#define FORK 1000
#define LATEST REPLAY_LATEST_BLOCK

enum option {
    ASKED = 1,
    ENGINE = 2,
    NEEDS = 4,
    BACK = 8,
    STARTS = 16,
    RUNS = 32,
    NEW_CHAIN = 64,
    GIVEN = 128,
    REFUSED = 256
};

struct row {
    const char *what;
    uint64_t own, latest, lower, too_large;
    unsigned options;
    enum replay_action act;
    uint64_t detail; /* the first block to bring, the block to look at, or the code */
};

static struct block_id name(uint64_t number)
{
    struct block_id id = number != 0 ? fake_block(number % FORK) : (struct block_id){0};
    id.hash[HASH_SIZE - 1] ^= number >= FORK;
    return id;
}

static uint64_t find_detail(const struct replay_step *s)
{
    switch (s->action) {
    case REPLAY_POST:
    case REPLAY_IMPORT:
        assert_int_equal(FIRST + s->needed_end, HEAD + 1);
        return FIRST + s->first_needed;
    case REPLAY_QUERY_EL:
        return s->number;
    case REPLAY_FAIL:
        assert_true(s->text[0] != '\0');
        return s->rc;
    default:
        return 0;
    }
}

static void check_rows(enum client_kind kind, const struct row *rows, size_t count)
{
    struct payloads *records;
    char text[TEXT_SIZE];
    int fd = fake_export(FIRST, HEAD);
    assert_int_equal(payloads_open(fd, HEAD - FIRST + 1, &records, text, sizeof text), 0);
    for (const struct row *r = rows; r < rows + count; r++) {
        const enum node_verb idle = (r->options & STARTS) != 0 ? NODE_CMD_TAKEOVER : NODE_CMD_FOLLOW;
        const struct msg_node_cmd cmd = {.verb = (r->options & RUNS) != 0 ? NODE_CMD_ACCEPT_RUNNING : idle,
                                         .head_valid = (r->options & NEW_CHAIN) == 0,
                                         .head = name((r->options & NEW_CHAIN) == 0 ? HEAD : 0),
                                         .client_kind = kind,
                                         .needs_blocks = (r->options & NEEDS) != 0,
                                         .may_rewind = (r->options & BACK) != 0};
        const struct replay_input c = {.cmd = &cmd,
                                       .records = records,
                                       .own = name(r->own),
                                       .el = {.is_asked = r->latest != 0 || (r->options & ASKED) != 0,
                                              .latest = name(r->latest),
                                              .lower = name(r->lower)},
                                       .has_engine = (r->options & ENGINE) != 0,
                                       .is_start_refused = (r->options & REFUSED) != 0,
                                       .has_imported = (r->options & GIVEN) != 0,
                                       .too_large = r->too_large};
        struct replay_step s;
        replay_decide(&c, &s);
        if (s.action != r->act || find_detail(&s) != r->detail)
            fail_msg("%s, %s: act %d, %llu (%s)", client_of(kind)->name, r->what, (int)s.action,
                     (unsigned long long)find_detail(&s), s.text);
    }
    payloads_close(records);
    fd_close(&fd);
}

static void a_client_that_only_goes_forwards(void **state)
{
    static const struct row rows[] = {
        {"behind, and so is its client", 97, 97, 0, 0, STARTS, REPLAY_POST, 98},
        {"just below the records", 95, 0, 0, 0, 0, REPLAY_POST, 96},
        {"too far behind", 94, 0, 0, 0, 0, REPLAY_FAIL, NODE_GAP},
        {"on a fork", FORK + 97, 0, 0, 0, 0, REPLAY_FAIL, NODE_MISMATCH},
        {"it cannot be led off a fork", FORK + 97, FORK + 97, 0, 0, BACK, REPLAY_FAIL, NODE_MISMATCH},
        {"nor back", 103, 103, 0, 0, BACK, REPLAY_FAIL, NODE_AHEAD},
        {"a follower on the head", 100, 0, 0, 0, 0, REPLAY_AT_HEAD, 0},
        {"one look before a start", 100, 0, 0, 0, STARTS, REPLAY_QUERY_EL, LATEST},
        {"also on a new chain", 7, 0, 0, 0, STARTS | NEW_CHAIN, REPLAY_QUERY_EL, LATEST},
        {"its client has the head", 100, 100, 0, 0, STARTS, REPLAY_AT_HEAD, 0},
        {"its client inserts the head", 100, 99, 0, 0, STARTS, REPLAY_AT_HEAD, 0},
        {"its client does not say", 100, 0, 0, 0, STARTS | ASKED, REPLAY_AT_HEAD, 0},
        {"its client keeps dead blocks as latest", 100, FORK + 105, 0, 0, STARTS, REPLAY_AT_HEAD, 0},
        /* The execution client lacks blocks. */
        {"no start", 100, 98, 0, 0, STARTS, REPLAY_FAIL, NODE_GAP},
        {"the Engine API fills it", 100, 98, 0, 0, STARTS | ENGINE, REPLAY_IMPORT, 99},
        {"also one block that is known to be lost", 98, 97, 0, 0, NEEDS | ENGINE, REPLAY_IMPORT, 98},
        {"also below gossip", 103, 97, 0, 0, NEEDS | ENGINE, REPLAY_IMPORT, 98},
        {"up to the head only", 103, 100, 0, 0, NEEDS | ENGINE, REPLAY_FAIL, NODE_AHEAD},
        {"not on a fork", 100, FORK + 97, 0, 0, STARTS | ENGINE, REPLAY_FAIL, NODE_MISMATCH},
        {"not over a gap", 100, 90, 0, 0, STARTS | ENGINE, REPLAY_FAIL, NODE_GAP},
        {"not on a new chain", 7, 3, 0, 0, STARTS | ENGINE | NEW_CHAIN, REPLAY_FAIL, NODE_GAP},
        /* It has no head. */
        {"it resets", 0, 0, 0, 0, STARTS, REPLAY_WAIT, 0},
        {"a reset gets no blocks", 0, 97, 0, 0, STARTS, REPLAY_WAIT, 0},
        {"it waits for a block", 0, 0, 0, 0, NEEDS, REPLAY_QUERY_EL, LATEST},
        {"and its client is silent", 0, 0, 0, 0, NEEDS | ASKED, REPLAY_WAIT, 0},
        {"the head wakes it", 0, 100, 0, 0, NEEDS, REPLAY_POST, 100},
        {"the next block wakes it", 0, 97, 0, 0, NEEDS, REPLAY_POST, 98},
        {"no block that its client cannot execute", 0, 90, 0, 0, NEEDS, REPLAY_FAIL, NODE_NO_HEAD},
        {"none from another branch", 0, FORK + 97, 0, 0, NEEDS, REPLAY_FAIL, NODE_NO_HEAD},
        {"none that takes its client back", 0, 103, 0, 0, NEEDS, REPLAY_FAIL, NODE_NO_HEAD},
        {"none on a new chain", 0, 7, 0, 0, NEEDS | NEW_CHAIN, REPLAY_FAIL, NODE_NO_HEAD},
    };
    (void)state;
    check_rows(CLIENT_OP_NODE, rows, sizeof rows / sizeof rows[0]);
    check_rows(CLIENT_BASE, rows, sizeof rows / sizeof rows[0]);
    check_rows(CLIENT_UNKNOWN, rows, sizeof rows / sizeof rows[0]);
}

static void a_client_that_accepts_any_block(void **state)
{
    static const struct row rows[] = {
        {"always a look first", 97, 0, 0, 0, 0, REPLAY_QUERY_EL, LATEST},
        {"behind", 97, 97, 0, 0, 0, REPLAY_POST, 98},
        {"there", 100, 100, 0, 0, STARTS, REPLAY_AT_HEAD, 0},
        {"it hides that it is there", 0, 100, 0, 0, STARTS, REPLAY_AT_HEAD, 0},
        {"it hides that it is behind", 0, 97, 0, 0, STARTS, REPLAY_POST, 98},
        {"it hides that it is ahead", 0, 103, 0, 0, STARTS, REPLAY_FAIL, NODE_AHEAD},
        {"a new chain", 0, 7, 0, 0, STARTS | NEW_CHAIN, REPLAY_AT_HEAD, 0},
        {"a running sequencer gets no block", 97, 97, 0, 0, RUNS, REPLAY_FAIL, NODE_MISMATCH},
        {"a running sequencer on the head", 100, 100, 0, 0, RUNS, REPLAY_AT_HEAD, 0},
        /* Without evidence, the client is not rewound. */
        {"ahead", 103, 103, 0, 0, 0, REPLAY_FAIL, NODE_AHEAD},
        {"a fork", FORK + 98, FORK + 98, 0, 0, 0, REPLAY_FAIL, NODE_MISMATCH},
        {"a fork at the head", FORK + 100, FORK + 100, 0, 0, 0, REPLAY_FAIL, NODE_MISMATCH},
        /* The execution client lacks blocks. */
        {"even one", 100, 99, 0, 0, STARTS, REPLAY_POST, 100},
        {"posts fill it, not the Engine API", 100, 96, 0, 0, ENGINE, REPLAY_POST, 97},
        {"below gossip", 103, 97, 0, 0, NEEDS, REPLAY_POST, 98},
        {"only above the head", 103, 100, 0, 0, NEEDS, REPLAY_FAIL, NODE_AHEAD},
        {"its execution client is on a branch", FORK + 98, FORK + 98, 0, 0, NEEDS, REPLAY_QUERY_EL, 97},
        {"too many, but nobody has asked for them yet", 100, 90, 0, 0, 0, REPLAY_FAIL, NODE_GAP},
        {"too many: only a restart helps", 100, 90, 0, 0, NEEDS, REPLAY_FAIL, NODE_STUCK},
        {"on a fork", 100, FORK + 98, 0, 0, NEEDS, REPLAY_QUERY_EL, 97},
        {"it has another block of that height", 100, FORK + 100, 0, 0, STARTS, REPLAY_QUERY_EL, 99},
        {"a running sequencer is not filled", 100, 99, 0, 0, RUNS, REPLAY_FAIL, NODE_MISMATCH},
        /* The client must rewind. */
        {"does it have the head?", 103, 103, 0, 0, BACK, REPLAY_QUERY_EL, 100},
        {"it has", 103, 103, 100, 0, BACK, REPLAY_POST, 100},
        {"it rewound, and its client still shows them", 100, 103, 0, 0, BACK, REPLAY_AT_HEAD, 0},
        {"it has another", FORK + 103, FORK + 103, FORK + 100, 0, BACK, REPLAY_QUERY_EL, 99},
        {"where does the fork begin?", FORK + 98, FORK + 98, 0, 0, BACK, REPLAY_QUERY_EL, 97},
        {"lower", FORK + 98, FORK + 98, FORK + 97, 0, BACK, REPLAY_QUERY_EL, 96},
        {"here", FORK + 98, FORK + 98, 96, 0, BACK, REPLAY_POST, 97},
        {"with the first record", FORK + 98, FORK + 98, 95, 0, BACK, REPLAY_POST, 96},
        {"with a block that is too large", FORK + 98, FORK + 98, 96, 97, BACK, REPLAY_FAIL, NODE_TOO_LARGE},
        {"below the records", FORK + 98, FORK + 98, FORK + 95, 0, BACK, REPLAY_FAIL, NODE_MISMATCH},
    };
    (void)state;
    check_rows(CLIENT_KONA, rows, sizeof rows / sizeof rows[0]);
}

static void a_block_that_is_too_large(void **state)
{
    static const struct row rows[] = {
        {"a look first", 97, 0, 0, 98, 0, REPLAY_QUERY_EL, LATEST},
        {"the blocks before it are posted", 95, 95, 0, 98, 0, REPLAY_POST, 96},
        {"no way for it", 97, 97, 0, 98, 0, REPLAY_FAIL, NODE_TOO_LARGE},
        {"the Engine API takes it, and the rest", 97, 97, 0, 98, ENGINE, REPLAY_IMPORT, 98},
        {"only what is still missing", 97, 99, 0, 98, ENGINE, REPLAY_IMPORT, 100},
        {"also without the Engine API", 97, 100, 0, 98, 0, REPLAY_FAIL, NODE_BLOCK_UNSEEN},
        {"the execution client has all", 97, 100, 0, 98, ENGINE, REPLAY_FAIL, NODE_BLOCK_UNSEEN},
        {"its latest is a dead block", 97, FORK + 98, 0, 98, ENGINE, REPLAY_IMPORT, 98},
        {"or one above the head", 97, FORK + 105, 0, 98, ENGINE, REPLAY_IMPORT, 98},
        {"and stays so", 97, FORK + 105, 0, 98, ENGINE | GIVEN, REPLAY_FAIL, NODE_BLOCK_UNSEEN},
        {"it would give op-node its head", 0, 97, 0, 98, NEEDS | ENGINE, REPLAY_IMPORT, 98},
        {"gossip has brought it", 98, 98, 0, 98, 0, REPLAY_POST, 99},
        {"gossip has brought all", 100, 100, 0, 98, 0, REPLAY_AT_HEAD, 0},
    };
    (void)state;
    for (enum client_kind kind = CLIENT_UNKNOWN; kind < CLIENT_KIND_COUNT; kind++)
        check_rows(kind, rows, sizeof rows / sizeof rows[0]);
}

static void a_status_that_lags_allows_a_start_only_if_the_client_checks_its_head(void **state)
{
    static const struct row checking[] = {
        {"one look before a replay", 97, 0, 0, 0, STARTS, REPLAY_QUERY_EL, LATEST},
        {"its client has the head", 97, 100, 0, 0, STARTS, REPLAY_AT_HEAD, 0},
        {"the status is below the records", 20, 100, 0, 0, STARTS, REPLAY_AT_HEAD, 0},
        {"its client has another head", 97, FORK + 100, 0, 0, STARTS, REPLAY_POST, 98},
        {"it has really rewound", 97, 100, 0, 0, STARTS | REFUSED, REPLAY_POST, 98},
        {"no start would check the head", 97, 100, 0, 0, RUNS, REPLAY_POST, 98},
        {"a follower", 97, 100, 0, 0, 0, REPLAY_POST, 98},
    };
    static const struct row others[] = {{"its client has the head", 97, 100, 0, 0, STARTS, REPLAY_POST, 98}};
    (void)state;
    check_rows(CLIENT_OP_NODE, checking, sizeof checking / sizeof checking[0]);
    check_rows(CLIENT_UNKNOWN, others, 1);
    check_rows(CLIENT_KONA, others, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_very_head_is_good_enough),
        cmocka_unit_test(without_a_consensus_head_any_head_qualifies),
        cmocka_unit_test(a_client_that_only_goes_forwards),
        cmocka_unit_test(a_client_that_accepts_any_block),
        cmocka_unit_test(a_block_that_is_too_large),
        cmocka_unit_test(a_status_that_lags_allows_a_start_only_if_the_client_checks_its_head),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
