/* The HTTP server with TLS. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "http_fixture.h"
#include "shared/http/server_internal.h"
#include "shared/tls/web_context.h"
#include "tests/unit/consensus/tls/make_certificate.h"
#include "tests/unit/rpcd/http_helper.h"

#include <netinet/in.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define HELLO "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nhello"

static struct test_certificate ca, own;
static SSL_CTX *server_context;
static const uint8_t half_greeting[] = {TLS_FIRST_BYTE, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3};

static SSL_CTX *load(const char *cert, const char *key, char error[TLS_ERROR_SIZE])
{
    struct tls_validity valid;
    const struct tls_own_files files = {"--x", cert, key, strlen(cert), strlen(key), 2, 4096};
    return tls_web_context_new(&files, &valid, error);
}

static int setup_all(void **state)
{
    char error[TLS_ERROR_SIZE];
    make_certificate(&ca, "ca", 10, NULL);
    make_certificate(&own, "a", 10, &ca);
    *state = server_context = load(own.cert, own.key, error);
    return server_context != NULL ? 0 : -1;
}

static int teardown_all(void **state)
{
    (void)state;
    SSL_CTX_free(server_context);
    return 0;
}

static void hang_up(SSL *ssl)
{
    close(SSL_get_fd(ssl));
    SSL_free(ssl);
}

/* NULL if the handshake fails. */
static SSL *dial(int version)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    SSL_CTX_set_security_level(context, 0);
    assert_int_equal(SSL_CTX_set_max_proto_version(context, version), 1);
    SSL *ssl = SSL_new(context);
    SSL_CTX_free(context);
    assert_int_equal(SSL_set_fd(ssl, helper_connect(http_fixture.port)), 1);
    if (SSL_connect(ssl) == 1)
        return ssl;
    hang_up(ssl);
    return NULL;
}

static void send_text(SSL *ssl, const char *text)
{
    assert_int_equal(SSL_write(ssl, text, (int)strlen(text)), strlen(text));
}

/* Reads an answer with status 200 and a body of this length, which the caller frees. */
static char *read_body(SSL *ssl, size_t len)
{
    char head[512] = "", length[64], *body = calloc(1, len + 1);
    for (size_t n = 0; strstr(head, "\r\n\r\n") == NULL; n++)
        assert_true(n < sizeof head - 1 && SSL_read(ssl, head + n, 1) == 1);
    snprintf(length, sizeof length, "Content-Length: %zu\r\n", len);
    assert_non_null(strstr(head, "HTTP/1.1 200 "));
    assert_non_null(strstr(head, length));
    for (size_t done = 0, n; done < len; done += n)
        assert_int_equal(SSL_read_ex(ssl, body + done, len - done, &n), 1);
    return body;
}

static void expect_text(SSL *ssl, const char *text)
{
    char *body = read_body(ssl, strlen(text));
    assert_string_equal(body, text);
    free(body);
}

static void expect_big(SSL *ssl, size_t len)
{
    char *body = read_body(ssl, len);
    assert_int_equal(strspn(body, "b"), len);
    free(body);
}

static void expect_clean_end(SSL *ssl)
{
    char byte;
    assert_int_equal(SSL_get_error(ssl, SSL_read(ssl, &byte, 1)), SSL_ERROR_ZERO_RETURN);
    hang_up(ssl);
}

static void wait_failures(unsigned count)
{
    for (int i = 0; i < 500 && atomic_load(&http_fixture.tls_failures) < count; i++)
        usleep(10000);
    assert_int_equal(atomic_load(&http_fixture.tls_failures), count);
}

static void test_one_port_serves_both(void **state)
{
    (void)state;
    for (int version = TLS1_2_VERSION; version <= TLS1_3_VERSION; version++) {
        SSL *ssl = dial(version);
        assert_int_equal(SSL_version(ssl), version);
        for (int i = 0; i < 2; i++) {
            send_text(ssl, HELLO);
            expect_text(ssl, "hello");
        }
        hang_up(ssl);
    }
    struct http_answer plain = helper_post(http_fixture.port, "/echo", "text/plain", "\x16", 1);
    assert_string_equal(plain.body, "\x16");
    helper_free(&plain);
    assert_null(dial(TLS1_1_VERSION));
    wait_failures(1);
}

static void test_large_body(void **state)
{
    char head[128], *body = calloc(1, MAX_BODY + 1);
    SSL *ssl = dial(TLS1_3_VERSION);
    (void)state;
    for (size_t i = 0; i < MAX_BODY; i++)
        body[i] = (char)('a' + i % 23);
    snprintf(head, sizeof head, "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: %u\r\n\r\n", MAX_BODY);
    send_text(ssl, head);
    send_text(ssl, body);
    expect_text(ssl, body);
    free(body);
    hang_up(ssl);
}

