#include "rpcd/conductorctl/migrate/checks.h"

#include "rpcd/conductorctl/preflight.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

__attribute__((format(printf, 2, 3))) static bool fail(char ret_why[MIGRATE_WHY_SIZE], const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(ret_why, MIGRATE_WHY_SIZE, format, args);
    va_end(args);
    return false;
}

bool migrate_check_old_host(const struct conductor_status *own, char ret_why[MIGRATE_WHY_SIZE])
{
    if (own->shadow.mode != SHADOW_OFF)
        return fail(ret_why, "the Go op-conductor is in charge. Use conductorctl shadow take-over");
    if (own->is_replica || own->readiness == READY_WITNESS || own->conductor_enabled == NODE_YES)
        return fail(ret_why, "%s has no op-node that sequences without a conductor. Run this on the single sequencer",
                    own->node);
    if (own->conductor_enabled != NODE_NO || own->sequencer_active == NODE_DONT_KNOW || !own->node_head.is_known)
        return fail(ret_why, "the op-node of %s is down or starting, or lacks the admin API. See conductorctl doctor",
                    own->node);
    FOR_EACH_MEMBER (m, own)
        if (!m->is_self && m->is_sequencing && m->veto == VETO_SINGLE_SEQUENCER)
            return fail(ret_why, "%s sequences without a conductor. Run this there", m->id);
    if (own->halt.kind == HALT_ORDERED && strcmp(own->halt.reason, MIGRATE_HALT_REASON) != 0)
        return fail(ret_why, "an operator has halted the cluster. To end that, run conductorctl resume");
    return true;
}

bool migrate_check_successor(const struct conductor_status *leader, const char *old, const char *name,
                             bool is_old_running, char ret_why[MIGRATE_WHY_SIZE])
{
    const struct member_status *m = member_find(leader, name);
    char why[PREFLIGHT_WHY_SIZE];
    if (!m->exists)
        return fail(ret_why, "%s is not a member (see conductorctl members)", name);
    if (strcmp(name, old) == 0)
        return fail(ret_why, "%s is the old sequencer. Name another voter", name);
    if (leader->halt.kind == HALT_ORDERED)
        return fail(ret_why, "an earlier run has left the cluster halted. Run conductorctl resume --all");
    if (m->is_current && m->readiness == READY_PAUSED)
        return fail(ret_why, "%s is paused. Run conductorctl unpause --all, which does not affect the old sequencer",
                    name);
    const bool is_only_stale = m->is_voter && m->is_current && m->eligibility == ELIGIBILITY_FULL &&
                               m->readiness == READY_UNHEALTHY && m->failing == HEALTH_BIT(HEALTH_UNSAFE_LAG);
    if (!preflight_target(leader, name, true, why) && (is_old_running || !is_only_stale))
        return fail(ret_why, "%s. See conductorctl doctor %s", why, name);
    return true;
}

bool migrate_check_members(const struct conductor_status *leader, const char *old, uint64_t old_head,
                           char ret_why[MIGRATE_WHY_SIZE])
{
    FOR_EACH_MEMBER (m, leader) {
        if (strcmp(m->id, old) == 0 || m->readiness == READY_WITNESS || m->readiness == READY_OTHER_CHAIN)
            continue;
        if (!m->is_replica && (!m->is_current || !m->unsafe_head.is_known))
            return fail(ret_why, "the first block needs every member's head, and %s reports none. %s", m->id,
                        m->is_current && m->readiness == READY_PAUSED
                            ? "Run conductorctl unpause --all, and check its op-node if it is no witness"
                            : "Start its conductor and its op-node, or remove it");
        if (m->veto == VETO_SINGLE_SEQUENCER)
            return fail(ret_why,
                        "the op-node of %s may sequence without a conductor, too. Restart it with "
                        "--conductor.enabled and --sequencer.stopped",
                        m->id);
    }
    return migrate_check_heads(leader, old, old_head, ret_why);
}

bool migrate_check_heads(const struct conductor_status *leader, const char *old, uint64_t old_head,
                         char ret_why[MIGRATE_WHY_SIZE])
{
    FOR_EACH_MEMBER (m, leader)
        if (strcmp(m->id, old) != 0 && m->readiness != READY_OTHER_CHAIN &&
            !migrate_check_head(m->id, m->unsafe_head.number, old_head, ret_why))
            return false;
    return true;
}

bool migrate_check_head(const char *name, uint64_t head, uint64_t old_head, char ret_why[MIGRATE_WHY_SIZE])
{
    return head <= old_head ||
           fail(ret_why,
                "%s has block %" PRIu64 ", but the old op-node only %" PRIu64 ", so that would replace blocks. "
                "Let the old op-node sync them, or let the cluster continue with conductorctl resume --all",
                name, head, old_head);
}

bool migrate_check_stopped(const struct conductor_status *own, const char *name, char ret_why[MIGRATE_WHY_SIZE])
{
    if (!own->has_answered)
        return fail(ret_why, "%s does not answer. Start its conductor, or stop its op-node and remove it", name);
    if (!own->is_paused)
        return fail(ret_why, "%s is not paused any more", name);
    if (own->sequencer_active == NODE_DONT_KNOW)
        return fail(
            ret_why,
            "the op-node of %s does not answer. Restart it with --sequencer.stopped. If %s is a witness, unpause it",
            name, name);
    if (own->sequencer_active == NODE_YES || own->wait == WAIT_START)
        return fail(ret_why, "the sequencer of %s has not stopped. Call admin_stopSequencer on its op-node", name);
    return true;
}

bool migrate_check_no_block(const struct conductor_status *leader, char ret_why[MIGRATE_WHY_SIZE])
{
    if (leader->consensus_head.is_known)
        return fail(ret_why, "the cluster has committed block %" PRIu64, leader->consensus_head.number);
    if (!leader->is_leader || !leader->has_lease || leader->applied_index != leader->last_index)
        return fail(ret_why, "no leader with a quorum confirms that the cluster has no block. Restore the quorum");
    return true;
}
