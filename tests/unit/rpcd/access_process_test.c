/* A real op-conductor-rpcd with a secret: each method with each token, alone, in a batch, and on the ways that only
 * commits take. And what foreign web pages may do, with and without a secret. */
#include "fixture.h"
#include "http_helper.h"

#include "rpcd/rpc/method_table.h"
#include "shared/base/clock.h"
#include "tests/unit/testing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const uint8_t secret[JWT_SECRET_BYTES] = "the secret of this test is this";
static struct fixture f;

static int setup(void **state)
{
    (void)state;
    fixture_start_with_secret(&f, secret);
    return 0;
}

static int setup_open(void **state)
{
    (void)state;
    fixture_start(&f);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return fixture_stop(&f);
}

/* headers: whole lines. */
static struct http_answer ask(uint16_t port, const char *request, const char *headers, const void *body, size_t len)
{
    char head[1024];
    int n = snprintf(head, sizeof head, "%s HTTP/1.1\r\nHost: 127.0.0.1\r\n%sContent-Length: %zu\r\n\r\n", request,
                     headers, len);
    int fd = helper_connect(port);
    helper_send(fd, head, (size_t)n);
    helper_send(fd, body, len);
    struct http_answer a = helper_read(fd, 0);
    close(fd);
    return a;
}

static struct http_answer post(const char *credentials, const void *body, size_t len)
{
    char headers[512];
    snprintf(headers, sizeof headers, "Content-Type: application/json\r\n%s", credentials);
    return ask(f.rpc_port, "POST /", headers, body, len);
}

static void write_token(const struct token_kind *kind, char *ret, size_t size)
{
    char token[RPC_TOKEN_SIZE];
    token_make(secret, kind, token);
    snprintf(ret, size, "Authorization: Bearer %s\r\n", token);
}

static void write_jwt(const uint8_t *key, int64_t age_s, char *ret, size_t size)
{
    char jwt[JWT_SIZE];
    jwt_make(key, (uint64_t)((int64_t)(clock_wall_ms() / 1000) - age_s), jwt);
    snprintf(ret, size, "Authorization: Bearer %s\r\n", jwt);
}

static void write_call(enum method_id id, bool is_batch, char *ret, size_t size)
{
    static const char *const args[] = {['s'] = "\"a\"", ['b'] = "true", ['u'] = "1", ['e'] = "{}", ['j'] = "\"0x1\""};
    const struct method *m = method_get(id);
    char params[128] = "";
    for (const char *type = m->params; *type != '\0' && *type != '?'; type++)
        snprintf(params + strlen(params), sizeof params - strlen(params), "%s%s", type == m->params ? "" : ",",
                 args[(unsigned char)*type]);
    snprintf(ret, size, "%s{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"%s\",\"params\":[%s]}%s", is_batch ? "[" : "",
             m->name, params, is_batch ? "]" : "");
}

static void expect_nothing_changed(void)
{
    assert_int_equal(f.commits_seen, 0);
    assert_int_equal(f.last_admin.verb, 0);
    assert_int_equal(f.last_member.verb, 0);
}

static void unauthenticated_callers_may_do_nothing(void **state)
{
    static const uint8_t wrong[JWT_SECRET_BYTES] = "another secret";
    char credentials[5][512] = {"", "Authorization: Bearer 0123456789\r\n", "Authorization: Basic YTpi\r\n"}, body[512];
    (void)state;
    write_jwt(secret, 120, credentials[3], sizeof credentials[3]);
    write_jwt(wrong, 0, credentials[4], sizeof credentials[4]);
    for (int who = 0; who < 5; who++) {
        for (int i = 0; i < 2 * METHOD_COUNT; i++) {
            write_call((enum method_id)(i / 2), i % 2 == 1, body, sizeof body);
            struct http_answer a = post(credentials[who], body, strlen(body));
            if (a.status != 401 || strstr(a.head, "WWW-Authenticate: Basic") == NULL)
                fail_msg("%s with \"%s\": %d %s", body, credentials[who], a.status, a.body);
            helper_free(&a);
        }
    }
    expect_nothing_changed();
}

