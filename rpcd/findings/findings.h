/* Derives findings, each a problem with its fix, from the status of one node. conductorctl doctor prints all findings,
 * and verdict.h summarizes them. The checks make no calls. */
#ifndef OC_RPCD_FINDINGS_FINDINGS_H
#define OC_RPCD_FINDINGS_FINDINGS_H

#include "rpcd/status_reader/conductor_status.h"
#include "shared/base/manual_path.h"
#include "shared/proto/oldest_release.h"

#define DOCTOR_FINDINGS_MAX 512
#define DOCTOR_TEXT_SIZE 896
#define DOCTOR_FIX_SIZE 640
/* An unsafe head counts as lagging only if it is more than this many blocks behind another head, because the members'
 * heads are sampled at different moments. */
#define DOCTOR_LAG_BLOCKS 5

#define RELEASE_TOO_OLD_FIX                                                                                            \
    "upgrade every member to " OLDEST_RELEASE " first. If a node already has a later release, install " OLDEST_RELEASE \
    " there, and keep its storage. See " MANUAL_DIR "upgrading.md"

enum doctor_severity { DOCTOR_OK, DOCTOR_WARNING, DOCTOR_ERROR };

enum finding_id {
    FINDING_NONE, /* The check has passed. */
#define FINDING(id, code, check, scope) FINDING_##id,
#include "rpcd/findings/findings.def"
#undef FINDING
};

struct doctor_finding {
    enum finding_id id;
    enum doctor_severity severity;
    bool is_outage;             /* As far as this node can tell, no blocks are being committed, or none published. */
    bool is_ahead;              /* The finding warns of a failure that will hit every sequencer at once. */
    const char *code, *runbook; /* The stable code and its runbook link, both "" for FINDING_NONE. */
    const char *check;
    const char *member; /* The member that has the fault, borrowed from the status, or "" for the whole cluster. */
    const char *advice; /* A suggested improvement although nothing is wrong, or "". */
    /* The description. The headline (verdict.h) may quote its first sentence as the cause of an outage. */
    char text[DOCTOR_TEXT_SIZE];
    char fix[DOCTOR_FIX_SIZE + MANUAL_DIR_SIZE]; /* What the operator should do, or "" if nothing is wrong. */
};

struct doctor_report {
    unsigned count; /* The number of findings. Those beyond DOCTOR_FINDINGS_MAX are dropped. */
    struct doctor_finding findings[DOCTOR_FINDINGS_MAX];
};

/* Adds a finding about one member, with its fix. With DOCTOR_OK, it records a passed check instead, and ignores
 * `fix`. */
__attribute__((format(printf, 6, 7))) void doctor_add_about(struct doctor_report *r, const char *member,
                                                            enum doctor_severity severity, enum finding_id id,
                                                            const char *fix, const char *format, ...);
/* Adds a finding about the whole cluster or, within doctor_check_node and doctor_check_client, about this node. */
#define doctor_add(r, ...) doctor_add_about(r, "", __VA_ARGS__)
/* Records that the check for the finding `id` has passed. */
#define doctor_pass(r, id, ...) doctor_add(r, DOCTOR_OK, id, "", __VA_ARGS__)
/* Adds advice, which does not affect the exit code. The report borrows the string `advice`. */
__attribute__((format(printf, 4, 5))) void doctor_advise(struct doctor_report *r, enum finding_id id,
                                                         const char *advice, const char *format, ...);
enum doctor_severity doctor_worst(const struct doctor_report *r);
/* Returns "ok", "warning" or "error". */
const char *doctor_severity_name(enum doctor_severity severity);
/* Returns the finding to fix first: among the most severe ones, the most likely cause of the others. Returns NULL if
 * nothing is wrong. */
const struct doctor_finding *doctor_next_step(const struct doctor_report *r);
/* Returns the most likely cause among the findings with is_outage, or NULL if there are none. */
const struct doctor_finding *doctor_find_outage(const struct doctor_report *r);
/* These encode a finding and a whole report as JSON. The caller deletes the result, which is NULL when out of
 * memory. */
