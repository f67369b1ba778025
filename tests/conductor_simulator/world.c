/* The simulated world: hosts, time, and the report of a run that failed. */
#include "tests/conductor_simulator/world.h"

#include "consensus/entries/configuration.h"
#include "consensus/entries/identity.h"
#include "shared/base/log.h"
#include "tests/conductor_simulator/stubs.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WALL_START_MS UINT64_C(1700000000000)
#define STEP_MAX_MS 100
#define RING_BYTES ((size_t)COMMITS_MAX * 4096)

uint64_t world_true_ms(const struct world *w)
{
    return WALL_START_MS + w->now_ms;
}

uint64_t world_wall_ms(const struct world *w)
{
    return w->running != NULL ? world_conductor_ms(w->running) : world_true_ms(w);
}

uint64_t world_op_node_ms(const struct host *h)
{
    return world_true_ms(h->world) + (uint64_t)(h->jump.until_ms > h->world->now_ms ? h->jump.by_ms : 0);
}

uint64_t world_conductor_ms(const struct host *h)
{
    return (h->jump.includes_conductor ? world_op_node_ms(h) : world_true_ms(h->world)) + (uint64_t)h->clock_ms;
}

bool world_is_connected(const struct world *w, unsigned a, unsigned b)
{
    return !w->network.cut[a][b] && !w->network.cut[b][a];
}

bool world_passes_blocks(const struct host *a, const struct host *b)
{
    return later(a->loses_large_until_ms, b->loses_large_until_ms) <= a->world->now_ms;
}

void world_fail(struct world *w, const char *format, ...)
{
    va_list args;
    char message[TEXT_SIZE];
    (void)w;
    va_start(args, format);
    vsnprintf(message, sizeof message, format, args);
    va_end(args);
    seed_failed(message);
}

void world_log(struct world *w, const struct host *h, const char *format, ...)
{
    va_list args;
    if (!w->verbose)
        return;
    printf("%7" PRIu64 " %s: ", w->now_ms, h != NULL ? h->options.server_id : "all");
    va_start(args, format);
    vprintf(format, args);
    va_end(args);
    putchar('\n');
}

/* ---- who is who ---- */

/* Each new disk gives a host another Raft id, HOSTS_MAX higher. */
struct host *world_find_id(struct world *w, uint64_t raft_id)
{
    uint64_t index = (raft_id - 1) % HOSTS_MAX;
    return raft_id > 0 && index < w->machine_count && raft_id <= w->hosts[index].raft_id ? &w->hosts[index] : NULL;
}

const struct member *world_member(const struct host *h)
{
    return identity_find_id(&h->world->cluster->committed, h->raft_id);
}

bool world_is_voter(const struct host *h)
{
    const struct member *m = world_member(h);
    return m != NULL && m->role == MEMBER_VOTER;
}

unsigned world_count_voters(const struct world *w)
{
    return configuration_count_voters(&w->cluster->committed);
}

struct host *world_find_leader(struct world *w)
{
    struct host *leader = NULL;
    uint64_t term = 0;
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (!h->cons.up || !core_view(&h->node->core).leader_ready || core_view(&h->node->core).term < term)
            continue;
        leader = h;
        term = core_view(&h->node->core).term;
    }
    return leader;
}

static struct cluster *find_cluster(struct world *w, const uint8_t id[CLUSTER_ID_BYTES])
{
    for (unsigned i = w->cluster_count; i-- > 0;)
        if (memcmp(w->clusters[i]->id, id, CLUSTER_ID_BYTES) == 0)
            return w->clusters[i];
    if (w->cluster_count == CLUSTERS_MAX)
        world_fail(w, "clusters are formed again and again");
    struct cluster *c = calloc(1, sizeof *c);
    if (c == NULL)
        abort();
    memcpy(c->id, id, CLUSTER_ID_BYTES);
    agreement_init(&c->agreement);
    w->clusters[w->cluster_count++] = c;
    return c;
}

