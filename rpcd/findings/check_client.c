/* Checks the kind of consensus client, and the faults that keep it from importing blocks. */
#include "rpcd/findings/findings.h"

#include "rpcd/status_reader/phrase.h"
#include "shared/base/manual.h"
#include "shared/config/jwt_secret.h"

#include <inttypes.h>
#include <stdio.h>

/* Since Isthmus, a byte of transaction data costs at least this much gas, so the gas limit bounds the size of a
 * block. */
#define GAS_PER_BYTE 10
/* A managed op-node that has no head counts as starting for this long. The age of an unmanaged one is not known. */
#define NORMAL_START_MS 60000
#define COPY_OF_SECRET "a copy of the execution client's secret that belongs to " CONDUCTOR_USER_TEXT
#define SET_ENGINE "set --engine.rpc and --engine.jwt-secret on the conductors, with " COPY_OF_SECRET

static void check_kind(struct doctor_report *r, const struct conductor_status *s)
{
    const struct client *client = client_of(s->client.kind);
    if (s->client.is_supernode)
        doctor_add(r, DOCTOR_WARNING, FINDING_CLIENT_LIMITED,
                   "let op-node sequence, and point its --l2.follow.source at the supernode: see " MANUAL_DIR
                   "clients.md",
                   "the client is op-supernode, which is not supported as a sequencer. If it invalidates a block, the "
                   "conductor restores that block again and again, and the chain stalls");
    else if (s->client.kind == CLIENT_UNKNOWN)
        doctor_advise(r, FINDING_CLIENT_LIMITED,
                      "if it is listed in " MANUAL_DIR "clients.md, name it with --node.kind",
                      "the kind of client is not known, so the conductor cannot work around its quirks");
    else if (*client->caveat == '\0')
        doctor_pass(r, FINDING_CLIENT_LIMITED, "the client is %s", client->name);
    else if (s->readiness == READY_CLIENT_CAN_FORK)
        doctor_add(r, DOCTOR_ERROR, FINDING_CLIENT_LIMITED,
                   "let the conductor manage it (`op-conductor … -- COMMAND`), or accept unsafe reorgs with "
                   "--node.accept-unsafe-reorgs",
                   "the client is %s: %s. It is unmanaged, so it does not sequence", client->name, client->caveat);
    else if (!s->client.is_managed)
        doctor_add(r, DOCTOR_WARNING, FINDING_CLIENT_LIMITED,
                   "let the conductor manage it (`op-conductor … -- COMMAND`), so that it is restarted in time",
                   "the client is %s: %s. As a result, %s", client->name, client->caveat,
                   client_has(s->client.kind, QUIRK_GOSSIPS_REFUSED)
                       ? "committed blocks can be reorged"
                       : "this node can drop out until you restart the client");
    else
        doctor_advise(r, FINDING_CLIENT_LIMITED,
                      "the conductor restarts it in that case. " MANUAL_DIR "clients.md says which guarantees hold",
                      "the client is %s: %s", client->name, client->caveat);
}

/* Advises setting --engine.rpc if the gas limit allows blocks that are too large to replay through op-node's RPC, where
 * each byte takes two hex digits. The finding is only advice and not a warning, because most chains have such a gas
 * limit, and scripts expect doctor to exit with 0 on a healthy cluster. */
static void check_block_size(struct doctor_report *r, const struct conductor_status *s)
{
    const uint64_t max_bytes = client_of(s->client.kind)->request_max_bytes / 2, gas_limit = s->client.gas_limit;
    if (!s->client.has_engine && (gas_limit == 0 || gas_limit / GAS_PER_BYTE >= max_bytes))
        doctor_advise(r, FINDING_BLOCK_TOO_LARGE,
                      gas_limit != 0 ? SET_ENGINE : "if the gas limit allows such blocks, " SET_ENGINE,
                      "op-node's RPC rejects blocks of more than %.1f MB. If the leader fails between committing and "
                      "gossiping one, the chain stalls until an operator acts",
                      (double)max_bytes / 1e6);
}

static void check_engine(struct doctor_report *r, const struct conductor_status *s)
{
    const enum engine_state state = s->client.engine;
    if (state == ENGINE_UNAUTHORIZED)
        doctor_add(r, DOCTOR_WARNING, FINDING_ENGINE_UNUSABLE,
                   "set --engine.jwt-secret to " COPY_OF_SECRET ", and restart the conductor. If the secret is right, "
                   "check both clocks and the client's --authrpc.vhosts",
                   "the Engine API rejects this conductor's JWT, so large blocks cannot be replayed");
    else if (state == ENGINE_UNREACHABLE || state == ENGINE_WRONG_API)
        doctor_add(r, DOCTOR_WARNING, FINDING_ENGINE_UNUSABLE,
                   "check that the execution client is running, and that --engine.rpc names its --authrpc.port",
                   "--engine.rpc %s, so large blocks cannot be replayed",
                   state == ENGINE_UNREACHABLE ? "is unreachable" : "does not serve the Engine API");
    else if (state == ENGINE_OK)
        doctor_pass(r, FINDING_ENGINE_UNUSABLE, "the Engine API accepts this conductor's JWT");
}

