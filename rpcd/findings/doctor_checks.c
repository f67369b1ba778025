/* The checks of the node itself, and of its cluster as the node sees it. */
#include "rpcd/fields/member.h"
#include "rpcd/findings/doctor_orders.h"
#include "rpcd/findings/findings.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

/* A member is in contact if it was heard within this time, and its report is not old. */
#define CONTACT_MAX_MS 2000
/* At this difference, a conductor stops judging the age of blocks by its clock. */
#define CLOCK_ERROR_MS 2000
#define CLOCK_WARNING_MS 500
#define RESTARTS_MANY 3
#define LAG_BLOCKS 5
#define CERTIFICATE_SOON_S 1209600 /* two weeks */

/* ---- the node ---- */

static void judge_processes(struct doctor_report *r, const cJSON *s)
{
    const cJSON *child;
    bool is_well = true;
    cJSON_ArrayForEach(child, field_get(s, "children"))
    {
        const char *name = field_text(child, "name"), *state = field_text(child, "state");
        uint64_t restarts = field_number(child, "restarts");
        if (strcmp(state, "running") != 0) {
            doctor_add(r, DOCTOR_ERROR, "process",
                       strcmp(name, "op-node") == 0 && strcmp(state, "down") == 0
                           ? "run conductorctl node start"
                           : "conductorctl events shows its last output",
                       "%s is %s", name, state);
            is_well = false;
        } else if (restarts >= RESTARTS_MANY) {
            doctor_add(r, DOCTOR_WARNING, "process", "conductorctl events shows why",
                       "%s was restarted %" PRIu64 " times", name, restarts);
            is_well = false;
        }
    }
    if (is_well)
        doctor_add(r, DOCTOR_OK, "process", "", "all processes are running");
}

/* While no blocks are due, every head is old. The node reports only its first failure, which may hide another one. */
static void judge_idle_health(struct doctor_report *r, const cJSON *s)
{
    const char *other = orders_find_other_failure(member_find(s, field_text(s, "node")));
    if (other != NULL)
        doctor_add(r, DOCTOR_ERROR, "health",
                   "repair this before the chain goes on. If op-node has too few peers, check its --p2p flags and the "
                   "firewall. The --healthcheck flags set the limits",
                   "not healthy (%s)", other);
    else
        doctor_add(r, DOCTOR_OK, "health", "", "op-node and its execution client answer, and wait for the next block");
}

static void judge_op_node(struct doctor_report *r, const cJSON *s)
{
    const char *reason = field_text(s, "health_reason"), *text = field_text(s, "health_text");
    const char *role = field_text(s, "role");
    if (strcmp(field_text(s, "ready_reason"), "witness") == 0) {
        doctor_add(r, DOCTOR_OK, "op-node", "", "this node is a witness and has no op-node");
        return;
    }
    if (strcmp(reason, "node_unreachable") == 0 || strcmp(reason, "supervisor_unreachable") == 0)
        doctor_add(r, DOCTOR_ERROR, "op-node",
                   "check that op-node and the execution client run, and that --node.rpc, --execution.rpc and "
                   "--supervisor.rpc "
                   "are right",
                   "an endpoint does not answer (%s): %s", reason, text);
    else if (orders_stop_chain(s) && orders_explain_failure(reason) && cJSON_IsObject(field_get(s, "node_head")))
        judge_idle_health(r, s);
    else if (strcmp(reason, "ok") != 0)
        doctor_add(r, strcmp(reason, "unknown") == 0 ? DOCTOR_WARNING : DOCTOR_ERROR, "health",
                   "if op-node has no head yet, wait: it starts or resets. If it has too few peers, check op-node's "
                   "--p2p flags and the firewall. If its head is old, check that "
                   "the leader sequences, or wait until this node is synced. The --healthcheck flags set the limits",
                   "not healthy (%s): %s", reason, text);
    else
        doctor_add(r, DOCTOR_OK, "health", "", "op-node and its execution client answer and are healthy");
    if (cJSON_IsFalse(field_get(s, "conductor_enabled")))
        doctor_add(r, DOCTOR_ERROR, "conductor-enabled",
                   "start op-node with --conductor.enabled=true --conductor.rpc=URL (of this conductor) "
                   "--sequencer.enabled --sequencer.stopped",
                   "op-node runs without its conductor, so it would gossip blocks that the cluster has not committed");
    if (cJSON_IsTrue(field_get(s, "el_syncing")))
        doctor_add(r, DOCTOR_WARNING, "syncing", "wait until it has finished: this node cannot take over before",
                   "the execution client is syncing");
    if (field_is(s, "sequencer_active") && strcmp(role, "leader") != 0 && !field_is(s, "overridden"))
        doctor_add(r, DOCTOR_ERROR, "two-sequencers",
                   orders_halt(s)
                       ? "unless you started it on purpose, call admin_stopSequencer on op-node"
                       : "unless you started it on purpose, call admin_stopSequencer on op-node, then run conductorctl "
                         "resume if this conductor is paused",
                   "op-node sequences although this node does not lead");
}

