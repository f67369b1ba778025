/* Pure: what a status says about a cluster, for the commands that change it. */
#ifndef OC_RPCD_CTL_JUDGE_H
#define OC_RPCD_CTL_JUDGE_H

#include "rpcd/fields/member.h"

#include <stddef.h>

#define JUDGE_WHY_SIZE 320
/* Beyond this, events of different members may be shown in the wrong order. */
#define JUDGE_CLOCK_MAX_MS 500

/* "" if none is known. */
const char *judge_leader(const cJSON *status);
/* Whether the node knows orders and passes calls on. Earlier releases do neither. */
bool judge_passes_calls_on(const cJSON *status);
/* Whether the member was heard once, but not lately. */
bool judge_is_silent(const cJSON *status, const cJSON *member);
/* Whether the member is a voter that can sequence now. If not, ret_why gets a sentence; it may be NULL. */
bool judge_is_ready(const cJSON *status, const cJSON *member, char ret_why[JUDGE_WHY_SIZE]);
bool judge_has_other_ready(const cJSON *status, const char *name);
/* Whether `transfer` may hand leadership to this voter. With `needs_ready` false, it need only be heard. */
bool judge_target(const cJSON *status, const char *name, bool needs_ready, char ret_why[JUDGE_WHY_SIZE]);
/* Whether a member with this ready_reason is kept from sequencing until an operator acts, or for ever. */
bool judge_is_kept_back(const cJSON *member, const char *reason);
/* Whether `transfer` without a name can succeed, and leaves a chain that runs running. `status` is the leader's. If
 * not, ret_why gets the cause and the next step. */
bool judge_transfer(const cJSON *status, char ret_why[JUDGE_WHY_SIZE]);
/* Whether the leader has no such member, or the node asked is that member and was told that it is removed. */
bool judge_is_removed(const cJSON *status, const char *name);
/* Whether a leader has such a member, and has applied its log. */
bool judge_is_voter(const cJSON *status, const char *name);
bool judge_is_standby(const cJSON *status, const char *name);
/* A member that is heard and sequences; NULL if there is none. */
const char *judge_find_sequencer(const cJSON *status);
/* A member that reports no more, and sequenced when it last did; NULL if there is none. */
const char *judge_find_lost_sequencer(const cJSON *status);
/* How far the member's clock is ahead of that of the node asked; 0 if unknown. */
int64_t judge_clock_ahead_ms(const cJSON *status, const cJSON *member);

#endif
