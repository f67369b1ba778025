/* When empty blocks are a cause to warn. empty_blocks_watch_test.c covers the inspection of transactions. */
#include "healthd/checks/empty_blocks.h"
#include "shared/base/time_limits.h"
#include "tests/unit/testing.h"

#include <inttypes.h>

static void test_which_sequences_warn(void **state)
{
    /* Each character is one poll interval. Blocks: e is empty, u has user transactions, d starts an epoch and has
     * several transactions, = is the previous block again, < is an older one, and ? has no list of transactions. */
    static const struct {
        const char *name, *blocks, *pool;
        uint64_t count;
    } rows[] = {
        {"a growing pool", "eeee", "1234", 4},
        {"too early", "eee", "123", 0},
        {"an idle chain", "eeeeee", "000000", 0},
        {"an underpriced transaction", "eeeeee", "011112", 0},
        {"a pool that drains between samples", "eeeeeeee", "01020304", 0},
        {"a pool that reaches its cap", "eeeeeee", "1579989", 7},
        {"a pool that has drained", "eeeee", "12340", 0},
        {"a congested chain", "uuuuuu", "123456", 0},
        {"a user transaction ends the warning", "eeeeu", "12345", 0},
        {"and the count starts again", "eeeeueeee", "123456789", 4},
        {"user deposits", "edede", "12345", 5},
        {"every block starts an epoch", "eddddd", "123456", 0},
        {"a stall", "e=====", "123456", 0},
        {"a rewind", "eeee<", "12345", 0},
        {"unknown blocks", "?????", "12345", 0},
        {"one failed health check", "eeee?e", "123456", 6},
    };
    (void)state;
    for (size_t row = 0; row < sizeof rows / sizeof rows[0]; row++) {
        struct empty_blocks e = {0};
        uint64_t number = 100;
        for (size_t i = 0; rows[row].blocks[i] != '\0'; i++) {
            const char kind = rows[row].blocks[i];
            number = kind == '<' ? 50 : number + (kind != '=');
            const struct block_sample block = {number, kind == 'u' || kind == 'd' ? 3 : kind != '?', 0, kind == 'd'};
            if (empty_blocks_note_block(&e, &block, NULL, i * EMPTY_BLOCKS_POLL_MS * MS_NS))
                empty_blocks_note_pool(&e, (uint64_t)(rows[row].pool[i] - '0'));
        }
        if (empty_blocks_count(&e) != rows[row].count)
            fail_msg("%s: %" PRIu64 " empty blocks", rows[row].name, empty_blocks_count(&e));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_which_sequences_warn),
    };
    return cmocka_run_group_tests_name("empty blocks", tests, NULL, NULL);
}