struct cluster *world_cluster_of(struct host *h)
{
    return find_cluster(h->world, h->storage.identity.cluster_id);
}

void world_empty_disk(struct host *h)
{
    struct world *w = h->world;
    world_log(w, h, "has an empty disk");
    if (h->lost_id != 0 && h->storage.disk.log.last == 0) { /* the disk before it is the one that counts */
        sim_disk_free(&h->storage.disk);
    } else {
        if (h->lost_id != 0)
            sim_disk_free(&h->lost_disk);
        h->lost_disk = h->storage.disk;
        if (h->lost_disk.jobs == NULL)
            h->lost_disk.jobs_end = &h->lost_disk.jobs;
        h->lost_id = h->raft_id;
    }
    h->raft_id += HOSTS_MAX;
    sim_disk_init(&h->storage.disk, &w->dice);
    h->storage.disk.delay_ms_max = h->lost_disk.delay_ms_max;
    memset(&h->storage.identity, 0, sizeof h->storage.identity);
    h->storage.has_mark = h->storage.has_mark && h->storage.is_set_aside;
    h->storage.is_set_aside = false;
    network_drop_of(&w->network, h->index);
    for (unsigned i = 0; i < w->machine_count; i++)
        w->hosts[i].peers.coming[h->index].valid = false;
}

/* ---- begin and end ---- */

static void add_member(struct membership *m, const struct host *h, enum member_role role)
{
    struct member *added = &m->members[m->count++];
    *added = (struct member){.id = h->raft_id, .role = role};
    snprintf(added->address, sizeof added->address, "%s@host:%u", h->options.server_id, h->index + 1);
}

static void form_cluster(struct world *w, unsigned count)
{
    struct membership m = {.index = 1};
    for (unsigned i = 0; i < count; i++)
        add_member(&m, &w->hosts[i], MEMBER_VOTER);
    if (w->machine_count > w->host_count)
        add_member(&m, &w->hosts[w->host_count], MEMBER_NON_VOTER);
    for (unsigned i = 0; i < m.count; i++)
        storage_begin_log(world_find_id(w, m.members[i].id), &m, 1);
    w->cluster = world_cluster_of(&w->hosts[0]);
    w->cluster->committed = m;
}

static void list_members(struct world *w)
{
    struct member_list list = {.count = w->host_count, .initial_count = w->host_count};
    for (unsigned i = 0; i < list.count; i++) {
        memcpy(list.members[i].name, w->hosts[i].options.server_id, sizeof list.members[i].name);
        snprintf(list.members[i].address, sizeof list.members[i].address, "host:%u", i + 1);
    }
    for (unsigned i = 0; i < list.count; i++) {
        w->hosts[i].options.listed = list;
        w->hosts[i].options.auto_rejoin = true;
        w->hosts[i].sup.up_at_ms += dice_chance(&w->dice, 30) ? dice_below(&w->dice, 8000) : 0;
    }
    w->cluster = world_cluster_of(&w->hosts[0]); /* without an id or members */
}

/* The chain that exists before the cluster, perhaps only its first block. */
static void begin_chain(struct world *w)
{
    unsigned count = dice_chance(&w->dice, 30) ? (unsigned)dice_below(&w->dice, 20) : 0;
    uint32_t parent = block_new(w, 0, world_wall_ms(w) - count * w->block_time_ms, 0);
    w->blocks[parent].origin = l1_at(w, w->l1.head, 1);
    while (count-- > 0) {
        uint64_t slot_ms = w->blocks[parent].slot_ms + w->block_time_ms;
        uint32_t origin = w->blocks[parent].origin, next = l1_at(w, w->l1.head, w->l1.blocks[origin].number + 1);
        bool is_confirmed = w->l1.blocks[next].number + w->l1.confirmations <= w->l1.blocks[w->l1.head].number;
        parent = block_new(w, parent, slot_ms, is_confirmed && w->l1.blocks[next].time_ms <= slot_ms ? next : origin);
    }
    w->last_acked = parent;
}

