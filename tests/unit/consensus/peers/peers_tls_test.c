/* TLS between two tables of peers: who gets a connection, and who does not. */
#include "../tls/make_certificate.h"
#include "peer_rig.h"

#include "consensus/tls/tls_stream.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <openssl/ssl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define NOT_CONNECTED_MS 700 /* several tries */

static struct test_certificate ca, other_ca;

static void use(struct side *s, const struct test_certificate *signer, const char *name, int days, bool allows_plain)
{
    struct test_certificate c;
    make_certificate(&c, name, days, signer);
    peers_set_certificates(s->peers, load_certificate(&c, name), allows_plain);
}

static void open_both(void)
{
    side_open(&a, "seq-0", 1, 7, 0);
    side_open(&b, "seq-1", 2, 7, 0);
}

static void introduce(void)
{
    struct membership m = both();
    peers_sync(a.peers, &m, false);
    peers_sync(b.peers, &m, false);
}

static void expect_connected(void)
{
    unsigned before_a = a.connected, before_b = b.connected;
    introduce();
    assert_true(run_until(&a.connected, before_a + 1, WAIT_MS));
    assert_true(run_until(&b.connected, before_b + 1, WAIT_MS));
}

static void expect_refused(void)
{
    introduce();
    run_for(NOT_CONNECTED_MS);
    assert_int_equal(a.connected + b.connected, 0);
}

static void test_same_authority(void **state)
{
    (void)state;
    open_both();
    use(&a, &ca, "seq-0", 30, false);
    use(&b, &ca, "seq-1", 30, false);
    expect_connected();
    assert_int_equal(peers_tls_refused_total(a.peers) + peers_tls_refused_total(b.peers), 0);
}

static void test_other_authority(void **state)
{
    (void)state;
    open_both();
    use(&a, &ca, "seq-0", 30, false);
    use(&b, &other_ca, "seq-1", 30, false);
    expect_refused();
    assert_true(peers_tls_refused_total(a.peers) > 0);
}

static void test_expired(void **state)
{
    (void)state;
    open_both();
    use(&a, &ca, "seq-0", 30, false);
    use(&b, &ca, "seq-1", -1, false);
    expect_refused();
    use(&b, &ca, "seq-1", 30, false); /* renewed */
    expect_connected();
}

/* b is certified as seq-2, and claims to be the member seq-1. */
static void test_certificate_of_another(void **state)
{
    (void)state;
    open_both();
    use(&a, &ca, "seq-0", 30, false);
    use(&b, &ca, "seq-2", 30, false);
    expect_refused();
    assert_true(peers_tls_refused_total(a.peers) > 0);
}

/* b is certified as seq-2 and says so, but claims the id of the member seq-1. */
static void test_id_of_another(void **state)
{
    (void)state;
    open_both();
    use(&a, &ca, "seq-0", 30, false);
    side_close(&b);
    side_open(&b, "seq-2", 2, 7, 0);
    use(&b, &ca, "seq-2", 30, false);
    struct membership m = both();
    identity_format_address("seq-1", b.host_port, m.members[1].address, MEMBER_ADDRESS_SIZE);
    peers_sync(a.peers, &m, false);
    peers_sync(b.peers, &m, false);
    run_for(NOT_CONNECTED_MS);
    assert_int_equal(a.connected + b.connected, 0);
}

static unsigned probe_answers;
static char probe_text[TEXT_SIZE];

static void on_probe(void *ctx, int rc, const struct frame_hello *hello, const char *text)
{
    (void)ctx, (void)rc, (void)hello;
    probe_answers++;
    snprintf(probe_text, sizeof probe_text, "%s", text);
}

static void use_names(struct side *s, const char *names)
{
    struct test_certificate c;
    make_certificate_with(&c, NULL, names, 30, &ca);
    peers_set_certificates(s->peers, load_certificate(&c, s->self.name), false);
}

