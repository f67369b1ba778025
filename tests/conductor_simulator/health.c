/* healthd of one host: the real one on simulated HTTP. */
#include "healthd/healthd.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "tests/conductor_simulator/opnode_internal.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct outbound {
    struct host *host;
    struct outbound_call *list;
    outbound_lost_fn lost;
    void *lost_ctx;
    bool is_lost; /* its idle connection to op-node has ended */
};

struct outbound_call {
    struct outbound_call *next;
    struct outbound *http;
    uint64_t id;
    outbound_done_fn done;
    void *ctx;
    char *body;
    uint64_t arrive_ms, deadline_ms, reply_ms; /* reply_ms NEVER: not yet */
    uint64_t delayed_ms;                       /* 0: op-node answers at once */
    bool is_arrived;
    bool is_to_l1; /* only --l1.rpc has a URL here, and rollup-boost a path */
    long http_status;
    size_t reply_len;
    char *reply; /* NULL with a reply_ms: the connection broke */
};

struct health {
    struct config_healthd config;
    struct outbound http;
    struct healthd *healthd;
    uint64_t wake_ns;
};

/* ---- in place of shared/outbound ---- */

int outbound_start(struct outbound *p, const struct outbound_request *request, outbound_done_fn done, void *ctx,
                   struct outbound_call **ret)
{
    struct world *w = p->host->world;
    struct outbound_call *r = calloc(1, sizeof *r), **end = &p->list;
    if (r == NULL)
        abort();
    *r = (struct outbound_call){.http = p,
                                .id = ++p->host->call_count * HOSTS_MAX + p->host->index,
                                .is_to_l1 = request->url[0] != '\0' && request->body != NULL,
                                .http_status = 200,
                                .done = done,
                                .ctx = ctx,
                                .body = request->body,
                                .arrive_ms = w->now_ms + dice_below(&w->dice, 2),
                                .deadline_ms = w->now_ms + request->timeout_ms,
                                .reply_ms = NEVER};
    if (r->is_to_l1)
        r->arrive_ms += dice_below(&w->dice, 80);
    while (*end != NULL)
        end = &(*end)->next;
    *ret = *end = r;
    return 0;
}

static void request_free(struct outbound_call *r)
{
    free(r->body);
    free(r->reply);
    free(r);
}

static void unlink_request(struct outbound *p, struct outbound_call *r)
{
    struct outbound_call **at = &p->list;
    while (*at != r)
        at = &(*at)->next;
    *at = r->next;
}

void outbound_cancel(struct outbound_call *r)
{
    unlink_request(r->http, r);
    request_free(r);
}

/* The id of a request tells its host. NULL: it is answered, or given up. */
static struct outbound_call *find_request(const struct world *w, uint64_t id)
{
    const struct health *d = w->hosts[id % HOSTS_MAX].healthd;
    for (struct outbound_call *r = d != NULL ? d->http.list : NULL; r != NULL; r = r->next)
        if (r->id == id && r->reply_ms == NEVER)
            return r;
    return NULL;
}

bool health_waits_for(const struct world *w, uint64_t id)
{
    return find_request(w, id) != NULL;
}

void health_delay(struct world *w, uint64_t id, uint64_t until_ms)
{
    struct outbound_call *r = find_request(w, id);
    if (r != NULL)
        r->delayed_ms = until_ms;
}

void health_answer(struct world *w, uint64_t id, const char *json)
{
    static const char BEGIN[] = "{\"jsonrpc\":\"2.0\",\"id\":1,";
    struct outbound_call *r = find_request(w, id);
    if (r == NULL)
        return;
    r->reply_ms = later(w->now_ms, r->delayed_ms) + dice_below(&w->dice, r->is_to_l1 ? 80 : 2);
    r->http->host->due_ms = 0;
    if (json == NULL)
        return;
    r->reply = malloc(sizeof BEGIN + strlen(json) + 1);
    if (r->reply == NULL)
        abort();
    r->reply_len = (size_t)(stpcpy(stpcpy(stpcpy(r->reply, BEGIN), json), "}") - r->reply);
}

static void finish_request(struct outbound *p, struct outbound_call *r, bool is_late)
{
    struct outbound_reply reply = {.rc = -ECONNRESET, .text = "connection refused"};
    if (is_late)
        reply = (struct outbound_reply){.rc = -ETIMEDOUT, .text = "timeout"};
    else if (r->reply != NULL)
        reply = (struct outbound_reply){.status = (int)r->http_status, .body = r->reply, .body_len = r->reply_len};
    unlink_request(p, r);
    r->done(r->ctx, &reply);
    request_free(r);
}

static void ask_builder(struct outbound_call *r)
{
    r->http_status = builder_answer(r->http->host);
    health_answer(r->http->host->world, r->id, "");
}

/* Callbacks start and cancel requests, so the list is looked at anew after each. */
static bool step_request(struct outbound *p)
{
    uint64_t now = p->host->world->now_ms;
    for (struct outbound_call *r = p->list; r != NULL; r = r->next) {
        if (!r->is_arrived && r->arrive_ms <= now) {
            r->is_arrived = true;
            if (r->is_to_l1)
                endpoint_request(p->host, r->id, r->body);
            else if (r->body == NULL)
                ask_builder(r);
            else
                opnode_request(p->host->asks, r->id, r->body);
        }
        if (r->reply_ms > now && r->deadline_ms > now)
            continue;
        finish_request(p, r, r->reply_ms > now);
        return true;
    }
    return false;
}

