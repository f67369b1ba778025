/* How a client is named and recognised, and what its errors mean. */
#include "shared/clients/client_kinds.h"
#include "tests/unit/testing.h"

#include <string.h>

static void test_the_flag(void **state)
{
    static const struct {
        const char *text;
        enum client_kind kind;
    } rows[] = {
        {"", CLIENT_AUTO},
        {"auto", CLIENT_AUTO},
        {"opnode", CLIENT_OP_NODE},
        {"follow", CLIENT_OP_NODE},
        {"elsync", CLIENT_OP_NODE},
        {"kona", CLIENT_KONA},
        {"base", CLIENT_BASE},
        {"node", CLIENT_KIND_COUNT},
        {"kon", CLIENT_KIND_COUNT},
        {"kona ", CLIENT_KIND_COUNT},
        {" ", CLIENT_KIND_COUNT},
        {"opnode follow", CLIENT_KIND_COUNT},
        {"kona-nodes", CLIENT_KIND_COUNT},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (client_kind_parse(rows[i].text) != rows[i].kind)
            fail_msg("'%s'", rows[i].text);
    /* doctor reads the name from the status. */
    for (enum client_kind kind = CLIENT_UNKNOWN; kind < CLIENT_KIND_COUNT; kind++) {
        assert_int_equal(client_kind_parse(client_of(kind)->name), kind);
        assert_non_null(strstr(CLIENT_KINDS_TEXT, client_of(kind)->name));
    }
}

static void test_detection(void **state)
{
    static const struct {
        const char *agent, *version;
        enum client_kind kind;
    } rows[] = {
        {"optimism", "v1.19.0", CLIENT_OP_NODE},
        {"", "v1.19.0", CLIENT_OP_NODE},
        {NULL, "v0.0.0-dev", CLIENT_OP_NODE},
        {"", "untagged-1a2b3c4d-1780000000", CLIENT_OP_NODE},
        {"kona", "untagged", CLIENT_KONA},
        {"kona", "0.1.0", CLIENT_KONA},
        {"kona-node/1.2", NULL, CLIENT_KONA},
        {"kona/1.2", "v1.2", CLIENT_KONA},
        {"base", "0.1.0", CLIENT_BASE},
        {"base 1.2", NULL, CLIENT_BASE},
        {"basement", "v1", CLIENT_UNKNOWN},
        {"not-kona", NULL, CLIENT_UNKNOWN},
        {"kon", NULL, CLIENT_UNKNOWN},
        {"", "0.1.0", CLIENT_UNKNOWN},
        {"", "", CLIENT_UNKNOWN},
        {NULL, NULL, CLIENT_UNKNOWN},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (client_kind_detect(rows[i].agent, rows[i].version) != rows[i].kind)
            fail_msg("row %zu", i);
}

static void test_an_unknown_client_gets_no_trust(void **state)
{
    static const uint32_t KINDS[] = {CLIENT_AUTO, CLIENT_UNKNOWN, CLIENT_KIND_COUNT, UINT32_MAX};
    (void)state;
    for (size_t i = 0; i < sizeof KINDS / sizeof KINDS[0]; i++) {
        assert_false(client_has(KINDS[i], UINT32_MAX));
        for (enum client_kind known = CLIENT_OP_NODE; known < CLIENT_KIND_COUNT; known++)
            assert_in_range(client_of(KINDS[i])->request_max_bytes, 1, client_of(known)->request_max_bytes);
    }
}

static void test_a_client_that_keeps_a_refused_block_has_a_caveat(void **state)
{
    (void)state;
    for (enum client_kind kind = CLIENT_OP_NODE; kind < CLIENT_KIND_COUNT; kind++) {
        const bool keeps = client_has(kind, QUIRK_GOSSIPS_REFUSED | QUIRK_REPEATS_REFUSED);
        assert_int_equal(keeps, !client_has(kind, QUIRK_DROPS_REFUSED));
        assert_int_equal(keeps, *client_of(kind)->caveat != '\0');
    }
}

static void test_errors(void **state)
{
    static const struct {
        const char *text;
        int code;
        enum client_error meaning;
    } rows[] = {
        {"sequencer already running", -32000, CLIENT_ERROR_RUNNING},
        {"Sequencer Already Started", -32603, CLIENT_ERROR_RUNNING},
        {"sequencer not running", -32000, CLIENT_ERROR_STOPPED},
        {"sequencer already stopped", -32000, CLIENT_ERROR_STOPPED},
        {"block hash does not match: head X, received Y", -32000, CLIENT_ERROR_OTHER_HEAD},
        {"no prestate, cannot determine if sequencer start is safe", -32000, CLIENT_ERROR_OTHER_HEAD},
        {"sequencer is not the leader, aborting", -32000, CLIENT_ERROR_NOT_LEADER},
        {"sequencer leader check failed: timeout", -32000, CLIENT_ERROR_NOT_LEADER},
        {"", -32002, CLIENT_ERROR_NOT_LEADER},
        {"cannot add duplicate payload", -32000, CLIENT_ERROR_KNOWN_BLOCK},
        {"payload has bad block hash: X", -32000, CLIENT_ERROR_BAD_HASH},
        {"Method not found", -32000, CLIENT_ERROR_NO_METHOD},
        {"the method does not exist/is not available", -32601, CLIENT_ERROR_NO_METHOD},
        {"Internal error", -32603, CLIENT_ERROR_GENERIC},
        {"out of order", -32000, CLIENT_ERROR_UNRECOGNIZED},
        {"", 0, CLIENT_ERROR_UNRECOGNIZED},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (client_read_error(rows[i].code, rows[i].text) != rows[i].meaning)
            fail_msg("%d '%s'", rows[i].code, rows[i].text);
}

static void test_urls_that_may_name_a_supernode(void **state)
{
    (void)state;
    assert_int_equal(client_supernode_url_length("http://node:8545/901"), strlen("http://node:8545/"));
    assert_int_equal(client_supernode_url_length("https://proxy/10/super/10/"), strlen("https://proxy/10/super/"));
    assert_int_equal(client_supernode_url_length("http://10"), 0);
    assert_int_equal(client_supernode_url_length("http://node:8545/"), 0);
    assert_int_equal(client_supernode_url_length("http://node/901/rpc"), 0);
    assert_int_equal(client_supernode_url_length("http://node/0ab1"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_flag),
        cmocka_unit_test(test_detection),
        cmocka_unit_test(test_an_unknown_client_gets_no_trust),
        cmocka_unit_test(test_a_client_that_keeps_a_refused_block_has_a_caveat),
        cmocka_unit_test(test_errors),
        cmocka_unit_test(test_urls_that_may_name_a_supernode),
    };
    return cmocka_run_group_tests_name("client kinds", tests, NULL, NULL);
}
