/* Fault injection: each seed has its own mix of faults. */
#include "tests/conductor_simulator/world.h"

#include <string.h>

/* A leader whose rpcd ends again so soon hands over, and is doubted for a while. */
#define RPCD_REST_MS 10000

enum fault {
    FAULT_CONSENSUS,
    FAULT_HEALTHD,
    FAULT_RPCD,
    FAULT_OPNODE,
    FAULT_POWER,
    FAULT_SUPERVISOR,
    FAULT_PARTITION,
    FAULT_NODE_TROUBLE,
    FAULT_OPERATOR,
    FAULT_DISK,
    FAULT_L1,
    FAULT_MEMBERS,
    FAULT_L1_SOURCE,
    FAULT_L1_FORK,
    FAULT_SAME_BLOCKS,
    FAULT_SURROUNDINGS,
    FAULT_MIX_UP,
    FAULT_FREEZE, /* a supervisor, for long */
    FAULT_COUNT
};

/* Mean milliseconds between two of a kind, over all hosts; 0: none in this run. */
static struct {
    uint64_t mean_ms[FAULT_COUNT];
    unsigned loss, slow, disk_ms, gossip_loss;
    bool is_gentle, slow_resets, reorders;
} plan;

struct host *faults_any_host(struct world *w)
{
    for (;;) {
        struct host *h = &w->hosts[dice_below(&w->dice, w->host_count)];
        if (!h->absent)
            return h;
    }
}

void faults_plan(struct world *w)
{
    static const uint64_t RATES[] = {0, 4000, 2000, 800};
    for (unsigned i = 0; i < FAULT_COUNT; i++)
        plan.mean_ms[i] = RATES[dice_below(&w->dice, sizeof RATES / sizeof RATES[0])];
    plan.mean_ms[FAULT_FREEZE] = 0;
    for (unsigned i = FAULT_L1_FORK; i <= FAULT_MIX_UP; i++) /* each of these lasts, or hits many */
        plan.mean_ms[i] = dice_chance(&w->dice, 25) ? 4000 : 0;
    if (dice_chance(&w->dice, 20)) /* it has many kinds */
        plan.mean_ms[FAULT_SURROUNDINGS] = 2000;
    if (w->l1.is_stable)
        plan.mean_ms[FAULT_L1] = plan.mean_ms[FAULT_L1_FORK] = 0;
    plan.slow_resets = dice_chance(&w->dice, 25);
    plan.loss = (unsigned)dice_below(&w->dice, 10);
    plan.slow = (unsigned)dice_below(&w->dice, 15);
    plan.disk_ms = (unsigned)dice_below(&w->dice, 20);
    plan.gossip_loss = dice_chance(&w->dice, 20) ? 100 : (unsigned)dice_below(&w->dice, 30);
    plan.reorders = dice_chance(&w->dice, 30);
    plan.is_gentle = false;
    w->late_duplicates = dice_chance(&w->dice, 50);
}

void faults_plan_gently(struct world *w, bool freezes)
{
    memset(&plan, 0, sizeof plan);
    plan.is_gentle = true;
    w->late_duplicates = dice_chance(&w->dice, 50);
    plan.mean_ms[FAULT_HEALTHD] = freezes ? 0 : 1500;
    plan.mean_ms[FAULT_RPCD] = freezes ? 0 : 1500;
    plan.mean_ms[FAULT_FREEZE] = freezes ? 2500 : 0;
}

void faults_heal_links(struct world *w)
{
    bool before[HOSTS_MAX][HOSTS_MAX];
    memcpy(before, w->network.cut, sizeof before);
    memset(w->network.cut, 0, sizeof w->network.cut);
    for (unsigned i = 0; i < w->machine_count; i++)
        for (unsigned k = i + 1; k < w->machine_count; k++)
            if ((before[i][k] || before[k][i]) && w->hosts[i].cons.up && w->hosts[k].cons.up)
                consensus_reconnect(&w->hosts[i], &w->hosts[k]);
}

