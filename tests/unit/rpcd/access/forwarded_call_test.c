/* Tests the permissions of a forwarded call, the rotation of JWT secrets, and the description of the caller. */
#include "rpcd/access/credentials.h"
#include "rpcd/access/forwarded_call.h"
#include "shared/base/err.h"
#include "tests/unit/shared/testing.h"

#include <stdio.h>
#include <string.h>

#define NOW_MS UINT64_C(1800000000000)
#define CALL "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"conductor_pause\"}"

static const struct forwarded_call PAUSE = {
    "b", ACCESS_ALL, "a \"b\"", "pause --all", NOW_MS, 7, {CALL, sizeof CALL - 1}, false};
static uint8_t data[CALL_REQUEST_MAX_BYTES];

/* Each letter is a secret. */
static void set_secrets(struct credentials *c, const char *letters)
{
    struct config_rpcd config = {.jwt_secret_count = (uint32_t)strlen(letters)};
    for (size_t i = 0; i < config.jwt_secret_count; i++)
        config.jwt_secrets[i][0] = (uint8_t)letters[i];
    memset(config.node_token, 'e', RPC_TOKEN_SIZE - 1);
    credentials_init(c, &config);
}

static struct call_keys keys_of(const char *letters)
{
    struct credentials c = {0};
    set_secrets(&c, letters);
    return c.keys;
}

static size_t write_pause(const struct call_keys *keys)
{
    const int len = forwarded_call_encode(&PAUSE, keys, data);
    assert_true(len > 0);
    return (size_t)len;
}

static struct caller show(const struct credentials *c, char letter, bool is_jwt, uint64_t age_s,
                          const char **ret_problem)
{
    const uint8_t secret[JWT_SECRET_BYTES] = {(uint8_t)letter};
    char token[JWT_SIZE], header[JWT_SIZE + 8];
    if (is_jwt)
        jwt_make(secret, NOW_MS / 1000 - age_s, token);
    else
        token_make(secret, &token_kinds[TOKEN_KIND_COUNT - 1], token);
    snprintf(header, sizeof header, "Bearer %s", token);
    return credentials_check(c, header, NOW_MS / 1000, ret_problem);
}

