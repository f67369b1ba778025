/* The consensus worker of one host: the real one, with a simulated loop and channels. */
#include "consensus/entries/feature_level.h"
#include "consensus/formation/manual_bootstrap.h"
#include "consensus/rewind/adopt_head.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/ipc/ring.h"
#include "tests/conductor_simulator/world.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RESTART_MS 5

/* ---- in place of the channels ---- */

static struct host *host_of(const struct node *n)
{
    return (struct host *)(void *)n->channels;
}

static void channels_send(struct host *h, enum edge e, enum msg_type type, uint64_t request_id, const void *body,
                          int fd)
{
    channel_send(h, e, type, request_id, body, msg_spec_get(type)->body_bytes, fd);
}

static void send_supervisor(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    channels_send(host_of(ctx), CONS_TO_SUP, type, request_id, body, fd);
}

static void send_rpcd(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    struct host *h = host_of(ctx);
    const struct msg_commit_result *result = body;
    if (type == MSG_COMMIT_RESULT && result->rc == 0)
        for (unsigned i = 0; i < COMMITS_MAX; i++)
            if (h->commits[i].in_use && h->commits[i].state.is_sent && h->commits[i].request_id == request_id)
                check_acknowledged(h, h->commits[i].block, result->index);
    if (h->rpc.up)
        channels_send(h, CONS_TO_RPC, type, request_id, body, fd);
}

static void exit_worker(void *ctx, int code)
{
    struct host *h = host_of(ctx);
    if (!h->storage.is_set_aside)
        world_fail(h->world, "consensus ends with code %d", code);
}

void manual_bootstrap_discard_cluster(struct core *core)
{
    world_fail(host_of(core->io.ctx)->world, "a cluster makes way for another one");
}

/* ---- life ---- */

static int on_apply(void *ctx, uint64_t index, uint64_t term, struct entry *e)
{
    struct node *n = ctx;
    const struct driver_io io = node_driver_io(n);
    int rc = io.apply(ctx, index, term, e);
    check_applied(host_of(n), index, term, e);
    return rc;
}

static int on_restore(void *ctx, const struct snapshot *s)
{
    struct node *n = ctx;
    const struct driver_io io = node_driver_io(n);
    int rc = io.restore(ctx, s);
    if (rc == 0)
        check_restored(host_of(n), s);
    return rc;
}

static void on_changed(void *ctx)
{
    struct node *n = ctx;
    const struct driver_io io = node_driver_io(n);
    io.changed(ctx);
    if (n->core.driver != NULL)
        check_view(host_of(n));
}

static void start_driver(struct host *h)
{
    struct world *w = h->world;
    struct node *n = h->node;
    struct driver_recovered recovered;
    struct entry **entries;
    struct driver_io io = node_driver_io(n);
    struct driver_options options = {.self_id = n->core.raft_id,
                                     .election_timeout_ms = NODE_ET_MS,
                                     .snapshot_threshold = 10 + dice_below(&w->dice, 100),
                                     .snapshot_threshold_bytes = 1 << 20,
                                     .snapshot_interval_ms = 5000,
                                     .trailing_entries = dice_below(&w->dice, 30),
                                     .trailing_bytes = 1 << 16,
                                     .campaign_delay = CAMPAIGN_DELAY_LONG,
                                     .random_seed = dice_below(&w->dice, NEVER)};
    io.apply = on_apply;
    io.restore = on_restore;
    io.changed = on_changed;
    snprintf(options.self_address, sizeof options.self_address, "%s@%s", h->options.server_id, n->core.advertised);
    sim_disk_recover(&h->storage.disk, &recovered, &entries);
    if (recovered.snapshot == NULL && recovered.entry_count == 0) /* as storage_recover does */
        memset(h->storage.identity.cluster_id, 0, CLUSTER_ID_BYTES);
    n->core.startup_last_index = recovered.first_index + recovered.entry_count - 1;
    for (unsigned i = 0; i < recovered.entry_count; i++)
        n->core.has_logged_block |= entry_type(recovered.entries[i]) == ENTRY_COMMAND;
    int rc = driver_open(&options, &io, &n->core.driver);
    if (rc == 0)
        rc = driver_start(n->core.driver, w->now_ms, &recovered);
    free(entries);
    if (rc != 0)
        world_fail(w, "%s does not start: %d", h->options.server_id, rc);
}

