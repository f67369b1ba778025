/* Compares a requested membership change with the Raft configuration, and rejects the change or chooses its next step.
 * This is the change's STEP_DECIDE. */
#include "consensus/core/core.h"
#include "consensus/entries/identity.h"
#include "consensus/membership/change_job.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/time_limits.h"

#include <string.h>

static bool is_alive(const struct core *core, uint64_t id)
{
    uint64_t contact_ms = peers_contact_ms(core->peers, id);
    return peers_is_connected(core->peers, id) || (contact_ms && clock_mono_ms() - contact_ms < LIMIT_EVIDENCE_MS);
}

/* Plans a request to add a server whose Raft ID is already in the configuration. Only the server's address or role can
 * change. */
static int plan_known(struct core *core, struct member_changes *changes, const struct member *known)
{
    struct member_job *job = changes->jobs;
    bool has_new_address = strcmp(known->address, job->added.address) != 0;
    if (has_new_address && job->target_id == core->raft_id)
        return change_job_fail(changes, OC_ECONFLICT,
                               "the leader's own address cannot be changed: transfer leadership first. (The only voter "
                               "takes its address from --consensus.advertised when it starts)");
    const bool has_role =
        known->role == MEMBER_VOTER || (known->role == MEMBER_NON_VOTER && job->op.verb == MEMBER_ADD_NONVOTER);
    if (has_role && !has_new_address)
        return JOB_DONE;
    job->old_id = job->target_id;
    job->replaces_voter = configuration_has_voter(core_membership(core), job->replaced_id);
    job->waiting_since_ms = clock_mono_ms();
    job->step = has_new_address ? STEP_ADD : STEP_CONNECT;
    return 0;
}

static int plan_add(struct core *core, struct member_changes *changes, const struct membership *conf)
{
    struct member_job *job = changes->jobs;
    const struct member *same_name = identity_find_name(conf, job->op.id);
    const struct member *same_id = identity_find_id(conf, job->target_id);
    const struct member *same_address = identity_find_host_port(conf, job->op.addr);
    job->added.id = job->target_id;
    job->added.role = job->op.verb == MEMBER_ADD_VOTER ? MEMBER_SPARE : MEMBER_NON_VOTER;
    if (identity_format_address(job->op.id, job->op.addr, job->added.address, sizeof job->added.address))
        return OC_ERANGE;
    if (same_id != NULL && same_id != same_name)
        return change_job_fail(changes, OC_ECONFLICT, "found duplicate ID in configuration: %.100s", job->op.id);
    if (same_name == NULL && same_address != NULL && identity_is_placeholder(same_address))
        /* The address belongs to a placeholder, the entry of an initial member that has never joined.
         * --raft.initial-members had a wrong name for that address, so the new server replaces the placeholder. */
        same_name = same_address;
    if (same_address != NULL && same_address != same_name)
        return change_job_fail(changes, OC_ECONFLICT, "found duplicate address in configuration: %.200s", job->op.addr);
    if (same_id != NULL)
        return plan_known(core, changes, same_id);
    if (same_name != NULL && same_name->id == core->raft_id)
        return change_job_fail(changes, OC_ECONFLICT, "the leader has the same name, %.100s: rename the new server",
                               job->op.id);
    if (same_name != NULL && is_alive(core, same_name->id))
        return 0; /* A member with this name but another storage ID was in contact recently. Wait until it is silent. */
    if (same_name != NULL) {
        job->old_id = same_name->id; /* The member has lost its storage, or its machine was replaced. */
        job->step = STEP_ADD;
        return 0;
    }
    if (conf->count >= CLUSTER_SERVERS_MAX)
        return change_job_fail(changes, OC_ERANGE, "the cluster already has %u servers, which is the maximum",
                               conf->count);
    job->step = STEP_ADD;
    return 0;
}

int change_job_plan(struct core *core, struct member_changes *changes)
{
    struct member_job *job = changes->jobs;
    struct driver_view view = core_view(core);
    const struct member *known = identity_find_name(view.membership, job->op.id);
    int rc = core_check_leader(core);
    if (rc != 0)
        return rc;
    if (view.membership->index != view.committed_membership->index)
        /* Wait for the newest configuration to commit. Even if it already contains the requested change, a new leader
         * could still overwrite it. */
        return 0;
    rc = change_job_check_version(core, &job->op, changes->text);
    if (rc != 0)
        return rc;
    job->term = view.term;
    if (job->op.verb == MEMBER_ADD_VOTER || job->op.verb == MEMBER_ADD_NONVOTER)
        return plan_add(core, changes, view.membership);
    if (known == NULL && job->op.verb == MEMBER_DEMOTE)
        return change_job_fail(changes, OC_EUNKNOWN, "no server %.100s in the configuration", job->op.id);
    if (known == NULL || (job->op.verb == MEMBER_DEMOTE && known->role == MEMBER_NON_VOTER))
        return JOB_DONE;
    if (job->op.verb == MEMBER_REMOVE && member_list_is_optional(&core->config.listed, job->op.id) &&
        (known->id == core->raft_id || peers_is_connected(core->peers, known->id)))
        return change_job_fail(changes, OC_ECONFLICT,
                               "%.100s is in --raft.optional-members, and would join again: stop it instead",
                               job->op.id);
    job->target_id = known->id;
    job->step = STEP_LAST_BLOCK;
    return 0;
}
