/* The reply to an operator's request. */
#include "consensus/core/core.h"
#include "tests/unit/shared/testing.h"

static unsigned pages, pages_before_reply;

const struct membership *core_membership(const struct core *core)
{
    static const struct membership members;
    (void)core;
    return &members;
}

static void count_page(void *ctx)
{
    (void)ctx;
    pages++;
}

static void note_reply(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    (void)ctx, (void)type, (void)request_id, (void)body, (void)fd;
    pages_before_reply = pages;
}

static void a_change_is_published_before_it_is_confirmed(void **state)
{
    struct core core = {.io = {.send_rpcd = note_reply, .publish_page = count_page}};
    (void)state;
    core_reply(&core, 1, 0, NULL);
    assert_int_equal(pages_before_reply, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_change_is_published_before_it_is_confirmed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
