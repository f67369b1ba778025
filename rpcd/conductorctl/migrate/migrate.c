/* conductorctl migrate switches a chain from a single sequencer, whose op-node has no conductor, to the cluster:
 *
 * 1. Check that the successor is ready, and that it follows the old sequencer's blocks.
 * 2. Transfer leadership to the successor. It starts no sequencer yet, because the old host's conductor vetoes that
 *    (supervisor/conductor/fence/veto.c).
 * 3. Order that conductor to end its veto once its op-node has stopped, and stop the old sequencer just after a block.
 * 4. Wait for the cluster's first block, and for its gossip. If no block comes, go back (go_back.h).
 *
 * The transfer precedes the stop, so that the switch needs no further command once the chain has stalled. An
 * interruption therefore leaves either the old sequencer or the cluster running. The command keeps no state: a repeated
 * run skips the steps whose result it finds.
 *
 * migrate --abort withdraws the order, and the conductor refuses it to any run that began before the abort. So the
 * abort wins unless the cluster has committed a block by then. */
#include "rpcd/conductorctl/canary.h"
#include "rpcd/conductorctl/cluster/cluster.h"
#include "rpcd/conductorctl/migrate/checks.h"
#include "rpcd/conductorctl/migrate/go_back.h"
#include "shared/base/clock.h"
#include "shared/base/manual_path.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT_DEFAULT_S 30
#define LEADER_TIMEOUT_MS 5000
#define FOLLOW_TIMEOUT_MS 30000
#define HEAD_POLL_MS 20
#define GOSSIPED_BLOCKS 2

struct migration {
    const struct ctl_request *req;
    struct old_sequencer old;
    char successor[CTL_NAME_SIZE];
    uint64_t begin_ms, block_time_ms, timeout_ms;
    bool is_aborted;            /* Another operator has run migrate --abort meanwhile. */
    char why[MIGRATE_WHY_SIZE]; /* Why the last check has failed. */
};

static int refuse(const char *why)
{
    (void)fflush(stdout);
    fprintf(stderr, "conductorctl: refused: %s\n", why);
    return CTL_REFUSED;
}

/* ---- the checks before the switch ---- */

static void choose_successor(struct migration *m, const struct conductor_status *leader)
{
    const char *name = m->req->word_count > 0 ? m->req->words[0] : NULL;
    /* A repeated run finds the successor leading. */
    if (name == NULL && migrate_check_successor(leader, m->old.name, leader->node, m->old.is_running, m->why))
        name = leader->node;
    const char *first_other = m->old.name;
    FOR_EACH_MEMBER (member, leader) {
        if (name == NULL && migrate_check_successor(leader, m->old.name, member->id, m->old.is_running, m->why))
            name = member->id;
        if (first_other == m->old.name && member->is_voter && strcmp(member->id, m->old.name) != 0)
            first_other = member->id;
    }
    snprintf(m->successor, sizeof m->successor, "%s", name != NULL ? name : first_other);
}

/* Applies the checks that need no waiting to a new status. *ret_head receives the number of the successor's head if
 * that is a recent block of the old sequencer, and otherwise UINT64_MAX. */
static bool check_once(struct migration *m, uint64_t *ret_head)
{
    struct conductor_status *leader = cluster_wait(m->req, cluster_is_settled, NULL, LEADER_TIMEOUT_MS);
    snprintf(m->why, sizeof m->why, "the op-node of %s has stopped answering", m->old.name);
    /* The old head is read last, so that no member can have received a newer block. */
    const bool is_ready = old_sequencer_poll(&m->old) && migrate_check_no_block(leader, m->why) &&
                          migrate_check_successor(leader, m->old.name, m->successor, m->old.is_running, m->why) &&
                          migrate_check_members(leader, m->old.name, m->old.head_number, m->why);
    const struct status_block *head = &member_find(leader, m->successor)->unsafe_head;
    *ret_head = old_sequencer_has_block(&m->old, head) ? head->number : UINT64_MAX;
    ctl_status_free(leader);
    return is_ready;
}

/* The report of a member that was just added, started or resumed may still be on its way to the leader. */
static bool check_patiently(struct migration *m)
{
    const uint64_t end_ms = clock_mono_ms() + CLUSTER_SETTLE_MS;
    for (uint64_t unused; !check_once(m, &unused); ctl_sleep_ms(CLUSTER_POLL_MS))
        if (clock_mono_ms() >= end_ms)
            return false;
    return true;
}