/* Covers the reasons that no other check explains. */
static void judge_readiness(struct doctor_report *r, const char *reason)
{
    static const struct {
        const char *reason;
        enum doctor_severity severity;
        const char *text, *fix;
    } known[] = {
        {"another_sequencer", DOCTOR_ERROR, "op-node gets blocks that no member of this cluster builds",
         "stop this conductor, empty its storage directory and start it. Then run conductorctl add-voter on any member "
         "of the cluster that sequences"},
        {"lagging", DOCTOR_WARNING, "op-node's head is too far behind",
         "wait until it has caught up. If it does not, check op-node's peers"},
        {"comparing_with_l1", DOCTOR_WARNING, "op-node went back, and consensus waits for evidence of a reorg of L1",
         "wait a minute. If it stays so, compare the L1 endpoints of the op-nodes"},
    };
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
        if (strcmp(reason, known[i].reason) == 0)
            doctor_add(r, known[i].severity, "readiness", known[i].fix, "%s", known[i].text);
}

static void judge_switches(struct doctor_report *r, const cJSON *s)
{
    if (field_is(s, "stopped"))
        doctor_add(r, DOCTOR_ERROR, "stopped", "restart op-conductor", "this conductor was stopped (conductor_stop)");
    else if (field_is(s, "paused") && !orders_pause_all(s) && field_text(s, "outside")[0] == '\0' &&
             strcmp(field_text(s, "ready_reason"), "another_sequencer") != 0)
        doctor_add(r, DOCTOR_WARNING, "paused",
                   orders_halt(s) ? "to end only the pause, run conductorctl call conductor_resume. conductorctl "
                                    "resume would end the halt, too"
                                  : "to end the pause, run conductorctl resume",
                   "this conductor is paused: it neither starts nor stops the sequencer");
    if (field_is(s, "overridden"))
        doctor_add(r, DOCTOR_ERROR, "overridden", "run conductorctl override false as soon as a majority is back",
                   "this node claims to lead, whatever Raft says (override)");
}

static void judge_certificate(struct doctor_report *r, const cJSON *status)
{
    static const char fix[] =
        "renew it (conductorctl pki issue), and replace the files on that node: it needs no restart";
    const time_t expires = (time_t)field_number(status, "certificate_expires_s"), now = time(NULL);
    struct tm day;
    char date[16] = "";
    if (field_is(status, "certificates_refused"))
        doctor_add(r, DOCTOR_ERROR, "certificate-files",
                   "the conductor's log says what is wrong with them. Mend them before a restart, which would fail",
                   "the certificate files have changed, and cannot be used");
    if (expires == 0 || expires > now + CERTIFICATE_SOON_S)
        return;
    (void)strftime(date, sizeof date, "%Y-%m-%d", gmtime_r(&expires, &day));
    if (expires < now)
        doctor_add(r, DOCTOR_ERROR, "certificate", fix,
                   "the certificate for TLS between conductors expired on %s, so new connections are refused", date);
    else
        doctor_add(r, DOCTOR_WARNING, "certificate", fix, "the certificate for TLS between conductors expires on %s",
                   date);
}

