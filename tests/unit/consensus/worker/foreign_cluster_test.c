/* A real op-conductor-consensus process whose leader is played here, and sends what makes no sense: nothing of it gets
 * into the log, and the process goes on.
 */
#include "three_voters.h"

#include "consensus/entries/configuration.h"
#include "consensus/peers/frame.h"
#include "consensus/state/proposal.h"
#include "shared/worker/worker.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define WAIT_MS 10000
enum { TERM = 3, JUNK_BYTES = 400, VERSION_AT = 4 };

static struct frame_out out;

/* A leader's two connections, and where it listens. */
static struct {
    int log, control, listener;
    unsigned port;
    struct frame_challenge token;    /* as told there */
    struct frame_receiver *receiver; /* of control */
    struct frame_hello self, other;
} leader;

static void say(int fd)
{
    assert_int_equal(write(fd, out.header, FRAME_HEADER_BYTES), FRAME_HEADER_BYTES);
    assert_int_equal(write(fd, out.payload_len ? out.payload : out.header, out.payload_len), (ssize_t)out.payload_len);
}

/* The next frame of that kind on the control connection. */
static struct frame await(unsigned kind)
{
    struct frame f = {.kind = 0};
    for (unsigned i = 0; i < WAIT_MS && f.kind != kind; i++) {
        size_t room;
        uint8_t *to = frame_receiver_buffer(leader.receiver, &room);
        ssize_t n = recv(leader.control, to, room, MSG_DONTWAIT);
        assert_int_not_equal(n, 0);
        if (n > 0)
            assert_true(frame_receiver_advance(leader.receiver, (size_t)n, &f) >= 0);
        else
            cluster_run(&cluster, 1, NULL, NULL);
    }
    assert_int_equal(f.kind, kind);
    return f;
}

static int greet(enum frame_purpose purpose)
{
    struct sockaddr_in addr = {.sin_family = AF_INET,
                               .sin_port = htons((uint16_t)cluster.nodes[0].port),
                               .sin_addr = {.s_addr = htonl(INADDR_LOOPBACK)}};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&addr, sizeof addr), 0);
    leader.self.purpose = purpose;
    frame_put_hello(&out, &leader.self);
    say(fd);
    frame_put_proof(&out, &leader.token);
    say(fd);
    return fd;
}

static void connect_leader(void)
{
    leader.receiver = frame_receiver_new();
    leader.control = greet(PURPOSE_CONTROL);
    leader.other = await(FRAME_HELLO).hello;
    leader.log = greet(PURPOSE_LOG);
}

static void disconnect_leader(void)
{
    close(leader.log);
    close(leader.control);
    frame_receiver_free(leader.receiver);
}