/* Checks that the successor has a block that the old sequencer has built since this check began, or its last one if it
 * is stopped. Beside a running sequencer, the check lasts for the quiet period, which a successor that has just started
 * would otherwise wait out after the stop. */
static bool check_following(struct migration *m)
{
    const uint64_t begin_ms = clock_mono_ms(), first_number = m->old.head_number;
    for (uint64_t head; check_once(m, &head); ctl_sleep_ms(CLUSTER_POLL_MS)) {
        const uint64_t waited_ms = clock_mono_ms() - begin_ms;
        const bool is_current = head != UINT64_MAX && head > first_number && waited_ms >= LIMIT_QUIET_MS;
        if (m->old.is_running ? is_current : head == m->old.head_number)
            return true;
        if (waited_ms < FOLLOW_TIMEOUT_MS)
            continue;
        if (m->old.is_running && m->old.head_number == first_number)
            snprintf(m->why, sizeof m->why, "the old sequencer builds no blocks. See its op-node's log");
        else
            snprintf(m->why, sizeof m->why,
                     "%s does not have the old sequencer's newest blocks, up to %" PRIu64
                     ". Check its op-node's P2P peers, and that it is on the same branch",
                     m->successor, m->old.head_number);
        break;
    }
    return false;
}

static bool confirm(const struct migration *m)
{
    char warning[3 * CTL_NAME_SIZE + 320];
    snprintf(warning, sizeof warning,
             "This moves sequencing from %s to %s. Continue only if you have added --sequencer.stopped to the unit of "
             "the op-node on %s. Without it, that op-node sequences again when it restarts, WHICH FORKS THE CHAIN.",
             m->old.name, m->successor, m->old.name);
    return m->req->is_yes || ctl_confirm(m->req->command, warning, false);
}

/* ---- the switch ---- */

static bool is_led_by(const struct conductor_status *leader, const char *name)
{
    return leader->is_leader && leader->has_lease && strcmp(leader->node, name) == 0;
}

static bool transfer(struct migration *m)
{
    struct conductor_status *leader = cluster_fetch_status(m->req);
    char *params = cluster_make_params(m->successor, member_find(leader, m->successor)->addr, false);
    struct call call = {.rpc = m->req->rpc,
                        .member = leader->node,
                        .method = "conductor_transferLeaderToServer",
                        .params = params,
                        .timeout_ms = CALL_TIMEOUT_LONG_MS};
    if (strcmp(leader->leader_id, m->successor) != 0)
        call_all(&call, 1);
    cJSON_Delete(call.result);
    free(params);
    ctl_status_free(leader);
    leader = cluster_wait(m->req, is_led_by, m->successor, LEADER_TIMEOUT_MS);
    /* If the old sequencer was stopped already, any leader may have begun. */
    const bool has_moved = is_led_by(leader, m->successor) || leader->consensus_head.is_known;
    snprintf(m->why, sizeof m->why, "%s has not become the leader%s%.300s", m->successor,
             call.failure != CALL_SUCCEEDED ? ": " : "", call.failure != CALL_SUCCEEDED ? call_cause(&call) : "");
    ctl_status_free(leader);
    return has_moved;
}

/* A stop just after a block leaves the successor nearly a block time to start, and wastes no flashblocks. */
static void wait_for_next_block(struct migration *m)
{
    const uint64_t end_ms = clock_mono_ms() + 2 * m->block_time_ms;
    (void)old_sequencer_poll(&m->old);
    const uint64_t number = m->old.head_number;
    while (clock_mono_ms() < end_ms && old_sequencer_poll(&m->old) && m->old.head_number == number)
        ctl_sleep_ms(HEAD_POLL_MS);
}

/* Only the old host's conductor can tell the successor that its sequencer has stopped. */
static bool is_old_host_reporting(struct migration *m)
{
    struct conductor_status *leader = cluster_fetch_status(m->req);
    const struct member_status *old = member_find(leader, m->old.name);
    const bool is_reporting = leader->is_leader && old->is_current;
    snprintf(m->why, sizeof m->why, "the conductor of %s is down, or does not reach the leader", m->old.name);
    ctl_status_free(leader);
    return is_reporting;
}