/* The finding is only advice, because the chain does not depend on the txpool API. */
static void check_txpool(struct doctor_report *r, const struct conductor_status *s)
{
    if (s->client.txpool == TXPOOL_REJECTED)
        doctor_advise(r, FINDING_TXPOOL_UNAVAILABLE,
                      "add txpool to the execution client's --http.api or --ws.api. If --execution.rpc is rollup-boost "
                      "or the Engine API's port, also set --healthcheck.execution-p2p-rpc-url to the client's own RPC",
                      "the check for empty blocks is off, because the execution client does not serve txpool_status");
    else if (s->client.txpool == TXPOOL_UNREACHABLE)
        doctor_advise(r, FINDING_TXPOOL_UNAVAILABLE,
                      "check that --execution.rpc or --healthcheck.execution-p2p-rpc-url reaches an RPC port of the "
                      "execution client that serves the txpool API",
                      "the check for empty blocks is off, because the last call of txpool_status failed");
}

/* Reports a hard fork that this release does not know. The finding is a warning until the fork activates. Afterwards it
 * is only advice, because a chain with custom forks would otherwise never pass doctor. */
static void check_unknown_fork(struct doctor_report *r, const struct conductor_status *s)
{
    char when[32] = "";
    if (s->unknown_fork.time_s == 0)
        return;
    phrase_add_time(when, sizeof when, s->unknown_fork.time_s);
    if (s->unknown_fork.is_active)
        doctor_advise(r, FINDING_UNKNOWN_FORK,
                      "upgrade to a release that knows it: see 'Hard forks' in " MANUAL_DIR "upgrading.md",
                      "this release does not know the hard fork %s, which has been active since %s",
                      s->unknown_fork.name, when);
    else
        doctor_add(
            r, DOCTOR_WARNING, FINDING_UNKNOWN_FORK,
            "upgrade every conductor to a release that knows it, and remove --raft.max-level: "
            "see 'Hard forks' in " MANUAL_DIR "upgrading.md",
            "op-node schedules the hard fork %s for %s. This release does not know it, so the chain may stall there",
            s->unknown_fork.name, when);
}

/* Reports a block that is too large to replay through op-node's RPC. The block's payload is retained, so the suggested
 * fix is to replay it through --engine.rpc, and discarding the block is only a last resort. That last resort is not
 * mentioned if consensus gives no recovery advice, which means that another op-node has the block. */
static void report_too_large(struct doctor_report *r, const struct conductor_status *s)
{
    char fix[DOCTOR_FIX_SIZE];
    snprintf(fix, sizeof fix, "%s%s",
             s->client.has_engine ? "the conductor's log says why --engine.rpc rejects it"
                                  : SET_ENGINE ", and restart them",
             s->recovery.state != RECOVERY_NONE ? ". If that is impossible, conductorctl adopt-head majority --force "
                                                  "--dry-run shows the cost of discarding the block"
                                                : "");
    doctor_add(r, DOCTOR_ERROR, FINDING_BLOCK_TOO_LARGE, fix,
               "op-node lacks block %" PRIu64 ", which is too large for its RPC: %" PRIu64 " bytes",
               s->client.block.number, s->client.block_bytes);
}

/* Reports an op-node without a head. Its sync mode is only one of the causes: op-node also has no head until the reset
 * with which it starts has ended, and it cannot find one without its execution client. */
static void report_no_head(struct doctor_report *r, const struct conductor_status *s)
{
    if ((s->self->failing & HEALTH_BIT(HEALTH_EL_GONE)) != 0 || s->health == HEALTH_EL_GONE)
        doctor_add(r, DOCTOR_ERROR, FINDING_CLIENT_STUCK, "start or restart the execution client",
                   "op-node has no head, and its execution client does not answer");
    else if (s->op_node != NULL && s->op_node->uptime_ms < NORMAL_START_MS)
        doctor_add(r, DOCTOR_WARNING, FINDING_CLIENT_STARTING,
                   "wait for it with conductorctl wait-ready. If this persists, its log says what it waits for",
                   "op-node has just started, and has no head yet");
    else
        doctor_add(r, DOCTOR_ERROR, FINDING_CLIENT_STUCK,
                   "if it has just started, wait. If it runs with --" CLIENT_SYNC_FLAG "=" CLIENT_SYNC_NEEDS_BLOCK
                   ", start it once with " CLIENT_SYNC_OWN_HEAD_ARGUMENT ". Otherwise its log says what it waits for",
                   "op-node has no head, and the conductor has no block to replay to it");
}

