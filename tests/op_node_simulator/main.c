/* op-node-sim: an op-node and its execution client in one process, for devnets and tests. */
#include "tests/op_node_simulator/sim.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "tests/listen.h"
#include "tests/op_node_simulator/derivation.h"
#include "tests/op_node_simulator/flashblocks.h"
#include "tests/op_node_simulator/gossip.h"
#include "tests/op_node_simulator/head.h"
#include "tests/op_node_simulator/sequencer.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#define EXIT_CONFIG 2
#define EXIT_QUIT 2
#define HELD_MAX 512
#define REWIND_HASHES_MAX 64
#define PAYLOAD_RETRY_MS 20

static struct http_request *held[HELD_MAX]; /* while hung or muted */
static size_t n_held;
static bool is_stopping;

/* ---- what the parts share ---- */

bool sim_is_moving(const struct sim *s)
{
    return !s->mis.value[SW_hang] && !s->mis.value[SW_freeze_head] && !s->mis.value[SW_el_hang] &&
           !derivation_is_resetting(s->derivation) && !derivation_is_stuck(s->derivation) && !head_is_choked(s->head);
}

uint64_t sim_l1_known_ms(const struct sim *s)
{
    return s->mis.value[SW_no_l1] != 0 ? s->l1_lost_ms : clock_wall_ms();
}

bool sim_finds_invalid(struct sim *s, const struct block_ref *ref)
{
    if (!ref->is_invalid || !s->mis.value[SW_refuse_invalid] || s->mis.value[SW_build_invalid])
        return false;
    LOG_WARN("Dropped an invalid block", LOG_HASH("hash", ref->hash), LOG_U("number", ref->number));
    journal_write(&s->journal, "refused", ref, NULL);
    return true;
}

int sim_add_block(struct sim *s, const struct block_ref *ref, const uint8_t *record, size_t len, const char *via)
{
    if (s->mis.value[SW_loop_waits])
        return CHAIN_KNOWN;
    if (!sim_finds_invalid(s, ref))
        return head_take(s->head, ref, record, len, via);
    head_take_invalid(s->head);
    return CHAIN_CONFLICT;
}

struct waiting {
    struct block_ref ref;
    const char *via;
    size_t len;
    uint8_t record[];
};

static void take_waiting(struct sim *s, void *data)
{
    struct waiting *w = data;
    sim_take_payload(s, &w->ref, w->record, w->len, w->via);
    free(w);
}

int sim_take_payload(struct sim *s, const struct block_ref *ref, const uint8_t *record, size_t len, const char *via)
{
    derivation_on_event(s->derivation);
    if (!s->mis.value[SW_el_hang] && !derivation_is_resetting(s->derivation))
        return sim_is_moving(s) ? sim_add_block(s, ref, record, len, via) : CHAIN_CONFLICT;
    struct waiting *w = malloc(sizeof *w + len);
    if (w == NULL)
        abort();
    w->ref = *ref;
    w->via = via;
    w->len = len;
    memcpy(w->record, record, len);
    sim_after(s, PAYLOAD_RETRY_MS, take_waiting, w);
    return CHAIN_KNOWN;
}

int sim_rewind(struct sim *s, uint64_t number, const char *event)
{
    char extra[REWIND_HASHES_MAX * (HASH_TEXT_BYTES + 2) + 64];
    size_t n = (size_t)snprintf(extra, sizeof extra, "\"abandoned\":[");
    uint64_t head = chain_head(s->chain)->number;
    if (head > number + REWIND_HASHES_MAX) { /* one event cannot name them all */
        int rc = sim_rewind(s, head - REWIND_HASHES_MAX, event);
        return rc != 0 ? rc : sim_rewind(s, number, event);
    }
    for (uint64_t i = number + 1; i <= head; i++) {
        char hash[HASH_TEXT_BYTES];
        hash_to_text(chain_by_number(s->chain, i)->hash, hash);
        n += (size_t)snprintf(extra + n, sizeof extra - n, "%s\"%s\"", i > number + 1 ? "," : "", hash);
    }
    snprintf(extra + n, sizeof extra - n, "]");
    head_align(s->head);
    int rc = number < head ? chain_rewind(s->chain, number) : 0;
    if (rc == 0)
        journal_write(&s->journal, event, chain_head(s->chain), extra);
    return rc;
}

struct later {
    uv_timer_t timer;
    struct sim *s;
    void (*fn)(struct sim *s, void *data);
    void *data;
};

static void free_later(uv_handle_t *handle)
{
    free(handle->data);
}

static void run_later(uv_timer_t *timer)
{
    struct later *l = timer->data;
    l->fn(l->s, l->data);
    uv_close((uv_handle_t *)timer, free_later);
}