static bool order_migration(struct migration *m)
{
    char params[32];
    snprintf(params, sizeof params, "[%" PRIu64 "]", clock_mono_ms() - m->begin_ms);
    struct call call = {
        .rpc = m->req->rpc, .method = "conductor_migrate", .params = params, .timeout_ms = CALL_TIMEOUT_SHORT_MS};
    call_all(&call, 1);
    cJSON_Delete(call.result);
    m->is_aborted = call.failure == CALL_REFUSED && call.reason == REASON_CANCELLED;
    snprintf(m->why, sizeof m->why, "%.400s", call_cause(&call));
    return call.failure == CALL_SUCCEEDED;
}

/* Returns false if the sequencer certainly still runs. Without an answer, the stop may yet take effect. */
static bool stop_old_sequencer(struct migration *m)
{
    wait_for_next_block(m);
    if (!is_old_host_reporting(m) || !order_migration(m))
        return false;
    const bool is_confirmed = old_sequencer_stop(&m->old);
    /* The order makes the conductor check its op-node now. If an abort has come since the first one, it has seen the
     * sequencer running, and has left it to this command to start it again. */
    (void)order_migration(m);
    cJSON *result = NULL;
    (void)ctl_call_within(NULL, m->req->rpc, "conductor_pause", "[]", CALL_TIMEOUT_SHORT_MS, &result);
    cJSON_Delete(result);
    const bool has_answered = old_sequencer_poll(&m->old);
    snprintf(m->why, sizeof m->why, "the sequencer of %s has not stopped", m->old.name);
    if (has_answered && !m->old.is_running)
        printf("the sequencer of %s has stopped after block %" PRIu64 "\n", m->old.name, m->old.head_number);
    return is_confirmed || !has_answered || !m->old.is_running;
}

/* A paused conductor replays nothing, so the old op-node's head shows gossip too. With a witness as the third voter, no
 * other member could. */
static bool has_published(const struct conductor_status *leader, uint64_t first_number)
{
    FOR_EACH_MEMBER (member, leader)
        if (!member->is_leader && member->is_current && member->readiness == READY_PAUSED && !member->is_sequencing &&
            member->unsafe_head.number >= first_number + GOSSIPED_BLOCKS)
            return leader->is_leader;
    return canary_has_published(leader, first_number);
}

static int wait_for_gossip(const struct ctl_request *req, uint64_t first_number, uint64_t timeout_ms)
{
    for (const uint64_t end_ms = clock_mono_ms() + timeout_ms; clock_mono_ms() < end_ms;
         ctl_sleep_ms(CLUSTER_POLL_MS)) {
        struct conductor_status *leader = cluster_fetch_status(req);
        const bool is_published = has_published(leader, first_number);
        if (is_published)
            printf("%s leads and publishes its blocks\nthe old op-node must never sequence alone again. See %s\n",
                   leader->node, MANUAL_TEXT("'From a single sequencer' in " MANUAL_DIR "migrate.md"));
        ctl_status_free(leader);
        if (is_published)
            return CTL_OK;
    }
    (void)fflush(stdout);
    fprintf(stderr, "conductorctl: the cluster has committed blocks, but no member was seen to receive new ones by "
                    "gossip. Do not start the old sequencer, which would fork the chain. Run conductorctl doctor\n");
    return CTL_REFUSED;
}

/* Waits for the cluster's first block. The old sequencer runs again only if an abort has started it. */
static bool find_first_block(struct migration *m, uint64_t *ret_number)
{
    for (const uint64_t end_ms = clock_mono_ms() + m->timeout_ms;; ctl_sleep_ms(CLUSTER_POLL_MS)) {
        const bool was_stopped = !m->old.is_running;
        struct conductor_status *leader = cluster_fetch_status(m->req);
        const bool has_block = leader->consensus_head.is_known;
        *ret_number = leader->consensus_head.number;
        ctl_status_free(leader);
        if (!has_block && was_stopped && old_sequencer_poll(&m->old) && m->old.is_running)
            m->is_aborted = true;
        if (has_block || m->is_aborted || clock_mono_ms() >= end_ms)
            return has_block;
    }
}