cJSON *doctor_finding_to_json(const struct doctor_finding *f);
cJSON *doctor_report_to_json(const struct doctor_report *r);

/* Runs all checks on a status. The caller frees the report, which is NULL when out of memory. */
struct doctor_report *doctor_check_status(const struct conductor_status *s);

/* Checks for halts, drains, and pauses that stall the chain. */
void doctor_check_halt(struct doctor_report *r, const struct conductor_status *s);
void doctor_check_other_cluster(struct doctor_report *r, const struct conductor_status *s);
/* Checks shadow mode, or the Go conductors that remain after a takeover. */
void doctor_check_shadow(struct doctor_report *r, const struct conductor_status *s);
/* Writes three sentences: that Go is in charge, how many commits were read, and whether a takeover would work. */
void doctor_describe_shadowing(const struct conductor_status *s, char ret[DOCTOR_TEXT_SIZE]);
/* Checks the node itself: its processes, op-node, health and certificates. */
void doctor_check_node(struct doctor_report *r, const struct conductor_status *s);
/* Checks the kind of consensus client, and whether blocks can be replayed to it. */
void doctor_check_client(struct doctor_report *r, const struct conductor_status *s);
/* Checks the leader, the quorum and the members. */
void doctor_check_cluster(struct doctor_report *r, const struct conductor_status *s);
/* Checks the safe head, the op-nodes' L1 heads, and whether members are on different branches. */
void doctor_check_l1(struct doctor_report *r, const struct conductor_status *s);
/* Checks whether the voters could confirm an L1 reorg. Also reports faulty L1 endpoints, and op-nodes that are shared
 * by several members or follow another chain. */
void doctor_check_evidence(struct doctor_report *r, const struct conductor_status *s);
/* Checks whether all members' clients have the same hard forks and rollup config. */
void doctor_check_forks(struct doctor_report *r, const struct conductor_status *s);
/* Checks whether op-batcher runs once, loads blocks, posts them and has funds. */
void doctor_check_batcher(struct doctor_report *r, const struct conductor_status *s);
/* Checks the sequencing window, and whether the members accept op-batcher's throttling. */
void doctor_check_batches(struct doctor_report *r, const struct conductor_status *s);
/* Checks for disks that are slow, hang or are nearly full. */
void doctor_check_disks(struct doctor_report *r, const struct conductor_status *s);
void doctor_check_links(struct doctor_report *r, const struct conductor_status *s);
/* Parts of doctor_check_node. They report the node's wait reason and hold-down, and problems with its retained
 * payloads. */
void doctor_check_waits(struct doctor_report *r, const struct conductor_status *s);
void doctor_check_retention(struct doctor_report *r, const struct conductor_status *s);
/* Parts of doctor_check_cluster. They check for lost or rejected blocks, missing gossip, unreachable members, faults of
 * the others, non-voters that should be promoted, and payloads that too few voters have. */
void doctor_check_recovery(struct doctor_report *r, const struct conductor_status *s);
void doctor_check_publishing(struct doctor_report *r, const struct conductor_status *s);
/* Returns false if the node's release is too old for its status to be judged. */
bool doctor_check_own_release(struct doctor_report *r, const struct conductor_status *s);
void doctor_check_releases(struct doctor_report *r, const struct conductor_status *s);
void doctor_check_connections(struct doctor_report *r, const struct conductor_status *s);
void doctor_check_members(struct doctor_report *r, const struct conductor_status *s);
void doctor_check_replicas(struct doctor_report *r, const struct conductor_status *s);
void doctor_check_non_voters(struct doctor_report *r, const struct conductor_status *s);
void doctor_check_payloads(struct doctor_report *r, const struct conductor_status *s);
/* Returns whether the node is a member of a cluster, and adds a finding if it is not. */
bool doctor_check_membership(struct doctor_report *r, const struct conductor_status *s);

#endif