void sim_after(struct sim *s, uint64_t delay_ms, void (*fn)(struct sim *s, void *data), void *data)
{
    struct later *l = calloc(1, sizeof *l);
    if (l == NULL)
        abort();
    l->s = s;
    l->fn = fn;
    l->data = data;
    l->timer.data = l;
    uv_timer_init(s->loop, &l->timer);
    uv_update_time(s->loop);
    uv_timer_start(&l->timer, run_later, delay_ms, 0);
    uv_unref((uv_handle_t *)&l->timer);
}

static void on_adopted(void *ctx, const struct block_ref *block, const char *via)
{
    struct sim *s = ctx;
    journal_write_text(&s->journal, "adopted", block, "via", via);
    LOG_INFO("Inserted new L2 unsafe block", LOG_HASH("hash", block->hash), LOG_U("number", block->number),
             LOG_S("via", via));
    flashblocks_stray(s->flashblocks);
    sequencer_wake(s->sequencer);
}

/* ---- HTTP ---- */

static bool is_held_back(const struct sim *s, struct http_request *req)
{
    size_t len;
    const char *body = http_request_body(req, &len);
    if (!s->mis.value[SW_hang] && !s->mis.value[SW_mute])
        return false;
    if (len > 0 && len < 4096 && memmem(body, len, "\"sim_", 5) != NULL)
        return false;
    /* A muted node still talks to its peers. */
    return s->mis.value[SW_hang] || strcmp(http_request_path(req), "/") == 0;
}

static void serve_l1(struct sim *s, void *data)
{
    rpc_serve(s, data, rpc_l1_methods);
}

static uint32_t request_max_ms(const struct sim *s)
{
    const uint32_t own_ms = s->cfg.like->request_max_ms, other_ms = (uint32_t)s->mis.value[SW_request_max_ms];
    return own_ms != 0 && other_ms != 0 ? other_ms : own_ms;
}

static void serve_node(struct sim *s, struct http_request *req)
{
    const char *path = http_request_path(req);
    size_t len;
    http_request_body(req, &len);
    if (strcmp(path, "/gossip") == 0)
        gossip_serve_block(s->gossip, req);
    else if (strcmp(path, "/blocks") == 0)
        gossip_serve_range(s->gossip, req);
    else if (strcmp(path, "/l1") == 0 && s->mis.value[SW_l1_delay_ms] > 0)
        sim_after(s, (uint64_t)s->mis.value[SW_l1_delay_ms], serve_l1, req);
    else if (strcmp(path, "/l1") == 0)
        serve_l1(s, req);
    else if (len > s->cfg.like->request_max_bytes)
        http_respond_text(req, 413, "content length too large\n");
    else
        rpc_serve_within(s, req, rpc_node_methods, request_max_ms(s));
}

static void serve_node_later(struct sim *s, void *data)
{
    serve_node(s, data);
}

static void hold(struct http_request *req)
{
    if (n_held < HELD_MAX)
        held[n_held++] = req;
    else
        http_respond_abort(req);
}

static void on_node_request(void *ctx, struct http_request *req)
{
    struct sim *s = ctx;
    if (is_held_back(s, req)) {
        hold(req);
        return;
    }
    if (s->mis.value[SW_rpc_delay_ms] > 0 && strcmp(http_request_path(req), "/") == 0)
        sim_after(s, (uint64_t)s->mis.value[SW_rpc_delay_ms], serve_node_later, req);
    else
        serve_node(s, req);
    if (s->mis.value[SW_hang] || s->mis.value[SW_mute] || s->mis.value[SW_el_hang])
        return;
    for (size_t i = 0; i < n_held; i++) /* it woke up: these clients have long given up */
        http_respond_abort(held[i]);
    n_held = 0;
}

static void serve_el_later(struct sim *s, void *data)
{
    rpc_serve(s, data, rpc_el_methods);
}

static void on_el_request(void *ctx, struct http_request *req)
{
    struct sim *s = ctx;
    bool has_leader_status = s->mis.value[SW_leader_boost_status] != 0 && sequencer_is_active(s->sequencer);
    if (s->mis.value[SW_el_hang] || is_held_back(s, req))
        hold(req);
    else if (strcmp(http_request_path(req), "/healthz") == 0)
        http_respond(req, (int)s->mis.value[has_leader_status ? SW_leader_boost_status : SW_boost_status], "text/plain",
                     "", 0);
    else if (strcmp(http_request_path(req), "/engine") == 0)
        rpc_engine_serve(s, req);
    else if (s->mis.value[SW_el_delay_ms] > 0)
        sim_after(s, (uint64_t)s->mis.value[SW_el_delay_ms], serve_el_later, req);
    else
        rpc_serve(s, req, rpc_el_methods);
}