void faults_heal_link(struct host *a, struct host *b)
{
    struct world *w = a->world;
    const bool was_cut = !world_is_connected(w, a->index, b->index);
    w->network.cut[a->index][b->index] = w->network.cut[b->index][a->index] = false;
    if (was_cut && a->cons.up && b->cons.up)
        consensus_reconnect(a, b);
}

void faults_cut_link(const struct host *a, const struct host *b)
{
    struct world *w = a->world;
    world_log(w, a, "loses its link to %s", b->options.server_id);
    w->network.cut[a->index][b->index] = w->network.cut[b->index][a->index] = a != b;
    truth_note_accident(w);
}

static void cut_links(struct world *w)
{
    unsigned alone = (unsigned)dice_below(&w->dice, w->host_count);
    faults_heal_links(w);
    switch (dice_below(&w->dice, 5)) {
    case 0: /* healed */
        break;
    case 1: /* one is alone, perhaps in one direction only */
        for (unsigned i = 0; i < w->host_count; i++) {
            w->network.cut[alone][i] = i != alone && dice_chance(&w->dice, 90);
            w->network.cut[i][alone] = i != alone && dice_chance(&w->dice, 70);
        }
        break;
    case 2: /* two halves */
        for (unsigned i = 0; i < w->host_count; i++)
            for (unsigned k = 0; k < w->host_count; k++)
                w->network.cut[i][k] = (i <= alone) != (k <= alone);
        break;
    case 3: /* a partial partition */
        faults_cut_link(&w->hosts[alone], faults_any_host(w));
        break;
    default: /* here and there, each direction by itself */
        for (unsigned i = 0; i < w->host_count; i++)
            for (unsigned k = 0; k < w->host_count; k++)
                w->network.cut[i][k] = i != k && dice_chance(&w->dice, 25);
        break;
    }
    truth_note_accident(w);
    world_log(w, NULL, "links change");
}

void faults_cut_off(struct host *h, bool from_it, bool to_it)
{
    struct world *w = h->world;
    world_log(w, h, "is cut off");
    for (unsigned i = 0; i < w->machine_count; i++) {
        w->network.cut[h->index][i] |= from_it && i != h->index;
        w->network.cut[i][h->index] |= to_it && i != h->index;
    }
}

void faults_power_off(struct host *h, uint64_t down_ms)
{
    struct world *w = h->world;
    world_log(w, h, "loses its power");
    h->powered = false;
    supervisor_kill(h);
    if (h->opnode.up)
        opnode_kill(&h->opnode, 0, (unsigned)dice_below(&w->dice, 40));
    h->opnode.up_at_ms = NEVER;
    h->sup.up_at_ms = down_ms == NEVER ? NEVER : w->now_ms + down_ms;
    world_wake(w);
}

static unsigned some_behind(struct world *w)
{
    return dice_chance(&w->dice, 40) ? (unsigned)dice_below(&w->dice, 80) : 0;
}

static uint64_t some_time_ms(struct world *w)
{
    return w->now_ms + 200 + dice_below(&w->dice, dice_chance(&w->dice, 10) ? 60000 : 8000);
}

static void break_op_node(struct world *w, struct host *h)
{
    if (dice_chance(&w->dice, 15))
        opnode_lose_blocks(&h->opnode, 1 + (unsigned)dice_below(&w->dice, 40), dice_chance(&w->dice, 50));
    else
        faults_hit(h, (enum host_fault)dice_below(&w->dice, HOST_NO_PEERS), some_time_ms(w));
}

static void break_surroundings(struct world *w, struct host *h)
{
    enum host_fault fault = (enum host_fault)(HOST_NO_PEERS + dice_below(&w->dice, HOST_DISK_HANGS - HOST_NO_PEERS));
    if (dice_chance(&w->dice, 20))
        faults_hit_all(w, fault, some_time_ms(w));
    else
        faults_hit(h, fault, some_time_ms(w));
}

static void operator(struct world *w, struct host *h)
{
    struct host *other = faults_any_host(w);
    switch (dice_below(&w->dice, 5)) {
    case 0:
        supervisor_admin(h, ADMIN_TRANSFER, "");
        break;
    case 1:
        supervisor_admin(h, ADMIN_TRANSFER_TO, other->options.server_id);
        break;
    case 2:
        supervisor_admin(h, dice_chance(&w->dice, 30) ? ADMIN_PAUSE : ADMIN_RESUME, "");
        break;
    case 3:
        supervisor_admin(h, ADMIN_STOP, "");
        break;
    default:
        supervisor_shutdown(h);
        break;
    }
}