static void judge_flashblocks(struct doctor_report *r, const cJSON *status)
{
    const cJSON *relay = field_get(status, "flashblocks");
    const char *state = field_text(relay, "state");
    enum doctor_severity severity = DOCTOR_OK;
    if (!cJSON_IsObject(relay) || strcmp(state, "down") == 0) /* judge_processes reports that */
        return;
    bool is_due = strcmp(field_text(status, "waits_for"), "safe_head") != 0 && !orders_stop_chain(status);
    if (strcmp(state, "no_source") == 0 || (strcmp(state, "silent") == 0 && is_due))
        severity = field_is(status, "sequencer_active") ? DOCTOR_ERROR : DOCTOR_WARNING;
    doctor_add(r, severity, "flashblocks",
               "check that rollup-boost and the builder run, and that --rollupboost.ws-url is right. If this node "
               "leads, conductorctl transfer lets another one take over meanwhile",
               "flashblocks: %s", field_text(relay, "text"));
}

void doctor_judge_kept_blocks(struct doctor_report *r, const cJSON *status)
{
    const cJSON *kept = field_get(status, "kept");
    if (field_is(kept, "capped"))
        doctor_add(r, DOCTOR_WARNING, "kept-blocks",
                   "check that op-batcher runs: safe blocks need not be kept. Or raise --raft.keep-bytes, and give the "
                   "disk of --raft.storage.dir more free space",
                   "this node keeps only the newest %" PRIu64 " blocks, because its limit is %.0f MB. Older ones that "
                   "are not safe yet are lost if all execution clients lose them",
                   field_number(kept, "blocks"), (double)field_number(kept, "limit_bytes") / 1e6);
    if (field_number(kept, "damaged") > 0)
        doctor_add(r, DOCTOR_WARNING, "kept-damage",
                   "check the disk of --raft.storage.dir. Payloads that are still needed are fetched from any member "
                   "that has them. "
                   "A restart of this conductor clears the count",
                   "retained payloads or files that were damaged or missing: %" PRIu64, field_number(kept, "damaged"));
}

void doctor_judge_node(struct doctor_report *r, const cJSON *status)
{
    judge_processes(r, status);
    judge_op_node(r, status);
    judge_readiness(r, field_text(status, "ready_reason"));
    doctor_judge_waits(r, status);
    judge_switches(r, status);
    doctor_judge_kept_blocks(r, status);
    judge_certificate(r, status);
    judge_flashblocks(r, status);
}

/* ---- the cluster ---- */

struct cluster_counts {
    unsigned voters, reached;
    unsigned ready; /* or would be, without a halt or a drain: these have their own findings */
    uint64_t highest;
    bool is_clock_known;
    int64_t own_clock_ms; /* this node's clock when it answered */
};

bool doctor_is_in_contact(const cJSON *status, const cJSON *server)
{
    const cJSON *record = field_get(server, "record"), *age = field_get(server, "contact_age_ms");
    if (member_is_self(status, server))
        return true;
    return cJSON_IsNumber(age) && field_number(server, "contact_age_ms") <= CONTACT_MAX_MS && cJSON_IsObject(record) &&
           field_number(record, "age_ms") <= DOCTOR_RECORD_MAX_MS;
}

static int64_t clock_of(const cJSON *server)
{
    const cJSON *record = field_get(server, "record");
    return (int64_t)(field_number(record, "wall_ms") + field_number(record, "age_ms"));
}

static void count_members(struct cluster_counts *c, const cJSON *status)
{
    const cJSON *server;
    memset(c, 0, sizeof *c);
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        bool is_voter = member_is_voter(server);
        bool is_here = doctor_is_in_contact(status, server);
        c->voters += is_voter;
        c->reached += is_voter && is_here;
        c->ready += is_voter && is_here && orders_leave_ready(status, server);
        if (is_here && member_head(server) > c->highest)
            c->highest = member_head(server);
        if (member_is_self(status, server) && field_number(field_get(server, "record"), "wall_ms") > 0) {
            c->is_clock_known = true;
            c->own_clock_ms = clock_of(server);
        }
    }
}

