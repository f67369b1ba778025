/* Who may do what: tokens, the Authorization header, and the names that a browser may use. */
#include "rpcd/access/credentials.h"
#include "rpcd/access/web_origins.h"
#include "shared/base/err.h"
#include "tests/unit/testing.h"

#include <stdio.h>
#include <string.h>

#define NOW_S UINT64_C(1800000000)

static const uint8_t secret[JWT_SECRET_BYTES] = "0123456789abcdef0123456789abcde", other[JWT_SECRET_BYTES] = "x";
static struct credentials keys;

static int make_keys(void **state)
{
    struct config_rpcd config = {.jwt_secret_count = 1};
    (void)state;
    memcpy(config.jwt_secrets[0], secret, sizeof secret);
    memset(config.node_token, 'e', RPC_TOKEN_SIZE - 1);
    credentials_init(&keys, &config);
    return 0;
}

/* Made with Python's hmac and base64. */
static void jwts_of_others_are_valid(void **state)
{
    static const char theirs[] = "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJpYXQiOjE4MDAwMDAwMDB9."
                                 "_2l_apM1BBruu4YJK0i3yfUBwp-Ok_Z2Q8YDDGulKJU";
    char ours[JWT_SIZE];
    (void)state;
    assert_null(jwt_check(secret, theirs, NOW_S));
    jwt_make(secret, NOW_S, ours);
    assert_string_equal(ours, theirs);
}

static void a_jwt_is_valid_for_a_minute(void **state)
{
    static const struct {
        int64_t age_s;
        bool is_valid;
    } rows[] = {{0, true}, {60, true}, {61, false}, {-60, true}, {-61, false}, {1000000, false}, {-1000000, false}};
    char jwt[JWT_SIZE];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        jwt_make(secret, (uint64_t)((int64_t)NOW_S - rows[i].age_s), jwt);
        if ((jwt_check(secret, jwt, NOW_S) == NULL) != rows[i].is_valid)
            fail_msg("a token that is %lld s old", (long long)rows[i].age_s);
        assert_non_null(jwt_check(other, jwt, NOW_S));
    }
}

/* Each byte counts: the claims, the signature, its length. */
static void a_changed_jwt_is_refused(void **state)
{
    char jwt[JWT_SIZE + 1];
    (void)state;
    jwt_make(secret, NOW_S, jwt);
    size_t len = strlen(jwt);
    for (size_t i = 0; i < len; i++) {
        jwt[i] = (char)(jwt[i] ^ 1);
        assert_non_null(jwt_check(secret, jwt, NOW_S));
        jwt[i] = (char)(jwt[i] ^ 1);
    }
    memcpy(jwt + len, "A", 2);
    assert_non_null(jwt_check(secret, jwt, NOW_S));
    jwt[len] = '\0';
    while (len > 0) {
        jwt[--len] = '\0';
        assert_non_null(jwt_check(secret, jwt, NOW_S));
    }
}

static void tokens_allow_what_their_kind_needs(void **state)
{
    char token[RPC_TOKEN_SIZE], header[128];
    const char *problem;
    (void)state;
    for (size_t i = 0; i < TOKEN_KIND_COUNT; i++) {
        token_make(secret, &token_kinds[i], token);
        snprintf(header, sizeof header, "bearer  %s", token);
        assert_int_equal(credentials_check(&keys, header, NOW_S, &problem).access, token_kinds[i].access);
        token_make(other, &token_kinds[i], token);
        snprintf(header, sizeof header, "Bearer %s", token);
        assert_int_equal(credentials_check(&keys, header, NOW_S, &problem).access, 0);
    }
    snprintf(header, sizeof header, "Bearer %s", keys.node_token);
    assert_int_equal(credentials_check(&keys, header, NOW_S, &problem).access, ACCESS_READ | ACCESS_NODE);
}

/* As Go's HTTP client sends http://op-node:eee…@host. */
static void the_password_of_a_url_is_a_token(void **state)
{
    static const char e63[] = "ZWVlZWVlZWVlZWVlZWVlZWVlZWVlZWVlZWVlZWVlZWVlZWVlZWVlZWVlZWVlZWVlZWVlZWVlZWVlZWVlZWVl";
    char header[256];
    const char *problem;
    (void)state;
    snprintf(header, sizeof header, "Basic b3Atbm9kZTpl%s", e63);
    assert_int_equal(credentials_check(&keys, header, NOW_S, &problem).access, ACCESS_READ | ACCESS_NODE);
    snprintf(header, sizeof header, "Basic b3Atbm9kZTpl%sZQ==", e63);
    assert_int_equal(credentials_check(&keys, header, NOW_S, &problem).access, 0);
}