static void open_listener(void)
{
    struct sockaddr_in addr = {.sin_family = AF_INET, .sin_addr = {.s_addr = htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof addr;
    leader.listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(leader.listener, (struct sockaddr *)&addr, sizeof addr), 0);
    assert_int_equal(getsockname(leader.listener, (struct sockaddr *)&addr, &len), 0);
    assert_int_equal(listen(leader.listener, 64), 0);
    leader.port = ntohs(addr.sin_port);
}

/* The process has its configuration now, and asks at the leader's address who that is. */
static void hear_token(void)
{
    int fd = accept(leader.listener, NULL, NULL);
    assert_true(fd >= 0);
    disconnect_leader();
    leader.control = fd;
    leader.receiver = frame_receiver_new();
    leader.token = await(FRAME_HELLO).hello.challenge;
    close(leader.control);
    frame_receiver_free(leader.receiver);
}

static void append(uint64_t prev, uint64_t commit, struct entry *e, int fd)
{
    struct wire_msg m = {.kind = WIRE_APPEND, .term = TERM, .version = 2};
    m.append.prev_log_index = prev;
    m.append.prev_log_term = prev ? TERM : 0;
    m.append.leader_commit = commit;
    m.append.entry = e;
    assert_int_equal(frame_put_msg(&out, &m), 0);
    say(fd);
    entry_unref(e);
}

/* Heartbeats, until its log ends there. */
static void wait_log_end(uint64_t index)
{
    uint64_t last = 0;
    for (unsigned i = 0; i < WAIT_MS / 10 && last != index; i++) {
        append(1, 1, NULL, leader.control);
        last = await(WIRE_APPEND_RESULT).msg.append_result.last_log_index;
        cluster_run(&cluster, 10, NULL, NULL);
    }
    assert_int_equal(last, index);
}

static struct entry *make_command(void)
{
    const struct proposal p = {.kind = PROPOSAL_ADOPT, .block = {.number = 5, .hash = {1}}, .proposer = 1};
    struct entry *e = proposal_entry_new(0);
    assert_non_null(e);
    proposal_entry_seal(e, &p);
    entry_set_term(e, TERM);
    return e;
}

static struct entry *make_junk(void)
{
    struct entry *e = entry_new(ENTRY_COMMAND, TERM, JUNK_BYTES);
    assert_non_null(e);
    memset(entry_payload(e), 'j', JUNK_BYTES);
    return e;
}

static struct membership make_members(void)
{
    struct membership m = {.index = 1, .count = 2};
    m.members[0] = (struct member){.id = leader.self.raft_id, .role = MEMBER_VOTER};
    m.members[1] = (struct member){.id = leader.other.raft_id, .role = MEMBER_VOTER};
    snprintf(m.members[0].address, MEMBER_ADDRESS_SIZE, "leader@127.0.0.1:%u", leader.port);
    snprintf(m.members[1].address, MEMBER_ADDRESS_SIZE, "%s@%s", cluster.nodes[0].name, cluster.nodes[0].addr);
    return m;
}

static void send_junk_snapshot(void)
{
    struct snapshot *s = snapshot_new();
    struct entry *part = make_junk();
    struct wire_msg m = {.kind = WIRE_INSTALL_SNAPSHOT, .term = TERM, .install = {.snapshot = s, .conf_index = 1}};
    struct frame_cursor at = {.part = 0};
    assert_non_null(s);
    s->index = 100;
    s->term = TERM;
    s->membership = make_members();
    assert_int_equal(snapshot_add_part(s, part), 0);
    assert_int_equal(frame_put_msg(&out, &m), 0);
    say(leader.log);
    frame_put_chunk(&out, s, &at);
    say(leader.log);
    cluster_run(&cluster, 50, NULL, NULL);
    entry_unref(part);
    snapshot_unref(s);
}

static void invalid_entries_of_a_leader_are_rejected(void **state)
{
    const struct block_id head = {.number = 5, .hash = {1}};
    (void)state;
    leader.self = (struct frame_hello){.election_timeout_ms = 300, .proposal_level = 1, .name = "leader"};
    leader.self.raft_id = identity_raft_id(leader.self.name, leader.self.storage_uuid);
    open_listener();
    connect_leader();

    struct membership m = make_members();
    struct entry *first = configuration_to_entry(&m, TERM);
    assert_non_null(first);
    append(0, 0, first, leader.log);
    hear_token();
    connect_leader();
    wait_log_end(1);

    struct entry *later = make_command();
    entry_payload(later)[VERSION_AT] = PROPOSAL_VERSION + 1;
    append(1, 1, make_junk(), leader.log);
    append(1, 1, later, leader.log);
    send_junk_snapshot();
    wait_log_end(1);
    /* Were anything else in its place, this one would change nothing. */
    append(1, 1, make_command(), leader.log);
    wait_log_end(2);
    append(2, 2, NULL, leader.control);
    cluster_wait_head(&cluster, 0, &head, WAIT_MS);

    /* The very next hello has that head, because another cluster decides by it whether it is superseded. */
    disconnect_leader();
    connect_leader();
    assert_int_equal(leader.other.formation.height, head.number + 1);

    disconnect_leader();
    close(leader.listener);
}

static bool leads_alone(struct cluster *c, void *ctx)
{
    (void)ctx;
    return c->nodes[0].leadership.leader_ready && c->nodes[0].leadership.fresh_bootstrap;
}

static void restart(void)
{
    assert_int_equal(node_wait_exit(&cluster, 0, 2 * WAIT_MS), WORKER_EXIT_TRY_LATER);
    node_start(&cluster, 0, true);
}

/* Anybody can say that he leads another cluster. A new one makes way for that, and comes back if it was not true. */
static void a_new_cluster_survives_a_non_member(void **state)
{
    (void)state;
    node_start(&cluster, 0, true);
    assert_true(cluster_run(&cluster, WAIT_MS, leads_alone, NULL));
    leader.self = (struct frame_hello){.proposal_level = 1, .cluster_id = {1}, .name = "stranger"};
    leader.self.raft_id = identity_raft_id(leader.self.name, leader.self.storage_uuid);
    int fd = greet(PURPOSE_CONTROL);
    append(0, 0, NULL, fd);
    restart();
    close(fd);
    assert_int_equal(node_page(&cluster, 0).server_count, 0);
    restart();
    assert_true(cluster_run(&cluster, WAIT_MS, leads_alone, NULL));
    node_kill(&cluster, 0);
    node_wipe(&cluster, 0);
    node_start(&cluster, 0, false);
}

int main(void)
{
    (void)signal(SIGPIPE, SIG_IGN);
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_new_cluster_survives_a_non_member),
                                       cmocka_unit_test(invalid_entries_of_a_leader_are_rejected)};
    return cmocka_run_group_tests(tests, open_cluster, close_cluster);
}
