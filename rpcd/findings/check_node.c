/* Checks the node that sent the status: its processes, its op-node and its local settings. */
#include "rpcd/findings/check_links.h"
#include "rpcd/findings/expected_symptoms.h"
#include "rpcd/findings/findings.h"
#include "rpcd/status_reader/status_words.h"
#include "shared/base/manual.h"
#include "shared/tls/expiry.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#define RESTARTS_MANY 3
#define UNREADABLE_COMMIT_RECENT_MS 60000

static const char *describe_process(enum lifecycle_state state)
{
    switch (state) {
    case LIFE_DOWN:
        return "is down";
    case LIFE_SPAWNING:
    case LIFE_HANDSHAKE:
    case LIFE_STARTING:
        return "is starting";
    case LIFE_DRAINING:
    case LIFE_TERMINATING:
    case LIFE_KILLING:
        return "is shutting down";
    case LIFE_REAPED:
    case LIFE_BACKOFF:
        return "has exited and will be restarted after a backoff";
    case LIFE_FAILED:
        return "cannot be started";
    default:
        return "is not running";
    }
}

static void check_processes(struct doctor_report *r, const struct conductor_status *s)
{
    const unsigned before = r->count;
    for (const struct status_process *p = s->processes; p < s->processes + s->process_count; p++) {
        if (p->state != LIFE_RUNNING)
            doctor_add(r, DOCTOR_ERROR, FINDING_PROCESS_DOWN,
                       p == s->op_node && p->state == LIFE_DOWN ? "run conductorctl node start"
                                                                : "conductorctl events shows its last output",
                       "%s %s", p->name, describe_process(p->state));
        else if (p->failures >= RESTARTS_MANY)
            doctor_add(r, DOCTOR_WARNING, FINDING_PROCESS_RESTARTS, "conductorctl events shows why",
                       "%s failed and was restarted %" PRIu64 " times", p->name, p->failures);
    }
    /* Other checks report a managed op-node or a supervisor whose process exists but does not answer. */
    const bool is_supervisor_silent = s->self->exists && !s->self->is_current;
    if (r->count == before && !is_supervisor_silent && !(s->op_node != NULL && conductor_status_op_node_is_silent(s)))
        doctor_pass(r, FINDING_PROCESS_DOWN, "all processes are running");
}

/* Checks the health of a node whose head is stale for an expected reason, such as a halt. s->health names only the
 * first failing health check, which may be the stale head and would then mask a real fault. This function therefore
 * examines all failing checks. */
static void check_health_with_old_head(struct doctor_report *r, const struct conductor_status *s)
{
    const uint32_t others = s->self->failing & ~HEALTH_BITS_OF_AGE;
    if (others != 0)
        doctor_add(r, DOCTOR_ERROR, FINDING_UNHEALTHY,
                   "if op-node has too few peers, check its --p2p flags and the firewall. The --healthcheck flags set "
                   "the limits",
                   "this node is not healthy: %s", words_describe_check((enum health_reason)__builtin_ctz(others)));
    else if (expected_no_blocks(s))
        doctor_pass(r, FINDING_UNHEALTHY, "op-node and its execution client respond, and no block is due");
    else
        doctor_add(r, DOCTOR_WARNING, FINDING_CHAIN_CATCHING_UP,
                   links_delay_commits(s)
                       ? LINKS_FIX
                       : "wait: after a halt or a stall, the leader builds the missed blocks as fast as it can. "
                         "If the age keeps growing, blocks take longer than the block time: check the execution "
                         "clients and L1",
                   "%s. The last health check said: %s",
                   s->leader->is_sequencing
                       ? "the chain is catching up with the clock"
                       : "the chain is behind the clock, and the leader has yet to start its sequencer",
                   s->health_text);
}

static void report_hang(struct doctor_report *r, const struct conductor_status *s)
{
    static const char if_managed[] =
        "restart it with conductorctl node restart. An active conductor also does that after "
        "--node.hang-timeout, unless that is 0 or op-node has never answered";
    static const char if_unmanaged[] = "restart op-node. SIGQUIT ends it with a goroutine dump. If it runs on another "
                                       "machine, check that machine and the network first";
    doctor_add(r, DOCTOR_ERROR, FINDING_OP_NODE_UNREACHABLE, s->op_node != NULL ? if_managed : if_unmanaged,
               "on %s, %s", s->node, s->health_text);
}