/* The long answers do not fit into the budget together, and the last is still unencrypted at the close. */
static void test_pipelined_answers_keep_their_order(void **state)
{
    SSL *ssl = dial(TLS1_3_VERSION);
    (void)state;
    send_text(ssl, "GET /big?9000000 HTTP/1.1\r\nHost: a\r\n\r\n"
                   "GET /later HTTP/1.1\r\nHost: a\r\n\r\n"
                   "GET /big?70000 HTTP/1.1\r\nHost: a\r\n\r\n" HELLO
                   "GET /big?4000000 HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
    expect_big(ssl, 9000000);
    expect_text(ssl, "later");
    expect_big(ssl, 70000);
    expect_text(ssl, "hello");
    expect_big(ssl, 4000000);
    expect_clean_end(ssl);
}

static void test_client_that_sent_close_notify_gets_its_answer(void **state)
{
    SSL *ssl = dial(TLS1_3_VERSION);
    (void)state;
    send_text(ssl, "GET /later HTTP/1.1\r\nHost: a\r\n\r\n");
    assert_int_equal(SSL_shutdown(ssl), 0);
    expect_text(ssl, "later");
    expect_clean_end(ssl);
}

static void test_client_that_does_not_read_is_closed(void **state)
{
    SSL *ssl = dial(TLS1_3_VERSION);
    (void)state;
    send_text(ssl, "GET /big?10000000 HTTP/1.1\r\nHost: a\r\n\r\n");
    usleep(1500000);
    assert_in_range(helper_drain(SSL_get_fd(ssl)), 1000, 6000000);
    hang_up(ssl);
    /* What it had not read counts no more. */
    ssl = dial(TLS1_3_VERSION);
    send_text(ssl, "GET /big?10000000 HTTP/1.1\r\nHost: a\r\n\r\n");
    expect_big(ssl, 10000000);
    hang_up(ssl);
}

static void test_damaged_record_ends_the_connection(void **state)
{
    static const uint8_t record[5 + 32] = {0x17, 3, 3, 0, 32};
    char byte;
    SSL *ssl = dial(TLS1_3_VERSION);
    (void)state;
    helper_send(SSL_get_fd(ssl), record, sizeof record);
    assert_int_equal(SSL_get_error(ssl, SSL_read(ssl, &byte, 1)), SSL_ERROR_SSL);
    assert_int_equal(atomic_load(&http_fixture.handled), 0);
    hang_up(ssl);
}

static void test_handshakes_have_a_deadline(void **state)
{
    char byte;
    int fd = helper_connect(http_fixture.port);
    (void)state;
    helper_send(fd, half_greeting, sizeof half_greeting);
    assert_int_equal(recv(fd, &byte, 1, 0), 0);
    wait_failures(1);
    close(fd);
}

static void test_handshakes_have_a_cap(void **state)
{
    int fds[3];
    char byte;
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        fds[i] = helper_connect(http_fixture.port);
        helper_send(fds[i], half_greeting, sizeof half_greeting);
        usleep(20000);
    }
    SSL *ssl = dial(TLS1_3_VERSION);
    send_text(ssl, HELLO);
    expect_text(ssl, "hello");
    assert_int_equal(recv(fds[0], &byte, 1, MSG_DONTWAIT), 0); /* it has made room */
    assert_int_equal(recv(fds[2], &byte, 1, MSG_DONTWAIT), -1);
    wait_failures(1);
    for (size_t i = 0; i < 3; i++)
        close(fds[i]);
    hang_up(ssl);
}

static void test_a_flood_of_handshakes_evicts_its_own(void **state)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1)};
    int crowd[10], lone = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    char byte;
    (void)state;
    assert_int_equal(bind(lone, (struct sockaddr *)&address, sizeof address), 0);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(http_fixture.port);
    assert_int_equal(connect(lone, (struct sockaddr *)&address, sizeof address), 0);
    helper_send(lone, half_greeting, sizeof half_greeting);
    for (size_t i = 0; i < 10; i++) {
        usleep(20000);
        crowd[i] = helper_connect(http_fixture.port);
        helper_send(crowd[i], half_greeting, sizeof half_greeting);
    }
    wait_failures(8);
    assert_int_equal(recv(lone, &byte, 1, MSG_DONTWAIT), -1);
    for (size_t i = 0; i < 10; i++)
        close(crowd[i]);
    close(lone);
}