static void each_token_allows_its_methods(void **state)
{
    char credentials[512], body[512];
    (void)state;
    for (size_t k = 0; k < TOKEN_KIND_COUNT; k++) {
        write_token(&token_kinds[k], credentials, sizeof credentials);
        for (int i = 0; i < 2 * METHOD_COUNT; i++) {
            const struct method *m = method_get((enum method_id)(i / 2));
            bool may = (m->access & token_kinds[k].access) != 0;
            write_call(m->id, i % 2 == 1, body, sizeof body);
            struct http_answer a = post(credentials, body, strlen(body));
            if (a.status != 200 || (strstr(a.body, "needs another token") == NULL) != may)
                fail_msg("%s with the token %s: %d %s", body, token_kinds[k].name, a.status, a.body);
            helper_free(&a);
        }
        if (token_kinds[k].access != ACCESS_ALL)
            expect_nothing_changed();
    }
}

static void a_jwt_allows_everything(void **state)
{
    static const char body[] = "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"conductor_pause\"}";
    char credentials[512];
    (void)state;
    write_jwt(secret, 0, credentials, sizeof credentials);
    struct http_answer a = post(credentials, body, strlen(body));
    assert_string_equal(a.body, "{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":null}\n");
    helper_free(&a);
    assert_int_equal(f.last_admin.verb, ADMIN_PAUSE);
}

/* Large commits take a short cut, before their JSON is parsed. */
static void only_op_node_commits(void **state)
{
    char credentials[512];
    size_t len;
    (void)state;
    for (size_t k = 0; k < TOKEN_KIND_COUNT; k++) {
        bool may = (token_kinds[k].access & ACCESS_NODE) != 0;
        unsigned before = f.commits_seen;
        char *body = fixture_commit_body(k + 1, 5000, &len);
        write_token(&token_kinds[k], credentials, sizeof credentials);
        struct http_answer a = post(credentials, body, len);
        assert_int_equal(a.status, 200);
        assert_int_equal(strstr(a.body, "\"result\":null") != NULL, may);
        helper_free(&a);
        assert_int_equal(f.commits_seen, before + may);
        a = post("", body, len);
        assert_int_equal(a.status, 401);
        helper_free(&a);
        free(body);
        assert_int_equal(f.commits_seen, before + may);
    }
}

static void only_op_node_commits_in_binary(void **state)
{
    static const char type[] = "Content-Type: application/octet-stream\r\n";
    char headers[512];
    (void)state;
    struct http_answer a = ask(f.rpc_port, "POST /commit-unsafe-payload", type, "abcd", 4);
    assert_int_equal(a.status, 401);
    helper_free(&a);
    for (size_t k = 0; k < TOKEN_KIND_COUNT; k++) {
        memcpy(headers, type, sizeof type);
        write_token(&token_kinds[k], headers + sizeof type - 1, sizeof headers - sizeof type);
        a = ask(f.rpc_port, "POST /commit-unsafe-payload", headers, "abcd", 4);
        /* 500: it was read, and is no payload */
        assert_int_equal(a.status, (token_kinds[k].access & ACCESS_NODE) != 0 ? 500 : 403);
        helper_free(&a);
    }
}

static void some_paths_are_for_all(void **state)
{
    static const struct {
        const char *request, *accept;
        int status;
    } rows[] = {{"GET /healthz", "", 200},
                {"GET /", "", 401},
                {"GET /", "Accept: text/html\r\n", 401},
                {"GET /page.js", "", 401},
                {"GET /status.json", "", 401},
                {"GET /nothing", "", 401},
                {"OPTIONS /", "", 401}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct http_answer a = ask(f.rpc_port, rows[i].request, rows[i].accept, "", 0);
        if (a.status != rows[i].status)
            fail_msg("%s: %d", rows[i].request, a.status);
        helper_free(&a);
    }
    struct http_answer a = ask(f.metrics_port, "GET /metrics", "", "", 0);
    assert_non_null(strstr(a.body, "op_conductor_rpc_refused_total{reason=\"token\"} 6\n"));
    helper_free(&a);
}