static int listen_on(struct sim *s, const char *what, uint16_t port, http_handler_fn handler,
                     struct http_server **ret_server, uint16_t *ret_port)
{
    struct http_server_options options;
    http_server_options_init(&options);
    options.handler = handler;
    options.ctx = s;
    int fd = listen_on_ipv4(s->cfg.rpc_addr, port, ret_port);
    *ret_server = fd < 0 ? NULL : http_server_new(s->loop, &options);
    int rc = fd < 0 ? fd : *ret_server ? http_server_add_listener(*ret_server, fd, NULL) : -ENOMEM;
    if (rc != 0)
        fprintf(stderr, "op-node-sim: cannot listen on %s:%u for %s: %s\n", s->cfg.rpc_addr, port, what, err_text(rc));
    return rc;
}

static int write_port_file(const struct sim *s)
{
    char temporary[PATH_MAX];
    if (s->cfg.port_file == NULL)
        return 0;
    snprintf(temporary, sizeof temporary, "%s.new", s->cfg.port_file);
    FILE *f = fopen(temporary, "we");
    if (f == NULL)
        return -errno;
    fprintf(f, "{\"rpc\":%u,\"el\":%u,\"pid\":%d}\n", s->rpc_port, s->el_port, (int)getpid());
    if (fclose(f) != 0 || rename(temporary, s->cfg.port_file) != 0)
        return -errno;
    return 0;
}

/* ---- life ---- */

void sim_stop(struct sim *s)
{
    uv_stop(s->loop);
}

static void stop_later(struct sim *s, void *data)
{
    (void)data;
    sim_stop(s);
}

static void on_signal(uv_signal_t *handle, int number)
{
    struct sim *s = handle->data;
    if (number == SIGQUIT && s->mis.value[SW_ignore_sigterm] < 2) { /* what the Go runtime does */
        fprintf(stderr, "SIGQUIT: quit\n\ngoroutine 1 [running]:\nmain.main()\n");
        _exit(EXIT_QUIT);
    }
    if (s->mis.value[SW_ignore_sigterm] || s->mis.value[SW_hang]) {
        LOG_WARN("Ignoring a signal", LOG_I("signal", number));
        return;
    }
    if (is_stopping)
        return;
    is_stopping = true;
    LOG_INFO("Shutting down", LOG_I("signal", number));
    sim_after(s, (uint64_t)s->mis.value[SW_stop_delay_ms], stop_later, NULL);
}

static int open_files(struct sim *s)
{
    char path[PATH_MAX];
    struct block genesis = {0};
    int rc = mkdir(s->cfg.data_dir, 0755) == 0 || errno == EEXIST ? 0 : -errno;
    if (rc != 0) {
        fprintf(stderr, "op-node-sim: cannot create the data directory %s: %s\n", s->cfg.data_dir, err_text(rc));
        return rc;
    }
    snprintf(path, sizeof path, "%s/journal.jsonl", s->cfg.data_dir);
    const char *journal_path = s->cfg.journal_path != NULL ? s->cfg.journal_path : path;
    rc = journal_open(&s->journal, journal_path, s->cfg.name);
    if (rc != 0) {
        fprintf(stderr, "op-node-sim: cannot open the journal %s: %s\n", journal_path, err_text(rc));
        return rc;
    }
    snprintf(path, sizeof path, "%s/l1", s->cfg.data_dir);
    rc = l1_open(&s->l1, path, s->cfg.l1_block_time_ms);
    if (rc != 0) {
        fprintf(stderr, "op-node-sim: cannot open %s: %s\n", path, err_text(rc));
        return rc;
    }
    s->batches_fd = s->cfg.batches_path != NULL ? open(s->cfg.batches_path, O_RDONLY | O_CLOEXEC) : -1;
    if (s->cfg.batches_path != NULL && s->batches_fd < 0) {
        rc = -errno;
        fprintf(stderr, "op-node-sim: cannot open %s: %s\n", s->cfg.batches_path, err_text(rc));
        return rc;
    }
    uint64_t slot_ms = s->cfg.genesis_time * 1000;
    /* The genesis depends neither on the time of this start nor on the reorgs before it. */
    const struct l1 first_l1 = {.block_time_ms = s->cfg.l1_block_time_ms, .fd = -1};
    struct block_plan plan = {.fork = s->cfg.fork, .l1 = l1_next_origin(&first_l1, NULL, slot_ms, 0, slot_ms)};
    rc = block_build(NULL, slot_ms, &plan, &s->seed, &genesis);
    s->genesis = genesis.ref;
    snprintf(path, sizeof path, "%s/blocks", s->cfg.data_dir);
    if (rc == 0)
        rc = chain_open(path, &genesis, on_adopted, s, &s->chain);
    free(genesis.record);
    if (rc != 0)
        fprintf(stderr, "op-node-sim: cannot open the blocks in %s: %s\n", path, err_text(rc));
    return rc;
}