static void inject(struct world *w, enum fault fault)
{
    struct host *h = faults_any_host(w);
    switch (fault) {
    case FAULT_CONSENSUS:
        if (dice_chance(&w->dice, 30))
            h->cons.frozen_until_ms = w->now_ms + dice_below(&w->dice, 2000);
        else
            consensus_kill(h, true);
        break;
    case FAULT_HEALTHD:
        health_kill(h);
        break;
    case FAULT_RPCD:
        if (!plan.is_gentle || w->now_ms >= h->rpc_ended_ms + RPCD_REST_MS)
            rpc_kill(h);
        break;
    case FAULT_OPNODE:
        opnode_kill(&h->opnode, 50 + dice_below(&w->dice, 2000), some_behind(w));
        break;
    case FAULT_POWER:
        if (h->powered)
            faults_power_off(h, dice_below(&w->dice, 3000));
        break;
    case FAULT_SUPERVISOR:
        if (dice_chance(&w->dice, 30)) {
            h->sup.frozen_until_ms = w->now_ms + dice_below(&w->dice, 2000);
        } else if (h->sup.up) {
            supervisor_kill(h);
            h->sup.up_at_ms = w->now_ms + dice_below(&w->dice, 1000);
        }
        break;
    case FAULT_PARTITION:
        cut_links(w);
        break;
    case FAULT_NODE_TROUBLE:
        break_op_node(w, h);
        break;
    case FAULT_SURROUNDINGS:
        break_surroundings(w, h);
        break;
    case FAULT_OPERATOR:
        operator(w, h);
        break;
    case FAULT_DISK:
        faults_hit(h, HOST_DISK_HANGS, w->now_ms + dice_below(&w->dice, 3000));
        break;
    case FAULT_L1:
        faults_change_l1(w);
        break;
    case FAULT_L1_SOURCE:
        faults_break_source(w);
        break;
    case FAULT_L1_FORK:
        (void)faults_fork_l1(w, h, 1000 + dice_below(&w->dice, 20000));
        break;
    case FAULT_SAME_BLOCKS:
        faults_lose_same_blocks(w, 200);
        break;
    case FAULT_MIX_UP:
        (void)faults_mix_up_op_node(w);
        break;
    case FAULT_MEMBERS:
        operator_move(w);
        break;
    case FAULT_FREEZE:
        h->sup.frozen_until_ms = w->now_ms + dice_below(&w->dice, 8000);
        break;
    case FAULT_COUNT:
        break;
    }
}

static void set_network_and_disks(struct world *w, unsigned loss, unsigned slow, unsigned disk_ms, unsigned gossip_loss)
{
    w->network.loss_percent = loss;
    w->network.slow_percent = slow;
    w->network.duplicate_percent = loss > 0;
    w->network.late_permille = loss > 0 ? 2 : 0;
    w->gossip_loss_percent = gossip_loss;
    w->truth.is_rough = loss > 0 || slow > 0 || disk_ms > 1;
    for (unsigned i = 0; i < w->host_count; i++)
        w->hosts[i].storage.disk.delay_ms_max = disk_ms;
}

/* As if each moment were as likely as any other. */
static uint64_t draw_pause(struct world *w, uint64_t mean_ms)
{
    const uint64_t slices = 16;
    uint64_t pause_ms = 1 + dice_below(&w->dice, mean_ms / slices);
    while (dice_below(&w->dice, slices) != 0)
        pause_ms += mean_ms / slices;
    return pause_ms;
}

