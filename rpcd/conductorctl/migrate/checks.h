/* The checks of conductorctl migrate. They read statuses, and have no side effects. Each returns whether it has passed.
 * If not, ret_why receives the cause and the operator's next step. */
#ifndef OC_RPCD_CONDUCTORCTL_MIGRATE_CHECKS_H
#define OC_RPCD_CONDUCTORCTL_MIGRATE_CHECKS_H

#include "rpcd/status_reader/conductor_status.h"

#define MIGRATE_WHY_SIZE 512
/* The reason of the halt with which the command stops a paused leader's sequencer. It ends no other halt. */
#define MIGRATE_HALT_REASON "conductorctl migrate is going back to the single sequencer"

/* Checks that `own` is the status of a member whose op-node has no conductor, and that the chain is not halted. */
bool migrate_check_old_host(const struct conductor_status *own, char ret_why[MIGRATE_WHY_SIZE]);
/* Checks that the member `name` can take over from the member `old`, given the leader's status. If the old sequencer is
 * stopped, every head becomes stale, so that alone does not disqualify the successor. */
bool migrate_check_successor(const struct conductor_status *leader, const char *old, const char *name,
                             bool is_old_running, char ret_why[MIGRATE_WHY_SIZE]);
/* Checks that no member other than `old` would keep the cluster from committing a block above `old_head`. */
bool migrate_check_members(const struct conductor_status *leader, const char *old, uint64_t old_head,
                           char ret_why[MIGRATE_WHY_SIZE]);
/* These check that no other member, or the member `name`, has a block above the old op-node's head. */
bool migrate_check_heads(const struct conductor_status *leader, const char *old, uint64_t old_head,
                         char ret_why[MIGRATE_WHY_SIZE]);
bool migrate_check_head(const char *name, uint64_t head, uint64_t old_head, char ret_why[MIGRATE_WHY_SIZE]);
/* Checks that the voter `name`, whose own status is `own`, is paused, and neither runs nor is starting a sequencer. */
bool migrate_check_stopped(const struct conductor_status *own, const char *name, char ret_why[MIGRATE_WHY_SIZE]);
/* Checks that a leader with a quorum has no block, and no entry in its log that could become one. */
bool migrate_check_no_block(const struct conductor_status *leader, char ret_why[MIGRATE_WHY_SIZE]);

#endif
