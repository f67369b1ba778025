/* Ends queued or running membership changes (jobs), and replies to the callers that requested them. */
#include "consensus/membership/change_job.h"
#include "consensus/core/core.h"
#include "shared/base/err.h"
#include "shared/base/log.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const char *verb_text(uint32_t verb)
{
    static const char *const texts[] = {[MEMBER_ADD_VOTER] = "voter added",
                                        [MEMBER_ADD_NONVOTER] = "non-voter added",
                                        [MEMBER_REMOVE] = "removed",
                                        [MEMBER_DEMOTE] = "demoted to standby"};
    return texts[verb];
}

int change_job_fail(struct member_changes *changes, int rc, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    vsnprintf(changes->text, sizeof changes->text, fmt, args);
    va_end(args);
    return rc;
}

int change_job_check_version(const struct core *core, const struct msg_member_op *op, char ret_text[TEXT_SIZE])
{
    const uint64_t latest = core_membership(core)->index;
    if (op->version == 0 || op->version == latest)
        return 0;
    snprintf(ret_text, TEXT_SIZE, "configuration changed since %" PRIu64 " (latest is %" PRIu64 ")", op->version,
             latest);
    return OC_ECONFVERSION;
}

int change_job_refuse_vote(const struct msg_member_op *op, char ret_text[TEXT_SIZE])
{
    snprintf(ret_text, TEXT_SIZE,
             "%.80s is a replica, which never gets a vote: add it with conductorctl add-nonvoter. To change its role, "
             "remove it first, and restart it without --raft.replica",
             op->id);
    return OC_ECONFLICT;
}

void change_job_drop(struct member_changes *changes, unsigned i)
{
    memmove(&changes->jobs[i], &changes->jobs[i + 1], (--changes->count - i) * sizeof changes->jobs[0]);
}

void change_job_finish(struct core *core, struct member_changes *changes, int rc)
{
    const struct member_job *job = changes->jobs;
    if (rc < 0)
        LOG_WARN("Membership change failed", LOG_S("server", job->op.id),
                 LOG_S("reason", changes->text[0] ? changes->text : err_text(rc)));
    else
        LOG_INFO("Membership change done", LOG_S("server", job->op.id), LOG_S("change", verb_text(job->op.verb)),
                 LOG_U("version", core_membership(core)->index));
    if (job->request_id)
        core_reply(core, job->request_id, rc < 0 ? rc : 0, changes->text);
    peer_probe_cancel(changes->probe);
    driver_catch_up_cancel(core->driver);
    log_wait_cancel(core, &changes->change);
    last_block_cancel_for_membership(core, changes->last_blocks);
    changes->probe = NULL;
    changes->is_committed = false;
    changes->text[0] = '\0';
    change_job_drop(changes, 0);
}