static int read_jwt_secret(struct sim *s)
{
    char error[PATH_MAX + 256];
    const char *path = s->cfg.jwt_secret_path;
    int rc = path != NULL ? jwt_secret_read(path, s->jwt_secret, error, sizeof error) : 0;
    if (rc != 0)
        fprintf(stderr, "op-node-sim: --l2.jwt-secret: %s\n", error);
    return rc;
}

static void begin(struct sim *s)
{
    char extra[256];
    snprintf(extra, sizeof extra, "\"block_time_ms\":%u,\"payload_bytes\":%u,\"pid\":%d", s->cfg.block_time_ms,
             s->cfg.payload_bytes, (int)getpid());
    journal_write(&s->journal, "start", chain_head(s->chain), extra);
    uint64_t head = chain_head(s->chain)->number, oldest = chain_oldest(s->chain)->number;
    if (s->cfg.lose_blocks > 0)
        sim_rewind(s, head - oldest < s->cfg.lose_blocks ? oldest : head - s->cfg.lose_blocks, "lost");
    derivation_start(s->derivation);
    printf("op-node-sim: rpc http://127.0.0.1:%u execution http://127.0.0.1:%u head %" PRIu64 "\n", s->rpc_port,
           s->el_port, chain_head(s->chain)->number);
    fflush(stdout);
    if (!s->cfg.sequencer_stopped)
        sequencer_start(s->sequencer);
}

#define ANSWER_MAX_BYTES (UINT64_C(64) << 20)

static int run(struct sim *s)
{
    uv_signal_t signals[3];
    static const int NUMBERS[3] = {SIGTERM, SIGINT, SIGQUIT};
    s->head = head_new(s);
    int rc = open_files(s);
    if (rc == 0)
        rc = read_jwt_secret(s);
    if (rc == 0)
        rc = listen_on(s, "op-node", s->cfg.rpc_port, on_node_request, &s->node_server, &s->rpc_port);
    if (rc == 0)
        rc = listen_on(s, "the execution client", s->cfg.el_port, on_el_request, &s->el_server, &s->el_port);
    if (rc == 0 && (rc = flashblocks_open(s)) != 0)
        fprintf(stderr, "op-node-sim: cannot publish flashblocks on port %u: %s\n", s->cfg.flashblocks_port,
                err_text(rc));
    if (rc == 0 && (rc = write_port_file(s)) != 0)
        fprintf(stderr, "op-node-sim: cannot write %s: %s\n", s->cfg.port_file, err_text(rc));
    if (rc != 0)
        return EXIT_CONFIG;
    const struct outbound_options client_options = {.reply_max_bytes = ANSWER_MAX_BYTES, .connect_timeout_ms = 2000};
    s->conductor_client = outbound_new(s->loop, &client_options);
    s->peer_client = outbound_new(s->loop, &client_options);
    if (s->conductor_client == NULL || s->peer_client == NULL)
        abort();
    s->derivation = derivation_new(s);
    s->sequencer = sequencer_new(s);
    s->gossip = gossip_new(s);
    for (int i = 0; i < 3; i++) {
        signals[i].data = s;
        uv_signal_init(s->loop, &signals[i]);
        uv_signal_start(&signals[i], on_signal, NUMBERS[i]);
        uv_unref((uv_handle_t *)&signals[i]);
    }
    begin(s);
    if (misbehave_apply_flags(s) != 0)
        return EXIT_CONFIG;
    uv_run(s->loop, UV_RUN_DEFAULT);
    journal_write(&s->journal, "stop", chain_head(s->chain), NULL);
    return 0;
}

int main(int argc, char **argv)
{
    static struct sim s;
    int rc = config_parse(&s.cfg, argc, argv);
    if (rc != 0)
        return rc > 0 ? 0 : EXIT_CONFIG;
    log_init(&(struct log_options){.level = LOG_INFO, .format = LOG_FMT_LOGFMTMS});
    signal(SIGPIPE, SIG_IGN);
    s.loop = uv_default_loop();
    misbehave_init(&s.mis);
    s.mis.value[SW_follow] = s.cfg.like->follows;
    if (getrandom(&s.seed, sizeof s.seed, 0) != sizeof s.seed)
        s.seed = clock_mono_ns();
    rc = run(&s);
    /* Like a client that is stopped: what is on disk counts, the rest goes with the process. */
    fflush(NULL);
    _exit(rc);
}