static void check_health(struct doctor_report *r, const struct conductor_status *s)
{
    const bool is_old = (HEALTH_BIT(s->health) & HEALTH_BITS_OF_AGE) != 0 && s->node_head.is_known;
    if (s->health == HEALTH_OK)
        doctor_pass(r, FINDING_UNHEALTHY, "op-node and its execution client are healthy");
    else if (s->health == HEALTH_NODE_UNREACHABLE && member_op_node_hangs(s->self))
        report_hang(r, s);
    else if (s->health == HEALTH_NODE_UNREACHABLE || s->health == HEALTH_SUPERVISOR_UNREACHABLE)
        doctor_add(r, DOCTOR_ERROR, FINDING_OP_NODE_UNREACHABLE,
                   "check that op-node and the execution client are running, and that --node.rpc, --execution.rpc and "
                   "--supervisor.rpc are correct",
                   "an endpoint does not answer: %s", words_describe_health(s));
    else if (s->health == HEALTH_EL_GONE || s->health == HEALTH_EL_LOST)
        doctor_add(r, DOCTOR_ERROR, FINDING_UNHEALTHY,
                   s->health == HEALTH_EL_GONE ? "start or restart the execution client"
                                               : "wait a minute while the conductor repairs this: see " MANUAL_DIR
                                                 "reference/client-details.md",
                   "this node is not healthy: %s", words_describe_health(s));
    else if (is_old && (expected_no_blocks(s) || expected_catch_up(s, s->self)))
        check_health_with_old_head(r, s);
    else if (is_old && links_delay_commits(s))
        doctor_add(r, DOCTOR_ERROR, FINDING_UNHEALTHY, LINKS_FIX, "this node is not healthy: %s",
                   words_describe_health(s));
    else
        doctor_add(
            r, s->health == HEALTH_UNKNOWN ? DOCTOR_WARNING : DOCTOR_ERROR, FINDING_UNHEALTHY,
            is_old && expected_block_is_overdue(s)
                ? "this node sees no new committed blocks. The other findings, here or on the leader, say why"
                : "if op-node has no head yet, wait for it to start or reset. If it has too few peers, check its "
                  "--p2p flags and the firewall. If its head is old, check that the leader sequences, or wait until "
                  "this node is synced. The --healthcheck flags set the limits",
            "this node is not healthy: %s", words_describe_health(s));
}

static void check_op_node(struct doctor_report *r, const struct conductor_status *s)
{
    if (s->readiness == READY_WITNESS) {
        doctor_pass(r, FINDING_OP_NODE_UNREACHABLE, "this node is a witness and has no op-node");
        return;
    }
    /* This reason replaces only those of a healthy node and of a witness, which has no health to check. */
    if (s->readiness != READY_LOG_LAGS || s->health == HEALTH_OK)
        check_health(r, s);
    /* Restarting the chain's only sequencer with these flags would stall it. */
    const bool is_single_sequencer = s->sequencer_active == NODE_YES && !s->consensus_head.is_known;
    if (s->conductor_enabled == NODE_NO && !s->is_replica)
        doctor_add(r, DOCTOR_ERROR, FINDING_CONDUCTOR_DISABLED,
                   is_single_sequencer
                       ? "if it is the chain's single sequencer, leave it running until the switch: see " MANUAL_DIR
                         "migrate.md. Otherwise restart it with --conductor.enabled and --sequencer.stopped"
                       : "start op-node with --conductor.enabled=true --conductor.rpc=URL (of this conductor) "
                         "--sequencer.enabled --sequencer.stopped",
                   "op-node runs without its conductor, so it would gossip blocks that the cluster has not committed");
    if (s->el_syncing == NODE_YES)
        doctor_add(r, DOCTOR_WARNING, FINDING_EL_SYNCING,
                   s->is_replica ? "wait until the sync has finished"
                                 : "wait: this node cannot take over until the sync has finished",
                   "the execution client is syncing");
    if (s->sequencer_active == NODE_YES && !s->is_leader && !s->is_overridden && s->shadow.mode == SHADOW_OFF &&
        !expected_other_conductor(s))
        doctor_add(r, DOCTOR_ERROR, FINDING_FOLLOWER_SEQUENCING,
                   s->halt.kind != HALT_NONE ? "unless you started it on purpose, call admin_stopSequencer on op-node"
                                             : "unless you started it on purpose, call admin_stopSequencer on op-node, "
                                               "then run conductorctl unpause if this conductor is paused",
                   "op-node sequences although this node is not the leader");
}

/* Reports a recent commit that rpcd could not decode. Any caller can send such a commit, so the finding is only advice
 * if a block has been committed since. A stray request thus does not change doctor's exit code. */