static void judge_quorum(struct doctor_report *r, const struct cluster_counts *c)
{
    unsigned needed = c->voters / 2 + 1;
    if (c->reached < needed)
        doctor_add(
            r, DOCTOR_ERROR, "quorum",
            "start the missing voters, or repair the network between them. If they run, run conductorctl members on "
            "one of them: this node may have been removed while it was down. The chain continues by itself when they "
            "are back. If it cannot wait, or their disks are lost, see emergencies.md",
            "%u of %u voters are in contact, %u are needed: no block can be committed", c->reached, c->voters, needed);
    else if (c->reached == needed && c->reached < c->voters)
        doctor_add(r, DOCTOR_WARNING, "quorum", "start the missing voter, or remove it and add another",
                   "only %u of %u voters are in contact: the chain stops if one more fails", c->reached, c->voters);
    else if (c->voters < 3)
        doctor_add(r, DOCTOR_WARNING, "quorum",
                   "add voters with conductorctl add-voter: a cluster of three survives the loss of one",
                   "%u voter%s: the chain stops if one fails", c->voters, c->voters == 1 ? "" : "s");
    else
        doctor_add(r, DOCTOR_OK, "quorum", "", "%u of %u voters are in contact, and the chain survives the loss of %u",
                   c->reached, c->voters, c->reached - needed);
    if (c->voters > 2 && c->voters % 2 == 0)
        doctor_add(r, DOCTOR_WARNING, "quorum",
                   "add or demote one voter: an even number survives no more failures than one voter fewer",
                   "the number of voters is even: %u", c->voters);
    if (c->voters > 1 && c->ready < 2)
        doctor_add(r, c->ready == 0 ? DOCTOR_ERROR : DOCTOR_WARNING, "successor",
                   "run conductorctl doctor NAME for the members that are not ready",
                   c->ready == 0 ? "no voter is ready to sequence" : "no other voter is ready to take over");
}

static void judge_clock(struct doctor_report *r, const struct cluster_counts *c, const cJSON *server)
{
    static const char fix[] =
        "synchronise its clock with NTP: health checks compare it with the time of the newest block";
    int64_t offset_ms = clock_of(server) - c->own_clock_ms, size_ms = offset_ms < 0 ? -offset_ms : offset_ms;
    if (size_ms >= CLOCK_WARNING_MS)
        doctor_add(r, size_ms >= CLOCK_ERROR_MS ? DOCTOR_ERROR : DOCTOR_WARNING, "clock", fix,
                   "the clock of %s is %.1f s %s this node's", field_text(server, "id"), (double)size_ms / 1e3,
                   offset_ms > 0 ? "ahead of" : "behind");
}

static void describe_silence(const cJSON *server, char *ret, size_t size)
{
    const cJSON *record = field_get(server, "record");
    if (!cJSON_IsNumber(field_get(server, "contact_age_ms")))
        snprintf(ret, size, "never heard from");
    else if (!cJSON_IsObject(record))
        snprintf(ret, size, "no report yet");
    else
        snprintf(ret, size, "silent for %" PRIu64 " s", field_number(record, "age_ms") / 1000);
}