static void a_member_with_secrets_requires_a_matching_signature(void **state)
{
    static const struct {
        const char *from, *to, *problem;
    } rows[] = {{"", "", NULL},
                {"x", "", NULL},
                {"x", "x", NULL},
                {"x", "yx", NULL},
                {"yx", "x", NULL},
                {"xy", "zy", NULL},
                {"", "x", "needs a token"},
                {"y", "x", "does not have the secret"},
                {"wx", "yz", "does not have the secret"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct call_keys from = keys_of(rows[i].from), to = keys_of(rows[i].to);
        struct forwarded_call got;
        const char *problem = forwarded_call_decode(data, write_pause(&from), &to, "b", NOW_MS, &got);
        if (rows[i].problem != NULL) {
            assert_true(problem != NULL && strstr(problem, rows[i].problem) != NULL);
            continue;
        }
        assert_null(problem);
        assert_string_equal(got.who, PAUSE.who);
        assert_string_equal(got.command, PAUSE.command);
        assert_true(got.access == ACCESS_ALL && got.nonce == 7 && json_span_is(got.call, CALL));
    }
}

static void a_call_is_for_one_member_one_minute_and_one_time(void **state)
{
    static struct forwarded_history history;
    const struct call_keys keys = keys_of("x"), none = keys_of("");
    const size_t len = write_pause(&keys);
    struct forwarded_call got;
    (void)state;
    assert_non_null(forwarded_call_decode(data, len, &keys, "c", NOW_MS, &got));
    assert_null(forwarded_call_decode(data, len, &keys, "b", NOW_MS + 60000, &got));
    assert_null(forwarded_call_decode(data, len, &keys, "b", NOW_MS - 60000, &got));
    assert_non_null(forwarded_call_decode(data, len, &keys, "b", NOW_MS + 60001, &got));
    assert_non_null(forwarded_call_decode(data, len, &keys, "b", NOW_MS - 60001, &got));
    assert_null(
        forwarded_call_decode(data, len, &none, "b", 0, &got)); /* without tokens, a wrong clock stops nothing */
    assert_true(forwarded_call_is_new(&history, data, len, &keys));
    data[JWT_MAC_BYTES] ^= 1; /* the unused signature */
    assert_false(forwarded_call_is_new(&history, data, len, &keys));
    data[len - 3] ^= 1;
    assert_true(forwarded_call_is_new(&history, data, len, &keys));
}

static void every_byte_is_signed(void **state)
{
    const struct call_keys keys = keys_of("x"), none = keys_of("");
    const size_t len = write_pause(&keys);
    struct forwarded_call got;
    (void)state;
    for (size_t i = 0; i < len; i++) {
        const bool is_unused = i >= JWT_MAC_BYTES && i < FORWARDED_CALL_SIGNATURES_BYTES;
        data[i] ^= 1;
        assert_int_equal(forwarded_call_decode(data, len, &keys, "b", NOW_MS, &got) == NULL, is_unused);
        data[i] ^= 1;
        assert_non_null(forwarded_call_decode(data, i, &none, "b", NOW_MS, &got));
    }
}

static void a_call_that_does_not_fit_is_not_cut(void **state)
{
    static char text[CALL_REQUEST_MAX_BYTES];
    const struct call_keys keys = keys_of("x");
    struct forwarded_call p = PAUSE;
    const size_t capacity = CALL_REQUEST_MAX_BYTES - 1 - (write_pause(&keys) - PAUSE.call.len);
    (void)state;
    memset(text, ' ', sizeof text);
    p.call = (struct json_span){text, capacity};
    assert_int_equal(forwarded_call_encode(&p, &keys, data), CALL_REQUEST_MAX_BYTES - 1);
    p.call.len++;
    assert_int_equal(forwarded_call_encode(&p, &keys, data), OC_ERANGE);
}

static void a_token_signs_with_its_own_secret_only(void **state)
{
    struct credentials c = {0};
    const char *problem;
    (void)state;
    set_secrets(&c, "xy");
    for (unsigned i = 0; i < 4; i++) {
        const struct call_keys want = keys_of(i % 2 == 0 ? "x" : "y");
        const struct caller caller = show(&c, i % 2 == 0 ? 'x' : 'y', i >= 2, 0, &problem);
        assert_true(caller.access == ACCESS_ALL && !caller.is_managed_node);
        assert_memory_equal(&caller.keys, &want, sizeof want);
        assert_int_equal(show(&c, 'z', i >= 2, 0, &problem).access, 0);
        assert_int_equal(show(&c, i % 2 == 0 ? 'x' : 'y', true, 61, &problem).access, 0);
        assert_non_null(strstr(problem, "60 s"));
    }
    char header[RPC_TOKEN_SIZE + 8];
    snprintf(header, sizeof header, "Bearer %s", c.node_token);
    const struct caller node = credentials_check(&c, header, 0, &problem);
    assert_true(node.access != 0 && node.is_managed_node && node.keys.count == 0);
}

static void new_secrets_replace_the_old_but_never_open_the_port(void **state)
{
    struct credentials c = {0};
    const char *problem;
    (void)state;
    set_secrets(&c, "xy");
    set_secrets(&c, "y");
    set_secrets(&c, "");
    assert_int_equal(credentials_check(&c, NULL, 0, &problem).access, 0);
    for (unsigned is_jwt = 0; is_jwt < 2; is_jwt++) {
        assert_int_equal(show(&c, 'x', is_jwt, 0, &problem).access, 0);
        assert_int_equal(show(&c, '\0', is_jwt, 0, &problem).access, 0); /* the empty place of the second secret */
        assert_int_equal(show(&c, 'y', is_jwt, 0, &problem).access, ACCESS_ALL);
    }
}

static void a_claimed_name_cannot_imitate_a_verified_one(void **state)
{
    static const struct {
        const char *claim, *want;
    } rows[] = {{NULL, "uid 7"},
                {"", "uid 7"},
                {"alice.b-1@x", "alice.b-1@x (uid 7)"},
                {"a (uid 0)\x1b\xff", "a__uid_0___ (uid 7)"},
                {"0123456789012345678901234567890123456789", "01234567890123456789012345678901 (uid 7)"}};
    char who[WHO_SIZE], too_long[WHO_SIZE] = "";
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        caller_describe(rows[i].claim, "uid 7", who);
        assert_string_equal(who, rows[i].want);
    }
    caller_describe_via("uid\n7", "a", who);
    assert_string_equal(who, "uid_7 via a");
    memset(too_long, 'x', sizeof too_long - 1);
    caller_describe_via(too_long, "a", who);
    assert_string_equal(who + WHO_SIZE - sizeof "x via a", "x via a");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_member_with_secrets_requires_a_matching_signature),
        cmocka_unit_test(a_call_is_for_one_member_one_minute_and_one_time),
        cmocka_unit_test(every_byte_is_signed),
        cmocka_unit_test(a_call_that_does_not_fit_is_not_cut),
        cmocka_unit_test(a_token_signs_with_its_own_secret_only),
        cmocka_unit_test(new_secrets_replace_the_old_but_never_open_the_port),
        cmocka_unit_test(a_claimed_name_cannot_imitate_a_verified_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