static void wake(struct host *h)
{
    h->cons_wake_ms = h->due_ms = 0;
}

static void connect_all(struct host *h)
{
    struct world *w = h->world;
    for (unsigned i = 0; i < w->machine_count; i++)
        if (i != h->index && w->hosts[i].cons.up && world_is_connected(w, i, h->index))
            consensus_reconnect(h, &w->hosts[i]);
}

void node_form_cluster(struct node *n, const struct membership *m)
{
    struct host *h = host_of(n);
    if (h->storage.disk.log.last > 0)
        world_fail(h->world, "%s forms a cluster, and has a log", h->options.server_id);
    world_log(h->world, h, "forms a cluster");
    driver_close(n->core.driver);
    n->core.driver = NULL;
    storage_begin_log(h, m, h->world->cluster_count);
    world_cluster_of(h)->committed = *m;
    world_cluster_of(h)->committed.index = 1;
    start_driver(h);
    core_mark_dirty(&n->core);
    connect_all(h);
}

void consensus_start(struct host *h)
{
    struct world *w = h->world;
    struct node *n = calloc(1, sizeof *n);
    if (n == NULL)
        abort();
    node_wire(n, (struct core_io){.send_supervisor = send_supervisor, .send_rpcd = send_rpcd, .exit = exit_worker});
    h->node = n;
    h->cons = (struct process){.up = true, .up_at_ms = NEVER};
    h->last_applied = 0;
    h->cons_page = (struct page_writer){0};
    peers_start(h);
    wake(h);
    memcpy(n->core.config.common.server_id, h->options.server_id, sizeof n->core.config.common.server_id);
    n->core.config.election_timeout_ms = NODE_ET_MS;
    n->core.config.is_replica = h->options.raft_replica;
    n->core.config.listed = h->options.listed;
    n->core.config.auto_rejoin = h->options.auto_rejoin;
    n->core.config.replace_voter_after_ms = h->options.replace_voter_after_ms;
    snprintf(n->core.config.storage_dir, sizeof n->core.config.storage_dir, "%u", h->index + 1);
    n->core.raft_id = h->raft_id;
    n->core.storage = &h->storage;
    n->core.peers = &h->peers;
    n->channels = (struct channels *)(void *)h;
    n->worker.page = &h->cons_page;
    core_reset_head_time(&n->core, w->now_ms);
    snprintf(n->core.advertised, sizeof n->core.advertised, "host:%u", h->index + 1);
    n->core.state = state_new((unsigned)h->options.window_payloads, h->options.window_bytes);
    start_driver(h);
    n->is_started = true;
    core_mark_dirty(&n->core);
    formation_start(&n->core, &n->formation, w->now_ms);
    node_publish_changes(n);
    h->truth.consensus_start_ms = w->now_ms;
    world_log(w, h, "consensus starts");
    if (chain_id_is_known(block_index_chain_id(state_block_index(n->core.state))) &&
        !chain_id_is_known(&h->cons_page.body.chain))
        world_fail(w, "%s shows the head of its snapshot, but not which chain it is", h->options.server_id);
    connect_all(h);
    supervisor_tell_worker(h, ROLE_CONSENSUS, true);
}

void consensus_reconnect(struct host *a, struct host *b)
{
    if (a->node->core.driver == NULL || b->node->core.driver == NULL || !peers_may_talk(a, b))
        return;
    wake(a);
    wake(b);
    driver_set_peer_replica(a->node->core.driver, b->node->core.raft_id, b == a->world->replica_member.host);
    driver_set_peer_replica(b->node->core.driver, a->node->core.raft_id, a == a->world->replica_member.host);
    driver_peer_connected(a->node->core.driver, a->world->now_ms, b->node->core.raft_id);
    driver_peer_connected(b->node->core.driver, a->world->now_ms, a->node->core.raft_id);
}

