/* Reads the members in the result of conductor_status. */
#ifndef OC_RPCD_FIELDS_MEMBER_H
#define OC_RPCD_FIELDS_MEMBER_H

#include "rpcd/fields/json_field.h"

/* Why the status of a node names no leader, to follow the node's name: "knows no leader". NULL: it names one.
 * While consensus is down, the status has no members, whatever the cluster has. */
const char *member_explain_no_leader(const cJSON *status);
bool member_is_consensus_down(const cJSON *status);
/* Finds a member by name; conductor_clusterMembership's result works too. NULL if there is none. */
const cJSON *member_find(const cJSON *status, const char *id);
/* Whether the member is the node that was asked. */
bool member_is_self(const cJSON *status, const cJSON *member);
bool member_is_voter(const cJSON *member);
/* "voter", "standby" or "joining". */
const char *member_suffrage(const cJSON *member);
/* "ready", "paused", …; "" if unknown. */
const char *member_reason(const cJSON *member);
/* The number of its unsafe head, or 0 if unknown. */
uint64_t member_head(const cJSON *member);
/* The entry of "children" in a status. NULL unless that conductor manages its op-node. */
const cJSON *member_find_op_node(const cJSON *status);
/* The width of a column that shows this field of all members. */
int member_column_width(const cJSON *status, const char *key, int least);

#endif
