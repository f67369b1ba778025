#include "consensus/shadow/switch_control.h"

#include "consensus/core/core.h"
#include "consensus/core/leader_view.h"
#include "consensus/entries/feature_level.h"
#include "consensus/rules/shadow_switch.h"
#include "shared/base/clock.h"
#include "shared/base/time_limits.h"

#include <string.h>

_Static_assert(SHADOW_LEVEL == LEVEL_SHADOW, "the options are checked against the level of the log entry");

static void gather_members(const struct core *core, const struct shadow *shadow, struct switch_input *in)
{
    const struct membership *all = core_membership(core);
    const uint64_t now_ms = clock_mono_ms();
    for (unsigned i = 0; i < all->count; i++) {
        /* A replica has no Go conductor, and its op-node commits nothing, so no switch waits for it. */
        if (all->members[i].id != core->raft_id && core_is_replica(core, all->members[i].id))
            continue;
        struct switch_member *m = &in->members[in->count++];
        struct msg_status_report report;
        uint64_t age_ms;
        *m = (struct switch_member){.id = all->members[i].id, .is_self = all->members[i].id == core->raft_id};
        char name[SERVER_ID_SIZE];
        core_server_name(core, m->id, name);
        m->is_drained = orders_is_drained(in->orders, name);
        if (m->is_self)
            m->report = shadow->report;
        if (!peers_get_status_report(core->peers, m->id, now_ms, &report, &age_ms) || age_ms > LIMIT_REPORT_AGE_MS)
            continue;
        m->has_reported_since = age_ms < in->switch_ms;
        m->is_witness = report.reason == READY_WITNESS;
        if (m->is_self)
            in->block_deadline_ms = report.late_ms;
        else
            m->report = report.shadow;
    }
}

uint64_t shadow_count_missing_blocks(const struct core *core)
{
    struct leader_view view;
    if (core->config.has_go_conductor == 0)
        return 0;
    leader_view_build(core, &view);
    return member_reports_count_missing_blocks(&view.members, view.chain.block_index);
}

static void gather_input(const struct core *core, const struct shadow *shadow, const struct orders *newest,
                         struct switch_input *ret)
{
    const struct driver_view view = core_view(core);
    *ret = (struct switch_input){
        .orders = newest,
        .is_applied = newest->serial == state_orders(core->state)->serial,
        .has_go = core->config.has_go_conductor != 0,
        .has_had_blocks = core_has_blocks(core),
        .head = state_head(core->state),
        .is_own_switch = view.state == RAFT_ROLE_LEADER && view.term == shadow->began_term &&
                         newest->control.serial == shadow->began_serial,
        .switch_ms = clock_mono_ms() - shadow->began_ms,
        .is_forced = shadow->is_forced,
        .missing_blocks = newest->control.phase == CONTROL_HANDING_BACK ? shadow_count_missing_blocks(core) : 0,
    };
    gather_members(core, shadow, ret);
}

/* Returns whether the cluster has nothing to do with a Go conductor, which spares most clusters the work above. */
static bool is_unused(const struct core *core, const struct orders *newest)
{
    return newest->control.phase == CONTROL_UNSET && core_has_blocks(core);
}

enum order_effect shadow_begin_switch(const struct core *core, struct shadow *shadow, const struct msg_order *request,
                                      struct orders *orders, const char **ret_problem)
{
    struct switch_input in;
    const struct orders newest = *orders;
    gather_input(core, shadow, &newest, &in);
    const enum order_effect effect = shadow_switch_begin(&in, &request->order, orders, ret_problem);
    if (effect == ORDER_APPLIED) {
        shadow->began_serial = orders->control.serial;
        shadow->is_forced = request->is_forced != 0;
        shadow->began_term = core_view(core).term;
        shadow->began_ms = clock_mono_ms();
    }
    return effect;
}

static void propose_next_step(struct core *core, struct switch_input *in)
{
    struct orders orders = *in->orders;
    struct leader_view view;
    uint64_t index, term;
    if (core_check_leader(core) != 0 || !core_view(core).leader_ready || core_level(core) < LEVEL_SHADOW)
        return;
    if (orders.control.phase == CONTROL_TAKING_OVER) {
        leader_view_build(core, &view);
        in->has_pending_head = view.chain.has_head;
    }
    if (shadow_switch_continue(in, &orders))
        (void)core_propose_orders(core, &orders, &index, &term);
}

struct shadow_state shadow_find_state(const struct core *core, const struct shadow *shadow, uint64_t *ret_go_number)
{
    struct orders scratch;
    struct switch_input in;
    const struct orders *newest = core_find_newest_orders(core, &scratch);
    if (is_unused(core, newest))
        return (struct shadow_state){SHADOW_OFF, 0};
    gather_input(core, shadow, newest, &in);
    if (ret_go_number != NULL)
        *ret_go_number = shadow_switch_find_go_number(&in);
    return shadow_switch_find_state(&in);
}

bool shadow_review(struct core *core, struct shadow *shadow)
{
    const struct shadow_state before = shadow->state;
    struct orders scratch;
    const struct orders *newest = core_find_newest_orders(core, &scratch);
    if (!is_unused(core, newest)) {
        struct switch_input in;
        gather_input(core, shadow, newest, &in);
        propose_next_step(core, &in);
    }
    shadow->state = shadow_find_state(core, shadow, NULL);
    return shadow->state.mode != before.mode || shadow->state.step != before.step;
}

void shadow_on_report(struct core *core, struct shadow *shadow, const struct shadow_report *report)
{
    /* A restarted rpcd has forgotten the last block that it forwarded, but Go has not. */
    const uint64_t last_number = report->last_number != 0 ? report->last_number : shadow->report.last_number;
    if (memcmp(report, &shadow->report, sizeof *report) == 0)
        return;
    shadow->report = *report;
    shadow->report.last_number = last_number;
    if (shadow->report.go_state >= GO_STATE_COUNT)
        shadow->report.go_state = GO_UNREACHABLE;
    peers_set_shadow_report(core->peers, &shadow->report);
    core_mark_dirty(core);
}

void shadow_on_rpcd_gone(struct core *core, struct shadow *shadow)
{
    if (core->config.has_go_conductor != 0 && core->peers != NULL)
        shadow_on_report(core, shadow, &(struct shadow_report){.go_state = GO_UNREACHABLE});
}
