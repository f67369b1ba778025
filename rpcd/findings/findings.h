/* What is wrong with a node and its cluster, and how to fix it. conductorctl doctor prints all findings, and verdict.h
 * summarizes them. The checks read one node's status, from any release, and make no calls. */
#ifndef OC_RPCD_FINDINGS_FINDINGS_H
#define OC_RPCD_FINDINGS_FINDINGS_H

#include "rpcd/report/conductor_status.h"

#define DOCTOR_FINDINGS_MAX 512
#define DOCTOR_TEXT_SIZE 896
#define DOCTOR_FIX_SIZE 640
/* Heads are sampled at different moments, so smaller differences mean nothing. */
#define DOCTOR_LAG_BLOCKS 5

enum doctor_severity { DOCTOR_OK, DOCTOR_WARNING, DOCTOR_ERROR };

enum finding_id {
    FINDING_NONE, /* the check has passed */
#define FINDING(id, code, check, scope) FINDING_##id,
#include "rpcd/findings/findings.def"
#undef FINDING
};

struct doctor_finding {
    enum finding_id id;
    enum doctor_severity severity;
    bool is_outage;             /* no block is being committed and published, as far as this node can tell */
    const char *code, *runbook; /* "" for FINDING_NONE */
    const char *check;
    const char *advice;          /* an improvement, although nothing is wrong; else "" */
    char text[DOCTOR_TEXT_SIZE]; /* its first sentence must make sense alone */
    char fix[DOCTOR_FIX_SIZE];   /* "" if nothing is wrong */
};

struct doctor_report {
    unsigned count; /* findings beyond the maximum are dropped */
    struct doctor_finding findings[DOCTOR_FINDINGS_MAX];
};

/* With DOCTOR_OK, this is the same as doctor_pass. */
__attribute__((format(printf, 5, 6))) void doctor_add(struct doctor_report *r, enum doctor_severity severity,
                                                      enum finding_id id, const char *fix, const char *format, ...);
/* Reports that the check for `id` has found nothing. */
#define doctor_pass(r, id, ...) doctor_add(r, DOCTOR_OK, id, "", __VA_ARGS__)
/* Adds advice, which does not affect the exit code. Borrows `advice`. */
__attribute__((format(printf, 4, 5))) void doctor_advise(struct doctor_report *r, enum finding_id id,
                                                         const char *advice, const char *format, ...);
enum doctor_severity doctor_worst(const struct doctor_report *r);
/* "ok", "warning" or "error". */
const char *doctor_severity_name(enum doctor_severity severity);
/* Of the most severe findings, the one that most likely causes the others. NULL if nothing is wrong. */
const struct doctor_finding *doctor_next_step(const struct doctor_report *r);
/* The same among the findings with is_outage. */
const struct doctor_finding *doctor_find_outage(const struct doctor_report *r);
/* The caller deletes the results, which are NULL without memory. */
cJSON *doctor_finding_to_json(const struct doctor_finding *f);
cJSON *doctor_report_to_json(const struct doctor_report *r);

/* Runs all checks. The caller frees the report, which is NULL without memory. */
struct doctor_report *doctor_check_status(const struct conductor_status *s);

/* Halts, drains, and pauses that stall the chain. */
void doctor_check_halt(struct doctor_report *r, const struct conductor_status *s);
/* The node itself: processes, op-node, health, certificates. */
void doctor_check_node(struct doctor_report *r, const struct conductor_status *s);
/* The kind of client, and whether blocks can be replayed to it. */
void doctor_check_client(struct doctor_report *r, const struct conductor_status *s);
/* Leader, quorum and members. */
void doctor_check_cluster(struct doctor_report *r, const struct conductor_status *s);
/* The safe head, the op-nodes' L1 heads, and forks. */
void doctor_check_l1(struct doctor_report *r, const struct conductor_status *s);
/* Whether the voters could confirm an L1 reorg. */
void doctor_check_evidence(struct doctor_report *r, const struct conductor_status *s);
/* The members' fsync latency. */
void doctor_check_disks(struct doctor_report *r, const struct conductor_status *s);
/* Parts of doctor_check_node. */
void doctor_check_waits(struct doctor_report *r, const struct conductor_status *s);
void doctor_check_retention(struct doctor_report *r, const struct conductor_status *s);
/* Parts of doctor_check_cluster. */
void doctor_check_recovery(struct doctor_report *r, const struct conductor_status *s);
void doctor_check_publishing(struct doctor_report *r, const struct conductor_status *s);
void doctor_check_members(struct doctor_report *r, const struct conductor_status *s);
void doctor_check_non_voters(struct doctor_report *r, const struct conductor_status *s);
/* Returns whether the node is a member. */
bool doctor_check_membership(struct doctor_report *r, const struct conductor_status *s);

#endif