/* b's certificate lists seq-2, too. That matters only from the moment when seq-2 is a member. */
static void test_certificate_of_two_members(void **state)
{
    (void)state;
    open_both();
    use_names(&a, "DNS:seq-0.ns.corp");
    use_names(&b, "DNS:seq-1.ns.corp,DNS:seq-2.ns.corp");
    expect_connected();
    struct membership m = both();
    m.members[m.count] = (struct member){.id = 99, .role = MEMBER_SPARE};
    identity_format_address("seq-2", b.host_port, m.members[m.count++].address, MEMBER_ADDRESS_SIZE);
    peers_sync(a.peers, &m, false);
    assert_false(peers_is_connected(a.peers, b.self.raft_id));
    assert_false(peers_is_dialed(a.peers));
    run_for(NOT_CONNECTED_MS);
    assert_false(peers_is_connected(a.peers, b.self.raft_id));
    assert_false(peers_is_dialed(a.peers));
}

/* The side that is dialed judges first. */
static void expect_a_to_refuse(const char *text)
{
    peer_probe_start(b.peers, a.host_port, WAIT_MS, on_probe, NULL);
    assert_true(run_until(&probe_answers, probe_answers + 1, WAIT_MS));
    assert_non_null(strstr(probe_text, text));
}

/* Before a cluster has formed. */
static void test_certificate_of_two_listed_servers(void **state)
{
    static const struct member_list listed = {.count = 1, .members = {{.name = "seq-2"}}};
    (void)state;
    open_both();
    peers_set_listed(a.peers, &listed);
    use_names(&a, "DNS:seq-0");
    use_names(&b, "DNS:seq-1,DNS:seq-2");
    expect_a_to_refuse("for both seq-1 and seq-2");
}

/* b has the name of a service, which all members have in their certificates. */
static void test_newcomer_that_would_shut_members_out(void **state)
{
    (void)state;
    side_open(&a, "seq-0", 1, 7, 0);
    side_open(&b, "service", 2, 7, 0);
    use_names(&a, "DNS:seq-0.ns.corp,DNS:service");
    use_names(&b, "DNS:service,DNS:service.ns.corp");
    expect_a_to_refuse("the certificate of a member is not for seq-0");
}

static void test_one_without_tls(void **state)
{
    (void)state;
    open_both();
    use(&a, &ca, "seq-0", 30, false);
    expect_refused();
    peer_probe_start(b.peers, a.host_port, WAIT_MS, on_probe, NULL);
    assert_true(run_until(&probe_answers, probe_answers + 1, WAIT_MS));
    assert_non_null(strstr(probe_text, "accepts only TLS"));
}

/* A running cluster changes over: first both ways are allowed on one side, then on both, then only TLS. */
static void test_plain_allowed(void **state)
{
    (void)state;
    open_both();
    use(&a, &ca, "seq-0", 30, true);
    expect_connected();
    side_close(&b);
    run_for(50);
    uint16_t port = port_of(&b);
    side_open(&b, "seq-1", 2, 7, port);
    use(&b, &ca, "seq-1", 30, false);
    expect_connected();
}

static bool are_connected(void)
{
    return peers_is_connected(a.peers, b.self.raft_id) && peers_is_connected(b.peers, a.self.raft_id);
}

static void trust(struct side *s, const struct test_certificate *signer, const char *name, const char *more)
{
    struct test_certificate c;
    make_certificate(&c, name, 30, signer);
    strncat(c.ca, more, sizeof c.ca - strlen(c.ca) - 1);
    peers_set_certificates(s->peers, load_certificate(&c, name), false);
    run_for(300);
    for (unsigned waited_ms = 0; !are_connected() && waited_ms < WAIT_MS; waited_ms += 10)
        run_for(10);
    assert_true(are_connected());
    assert_int_equal(peers_tls_refused_total(a.peers) + peers_tls_refused_total(b.peers), 0);
}