/* A browser that has logged in sends the token with the requests of all pages. */
static void web_pages_change_nothing(void **state)
{
    static const char *const origins[] = {"http://evil.example", "http://127.0.0.1", "null"};
    char headers[512], jwt[256], body[512];
    size_t len;
    (void)state;
    write_jwt(secret, 0, jwt, sizeof jwt);
    char *commit = fixture_commit_body(1, 5000, &len);
    for (size_t o = 0; o < sizeof origins / sizeof origins[0]; o++) {
        snprintf(headers, sizeof headers, "Origin: %s\r\n%s", origins[o], jwt);
        for (int i = 0; i < 2 * METHOD_COUNT; i++) {
            write_call((enum method_id)(i / 2), i % 2 == 1, body, sizeof body);
            struct http_answer a = post(headers, body, strlen(body));
            if (a.status != 403 || strstr(a.head, "Access-Control") != NULL)
                fail_msg("%s from %s: %d %s", body, origins[o], a.status, a.head);
            helper_free(&a);
        }
        struct http_answer a = post(headers, commit, len);
        assert_int_equal(a.status, 403);
        helper_free(&a);
        snprintf(headers, sizeof headers, "Origin: %s\r\nContent-Type: application/octet-stream\r\n%s", origins[o],
                 jwt);
        a = ask(f.rpc_port, "POST /commit-unsafe-payload", headers, "abcd", 4);
        assert_int_equal(a.status, 403);
        helper_free(&a);
        snprintf(headers, sizeof headers, "Origin: %s\r\nAccess-Control-Request-Method: POST\r\n", origins[o]);
        a = ask(f.rpc_port, "OPTIONS /", headers, "", 0);
        assert_int_equal(a.status, 403);
        assert_null(strstr(a.head, "Access-Control"));
        helper_free(&a);
    }
    free(commit);
    expect_nothing_changed();
}

/* A foreign page whose name leads to this machine counts as ours for the browser, which then sends no Origin. */
static void foreign_names_do_not_show_the_page(void **state)
{
    static const struct {
        const char *request;
        int status;
    } rows[] = {
        {"GET / HTTP/1.1\r\nHost: evil.example:8545\r\nAccept: text/html\r\n\r\n", 403},
        {"GET /status.json HTTP/1.1\r\nHost: evil.example\r\n\r\n", 403},
        {"GET /status.json HTTP/1.1\r\nHost: sequencer-1:8545\r\n\r\n", 200},
        {"GET /status.json HTTP/1.1\r\nHost: 10.0.0.1\r\n\r\n", 200},
        {"GET /status.json HTTP/1.1\r\nHost: conductor.example:8545\r\n\r\n", 200},
        /* A load balancer, and op-node with a name from DNS. */
        {"GET / HTTP/1.1\r\nHost: seq.example:8545\r\n\r\n", 200},
        {"POST / HTTP/1.1\r\nHost: seq.example:8545\r\nContent-Type: application/json\r\nContent-Length: 53\r\n\r\n"
         "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"conductor_leader\" }",
         200}};
    (void)state;
    pthread_mutex_lock(&f.lock);
    snprintf(f.body_cons.self_addr, sizeof f.body_cons.self_addr, "conductor.example:50050");
    pthread_mutex_unlock(&f.lock);
    fixture_set_raft(&f, RAFT_ROLE_LEADER, true, "seq-0");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        int fd = helper_connect(f.rpc_port);
        helper_send_text(fd, rows[i].request);
        struct http_answer a = helper_read(fd, 0);
        if (a.status != rows[i].status)
            fail_msg("%s: %d %s", rows[i].request, a.status, a.body);
        helper_free(&a);
        close(fd);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(unauthenticated_callers_may_do_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(each_token_allows_its_methods, setup, teardown),
        cmocka_unit_test_setup_teardown(a_jwt_allows_everything, setup, teardown),
        cmocka_unit_test_setup_teardown(only_op_node_commits, setup, teardown),
        cmocka_unit_test_setup_teardown(only_op_node_commits_in_binary, setup, teardown),
        cmocka_unit_test_setup_teardown(some_paths_are_for_all, setup, teardown),
        cmocka_unit_test_setup_teardown(web_pages_change_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(web_pages_change_nothing, setup_open, teardown),
        cmocka_unit_test_setup_teardown(foreign_names_do_not_show_the_page, setup_open, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