/* The teardown fails if something is left. */
static void test_close_during_handshakes(void **state)
{
    size_t len;
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    struct tls_stream *client = tls_stream_open(context, true);
    const uint8_t *greeting = tls_stream_output(client, &len);
    (void)state;
    assert_true(len > 0);
    for (int i = 0; i < 40; i++) {
        int fd = helper_connect(http_fixture.port);
        helper_send(fd, greeting, len);
        close(fd);
    }
    tls_stream_free(client);
    SSL_CTX_free(context);
}

static struct sockaddr_storage address(const char *text)
{
    struct sockaddr_storage addr = {0};
    assert_true(uv_ip4_addr(text, 1, (struct sockaddr_in *)&addr) == 0 ||
                uv_ip6_addr(text, 1, (struct sockaddr_in6 *)&addr) == 0);
    return addr;
}

static void test_who_is_on_this_machine(void **state)
{
    static const struct {
        const char *peer, *own;
        enum http_peer_location location;
    } cases[] = {
        {"127.0.0.1", "127.0.0.1", HTTP_PEER_LOOPBACK},
        {"127.9.9.9", "192.0.2.1", HTTP_PEER_LOCAL},
        {"192.0.2.1", "192.0.2.1", HTTP_PEER_LOCAL},
        {"192.0.2.2", "192.0.2.1", HTTP_PEER_REMOTE},
        {"192.0.2.127", "127.0.0.1", HTTP_PEER_REMOTE}, /* through a forwarded port */
        {"::1", "2001:db8::1", HTTP_PEER_LOCAL},
        {"::1", "::1", HTTP_PEER_LOOPBACK},
        {"::ffff:127.0.0.2", "::ffff:127.0.0.1", HTTP_PEER_LOOPBACK},
        {"::ffff:192.0.2.2", "::ffff:192.0.2.1", HTTP_PEER_REMOTE},
        {"2001:db8::1", "2001:db8::1", HTTP_PEER_LOCAL},
        {"2001:db8::7f00:1", "2001:db8::1", HTTP_PEER_REMOTE},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct sockaddr_storage peer = address(cases[i].peer), to = address(cases[i].own);
        if (http_peer_locate(&peer, &to) != cases[i].location)
            fail_msg("%s to %s", cases[i].peer, cases[i].own);
    }
}

static void expect_refused(const char *cert, const char *key, const char *why)
{
    char error[TLS_ERROR_SIZE] = "";
    assert_null(load(cert, key, error));
    if (strstr(error, why) == NULL)
        fail_msg("'%s' lacks '%s'", error, why);
}

static void test_unusable_files(void **state)
{
    char text[3 * TEST_PEM_SIZE] = "";
    (void)state;
    expect_refused("nothing", own.key, "--x.cert has no certificate");
    expect_refused(own.cert, own.cert, "--x.key has no private key");
    expect_refused(own.cert, ca.key, "does not belong");
    EVP_PKEY *other_kind = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
    BIO *out = BIO_new(BIO_s_mem());
    assert_int_equal(PEM_write_bio_PrivateKey(out, other_kind, NULL, NULL, 0, NULL, NULL), 1);
    assert_true(BIO_read(out, text, sizeof text - 1) > 0);
    BIO_free(out);
    EVP_PKEY_free(other_kind);
    expect_refused(own.cert, text, "does not belong");
    snprintf(text, sizeof text, "%s%s%s", own.cert, ca.cert, ca.cert);
    expect_refused(text, own.key, "too long");
}

#define SERVED(test) cmocka_unit_test_setup_teardown(test, http_fixture_setup, http_fixture_teardown)
#define HASTY(what, test) cmocka_unit_test_setup_teardown(test, http_fixture_setup_hasty_##what, http_fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SERVED(test_one_port_serves_both),
        SERVED(test_large_body),
        SERVED(test_pipelined_answers_keep_their_order),
        SERVED(test_client_that_sent_close_notify_gets_its_answer),
        HASTY(writes, test_client_that_does_not_read_is_closed),
        SERVED(test_damaged_record_ends_the_connection),
        HASTY(handshakes, test_handshakes_have_a_deadline),
        SERVED(test_handshakes_have_a_cap),
        SERVED(test_a_flood_of_handshakes_evicts_its_own),
        SERVED(test_close_during_handshakes),
        cmocka_unit_test(test_who_is_on_this_machine),
        cmocka_unit_test(test_unusable_files),
    };
    return cmocka_run_group_tests(tests, setup_all, teardown_all);
}