/* As docs/access.md changes a running cluster. Nobody counts as gone. */
static void test_new_authority(void **state)
{
    (void)state;
    open_both();
    use(&a, &ca, "seq-0", 30, false);
    use(&b, &ca, "seq-1", 30, false);
    expect_connected();
    trust(&a, &ca, "seq-0", other_ca.cert);
    trust(&b, &ca, "seq-1", other_ca.cert);
    trust(&a, &other_ca, "seq-0", ca.cert);
    trust(&b, &other_ca, "seq-1", ca.cert);
    trust(&a, &other_ca, "seq-0", "");
    trust(&b, &other_ca, "seq-1", "");
    assert_int_equal(a.gone + b.gone, 0);
}

static void test_authority_that_is_not_trusted_any_more(void **state)
{
    (void)state;
    open_both();
    use(&a, &ca, "seq-0", 30, false);
    use(&b, &ca, "seq-1", 30, false);
    expect_connected();
    use(&a, &other_ca, "seq-0", 30, false);
    assert_false(peers_is_connected(a.peers, b.self.raft_id));
    run_for(NOT_CONNECTED_MS);
    assert_false(peers_is_connected(a.peers, b.self.raft_id));
    assert_false(peers_is_dialed(a.peers));
}

static void connect_with_tls(void)
{
    open_both();
    use(&a, &ca, "seq-0", 30, false);
    use(&b, &ca, "seq-1", 30, false);
    expect_connected();
    for (unsigned waited_ms = 0; !are_connected() && waited_ms < WAIT_MS; waited_ms += 10)
        run_for(10);
}

/* Each side's renewal also ends the handshakes that the other's has begun. */
static void test_renewals_keep_the_members_connected(void **state)
{
    (void)state;
    connect_with_tls();
    for (unsigned turns = 0; turns < 10; turns++) {
        use(&a, &ca, "seq-0", 30, false);
        for (unsigned i = 0; i < turns; i++) {
            run_for(1);
            assert_true(are_connected());
        }
        const unsigned before = b.connected;
        use(&b, &ca, "seq-1", 30, false);
        assert_true(are_connected());
        assert_true(run_until(&b.connected, before + 1, WAIT_MS));
    }
    assert_int_equal(a.gone + b.gone, 0);
}

/* The operator must learn of it now, and not when the old connection happens to end. */
static void test_refused_renewal_ends_the_old_connection(void **state)
{
    (void)state;
    connect_with_tls();
    use(&a, &ca, "seq-0", -1, false);
    for (unsigned waited_ms = 0; peers_is_connected(a.peers, b.self.raft_id) && waited_ms < WAIT_MS; waited_ms += 10)
        run_for(10);
    assert_false(peers_is_connected(a.peers, b.self.raft_id));
}

static void test_member_exits_during_a_renewal(void **state)
{
    (void)state;
    connect_with_tls();
    use(&a, &ca, "seq-0", 30, false);
    side_close(&b);
    assert_true(run_until(&a.gone, 1, WAIT_MS));
}

static bool is_any_plain(void)
{
    return *peers_refusal(a.peers, b.self.raft_id) != '\0' || *peers_refusal(b.peers, a.self.raft_id) != '\0';
}

static void test_plaintext_ends_with_the_repair(void **state)
{
    (void)state;
    open_both();
    use(&a, &ca, "seq-0", 30, true);
    use(&b, &other_ca, "seq-1", 30, true);
    expect_connected();
    for (unsigned waited_ms = 0; !are_connected() && waited_ms < WAIT_MS; waited_ms += 10)
        run_for(10);
    assert_true(is_any_plain());
    const unsigned before = a.connected;
    use(&b, &ca, "seq-1", 30, true);
    for (unsigned waited_ms = 0; is_any_plain() && waited_ms < WAIT_MS; waited_ms++) {
        assert_true(are_connected());
        run_for(1);
    }
    assert_false(is_any_plain());
    assert_true(run_until(&a.connected, before + 1, WAIT_MS));
}

/* ---- non-members ---- */

static int call(const struct side *s)
{
    struct sockaddr_in addr = {.sin_family = AF_INET, .sin_port = htons(port_of(s))};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    addr.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    assert_int_equal(connect(fd, (const struct sockaddr *)&addr, sizeof addr), 0);
    return fd;
}