static void check_unreadable_commit(struct doctor_report *r, const struct conductor_status *s)
{
    static const char fix[] =
        "if op-node sent it, correct what the reason names. After a hard fork or a client upgrade, upgrade "
        "op-conductor on every member. If something else sent it, restrict the RPC port with --rpc.jwt-secret";
    const uint64_t age_ms = s->unreadable_commit.age_ms;
    const char *const from = s->unreadable_commit.from;
    const bool has_moved = s->consensus_head.is_known && s->head_unchanged_ms < age_ms;
    const bool is_stalled = !has_moved && expected_block_is_overdue(s) && !expected_no_blocks(s);
    char text[DOCTOR_TEXT_SIZE];
    if (s->unreadable_commit.reason[0] == '\0' || (!is_stalled && age_ms > UNREADABLE_COMMIT_RECENT_MS))
        return;
    snprintf(text, sizeof text, "this node rejected an unreadable commit%s%s %" PRIu64 " s ago: %s",
             from[0] != '\0' ? " from " : "", from, age_ms / 1000, s->unreadable_commit.reason);
    if (has_moved)
        doctor_advise(r, FINDING_COMMIT_UNREADABLE, fix, "%s", text);
    else
        doctor_add(r, is_stalled ? DOCTOR_ERROR : DOCTOR_WARNING, FINDING_COMMIT_UNREADABLE, fix, "%s", text);
}

/* Reports the readiness reasons that no other check explains. */
static void check_readiness(struct doctor_report *r, const struct conductor_status *s)
{
    if (s->readiness != READY_SPLIT_BRAIN && expected_derived_heads(s))
        return;
    if (s->readiness == READY_SPLIT_BRAIN)
        doctor_add(r, DOCTOR_ERROR, FINDING_SPLIT_BRAIN,
                   "look for the cluster that sequences. If it has a leader, stop this conductor, move its storage "
                   "directory away, and start it. Then run conductorctl add-voter on any member of that cluster",
                   "possible split brain: op-node receives blocks that no member of this cluster builds");
    else if (s->readiness == READY_LAGGING)
        doctor_add(r, DOCTOR_WARNING, FINDING_OP_NODE_LAGGING,
                   "wait until it has caught up. If it does not, check op-node's peers",
                   "op-node's head is too far behind the consensus head");
    else if (s->readiness == READY_AWAITS_EVIDENCE)
        doctor_add(r, DOCTOR_WARNING, FINDING_AWAITING_REORG_EVIDENCE,
                   "wait a minute. If this persists, compare the L1 endpoints of the op-nodes",
                   "op-node has rewound its unsafe head, and the cluster waits for evidence of an L1 reorg");
}

/* Reports that an operator has stopped, paused or overridden this conductor. */
static void check_operator_mode(struct doctor_report *r, const struct conductor_status *s)
{
    if (s->is_stopped)
        doctor_add(r, DOCTOR_ERROR, FINDING_CONDUCTOR_STOPPED, "restart op-conductor",
                   "this conductor was stopped by an operator: it %s",
                   s->is_replica ? "gives op-node no missing blocks" : "still votes, but does not sequence");
    else if (s->is_paused && s->halt.kind != HALT_PAUSED && s->non_member_reason == REASON_NONE &&
             s->readiness != READY_SPLIT_BRAIN && !expected_other_conductor(s))
        doctor_add(r, DOCTOR_WARNING, FINDING_PAUSED, "to end the pause, run conductorctl unpause",
                   "this conductor is paused: it %s",
                   s->is_replica ? "gives op-node no missing blocks" : "neither starts nor stops the sequencer");
    if (s->is_overridden)
        doctor_add(r, DOCTOR_ERROR, FINDING_OVERRIDDEN,
                   "run conductorctl override false as soon as the quorum is restored",
                   "the leader override is on: this node claims to be the leader regardless of Raft");
}

static void check_expiry(struct doctor_report *r, enum finding_id code, uint64_t expires_s, uint64_t renewal_s,
                         const char *subject, const char *fix)
{
    const time_t expires = (time_t)expires_s, now = time(NULL);
    struct tm day;
    char date[16] = "";
    if (!tls_needs_renewal(expires, (int64_t)renewal_s, now))
        return;
    (void)strftime(date, sizeof date, "%Y-%m-%d", gmtime_r(&expires, &day));
    if (expires < now)
        doctor_add(r, DOCTOR_ERROR, code, fix, "%s expired on %s, so new connections are rejected", subject, date);
    else
        doctor_add(r, DOCTOR_WARNING, code, fix, "%s expires on %s", subject, date);
}

