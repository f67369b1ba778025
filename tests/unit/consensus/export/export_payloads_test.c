/* Exports that take several turns of the loop. The window has the blocks 1 to 4. */
#include "consensus/backfill/backfill.h"
#include "consensus/core/core.h"
#include "consensus/export/export_payloads.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/state/make_record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#define TX_BYTES 3000000

static struct {
    struct core core;
    struct backfill backfill;
    struct exports exports;
} node;
static struct msg_export_result result;
static int result_fd;

/* ---- in place of the rest of the worker ---- */

struct driver_view core_view(const struct core *core)
{
    (void)core;
    return (struct driver_view){0};
}

int core_check_leader(const struct core *core)
{
    (void)core;
    return OC_ENOTLEADER;
}

static void send_rpcd(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    (void)ctx, (void)type, (void)request_id, (void)body, (void)fd;
}

static void send_supervisor(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    (void)ctx, (void)type, (void)request_id;
    result = *(const struct msg_export_result *)body;
    result_fd = fd >= 0 ? dup(fd) : -1;
}

/* ---- the tests ---- */

static void apply(enum proposal_kind kind, uint64_t number, uint64_t fork)
{
    const struct block_id parent = make_block(number - 1, 1);
    struct entry *e = make_proposal(kind, state_head(node.core.state), make_block(number, fork), parent.hash, TX_BYTES);
    assert_int_equal(state_apply(node.core.state, number + fork, e), PROPOSAL_ACCEPTED);
    entry_unref(e);
}

static void request(uint64_t above, uint64_t up_to)
{
    const struct msg_export body = {
        .above_number = above, .up_to = make_block(up_to, 1), .deadline_mono_ns = UINT64_MAX, .is_local = 1};
    result = (struct msg_export_result){0};
    export_request(&node.core, &node.exports, &(struct chan_msg){.body = &body});
}

static int setup(void **state)
{
    (void)state;
    node.core.io = (struct core_io){.send_supervisor = send_supervisor, .send_rpcd = send_rpcd};
    node.exports.backfill = &node.backfill;
    node.core.state = state_new(4, WINDOW_BYTES_DEFAULT);
    for (uint64_t number = 1; number <= 4; number++)
        apply(PROPOSAL_EXTEND, number, 1);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    export_close(&node.exports);
    state_free(node.core.state);
    return 0;
}

/* Returns how many turns it took. */
static unsigned finish(void)
{
    unsigned turns = 1;
    for (; node.exports.jobs[0].state != EXPORT_FREE; turns++)
        export_tick(&node.core, &node.exports, 0);
    return turns;
}

static void assert_exported(uint64_t first, uint64_t last, bool is_partial)
{
    size_t len = make_record_len(TX_BYTES);
    uint8_t *record = malloc(len);
    assert_int_equal(result.head.number, last);
    assert_int_equal(result.is_partial, is_partial);
    assert_int_equal(result.record_count, last - first + 1);
    for (size_t i = 0; i < result.record_count; i++) {
        assert_int_equal(pread(result_fd, record, len, (off_t)(8 + i * (8 + len))), len);
        const struct payload_window *w = &node.core.state->window;
        assert_memory_equal(record, window_at(w, (unsigned)(first + i - window_at(w, 0)->block.number))->record, len);
    }
    free(record);
    close(result_fd);
}

static void an_export_is_copied_in_parts(void **state)
{
    (void)state;
    request(1, 3);
    assert_true(finish() > 10);
    assert_exported(2, 3, false);
}

static void a_batch_ends_at_its_limit(void **state)
{
    (void)state;
    request(0, 4);
    finish();
    assert_exported(1, 3, true);
    request(3, 4);
    finish();
    assert_exported(4, 4, false);
}

/* To ask again would bring the same batch. */
static void behind_a_gap_the_whole_window_comes_at_once(void **state)
{
    (void)state;
    apply(PROPOSAL_EXTEND, 5, 1);
    request(0, 5);
    finish();
    assert_exported(2, 5, false);
}

static void a_replaced_block_is_not_exported(void **state)
{
    (void)state;
    request(2, 4);
    apply(PROPOSAL_REPLACE, 4, 2);
    export_tick(&node.core, &node.exports, 0);
    assert_int_equal(result.rc, OC_ESTALE);
    request(2, 4);
    assert_int_equal(result.rc, OC_EUNKNOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_export_is_copied_in_parts, setup, teardown),
        cmocka_unit_test_setup_teardown(a_batch_ends_at_its_limit, setup, teardown),
        cmocka_unit_test_setup_teardown(behind_a_gap_the_whole_window_comes_at_once, setup, teardown),
        cmocka_unit_test_setup_teardown(a_replaced_block_is_not_exported, setup, teardown),
    };
    return cmocka_run_group_tests_name("export", tests, NULL, NULL);
}
