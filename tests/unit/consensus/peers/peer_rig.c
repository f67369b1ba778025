/* See peer_rig.h. */
#include "peer_rig.h"

#include "../tls/make_certificate.h"

#include "shared/base/clock.h"
#include "shared/base/log.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

uv_loop_t loop;
uint64_t starts;
uint32_t side_features;
struct side a, b;

static int on_receive(void *ctx, uint64_t from, struct wire_msg *msg)
{
    struct side *s = ctx;
    wire_msg_clear(&s->last);
    s->received[msg->kind]++;
    s->from = from;
    s->last = *msg;
    return 0;
}

static void on_connected(void *ctx, uint64_t id)
{
    (void)id;
    ((struct side *)ctx)->connected++;
}

static void on_gone(void *ctx, uint64_t id)
{
    (void)id;
    ((struct side *)ctx)->gone++;
}

static void on_added_elsewhere(void *ctx)
{
    ((struct side *)ctx)->added_elsewhere++;
}

static void on_progress(void *ctx, uint64_t id)
{
    (void)id;
    ((struct side *)ctx)->progress++;
}

static void on_block_requested(void *ctx, uint64_t from, const struct block_id *block)
{
    struct side *s = ctx;
    s->block_requests++;
    s->from = from;
    s->block = *block;
}

static void on_run_requested(void *ctx, uint64_t from, const struct run_request *request)
{
    struct side *s = ctx;
    s->block_requests++;
    s->from = from;
    s->run = *request;
}

static int on_block(void *ctx, uint64_t from, uint64_t number, struct entry *e)
{
    struct side *s = ctx;
    s->blocks++;
    s->from = from;
    s->block.number = number;
    s->block_bytes = e != NULL ? entry_len(e) : 0;
    return 0;
}

static int on_call(void *ctx, uint64_t from, const struct frame_call *call)
{
    struct side *s = ctx;
    (void)call;
    s->calls++;
    s->from = from;
    return 0;
}

void side_open(struct side *s, const char *name, uint8_t storage, uint8_t cluster, uint16_t port)
{
    const struct peers_events events = {.ctx = s,
                                        .receive = on_receive,
                                        .connected = on_connected,
                                        .added_elsewhere = on_added_elsewhere,
                                        .gone = on_gone,
                                        .progress = on_progress,
                                        .block_requested = on_block_requested,
                                        .run_requested = on_run_requested,
                                        .block_received = on_block,
                                        .call = on_call};
    char text[64];
    memset(s, 0, sizeof *s);
    snprintf(s->self.name, sizeof s->self.name, "%s", name);
    s->self.storage_uuid[0] = storage;
    s->self.cluster_id[0] = s->self.cluster_id[CLUSTER_ID_BYTES - 1] = cluster;
    s->self.election_timeout_ms = 300;
    s->self.proposal_level = storage;
    snprintf(s->self.version, sizeof s->self.version, "v1.0.%u", storage);
    s->self.features = side_features;
    s->self.process_nonce = ++starts;
    s->self.raft_id = identity_raft_id(name, s->self.storage_uuid);
    s->peers = peers_new(&loop, &s->self, 0, &events);
    assert_non_null(s->peers);
    if (getenv("PEERS_TLS") != NULL) {
        static struct test_certificate ca, own;
        if (ca.cert[0] == '\0')
            make_certificate(&ca, "ca", 30, NULL);
        make_certificate(&own, name, 30, &ca);
        peers_set_certificates(s->peers, load_certificate(&own, name), false);
    }
    assert_int_equal(peers_listen(s->peers, "127.0.0.1", port, &port, text, sizeof text), 0);
    assert_int_equal(host_port_join("127.0.0.1", port, s->host_port, sizeof s->host_port), 0);
    peers_set_address(s->peers, s->host_port);
}

void side_close(struct side *s)
{
    peers_free(s->peers);
    s->peers = NULL;
    wire_msg_clear(&s->last);
}

uint16_t port_of(const struct side *s)
{
    return (uint16_t)strtoul(strrchr(s->host_port, ':') + 1, NULL, 10);
}

struct membership both(void)
{
    struct membership m = {.index = 5, .count = 2};
    m.members[0] = (struct member){.id = a.self.raft_id, .role = MEMBER_VOTER};
    m.members[1] = (struct member){.id = b.self.raft_id, .role = MEMBER_VOTER};
    identity_format_address(a.self.name, a.host_port, m.members[0].address, MEMBER_ADDRESS_SIZE);
    identity_format_address(b.self.name, b.host_port, m.members[1].address, MEMBER_ADDRESS_SIZE);
    return m;
}

static void run_loop_once(void)
{
    if (a.peers != NULL)
        peers_tick(a.peers, clock_mono_ms());
    if (b.peers != NULL)
        peers_tick(b.peers, clock_mono_ms());
    uv_run(&loop, UV_RUN_NOWAIT);
    usleep(200);
}

bool run_until(const unsigned *counter, unsigned wanted, unsigned timeout_ms)
{
    uint64_t end = clock_mono_ms() + timeout_ms;
    while (*counter < wanted && clock_mono_ms() < end)
        run_loop_once();
    return *counter >= wanted;
}

void run_for(unsigned ms)
{
    enum { TURNS_MIN = 20 }; /* enough to connect, shake hands and greet */
    const uint64_t end = clock_mono_ms() + ms;
    for (unsigned turns = 0; clock_mono_ms() < end || (turns < TURNS_MIN && turns < ms); turns++)
        run_loop_once();
}

int rig_setup(void **state)
{
    (void)state;
    const struct log_options options = {.level = LOG_CRIT, .format = LOG_FMT_LOGFMT};
    log_init(&options);
    assert_int_equal(uv_loop_init(&loop), 0);
    return 0;
}

int rig_teardown(void **state)
{
    (void)state;
    side_close(&a);
    side_close(&b);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    return 0;
}

void connect_both(void)
{
    side_open(&a, "seq-0", 1, 7, 0);
    side_open(&b, "seq-1", 2, 7, 0);
    struct membership m = both();
    peers_sync(a.peers, &m, false);
    peers_sync(b.peers, &m, false);
    assert_true(run_until(&a.connected, 1, WAIT_MS));
    assert_true(run_until(&b.connected, 1, WAIT_MS));
}