void faults_run(struct world *w, uint64_t ms)
{
    uint64_t at_ms[FAULT_COUNT];
    set_network_and_disks(w, plan.loss, plan.slow, plan.disk_ms, plan.gossip_loss);
    w->slow_resets = plan.slow_resets;
    w->network.reorders = plan.reorders;
    for (unsigned i = 0; i < FAULT_COUNT; i++)
        at_ms[i] = plan.mean_ms[i] > 0 ? w->now_ms + draw_pause(w, plan.mean_ms[i]) : NEVER;
    for (uint64_t end_ms = w->now_ms + ms; w->now_ms < end_ms;) {
        unsigned next = 0;
        for (unsigned i = 1; i < FAULT_COUNT; i++)
            if (at_ms[i] < at_ms[next])
                next = i;
        run_ms(w, earlier(at_ms[next], end_ms) - w->now_ms);
        if (at_ms[next] > w->now_ms)
            continue;
        inject(w, (enum fault)next);
        at_ms[next] = w->now_ms + draw_pause(w, plan.mean_ms[next]);
    }
}

/* ---- the end of all faults ---- */

void faults_calm_network(struct world *w)
{
    set_network_and_disks(w, 0, 0, 1, 0);
    w->slow_resets = w->network.reorders = false;
}

static void recover(struct host *h)
{
    struct opnode *o = &h->opnode;
    uint64_t now = h->world->now_ms;
    faults_end_on(h);
    if (!h->sup.up && h->sup.up_at_ms > now + 1000)
        h->sup.up_at_ms = now + dice_below(&h->world->dice, 1000);
    if (!o->up && !h->managed && !h->witness && o->up_at_ms > now + 1000)
        o->up_at_ms = now + dice_below(&h->world->dice, 1000);
    /* A resume also makes a conductor forget its failures, which the liveness mode wants to see end by themselves. A
     * halt by pausing can outlast the members that were paused, because they restart or are removed. */
    const bool is_paused = h->orders.is_paused || halt_is_by_pausing(h->world->orders.halt);
    if (h->world->liveness.is_on && !(h->sup.up && is_paused))
        return;
    h->must_resume = !h->sup.up || h->sup_page.stopped; /* a stopped conductor rejects it until its restart */
    supervisor_admin(h, ADMIN_RESUME, "");
}

/* The voters, beginning with any of them. */
static unsigned list_voters(struct world *w, struct host *ret[HOSTS_MAX])
{
    unsigned count = 0, first = (unsigned)dice_below(&w->dice, w->host_count);
    for (unsigned i = 0; i < w->host_count; i++) {
        struct host *h = &w->hosts[(first + i) % w->host_count];
        if (world_is_voter(h))
            ret[count++] = h;
    }
    return count;
}

/* A minority stays broken for good, and perhaps all op-nodes but one. */
static void break_for_good(struct world *w)
{
    struct host *voters[HOSTS_MAX], *last = NULL;
    unsigned count = list_voters(w, voters), minority = (count - 1) / 2;
    unsigned broken = (unsigned)dice_below(&w->dice, minority + 1);
    for (unsigned i = broken; i < count; i++)
        if (!voters[i]->witness)
            last = voters[i];
    if (last == NULL)
        return; /* nobody could sequence */
    for (unsigned i = 0; i < broken; i++) {
        struct host *h = voters[i];
        h->lost = true;
        if (dice_chance(&w->dice, 50))
            faults_power_off(h, NEVER);
        else
            faults_cut_off(h, true, true);
    }
    if (dice_chance(&w->dice, 50))
        return;
    for (unsigned i = broken; i < count; i++) {
        struct opnode *o = &voters[i]->opnode;
        if (voters[i] == last)
            continue;
        if (dice_chance(&w->dice, 50))
            o->hang_until_ms = NEVER;
        else
            o->refuse_until_ms = NEVER;
        world_log(w, o->host, "op-node is broken for long");
    }
}

void faults_end(struct world *w, bool lasting)
{
    world_log(w, NULL, "---- faults end%s", lasting ? ", some stay broken" : "");
    faults_heal_links(w);
    faults_calm_network(w);
    faults_end_l1(w);
    faults_end_mix_up(w);
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        h->lost = false; /* also if the operator has removed it meanwhile, because it may be added again */
        if (!h->absent)
            recover(h);
    }
    if (lasting && !operator_is_busy(w))
        break_for_good(w);
    world_wake(w);
}
