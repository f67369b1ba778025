/* What is wrong with a node and its cluster, and what to do about it. conductorctl doctor prints all findings, and the
 * status page shows the next step. The checks read the result of conductor_status, also that of an earlier release, and
 * make no calls. */
#ifndef OC_RPCD_FINDINGS_FINDINGS_H
#define OC_RPCD_FINDINGS_FINDINGS_H

#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DOCTOR_FINDINGS_MAX 512
/* A member's report of its state counts for this long. */
#define DOCTOR_RECORD_MAX_MS 3000

enum doctor_severity { DOCTOR_OK, DOCTOR_WARNING, DOCTOR_ERROR };

struct doctor_finding {
    enum doctor_severity severity;
    const char *check;  /* a stable name, for scripts */
    char text[896];     /* what was found */
    char fix[512];      /* what to do; "" if nothing is wrong */
    const char *advice; /* what could be better, although nothing is wrong; "": nothing */
};

struct doctor_report {
    unsigned count; /* findings beyond the maximum are dropped */
    struct doctor_finding findings[DOCTOR_FINDINGS_MAX];
};

__attribute__((format(printf, 5, 6))) void doctor_add(struct doctor_report *r, enum doctor_severity severity,
                                                      const char *check, const char *fix, const char *format, ...);
/* Adds a finding that is DOCTOR_OK. Borrows `advice`. */
void doctor_advise(struct doctor_report *r, const char *check, const char *advice, const char *text);
enum doctor_severity doctor_worst(const struct doctor_report *r);
/* "ok", "warning" or "error". */
const char *doctor_severity_name(enum doctor_severity severity);
/* The finding to begin with: of the worst ones, the one that most likely causes the others. NULL: all is well. */
const struct doctor_finding *doctor_next_step(const struct doctor_report *r);

/* `status` is the result of conductor_status. These functions also say what is well. */

/* Runs all the checks below. */
void doctor_judge_status(struct doctor_report *r, const cJSON *status);
/* Names a halt, pauses that hold the chain, and the members that are drained. */
void doctor_judge_orders(struct doctor_report *r, const cJSON *status);
/* Checks the node itself: its processes, op-node, health, pause and stop. */
void doctor_judge_node(struct doctor_report *r, const cJSON *status);
/* Checks the cluster as this node sees it: leader, quorum, contact, readiness, heads, clocks. */
void doctor_judge_cluster(struct doctor_report *r, const cJSON *status);
/* Checks the safe head, op-node's view of L1, and whether all op-nodes are on one branch. */
void doctor_judge_l1(struct doctor_report *r, const cJSON *status);
/* Checks which op-nodes and L1 endpoints count as evidence, and whether a reorg of L1 can be proven. */
void doctor_judge_evidence(struct doctor_report *r, const cJSON *status);
/* Checks the kind of client, and whether it can be given the blocks that it lacks. */
void doctor_judge_client(struct doctor_report *r, const cJSON *status);
/* Checks how long the members' disks take for a write, against the election timeout. */
void doctor_judge_disks(struct doctor_report *r, const cJSON *status);
/* Parts of doctor_judge_node. */
void doctor_judge_waits(struct doctor_report *r, const cJSON *status);
void doctor_judge_kept_blocks(struct doctor_report *r, const cJSON *status);
/* Parts of doctor_judge_cluster. */
void doctor_judge_recovery(struct doctor_report *r, const cJSON *status);
/* Returns false if the node is a member. */
bool doctor_judge_outside(struct doctor_report *r, const cJSON *status);

/* Whether the member was heard lately, and its report is not old. */
bool doctor_is_in_contact(const cJSON *status, const cJSON *server);

#endif
