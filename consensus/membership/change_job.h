/* Private to membership/: the operations on the running membership change (the job), which is changes->jobs[0]. */
#ifndef OC_CONSENSUS_MEMBERSHIP_CHANGE_JOB_H
#define OC_CONSENSUS_MEMBERSHIP_CHANGE_JOB_H

#include "consensus/membership/member_changes.h"

/* A step returns 0 if the job continues, JOB_DONE if it has succeeded, or a negative code if it has failed. */
#define JOB_DONE 1

/* Stores the reason for the running job's failure, and returns `rc`. The job is not ended. */
__attribute__((format(printf, 3, 4))) int change_job_fail(struct member_changes *changes, int rc, const char *fmt, ...);
/* Returns OC_ECONFVERSION, and writes the reason to `ret_text`, if `op` is conditional on a membership version other
 * than the newest. Otherwise returns 0. */
int change_job_check_version(const struct core *core, const struct msg_member_op *op, char ret_text[TEXT_SIZE]);
/* Returns OC_ECONFLICT, and writes to `ret_text` that the server of `op` is a replica. */
int change_job_refuse_vote(const struct msg_member_op *op, char ret_text[TEXT_SIZE]);
/* Ends the running job with the result of its last step: logs it, replies, and releases what the job holds. */
void change_job_finish(struct core *core, struct member_changes *changes, int rc);
/* Removes jobs[i] from the queue without a reply. */
void change_job_drop(struct member_changes *changes, unsigned i);
/* Executes STEP_DECIDE, which compares the request with the configuration and chooses the next step (plan_change.c). */
int change_job_plan(struct core *core, struct member_changes *changes);
/* Executes steps until the running job has to wait or the queue is empty (change_steps.c). */
void change_jobs_run(struct core *core, struct member_changes *changes);

#endif