static void init_host(struct world *w, unsigned index)
{
    struct host *h = &w->hosts[index];
    h->world = w;
    h->index = index;
    h->raft_id = index + 1;
    h->powered = true;
    h->managed = dice_chance(&w->dice, 50);
    snprintf(h->options.server_id, sizeof h->options.server_id, "n%u", index + 1);
    h->options.election_timeout_ms = NODE_ET_MS;
    h->options.max_deadline_ms = 30000;
    h->options.transfer_wait_ms = 12000;
    h->options.health_interval_ms = 1000;
    h->options.unsafe_interval_ms = 5000;
    h->options.min_peer_count = 1;
    h->options.window_payloads = 40 + 20000 / w->block_time_ms + dice_below(&w->dice, 40);
    h->options.raft_priority = h->options.window_payloads % 3; /* at random, too */
    h->options.window_bytes = 1 << 20;
    h->storage.host = h->peers.host = h->opnode.host = h;
    sim_disk_init(&h->storage.disk, &w->dice);
    h->storage.disk.delay_ms_max = 1;
    h->ring = malloc(RING_BYTES);
    h->sup.up_at_ms = w->now_ms + dice_below(&w->dice, 300);
    h->cons.up_at_ms = h->health.up_at_ms = h->rpc.up_at_ms = NEVER;
    h->opnode.up_at_ms = h->managed ? NEVER : w->now_ms + dice_below(&w->dice, 300);
    h->opnode.caller = index + 1;
    h->asks = &h->opnode;
    h->node_l1.delay_ms = dice_below(&w->dice, w->l1.block_time_ms / 2);
    opnode_init(&h->opnode);
}

static void make_witness(struct host *h)
{
    h->witness = h->options.raft_witness = true;
    h->managed = false;
    h->opnode.up_at_ms = NEVER;
}

/* In some runs, one or two hosts are witnesses. In others, some hosts join later. */
static void choose_roles(struct world *w, bool is_formed)
{
    uint64_t percent = dice_below(&w->dice, 100);
    w->begin = is_formed || percent >= 18 ? BEGIN_FORMED : percent < 6 ? BEGIN_BOOTSTRAP : BEGIN_LISTED;
    const bool is_bootstrap = w->begin == BEGIN_BOOTSTRAP;
    unsigned spares = dice_chance(&w->dice, 30) ? (unsigned)dice_below(&w->dice, w->host_count - 1) : 0;
    unsigned count = w->host_count - spares;
    if (count < 3)
        count = 3;
    if (is_bootstrap)
        count = 1;
    if (!is_bootstrap && dice_chance(&w->dice, 25))
        make_witness(&w->hosts[dice_below(&w->dice, w->host_count)]);
    if (!is_bootstrap && w->host_count > 4 && dice_chance(&w->dice, 15))
        make_witness(&w->hosts[dice_below(&w->dice, w->host_count)]);
    if (w->begin == BEGIN_LISTED) {
        list_members(w);
        return;
    }
    for (unsigned i = count; i < w->host_count; i++) {
        w->hosts[i].absent = true;
        w->hosts[i].sup.up_at_ms = w->hosts[i].opnode.up_at_ms = NEVER;
    }
    form_cluster(w, count);
    w->hosts[0].storage.identity.fresh_bootstrap = is_bootstrap;
    for (unsigned i = 0; i < w->host_count; i++)
        w->hosts[i].options.paused = is_bootstrap && dice_chance(&w->dice, 50);
}

