/* The newest lines of op-node come back as they were written, however the ring has wrapped. */
#include "supervisor/output/node_log.h"
#include "tests/unit/testing.h"

#include <string.h>

static struct node_log kept;
static struct msg_node_log_result result;

static size_t make_line(uint64_t sequence, size_t longest, char *ret)
{
    size_t len = sequence * 7919 % longest;
    for (size_t i = 0; i < len; i++)
        ret[i] = (char)('a' + (sequence + i) % 26);
    return len;
}

/* Reads all that is kept, and checks every line. Returns how many there are. */
static uint64_t read_all(size_t longest, size_t *ret_bytes)
{
    static char line[NODE_LOG_RESULT_BYTES];
    struct msg_node_log ask = {.line_limit = UINT32_MAX};
    uint64_t count = 0;
    *ret_bytes = 0;
    do {
        size_t used = 0;
        node_log_answer(&kept, &ask, &result);
        assert_true(result.line_count > 0 && (count == 0 || result.first_sequence == ask.after + 1));
        for (uint32_t i = 0; i < result.line_count; i++) {
            ask.after = result.first_sequence + i;
            assert_int_equal(result.lines[i].wall_ms, ask.after);
            assert_int_equal(result.lines[i].len, make_line(ask.after, longest, line));
            assert_true(memcmp(result.text + used, line, result.lines[i].len) == 0);
            used += result.lines[i].len;
        }
        count += result.line_count;
        *ret_bytes += used;
    } while (ask.after + 1 < result.next_sequence);
    return count;
}

static void fill(uint64_t count, size_t longest)
{
    static char line[NODE_LOG_RESULT_BYTES];
    memset(&kept, 0, sizeof kept);
    for (uint64_t sequence = 1; sequence <= count; sequence++) {
        size_t len = make_line(sequence, longest, line);
        line[len] = '\n';
        node_log_add(&kept, sequence, NODE_LOG_LINE, line, len + 1);
    }
}

static void the_oldest_lines_make_room(void **state)
{
    size_t bytes;
    (void)state;
    fill(10000, 20);
    assert_int_equal(read_all(20, &bytes), NODE_LOG_LINES);
    fill(1000, 8192);
    (void)read_all(8192, &bytes);
    assert_in_range(bytes, NODE_LOG_BYTES - 8192, NODE_LOG_BYTES);
}

static void the_caller_chooses_the_lines(void **state)
{
    static const struct {
        struct msg_node_log ask;
        uint64_t first, count;
    } rows[] = {
        {{.is_newest = 1, .line_limit = 3}, 48, 3},  {{.is_newest = 1, .line_limit = 0}, 51, 0},
        {{.is_newest = 1, .line_limit = 99}, 1, 50}, {{.after = 10, .line_limit = 5}, 11, 5},
        {{.after = 50, .line_limit = 5}, 51, 0},     {{.after = UINT64_MAX, .line_limit = 5}, 51, 0},
    };
    (void)state;
    fill(50, 20);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        node_log_answer(&kept, &rows[i].ask, &result);
        assert_int_equal(result.first_sequence, rows[i].first);
        assert_int_equal(result.line_count, rows[i].count);
        assert_int_equal(result.next_sequence, 51);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_oldest_lines_make_room),
                                       cmocka_unit_test(the_caller_chooses_the_lines)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