/* Whether the server has closed the connection. */
static bool is_closed(int fd)
{
    char bytes[512];
    ssize_t n;
    while ((n = recv(fd, bytes, sizeof bytes, MSG_DONTWAIT)) > 0)
        continue;
    return n == 0 || errno == ECONNRESET;
}

/* A greeting in TLS 1.2, and in 1.3 without a certificate, from OpenSSL. */
static void test_client_without_certificate(void **state)
{
    static const int versions[] = {TLS1_2_VERSION, TLS1_3_VERSION};
    (void)state;
    side_open(&a, "seq-0", 1, 7, 0);
    use(&a, &ca, "seq-0", 30, false);
    for (unsigned i = 0; i < 2; i++) {
        SSL_CTX *context = SSL_CTX_new(TLS_client_method());
        SSL_CTX_set_max_proto_version(context, versions[i]);
        SSL *ssl = SSL_new(context);
        int fd = call(&a);
        uint64_t refused = peers_tls_refused_total(a.peers);
        SSL_set_fd(ssl, fd);
        SSL_set_connect_state(ssl);
        assert_int_equal(fcntl(fd, F_SETFL, O_NONBLOCK), 0);
        for (unsigned j = 0; j < 50; j++) {
            (void)SSL_do_handshake(ssl);
            run_for(2);
        }
        assert_true(is_closed(fd));
        assert_int_equal(peers_tls_refused_total(a.peers), refused + 1);
        SSL_free(ssl);
        SSL_CTX_free(context);
        close(fd);
    }
}

/* A handshake that began before the change would go on with the old certificates. */
static void test_handshake_during_a_change(void **state)
{
    static const uint8_t half[] = {TLS_FIRST_BYTE, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3};
    (void)state;
    side_open(&a, "seq-0", 1, 7, 0);
    use(&a, &ca, "seq-0", 30, false);
    int fd = call(&a);
    assert_true(write(fd, half, sizeof half) > 0);
    run_for(50);
    assert_false(is_closed(fd));
    use(&a, &other_ca, "seq-0", 30, false);
    run_for(50);
    assert_true(is_closed(fd));
    close(fd);
}

/* Half a greeting is dropped after the time for greetings. Members still get in. */
static void test_half_handshakes(void **state)
{
    static const uint8_t half[] = {TLS_FIRST_BYTE, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3};
    int fds[200];
    (void)state;
    open_both();
    use(&a, &ca, "seq-0", 30, false);
    use(&b, &ca, "seq-1", 30, false);
    for (unsigned i = 0; i < 200; i++) {
        fds[i] = call(&a);
        assert_true(write(fds[i], half, sizeof half) > 0);
        if (i % 10 == 0)
            run_for(60);
    }
    expect_connected();
    run_for(2500);
    for (unsigned i = 0; i < 200; i++) {
        assert_true(is_closed(fds[i]));
        close(fds[i]);
    }
    assert_true(peers_is_connected(a.peers, b.self.raft_id));
}

static int setup(void **state)
{
    (void)state;
    make_certificate(&ca, "ca", 300, NULL);
    make_certificate(&other_ca, "other ca", 300, NULL);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_same_authority, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_other_authority, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_expired, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_certificate_of_another, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_id_of_another, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_certificate_of_two_members, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_certificate_of_two_listed_servers, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_newcomer_that_would_shut_members_out, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_one_without_tls, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_plain_allowed, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_new_authority, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_authority_that_is_not_trusted_any_more, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_renewals_keep_the_members_connected, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_refused_renewal_ends_the_old_connection, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_member_exits_during_a_renewal, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_plaintext_ends_with_the_repair, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_client_without_certificate, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_handshake_during_a_change, rig_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_half_handshakes, rig_setup, rig_teardown),
    };
    (void)signal(SIGPIPE, SIG_IGN); /* Every worker ignores it too. */
    return cmocka_run_group_tests(tests, setup, NULL);
}