static void check_certificates(struct doctor_report *r, const struct conductor_status *s)
{
    static const char ROTATE_CA[] = "a new certificate from that CA would not help. See 'Rotate the CA' in " MANUAL_DIR
                                    "access.md. No restart is needed";
    const uint64_t now_s = (uint64_t)time(NULL);
    const bool is_ca_due = s->is_ca_due_first && now_s >= s->certificate_renewal_s;
    if (s->has_unusable_certificate)
        doctor_add(r, DOCTOR_ERROR, FINDING_CERTIFICATE_UNUSABLE,
                   "the conductor's log says what is wrong with them. Fix them now, because a restart would fail",
                   "the certificate files have changed, and cannot be used");
    /* Short-lived certificates expire before their CA, even if that has only days left. */
    if (is_ca_due && !s->expires_with_ca && now_s <= s->certificate_expires_s)
        doctor_add(r, DOCTOR_WARNING, FINDING_CERTIFICATE_EXPIRING, ROTATE_CA,
                   "the CA of the certificate for mTLS between conductors expires within 14 days");
    else if (s->expires_with_ca)
        check_expiry(r, FINDING_CERTIFICATE_EXPIRING, s->certificate_expires_s, s->certificate_renewal_s,
                     "the CA of the certificate for mTLS between conductors", ROTATE_CA);
    else
        check_expiry(r, FINDING_CERTIFICATE_EXPIRING, s->certificate_expires_s, s->certificate_renewal_s,
                     "the certificate for mTLS between conductors",
                     "run " DEPLOY_RENEWAL_TEXT ". Without deploy, renew it with conductorctl pki issue or your own "
                     "CA, and replace the files on that node. No restart is needed");
    check_expiry(r, FINDING_RPC_CERTIFICATE_EXPIRING, s->rpc_certificate_expires_s, s->rpc_certificate_renewal_s,
                 "the certificate for the RPC port",
                 "renew it with conductorctl pki issue NAME,HOST, and replace the files of --rpc.tls.cert and "
                 "--rpc.tls.key. If its CA expires too, replace that first. No restart is needed");
}

static void check_flashblocks(struct doctor_report *r, const struct conductor_status *s)
{
    const struct status_flashblocks *relay = &s->flashblocks;
    enum doctor_severity severity = DOCTOR_OK;
    /* check_processes reports a relay that is down. While shadowing, users get flashblocks from Go's relay. */
    if (!relay->is_configured || relay->is_down || s->shadow.mode != SHADOW_OFF)
        return;
    const bool are_blocks_due = s->wait != WAIT_SAFE_HEAD && !expected_no_blocks(s);
    if (relay->lacks_source || (relay->is_silent && are_blocks_due))
        severity = s->sequencer_active == NODE_YES && !expected_catch_up(s, s->self) ? DOCTOR_ERROR : DOCTOR_WARNING;
    doctor_add(r, severity, FINDING_FLASHBLOCKS_MISSING,
               "check that rollup-boost and the builder are running, and that --rollupboost.ws-url is correct. If this "
               "node is the leader, conductorctl transfer lets another one take over meanwhile",
               "flashblocks: %s", relay->text);
}

void doctor_check_retention(struct doctor_report *r, const struct conductor_status *s)
{
    if (s->retained.is_index_full)
        doctor_add(r, DOCTOR_WARNING, FINDING_RETENTION_FULL,
                   "check op-batcher with conductorctl batcher, because payloads are retained until they are safe",
                   "this node retains only the newest %" PRIu64
                   " blocks, because the block index is full. Older unsafe blocks cannot be replayed if all execution "
                   "clients lose them",
                   s->retained.blocks);
    else if (s->retained.is_capped)
        doctor_add(r, DOCTOR_WARNING, FINDING_RETENTION_FULL,
                   "check op-batcher with conductorctl batcher, because payloads are retained until they are safe. "
                   "Otherwise raise --raft.keep-bytes, or free space on the disk of --raft.storage.dir",
                   "this node retains only the newest %" PRIu64
                   " blocks, because its limit is %.0f MB. Older unsafe blocks cannot be replayed if all execution "
                   "clients lose them",
                   s->retained.blocks, (double)s->retained.limit_bytes / 1e6);
    if (s->retained.damaged > 0)
        doctor_add(r, DOCTOR_WARNING, FINDING_RETENTION_DAMAGED,
                   "check the disk of --raft.storage.dir, and replace it only while the other members have a leader. "
                   "Payloads that are still needed are fetched from any member that has them, and a snapshot replaces "
                   "damaged log entries. A restart of this conductor clears the count",
                   "retained payloads or files that were damaged or missing: %" PRIu64, s->retained.damaged);
}

static void check_time_settings(struct doctor_report *r, const struct conductor_status *s)
{
    for (const struct status_misfit *m = s->misfits; m < s->misfits + s->misfit_count; m++) {
        if (m->is_harmful)
            doctor_add(r, DOCTOR_WARNING, FINDING_TIME_SETTING, m->fix, "%s", m->text);
        else
            doctor_advise(r, FINDING_TIME_SETTING, m->fix, "%s", m->text);
    }
}

void doctor_check_node(struct doctor_report *r, const struct conductor_status *s)
{
    check_processes(r, s);
    check_unreadable_commit(r, s);
    check_op_node(r, s);
    check_readiness(r, s);
    doctor_check_waits(r, s);
    check_operator_mode(r, s);
    doctor_check_retention(r, s);
    check_certificates(r, s);
    check_flashblocks(r, s);
    check_time_settings(r, s);
}