static int await_cluster(struct migration *m)
{
    uint64_t number;
    if (find_first_block(m, &number))
        return wait_for_gossip(m->req, number, m->timeout_ms);
    (void)fflush(stdout);
    if (m->is_aborted)
        fprintf(stderr, "conductorctl: conductorctl migrate --abort has cancelled this migration\n");
    else
        fprintf(stderr,
                "conductorctl: the switch has failed: the cluster has committed no block in %" PRIu64
                " s. conductorctl timeline shows why\n",
                m->timeout_ms / 1000);
    return migrate_go_back(m->req, &m->old) == GO_BACK_TOO_LATE ? wait_for_gossip(m->req, number, m->timeout_ms)
                                                                : CTL_REFUSED;
}

static int refuse_switch(struct migration *m)
{
    /* During the checks, another run or an unpause may have handed the chain to the cluster. */
    struct conductor_status *leader = cluster_fetch_status(m->req);
    const bool has_begun = leader->consensus_head.is_known && !m->old.is_running;
    ctl_status_free(leader);
    if (has_begun)
        return await_cluster(m);
    (void)refuse(m->why);
    if (!m->old.is_running && !m->is_aborted)
        fprintf(stderr,
                "conductorctl: THE CHAIN IS STALLED, because the old sequencer is stopped. To start it again, run "
                "conductorctl migrate --abort\n");
    return CTL_REFUSED;
}

static int run_switch(struct migration *m)
{
    if (!check_patiently(m))
        return refuse_switch(m);
    if (!confirm(m))
        return CTL_USAGE;
    if (!check_following(m))
        return refuse_switch(m);
    printf("%s is ready, and has the blocks of %s\n", m->successor, m->old.name);
    if (!transfer(m) || !(m->old.is_running ? stop_old_sequencer(m) : order_migration(m)))
        return refuse_switch(m);
    return await_cluster(m);
}

/* ---- finding out where an earlier run has ended ---- */

static int continue_with_blocks(const struct migration *m, const struct conductor_status *own,
                                const struct conductor_status *leader)
{
    if (own->sequencer_active == NODE_YES && own->conductor_enabled == NODE_NO)
        return refuse(
            MANUAL_TEXT("TWO SEQUENCERS MAY BE RUNNING: the cluster has committed blocks, and this op-node sequences "
                        "without it. See " MANUAL_DIR "runbooks.md#split_brain"));
    if (m->req->is_abort)
        return refuse(MANUAL_TEXT("the migration is complete, because the cluster has committed blocks. Follow 'Back "
                                  "to a single sequencer' in " MANUAL_DIR "migrate.md"));
    printf("the cluster has committed blocks already\n");
    return wait_for_gossip(m->req, leader->consensus_head.number, m->timeout_ms);
}

static int run(struct migration *m, const struct conductor_status *own, const struct conductor_status *leader)
{
    if (leader->consensus_head.is_known)
        return continue_with_blocks(m, own, leader);
    if (!migrate_check_old_host(own, m->why))
        return refuse(m->why);
    if (!old_sequencer_open(m->req, own, &m->old))
        return CTL_REFUSED;
    if (m->req->is_abort)
        return migrate_go_back(m->req, &m->old) == GO_BACK_DONE ? CTL_OK : CTL_REFUSED;
    choose_successor(m, leader);
    return run_switch(m);
}

int ctl_migrate(const struct ctl_request *req)
{
    struct migration m = {.req = req,
                          .begin_ms = clock_mono_ms(),
                          .timeout_ms = cluster_read_seconds_ms(req->timeout, TIMEOUT_DEFAULT_S)};
    struct conductor_status *own = NULL;
    if (req->is_abort && req->word_count > 0) {
        fprintf(stderr, "conductorctl: migrate --abort takes no NAME\n");
        return CTL_USAGE;
    }
    if (m.timeout_ms == 0) {
        fprintf(stderr, "conductorctl: migrate needs a --timeout of at least 1\n");
        return CTL_USAGE;
    }
    int code = ctl_call_status(stderr, req->rpc, CALL_TIMEOUT_LONG_MS, &own);
    if (code != CTL_OK) {
        (void)refuse("the conductor on the old sequencer's host must be running. Nothing was changed");
        return code;
    }
    struct conductor_status *leader = cluster_wait(req, cluster_is_settled, NULL, LEADER_TIMEOUT_MS);
    m.block_time_ms = own->block_time_ms != 0 ? own->block_time_ms : DEFAULT_BLOCK_TIME_MS;
    code = run(&m, own, leader);
    ctl_status_free(leader);
    ctl_status_free(own);
    return code;
}