/* All hosts have --l1.rpc, none, or some. In a few runs, some or all of these lead to another network. */
static void choose_endpoints(struct world *w)
{
    static const unsigned SET_PERCENT[] = {100, 100, 0, 0, 50};
    unsigned set_percent = SET_PERCENT[dice_below(&w->dice, sizeof SET_PERCENT / sizeof *SET_PERCENT)];
    unsigned wrong_percent = !dice_chance(&w->dice, 12) ? 0 : dice_chance(&w->dice, 30) ? 100 : 40;
    bool has_same_id = dice_chance(&w->dice, 30);
    if (w->like->keeps_lost_origins) { /* only the endpoints can notice a reorg then, so such a client requires them */
        set_percent = 100;
        wrong_percent = 0;
    }
    for (struct host *h = w->hosts; h < w->hosts + w->machine_count; h++) {
        struct endpoint *e = &h->endpoint;
        if (!dice_chance(&w->dice, set_percent))
            continue;
        e->source = dice_chance(&w->dice, 60) ? &h->node_l1 : &e->own;
        snprintf(h->options.l1_rpc, sizeof h->options.l1_rpc, "http://l1");
        e->own.delay_ms = dice_below(&w->dice, w->l1.block_time_ms / 2);
        if (dice_chance(&w->dice, wrong_percent))
            e->network = has_same_id ? NETWORK_OTHER_WITH_SAME_ID : NETWORK_OTHER;
    }
}

/* In all op-nodes alike, or mixed. */
static void choose_modes(struct world *w)
{
    static const unsigned FOLLOW_PERCENT[] = {0, 0, 0, 100, 100, 50};
    unsigned follow_percent = FOLLOW_PERCENT[dice_below(&w->dice, sizeof FOLLOW_PERCENT / sizeof *FOLLOW_PERCENT)];
    enum opnode_gaps gaps = (enum opnode_gaps)dice_below(&w->dice, GAPS_COUNT);
    if (w->like != quirks_find("op-node"))
        follow_percent = w->like->follows ? 100 : 0;
    if (w->like->takes == TAKES_HIGHER || (w->like->takes == TAKES_ANY && gaps == GAPS_ASK_PEERS))
        gaps = GAPS_CLIENT_SYNCS;
    world_log(w, NULL, "blocks of %" PRIu64 " ms, on L1 of %" PRIu64 " ms with %u confirmations; gaps %d",
              w->block_time_ms, w->l1.block_time_ms, w->l1.confirmations, (int)gaps);
    for (struct host *h = w->hosts; h < w->hosts + w->machine_count; h++) {
        h->opnode.follows_source = dice_chance(&w->dice, follow_percent);
        h->opnode.gaps = gaps;
        world_log(w, h, "%s, %s, %s", h->managed ? "managed" : "not managed",
                  h->witness                 ? "witness"
                  : h->opnode.follows_source ? "follow mode"
                                             : "default mode",
                  h->endpoint.source == NULL             ? "no --l1.rpc"
                  : h->endpoint.network != NETWORK_RIGHT ? "--l1.rpc of another network"
                                                         : "--l1.rpc");
    }
}

/* The Rust clients ask L1 for each status. What a conductor can promise for them depends on whether it runs them, so in
 * most runs it runs all or none. */
static void choose_surroundings(struct world *w)
{
    static const uint64_t TRIP_MS[] = {2, 10, 50, 250};
    static const unsigned MANAGED_PERCENT[] = {100, 100, 0, 50};
    if (w->like->status_l1_trips == 0)
        return;
    w->status_ms = w->like->status_l1_trips * TRIP_MS[dice_below(&w->dice, sizeof TRIP_MS / sizeof *TRIP_MS)];
    unsigned percent = MANAGED_PERCENT[dice_below(&w->dice, sizeof MANAGED_PERCENT / sizeof *MANAGED_PERCENT)];
    world_log(w, NULL, "a status takes %" PRIu64 " ms", w->status_ms);
    for (struct host *h = w->hosts; h < w->hosts + w->machine_count; h++) {
        h->managed = dice_chance(&w->dice, percent);
        h->opnode.up_at_ms = h->managed ? NEVER : w->now_ms + dice_below(&w->dice, 300);
    }
}