static void check_fault(struct doctor_report *r, const struct conductor_status *s)
{
    const char *restart =
        s->client.is_managed
            ? "the conductor restarts it automatically. If the conductor is paused, run conductorctl node restart"
            : "restart op-node";
    switch (s->client.fault) {
    case CLIENT_FAULT_TOO_LARGE:
        report_too_large(r, s);
        break;
    case CLIENT_FAULT_WEDGED:
        doctor_add(r, DOCTOR_ERROR, FINDING_CLIENT_STUCK, restart,
                   "op-node keeps retrying a rejected or failing block, and builds no other");
        break;
    case CLIENT_FAULT_STUCK:
        doctor_add(r, DOCTOR_ERROR, FINDING_CLIENT_STUCK, restart,
                   "op-node has received the next block, but does not import it");
        break;
    case CLIENT_FAULT_GAP:
        doctor_add(
            r, DOCTOR_ERROR, FINDING_CLIENT_STUCK,
            "the conductor restarts or resets op-node. If that does not help and the execution client is not syncing, "
            "restart op-node, this once with " CLIENT_SYNC_OWN_HEAD_ARGUMENT ". To avoid this, " SET_ENGINE,
            "the execution client lacks the blocks below op-node's head, and op-node does not forward them");
        break;
    case CLIENT_FAULT_BLOCK_UNSEEN:
        doctor_add(r, DOCTOR_WARNING, FINDING_BLOCK_TOO_LARGE,
                   s->client.is_managed ? restart : "wait for the next L1 block, then restart op-node",
                   "the execution client has imported the large block %" PRIu64 ", but op-node has not seen it yet",
                   s->client.block.number);
        break;
    case CLIENT_FAULT_NO_HEAD:
        report_no_head(r, s);
        break;
    default:
        break;
    }
}

/* Checks a consensus client that does not notice when an L1 reorg orphans its blocks. Adds one finding if the conductor
 * has no L1 endpoint to detect the reorg with, and another if the client is on orphaned blocks now. */
static void check_orphaned_blocks(struct doctor_report *r, const struct conductor_status *s)
{
    const char *name = client_of(s->client.kind)->name;
    char fix[DOCTOR_FIX_SIZE];
    if (s->self->l1.state == L1_ENDPOINT_NONE)
        doctor_add(r, DOCTOR_WARNING, FINDING_CLIENT_LIMITED, "set --l1.rpc on every conductor",
                   "%s does not detect L1 reorgs, and this conductor cannot ask L1 either", name);
    if (!s->last_good.is_known)
        return;
    if (!client_needs_manual_rewind(s->client.kind))
        snprintf(fix, sizeof fix,
                 "the leader rewinds its client automatically. If this persists, stop the clients, back up their "
                 "execution clients' data, and rewind those to block %" PRIu64 ": see " MANUAL_DIR
                 "reference/client-details.md",
                 s->last_good.number);
    else
        snprintf(fix, sizeof fix,
                 "%son every node, stop %s, rewind its execution client to block %" PRIu64 " (0x%" PRIx64
                 "), and start it again. A restart alone does not help. See 'Client on orphaned blocks' in " MANUAL_DIR
                 "emergencies.md",
                 s->is_paused
                     ? "a paused conductor does not stop its sequencer, so run conductorctl unpause --all. Then, "
                     : "",
                 name, s->last_good.number, s->last_good.number);
    doctor_add(r, DOCTOR_ERROR, FINDING_CLIENT_ON_ORPHANED_BLOCKS, fix,
               "an L1 reorg has orphaned the blocks above %" PRIu64 ". %s is still on them, so it must not sequence",
               s->last_good.number, name);
}

void doctor_check_client(struct doctor_report *r, const struct conductor_status *s)
{
    if (s->client.kind == CLIENT_AUTO)
        return;
    check_kind(r, s);
    check_engine(r, s);
    check_txpool(r, s);
    check_unknown_fork(r, s);
    check_fault(r, s);
    if (s->client.is_in_first_reset)
        doctor_add(r, DOCTOR_WARNING, FINDING_CLIENT_STARTING,
                   "wait, and make no admin call to it, because each one begins another reset. If this persists, check "
                   "that its execution client has finished syncing, and read its log",
                   "%s has just started, and cannot sequence until it has read all blocks above its safe head",
                   client_of(s->client.kind)->name);
    if (client_has(s->client.kind, QUIRK_KEEPS_ORPHANED))
        check_orphaned_blocks(r, s);
    if (s->client.fault == CLIENT_FAULT_NONE)
        check_block_size(r, s);
}