static void judge_member(struct doctor_report *r, const struct cluster_counts *c, const cJSON *status,
                         const cJSON *server)
{
    const char *id = field_text(server, "id");
    const char *refusal = field_text(server, "refusal");
    char state[48], ask[256];
    describe_silence(server, state, sizeof state);
    if (strcmp(member_reason(server), "paused") == 0)
        snprintf(ask, sizeof ask, "to end its pause, run conductorctl %s --node %.128s%s",
                 orders_halt(status) ? "call conductor_resume" : "resume", id,
                 orders_halt(status) ? ". The halt stays in force" : "");
    else
        snprintf(ask, sizeof ask, "conductorctl doctor %.128s says why", id);
    if (field_is(status, "sequencer_active") && !cJSON_IsObject(field_get(status, "unsafe_head")) &&
        !cJSON_IsObject(field_get(server, "record")))
        doctor_add(r, DOCTOR_ERROR, "first-block",
                   "start that node. If it cannot have newer blocks, give op-node's head to conductorctl adopt-head",
                   "the first block waits until %s has reported its head", id);
    if (!doctor_is_in_contact(status, server)) {
        doctor_add(r, DOCTOR_ERROR, "contact",
                   strstr(refusal, "cannot share a cluster") != NULL ? "upgrade that node: see upgrading.md"
                   : strstr(refusal, "different clusters") != NULL
                       ? "compare conductorctl status on both nodes. Empty the storage of the one whose cluster does "
                         "not have the chain's newest blocks"
                       : "check that op-conductor runs there, and that the consensus ports are open in both "
                         "directions. If its address has changed, or its storage was emptied and it does not return, "
                         "run conductorctl add-voter. If this is about TLS, run conductorctl invite",
                   "%s at %s is not in contact: %s", id, field_text(server, "addr"),
                   refusal[0] != '\0' ? refusal : state);
        return;
    }
    if (refusal[0] != '\0')
        doctor_add(r, DOCTOR_WARNING, "tls", "give both nodes certificates of the same authority (conductorctl invite)",
                   "%s is connected without TLS: %s", id, refusal);
    if (c->is_clock_known && !member_is_self(status, server) &&
        field_number(field_get(server, "record"), "wall_ms") > 0)
        judge_clock(r, c, server);
    const char *reason = member_reason(server);
    const char *version = field_text(server, "version"), *own = field_text(status, "version");
    if (version[0] != '\0' && own[0] != '\0' && strcmp(version, own) != 0)
        doctor_add(r, DOCTOR_WARNING, "version", "upgrade all nodes to the same version, the leader last",
                   "%s runs %s, this node %s", id, version, own);
    if (!member_is_self(status, server) && !orders_leave_ready(status, server) && strcmp(reason, "witness") != 0)
        doctor_add(r, DOCTOR_WARNING, "ready", ask, "%s is not ready to take over: %s", id, reason);
    if (strcmp(reason, "witness") == 0 || member_head(server) + LAG_BLOCKS >= c->highest)
        return;
    if (!cJSON_IsObject(field_get(field_get(server, "record"), "unsafe_head")))
        doctor_add(r, DOCTOR_WARNING, "lag", "wait: its op-node starts or resets", "%s has no unsafe head yet", id);
    else
        doctor_add(r, DOCTOR_WARNING, "lag", "check that its op-node has peers, and wait until it has caught up",
                   "%s is %" PRIu64 " blocks behind", id, c->highest - member_head(server));
}

/* After admin_overrideLeader, op-node commits no blocks to the cluster until it is restarted. On another branch,
 * the conductor has started it, and it builds none. */
static void judge_leader(struct doctor_report *r, const cJSON *status, const char *id)
{
    const cJSON *leader = member_find(status, id), *committed = field_get(status, "unsafe_head");
    char ask[192];
    snprintf(ask, sizeof ask, "if this lasts, conductorctl doctor %.128s says what it waits for", id);
    /* A leader's own wait, a leader that is not ready, and a halt have their own findings. */
    if (!member_is_self(status, leader) && !orders_stop_chain(status) && strcmp(member_reason(leader), "ready") == 0 &&
        !field_is(field_get(leader, "record"), "sequencing"))
        doctor_add(r, DOCTOR_WARNING, "leader", ask, "%s leads, but does not sequence", id);
    else
        doctor_add(r, DOCTOR_OK, "leader", "", "%s leads", id);
    if (field_is(field_get(leader, "record"), "sequencing") && cJSON_IsObject(committed) &&
        strcmp(member_reason(leader), "other_branch") != 0 &&
        member_head(leader) > field_number(committed, "number") + LAG_BLOCKS)
        doctor_add(r, DOCTOR_ERROR, "uncommitted",
                   orders_halt(status)
                       ? "restart op-node there with --sequencer.stopped: it ignores the halt"
                       : "restart op-node there with --sequencer.stopped, then run conductorctl resume --all",
                   "%s sequences without the cluster: its op-node is at block %" PRIu64 ", the cluster at %" PRIu64, id,
                   member_head(leader), field_number(committed, "number"));
}