static void bad_headers_say_what_to_do(void **state)
{
    static const char *const headers[] = {
        NULL,     "",          "Bearer",     "Bearer ",    "Bearer .", "Bearer a.b", "Bearer x",       "Basic",
        "Basic ", "Basic !!!", "Basic YTpi", "Basic YWI=", "Digest x", "Bearer ..",  "Bearer a.b.c.d", "Basic Og=="};
    const char *problem;
    (void)state;
    for (size_t i = 0; i < sizeof headers / sizeof headers[0]; i++) {
        assert_int_equal(credentials_check(&keys, headers[i], NOW_S, &problem).access, 0);
        assert_non_null(problem);
    }
    assert_non_null(strstr(problem, "conductorctl token"));
}

static void without_a_secret_all_may_do_all(void **state)
{
    const struct config_rpcd config = {0};
    struct credentials open = {0};
    const char *problem;
    (void)state;
    credentials_init(&open, &config);
    assert_int_equal(credentials_check(&open, NULL, NOW_S, &problem).access, ACCESS_ALL);
    assert_int_equal(credentials_check(&open, "Bearer wrong", NOW_S, &problem).access, ACCESS_ALL);
}

static void base64_of_all_lengths(void **state)
{
    static const struct {
        const char *text, *bytes;
    } rows[] = {{"", ""},
                {"YQ==", "a"},
                {"YQ", "a"},
                {"YWI=", "ab"},
                {"YWJj", "abc"},
                {"YWJjZA==", "abcd"},
                {"Pz8_", "???"},
                {"Pz8/", "???"},
                {"fn5-", "~~~"},
                {"Y", NULL},
                {"YW J", NULL},
                {"Y=Jj", NULL},
                {"YWJj!", NULL},
                {"YW!j", NULL},
                {"    YWJj", NULL},
                {"YWJj\r\n\r\n", NULL},
                {"YQ==YQ==", NULL},
                {"YW\xc3\xa9", NULL},
                {"YWJjZGVmZ2hpamtsbW4", "abcdefghijklmn"}};
    char text[16];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        int len = base64_decode(rows[i].text, strlen(rows[i].text), text, sizeof text);
        if (rows[i].bytes == NULL ? len != OC_ESYNTAX : len < 0 || strcmp(text, rows[i].bytes) != 0)
            fail_msg("%s gave %d", rows[i].text, len);
    }
    assert_int_equal(base64_decode("YWJjZGVmZ2hpamtsbW5v", 20, text, sizeof text), OC_ESYNTAX);
}

static void only_hosts_safe_from_dns_rebinding_are_trusted(void **state)
{
    static const struct {
        const char *host;
        bool is_ours;
    } rows[] = {
        {"127.0.0.1:8545", true},
        {"10.1.2.3", true},
        {"[::1]:8545", true},
        {"localhost:8545", true},
        {"sequencer-1:8545", true},
        {"seq-1.example.com:8545", true},
        {"SEQ-1.Example.com", true},
        {"conductor.internal", true},
        {"evil.example:8545", false},
        {"127.0.0.1.evil.example", false},
        {"seq-1.example.com.evil.example", false},
        {"1.2.3.4.5", false},
        {"localhost.evil.example", false},
        {"internal", true},
        {"seq-1.example.co", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (web_host_is_trusted(rows[i].host, "seq-1.example.com", "conductor.internal:50050") != rows[i].is_ours)
            fail_msg("%s", rows[i].host);
    assert_false(web_host_is_trusted("evil.example", "", ""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(jwts_of_others_are_valid),
        cmocka_unit_test(a_jwt_is_valid_for_a_minute),
        cmocka_unit_test(a_changed_jwt_is_refused),
        cmocka_unit_test(tokens_allow_what_their_kind_needs),
        cmocka_unit_test(the_password_of_a_url_is_a_token),
        cmocka_unit_test(bad_headers_say_what_to_do),
        cmocka_unit_test(without_a_secret_all_may_do_all),
        cmocka_unit_test(base64_of_all_lengths),
        cmocka_unit_test(only_hosts_safe_from_dns_rebinding_are_trusted),
    };
    return cmocka_run_group_tests(tests, make_keys, NULL);
}
