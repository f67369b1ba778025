/* Fault injection: each seed has its own mix of faults. */
#include "raft_sim.h"

#include <string.h>

#define FREEZE_MS_MAX 1500
#define DISK_STALL_MS_MAX 300
#define SLOW_WRITE_MS_MAX (UINT64_C(2) * SIM_ET_MS)

void sim_load(struct sim *s)
{
    for (unsigned i = 0; i < s->node_count; i++)
        if (s->nodes[i].driver != NULL && s->nodes[i].frozen_until_ms <= s->now_ms && sim_chance(s, 8))
            sim_propose(s, &s->nodes[i]);
}

static void set_disk_delay(struct sim *s, unsigned ms_max)
{
    for (unsigned i = 0; i < s->node_count; i++)
        s->nodes[i].disk.delay_ms_max = ms_max;
}

void sim_plan_faults(struct sim *s)
{
    static const uint64_t usual_ms[SIM_FAULT_COUNT] = {
        [SIM_FAULT_LINKS] = 400, [SIM_FAULT_CRASH] = 500,     [SIM_FAULT_POWER] = 4000,  [SIM_FAULT_FREEZE] = 800,
        [SIM_FAULT_DISK] = 800,  [SIM_FAULT_TRANSFER] = 300,  [SIM_FAULT_MEMBERS] = 300, [SIM_FAULT_SLOW_DISK] = 1500,
        [SIM_FAULT_LARGE] = 800, [SIM_FAULT_STEP_DOWN] = 500,
    };
    for (unsigned i = 0; i < SIM_FAULT_COUNT; i++)
        s->mean_ms[i] = sim_chance(s, 25) ? 0 : usual_ms[i] * (sim_chance(s, 30) ? 5 : 1);
    s->network.loss_percent = sim_chance(s, 30) ? 0 : (unsigned)sim_random(s, 15);
    s->network.slow_percent = sim_chance(s, 30) ? 0 : (unsigned)sim_random(s, 20);
    s->network.duplicate_percent = 1;
    s->omits_disk_reports = sim_chance(s, 20);
    s->network.reorders = sim_chance(s, 30);
    s->network.late_permille = (unsigned)sim_random(s, 4);
    set_disk_delay(s, (unsigned)sim_random(s, 30));
}

static void cut_links(struct sim *s)
{
    memset(s->network.cut, 0, sizeof s->network.cut);
    if (sim_chance(s, 50))
        return;
    for (unsigned i = 0; i < s->node_count; i++)
        for (unsigned k = 0; k < s->node_count; k++)
            s->network.cut[i][k] = sim_chance(s, 25); /* each direction by itself */
}

/* Mostly for a moment, sometimes until the faults end. */
static void crash(struct sim *s, struct sim_node *n)
{
    sim_node_crash(s, n);
    n->up_at_ms = sim_chance(s, 10) ? UINT64_MAX : s->now_ms + sim_random(s, 800);
}

static void fail_power(struct sim *s)
{
    for (unsigned i = 0; i < s->node_count; i++)
        if (s->nodes[i].driver != NULL) {
            sim_node_crash(s, &s->nodes[i]);
            s->nodes[i].up_at_ms = s->now_ms + sim_random(s, 300);
        }
}

/* It hangs, so leadership is offered to it in vain, and then it is removed: it learns all that when it wakes up. */
static void remove_frozen(struct sim *s, struct sim_node *leader, const struct sim_node *n)
{
    if (driver_transfer(leader->driver, s->now_ms, n->id, false) != 0)
        return;
    s->remove_next = n->id;
    s->changes_left++;
}

static void inject(struct sim *s, enum sim_fault fault)
{
    struct sim_node *any = &s->nodes[sim_random(s, s->node_count)], *leader = sim_leader(s);
    switch (fault) {
    case SIM_FAULT_LINKS:
        cut_links(s);
        break;
    case SIM_FAULT_CRASH:
        any->crash_at_ms = s->now_ms;
        break;
    case SIM_FAULT_POWER:
        fail_power(s);
        break;
    case SIM_FAULT_FREEZE:
        any->frozen_until_ms = s->now_ms + sim_random(s, FREEZE_MS_MAX);
        if (leader != NULL && leader != any && sim_chance(s, 40))
            remove_frozen(s, leader, any);
        break;
    case SIM_FAULT_DISK:
        any->disk.busy_until_ms = s->now_ms + sim_random(s, DISK_STALL_MS_MAX);
        break;
    case SIM_FAULT_TRANSFER:
        if (leader != NULL)
            driver_transfer(leader->driver, s->now_ms, sim_chance(s, 30) ? 0 : 1 + sim_random(s, s->node_count), false);
        break;
    case SIM_FAULT_MEMBERS:
        s->changes_left = 1 + (unsigned)sim_random(s, 4);
        break;
    case SIM_FAULT_SLOW_DISK:
        any->disk.slow_ms = sim_chance(s, 60) ? 0 : (unsigned)sim_random(s, SLOW_WRITE_MS_MAX);
        break;
    case SIM_FAULT_LARGE:
        memset(s->network.loses_large, 0, sizeof s->network.loses_large);
        if (leader != NULL && sim_chance(s, 50))
            s->network.loses_large[leader - s->nodes] = true;
        break;
    case SIM_FAULT_STEP_DOWN:
        if (leader != NULL)
            driver_step_down(leader->driver, s->now_ms, sim_random(s, s->node_count + 1));
        break;
    case SIM_FAULT_COUNT:
        break;
    }
}

void sim_inject_faults(struct sim *s)
{
    struct sim_node *any = &s->nodes[sim_random(s, s->node_count)];
    sim_load(s);
    for (unsigned i = 0; i < SIM_FAULT_COUNT; i++)
        if (s->mean_ms[i] > 0 && sim_random(s, s->mean_ms[i]) == 0)
            inject(s, (enum sim_fault)i);
    if (any->driver != NULL && sim_random(s, 100) == 0)
        driver_peer_progress(any->driver, s->now_ms, 1 + sim_random(s, s->node_count));
    if (any->driver != NULL && sim_random(s, 1000) == 0)
        driver_set_campaign_delay(any->driver, s->now_ms,
                                  sim_chance(s, 70) ? CAMPAIGN_DELAY_NONE : (enum campaign_delay)sim_random(s, 3));
    if (any->driver != NULL && s->now_ms % 500 == 0)
        driver_set_preferred(any->driver, s->now_ms / 500 % (s->node_count + 1));
    sim_change_members(s);
    for (unsigned i = 0; i < s->node_count; i++) {
        struct sim_node *n = &s->nodes[i];
        if (n->driver != NULL && n->crash_at_ms != 0 && n->crash_at_ms <= s->now_ms)
            crash(s, n);
    }
}

void sim_end_faults(struct sim *s, unsigned dead)
{
    s->network = (struct network){.dice = &s->dice, .packets = s->network.packets};
    s->changes_left = 0;
    s->remove_next = 0;
    set_disk_delay(s, 1);
    for (unsigned i = 0; i < s->node_count; i++) {
        struct sim_node *n = &s->nodes[i];
        n->up_at_ms = n->crash_at_ms = n->frozen_until_ms = 0;
        sim_disk_end_slowness(&n->disk, s->now_ms);
    }
    for (; dead > 0; dead--) {
        struct sim_node *n = &s->nodes[sim_random(s, s->node_count)];
        if (n->driver != NULL)
            sim_node_crash(s, n);
        n->up_at_ms = UINT64_MAX;
    }
}