void consensus_kill(struct host *h, bool peers_see_it)
{
    struct world *w = h->world;
    struct node *n = h->node;
    if (!h->cons.up)
        return;
    world_log(w, h, "consensus ends");
    truth_note_flaw(h, FLAW_CONSENSUS);
    check_history_note_crash(h);
    h->storage.hangs_until_ms = h->storage.vote_done_ms = h->storage.flush_ms = 0;
    peer_probe_cancel(n->member_changes.probe);
    export_close(&n->exports);
    prober_close(&n->formation.prober);
    halt_superseded_close(&n->superseded);
    driver_close(n->core.driver);
    fork_search_end(&n->rewind.fork_search);
    state_free(n->core.state);
    free(n);
    h->node = NULL;
    h->cons = (struct process){.up_at_ms = w->now_ms + RESTART_MS + dice_below(&w->dice, 60)};
    sim_disk_crash(&h->storage.disk, w->now_ms);
    channel_clear(&h->channels[SUP_TO_CONS]);
    channel_clear(&h->channels[RPC_TO_CONS]);
    channel_clear(&h->channels[CONS_TO_RPC]);
    rpc_consensus_down(h);
    for (unsigned i = 0; peers_see_it && i < w->machine_count; i++)
        if (i != h->index && w->hosts[i].cons.up && w->hosts[i].node->core.driver != NULL &&
            world_is_connected(w, i, h->index) && dice_chance(&w->dice, 70)) {
            driver_peer_gone(w->hosts[i].node->core.driver, w->now_ms, h->raft_id);
            wake(&w->hosts[i]);
        }
    supervisor_tell_worker(h, ROLE_CONSENSUS, false);
}

void consensus_rpc_gone(struct host *h)
{
    commit_drop_callers(&h->node->core, &h->node->commits);
    adopt_head_drop_caller(&h->node->core, &h->node->rewind);
    member_changes_drop_callers(&h->node->member_changes);
    orders_drop_callers(&h->node->core, &h->node->halts);
    export_drop_callers(&h->node->exports);
    wake(h);
}

/* ---- a step ---- */

void consensus_deliver(struct host *h, struct packet *p)
{
    struct world *w = h->world;
    if (h->node->core.driver == NULL || !peers_may_talk(h, &w->hosts[p->from])) {
        packet_free(p);
        return;
    }
    wake(h);
    h->peers.contact_ms[p->from] = w->now_ms;
    h->peers.contact_id[p->from] = w->hosts[p->from].raft_id;
    h->node->core.peers->sender = &w->hosts[p->from];
    int rc = driver_receive(h->node->core.driver, w->now_ms, w->hosts[p->from].raft_id, &p->msg);
    if (rc != 0 && rc != OC_EUNKNOWN) /* removed, or not known there yet */
        world_fail(w, "%s refused an honest message of kind %d: %d", h->options.server_id, (int)p->msg.kind, rc);
    free(p);
    check_members(h);
}

static void run_disk(struct host *h)
{
    struct disk_job done;
    while (h->node->core.driver != NULL && sim_disk_next_done(&h->storage.disk, h->world->now_ms, &done)) {
        const struct storage_event event = {.kind = done.kind == DISK_APPEND            ? STORAGE_ENTRIES_DURABLE
                                                    : done.kind == DISK_SNAPSHOT_FAILED ? STORAGE_SNAPSHOT_FAILED
                                                                                        : STORAGE_SNAPSHOT_DURABLE,
                                            .index = done.index,
                                            .snapshot = done.snapshot};
        node_on_disk_event(h->node, &event);
    }
}