/* The health checks that are off by default. A safe head is old only if batches are missing. */
static void choose_checks(struct world *w)
{
    bool has_builders = dice_chance(&w->dice, 40), checks_safe_head = dice_chance(&w->dice, 30);
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        h->options.boost_enabled = has_builders;
        h->options.boost_timeout_ms = 1000;
        h->options.safe_enabled = checks_safe_head;
        h->options.safe_interval_ms = (l1_batch_ms(w) + 3 * w->l1.block_time_ms + 5000) / 1000 * 1000;
    }
}

void world_init(struct world *w, uint64_t seed, const struct world_setup *setup)
{
    static const uint64_t BLOCK_TIMES_MS[] = {200, 500, 1000, 2000};
    const struct quirks *like = setup->like;
    *w = (struct world){.seed = seed, .like = like, .verbose = setup->verbose, .now_ms = 10000, .playing = "the start"};
    stubs_set_world(w);
    dice_init(&w->dice, seed);
    w->network.dice = &w->dice;
    w->host_count = 3 + (unsigned)(dice_chance(&w->dice, 50) ? 0 : dice_below(&w->dice, HOSTS_MAX - 2));
    w->host_count = (unsigned)later(w->host_count, setup->hosts_min);
    w->machine_count = (unsigned)earlier(w->host_count + setup->has_replica, HOSTS_MAX);
    w->host_count = w->machine_count - setup->has_replica;
    w->replica_member.fault_ms = NEVER;
    w->block_time_ms = BLOCK_TIMES_MS[dice_below(&w->dice, 4)];
    if (like == quirks_find("kona") && w->block_time_ms < 1000) /* it knows only whole seconds */
        w->block_time_ms = 1000;
    w->blocks = malloc(BLOCKS_MAX * sizeof *w->blocks);
    w->acked_at = calloc(BLOCKS_MAX, sizeof *w->acked_at);
    if (w->blocks == NULL || w->acked_at == NULL)
        abort();
    l1_init(w);
    begin_chain(w);
    for (unsigned i = 0; i < w->machine_count; i++)
        init_host(w, i);
    choose_surroundings(w);
    choose_roles(w, setup->is_formed || setup->has_replica);
    choose_endpoints(w);
    choose_modes(w);
    choose_checks(w);
    if (setup->has_replica)
        replica_member_init(&w->hosts[w->host_count]);
    if (dice_chance(&w->dice, 10)) /* one clock is wrong */
        w->hosts[dice_below(&w->dice, w->host_count)].clock_ms = dice_chance(&w->dice, 50) ? 3600000 : -3600000;
}

void world_free(struct world *w)
{
    network_drop_all(&w->network);
    for (unsigned i = 0; i < w->machine_count; i++) {
        supervisor_kill(&w->hosts[i]);
        sim_disk_free(&w->hosts[i].storage.disk);
        if (w->hosts[i].lost_id != 0)
            sim_disk_free(&w->hosts[i].lost_disk);
        free(w->hosts[i].ring);
    }
    for (unsigned i = 0; i < w->cluster_count; i++) {
        agreement_free(&w->clusters[i]->agreement);
        free(w->clusters[i]);
    }
    l1_free(w);
    free(w->blocks);
    free(w->acked_at);
}

/* ---- time ---- */

static bool is_awake(const struct world *w, const struct process *p)
{
    return p->up && p->frozen_until_ms <= w->now_ms;
}

static void deliver(struct world *w)
{
    struct packet *p;
    while ((p = network_next_arrived(&w->network, w->now_ms)) != NULL) {
        struct host *h = &w->hosts[p->to];
        w->running = h;
        if (h->cons.up)
            consensus_deliver(h, p);
        else
            packet_free(p);
    }
    w->running = NULL;
}

static void restart(struct host *h, const char *why)
{
    world_log(h->world, h, "%s", why);
    supervisor_kill(h);
    h->left = false;
    h->sup.up_at_ms = h->world->now_ms + dice_below(&h->world->dice, 1000);
}