void outbound_watch(struct outbound *h, outbound_lost_fn lost, void *ctx)
{
    h->lost = lost;
    h->lost_ctx = ctx;
}

void health_drop_connections(struct opnode *o)
{
    struct world *w = o->host->world;
    for (struct host *h = w->hosts; h < w->hosts + w->machine_count; h++) {
        if (h->healthd == NULL || h->asks != o)
            continue;
        for (struct outbound_call *r = h->healthd->http.list; r != NULL; r = r->next) {
            if (r->delayed_ms <= w->now_ms)
                continue;
            free(r->reply);
            r->reply = NULL;
            r->reply_ms = w->now_ms;
        }
        h->healthd->http.is_lost = true;
        h->healthd->wake_ns = h->due_ms = 0;
    }
}

/* ---- in place of loop.c ---- */

static void send_message(void *ctx, enum msg_type type, uint64_t request_id, const void *body)
{
    channel_send(ctx, HEALTH_TO_SUP, type, request_id, body, msg_spec_get(type)->body_bytes, -1);
}

static void publish(void *ctx, const struct page_health *page)
{
    ((struct host *)ctx)->trouble = page->last.client.fault;
}

void health_start(struct host *h)
{
    struct health *d = calloc(1, sizeof *d);
    const struct healthd_output output = {.ctx = h, .send = send_message, .publish = publish};
    if (d == NULL)
        abort();
    h->healthd = d;
    h->health = (struct process){.up = true, .up_at_ms = NEVER};
    d->http.host = h;
    d->config.node_managed = h->managed;
    d->config.is_witness = h->witness;
    d->config.is_replica = h->options.raft_replica;
    memcpy(d->config.l1_rpc, h->options.l1_rpc, sizeof d->config.l1_rpc);
    h->asks->told_count = 0;
    d->config.interval_ms = h->options.health_interval_ms;
    d->config.unsafe_interval_ms = h->options.unsafe_interval_ms;
    d->config.min_peer_count = h->options.min_peer_count;
    d->config.safe_enabled = h->options.safe_enabled;
    d->config.safe_interval_ms = h->options.safe_interval_ms;
    d->config.boost_enabled = h->options.boost_enabled;
    d->config.boost_timeout_ms = h->options.boost_timeout_ms;
    d->healthd = healthd_new(&d->http, &d->config, &output);
    if (d->healthd == NULL)
        abort();
    world_log(h->world, h, "healthd starts");
    supervisor_tell_worker(h, ROLE_HEALTHD, true);
}

void health_kill(struct host *h)
{
    struct health *d = h->healthd;
    if (!h->health.up)
        return;
    world_log(h->world, h, "healthd ends");
    truth_note_flaw(h, FLAW_WORKER);
    /* With its supervisor gone it stops the sequencer that it started, if it still gets to it. */
    if (!h->sup.up && healthd_may_be_active(d->healthd) && dice_chance(&h->world->dice, 70))
        opnode_stop_by_hand(h->asks);
    h->asks->is_stop_forgotten = !h->asks->active && opnode_is_committing(h->asks);
    h->health = (struct process){.up_at_ms = h->world->now_ms + 5 + dice_below(&h->world->dice, 50)};
    healthd_free(d->healthd);
    for (struct outbound_call *r; (r = d->http.list) != NULL; request_free(r))
        d->http.list = r->next;
    free(d);
    h->healthd = NULL;
    channel_clear(&h->channels[SUP_TO_HEALTH]);
    supervisor_tell_worker(h, ROLE_HEALTHD, false);
}

uint64_t health_due_ms(const struct host *h)
{
    uint64_t due_ms = earlier(channel_due_ms(&h->channels[SUP_TO_HEALTH]), ms_from_ns(h->healthd->wake_ns));
    for (const struct outbound_call *r = h->healthd->http.list; r != NULL; r = r->next)
        due_ms = earlier(due_ms, earlier(r->is_arrived ? r->reply_ms : r->arrive_ms, r->deadline_ms));
    return due_ms;
}

void health_step(struct host *h)
{
    struct health *d = h->healthd;
    struct letter *l;
    bool has_reorg_sign = false;
    while ((l = channel_take(h->world, &h->channels[SUP_TO_HEALTH])) != NULL) {
        if (l->type == MSG_NODE_CMD && l->fd >= 0)
            h->last_verb = ((const struct msg_node_cmd *)l->body)->verb;
        if (l->type == MSG_NODE_CMD && ((const struct msg_node_cmd *)l->body)->verb == NODE_CMD_TAKEOVER)
            h->takeover_ms = h->world->now_ms;
        healthd_handle_message(d->healthd, l->type, l->request_id, l->body, l->fd);
        letter_free(l);
        has_reorg_sign = true;
    }
    if (d->http.is_lost && d->http.lost != NULL)
        d->http.lost(d->http.lost_ctx);
    d->http.is_lost = false;
    while (step_request(&d->http))
        has_reorg_sign = true;
    if (has_reorg_sign || d->wake_ns <= h->world->now_ms * 1000000)
        d->wake_ns = healthd_tick(d->healthd, clock_mono_ns());
}