/* A leader sends the missing entries again. Without a leader, the missing entries may be why there is none. */
static void judge_lost_end(struct doctor_report *r, const cJSON *status, bool has_leader)
{
    const cJSON *server;
    char names[200] = "";
    size_t len = 0;
    if (field_number(status, "lost_index") == 0)
        return;
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        if (field_is(server, "awaited") && len < sizeof names)
            len += (size_t)snprintf(names + len, sizeof names - len, "%s%s", len > 0 ? ", " : "",
                                    field_text(server, "id"));
    }
    doctor_add(r, has_leader ? DOCTOR_WARNING : DOCTOR_ERROR, "lost-end",
               has_leader ? "wait: the leader sends the missing entries again"
                          : "start these nodes. If they and their disks are lost for good, conductorctl accept-loss "
                            "--dry-run shows the cost of continuing without them",
               "the Raft log of this node has lost its newest entries, up to entry %" PRIu64
               ". Until it has heard from these nodes, it votes only for a log that has them: %s",
               field_number(status, "lost_index"), names);
}

static void judge_level(struct doctor_report *r, const cJSON *status)
{
    const uint64_t highest = field_number(status, "highest_level");
    const cJSON *server;
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        const uint64_t level = field_number(server, "level");
        if (level != 0 && level < field_number(status, "level"))
            doctor_add(r, DOCTOR_WARNING, "level", "upgrade that node, or remove its --raft.max-level",
                       "%s announces only level %" PRIu64 ", but the cluster uses level %" PRIu64 " already",
                       field_text(server, "id"), level, field_number(status, "level"));
        else if (level != 0 && level < highest)
            doctor_add(r, DOCTOR_WARNING, "level",
                       "when you no longer need the way back, upgrade that node, or remove its --raft.max-level",
                       "%s keeps the cluster at level %" PRIu64 ", and this release knows level %" PRIu64,
                       field_text(server, "id"), level, highest);
        else if (level == 0 && field_number(status, "level") < highest)
            doctor_add(r, DOCTOR_WARNING, "level", "start that node. formats.md lists what each level adds",
                       "%s has not announced its feature level, so the cluster stays at level %" PRIu64 " of %" PRIu64,
                       field_text(server, "id"), field_number(status, "level"), highest);
    }
}

void doctor_judge_cluster(struct doctor_report *r, const cJSON *status)
{
    struct cluster_counts c;
    const cJSON *server;
    const char *leader = field_text(field_get(status, "leader"), "id");
    count_members(&c, status);
    if (member_is_consensus_down(status)) {
        doctor_add(r, DOCTOR_ERROR, "cluster", "conductorctl events shows why consensus ended", "this node %s",
                   member_explain_no_leader(status));
        return;
    }
    if (field_number(status, "state_mismatches") > 0)
        doctor_add(r, DOCTOR_WARNING, "state-mismatch", "save the output of conductorctl report, and report the defect",
                   "log entries that were invalid, or left the replicated state inconsistent: %" PRIu64,
                   field_number(status, "state_mismatches"));
    if (doctor_judge_outside(r, status))
        return;
    if (leader[0] == '\0')
        doctor_add(r, DOCTOR_ERROR, "leader",
                   "check that a majority of the voters runs, and that they can reach each other",
                   "there is no leader");
    else
        judge_leader(r, status, leader);
    doctor_judge_recovery(r, status);
    judge_lost_end(r, status, leader[0] != '\0');
    judge_quorum(r, &c);
    judge_level(r, status);
    cJSON_ArrayForEach(server, field_get(status, "servers")) judge_member(r, &c, status, server);
}