/* The conductor's log shows what it decides, but not the state of the round that it decides on. */
static void log_attempt(struct host *h, const struct msg_status_report *r)
{
    const struct attempt_report *a = &r->attempt;
    char line[TEXT_SIZE];
    if (!h->world->verbose)
        return;
    snprintf(line, sizeof line,
             "round=%" PRIu64 " result=%u turn=%" PRIu64 " eligibility=%u first_sign=%u gossip=%" PRIu64
             " missed=%u no_peers=%u objection=%" PRIu64,
             a->round.number, a->result, a->term, a->eligibility, a->first_sign, r->failover.gossip, a->misses,
             a->has_no_peers, a->objection_term);
    if (strcmp(line, h->logged_attempt) != 0)
        world_log(h->world, h, "reports %s", line);
    memcpy(h->logged_attempt, line, sizeof line);
}

static void take_supervisor_letter(struct host *h, const struct chan_msg *msg)
{
    struct node *n = h->node;
    switch (msg->type) {
    case MSG_TRANSFER:
        transfer_request(&n->core, &n->transfer, msg);
        break;
    case MSG_LAST_BLOCK:
        last_block_request(&n->core, &n->last_blocks, msg->body);
        break;
    case MSG_EXPORT:
        export_request(&n->core, &n->exports, msg);
        break;
    case MSG_PERMIT:
        commit_set_permit(&n->commits, msg->body);
        break;
    case MSG_STATUS_REPORT:
        log_attempt(h, msg->body);
        node_on_status_report(n, msg->body);
        break;
    case MSG_RESUMED:
        n->core.storage->identity.fresh_bootstrap = false;
        core_mark_dirty(&n->core);
        break;
    default:
        break;
    }
}

static void take_letters(struct host *h)
{
    const struct ring_view ring = {h->ring, (size_t)COMMITS_MAX * 4096};
    struct letter *l;
    while ((l = channel_take(h->world, &h->channels[SUP_TO_CONS])) != NULL) {
        struct chan_msg msg = {
            .type = l->type, .request_id = l->request_id, .body = l->body, .body_len = l->len, .fd = -1};
        take_supervisor_letter(h, &msg);
        letter_free(l);
    }
    while ((l = channel_take(h->world, &h->channels[RPC_TO_CONS])) != NULL) {
        struct chan_msg msg = {
            .type = l->type, .request_id = l->request_id, .body = l->body, .body_len = l->len, .fd = -1};
        if (l->type == MSG_MEMBER_OP)
            member_changes_request(&h->node->core, &h->node->member_changes, &msg);
        else if (l->type == MSG_ORDER)
            orders_request(&h->node->core, &h->node->halts, &msg);
        else if (l->type == MSG_ADOPT_HEAD)
            adopt_head_request(&h->node->core, &h->node->rewind, &msg);
        else
            commit_request(&h->node->core, &h->node->commits, &msg, &ring);
        letter_free(l);
    }
}

uint64_t consensus_due_ms(const struct host *h)
{
    uint64_t due_ms = earlier(channel_due_ms(&h->channels[SUP_TO_CONS]), channel_due_ms(&h->channels[RPC_TO_CONS]));
    return earlier(due_ms, earlier(h->cons_wake_ms, peers_due_ms(h)));
}

void consensus_step(struct host *h)
{
    struct node *n = h->node;
    uint64_t now_ms = h->world->now_ms;
    peers_step(h);
    peer_probe_step(h);
    run_disk(h);
    take_letters(h);
    if (node_deadline_ms(n) <= now_ms)
        node_tick(n);
    formation_tick(&n->core, &n->formation, now_ms);
    if (n->core.is_exiting) {
        consensus_kill(h, true);
        world_empty_disk(h);
        return;
    }
    node_publish_changes(n);
    h->storage.has_mark = h->storage.has_mark || state_head(n->core.state) != NULL;
    check_members(h);
    const struct disk_job *job = h->storage.disk.jobs;
    h->cons_wake_ms = earlier(node_deadline_ms(n), earlier(peer_probe_due_ms(h), job != NULL ? job->done_ms : NEVER));
}