static void step_host(struct host *h)
{
    struct world *w = h->world;
    if (h->absent)
        return;
    w->running = h;
    if (!h->sup.up && h->sup.up_at_ms <= w->now_ms) {
        if (!h->powered) {
            h->powered = true;
            h->opnode.up_at_ms = h->witness ? NEVER : w->now_ms + dice_below(&w->dice, 300);
        }
        supervisor_start(h);
    }
    /* Only a restart ends an operator's stop. */
    if (!h->sup.up || h->sup_page.stopped == 0 || w->liveness.healed != NULL)
        h->restart_ms = 0;
    else if (h->restart_ms == 0)
        h->restart_ms = w->now_ms + dice_below(&w->dice, 4000);
    else if (h->restart_ms <= w->now_ms)
        restart(h, "is restarted after a stop");
    if (is_awake(w, &h->cons) && consensus_due_ms(h) <= w->now_ms)
        consensus_step(h);
    if (is_awake(w, &h->health) && health_due_ms(h) <= w->now_ms)
        health_step(h);
    if (h->rpc.up && rpc_due_ms(h) <= w->now_ms)
        rpc_step(h);
    if (h->opnode.due_ms <= w->now_ms)
        opnode_step(&h->opnode);
    batcher_step(h);
    if (is_awake(w, &h->sup))
        supervisor_step(h);
    if (h->left)
        restart(h, "has shut down");
    w->running = NULL;
}

static uint64_t host_due_ms(const struct host *h)
{
    if (h->absent)
        return NEVER;
    if (!h->sup.up)
        return earlier(h->opnode.due_ms, h->sup.up_at_ms);
    uint64_t due_ms = earlier(h->opnode.due_ms, later(supervisor_due_ms(h), h->sup.frozen_until_ms));
    if (h->sup.frozen_until_ms > h->world->now_ms)
        due_ms = earlier(due_ms, h->sup.frozen_until_ms);
    if (h->cons.up)
        due_ms = earlier(due_ms, later(consensus_due_ms(h), h->cons.frozen_until_ms));
    if (h->health.up)
        due_ms = earlier(due_ms, health_due_ms(h));
    due_ms = earlier(due_ms, batcher_due_ms(h));
    if (h->rpc.up)
        due_ms = earlier(due_ms, rpc_due_ms(h));
    return h->restart_ms != 0 ? earlier(due_ms, h->restart_ms) : due_ms;
}

void world_wake(struct world *w)
{
    for (struct host *h = w->hosts; h < w->hosts + w->machine_count; h++)
        h->due_ms = h->opnode.due_ms = 0;
    w->truth.look_ms = 0;
}

static uint64_t find_next_event(struct world *w)
{
    uint64_t due_ms = earlier(earlier(w->l1.next_ms, operator_due_ms(w)), w->replica_member.fault_ms);
    for (unsigned i = 0; i < w->machine_count; i++) {
        w->network.frozen_until_ms[i] = w->hosts[i].cons.frozen_until_ms;
        due_ms = earlier(due_ms, w->hosts[i].due_ms);
    }
    for (const struct packet *p = w->network.packets; p != NULL; p = p->next)
        due_ms = earlier(due_ms, later(p->at_ms, w->network.frozen_until_ms[p->to]));
    return due_ms;
}

void world_step_until(struct world *w, uint64_t end_ms)
{
    if (w->truth.look_ms <= w->now_ms)
        truth_look(w);
    w->now_ms = later(w->now_ms + 1, earlier(end_ms, find_next_event(w)));
    w->ticks = 0;
    l1_step(w);
    deliver(w);
    if (operator_due_ms(w) <= w->now_ms)
        operator_step(w);
    if (w->replica_member.fault_ms <= w->now_ms)
        replica_member_step(w);
    for (struct host *h = w->hosts; h < w->hosts + w->machine_count; h++) {
        if (h->due_ms > w->now_ms)
            continue;
        step_host(h);
        h->due_ms = host_due_ms(h);
    }
}

void world_step(struct world *w)
{
    world_step_until(w, w->now_ms + STEP_MAX_MS);
}
