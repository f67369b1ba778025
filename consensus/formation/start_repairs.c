/* Starts repairs, which are the membership changes that the leader makes on its own. Each current, initial and optional
 * member is examined in turn, and one repair runs at a time. */
#include "consensus/core/core.h"
#include "consensus/formation/formation.h"
#include "consensus/formation/repair.h"
#include "consensus/membership/member_changes.h"
#include "shared/base/min_max.h"

/* A server asks to join by probing the members. Its request stays valid for this long, and it probes more often than
 * that. */
#define JOIN_REQUEST_MAX_AGE_MS 5000
#define RETRY_MS 5000

/* Gets the server at `position`, which counts the current members first and then the initial and optional members in
 * config.listed. Returns false if the server is to be skipped: a current member with an invalid address, or a listed
 * server that has not recently asked to join. *ret_may_answer is set if the server is worth probing, because it seems
 * to be running: a connection with it was refused during the handshake, or it has recently probed this node. */
static bool find_server(const struct core *core, const struct formation *formation, unsigned position, uint64_t now_ms,
                        struct listed_member *ret_server, bool *ret_may_answer)
{
    const struct membership *members = core_membership(core);
    if (position < members->count) {
        const struct member *m = &members->members[position];
        *ret_may_answer = peers_refusal(core->peers, m->id)[0] != '\0';
        return identity_parse_address(m->address, ret_server->name, ret_server->address) == 0;
    }
    const uint64_t probed_ms = formation->probed_ms[position - members->count];
    *ret_server = core->config.listed.members[position - members->count];
    *ret_may_answer = probed_ms != 0 && now_ms < probed_ms + JOIN_REQUEST_MAX_AGE_MS;
    return *ret_may_answer;
}

/* Returns the membership operation that carries out `repair`. `m` is the server's entry in the configuration, or NULL.
 * A non-voter that rejoins stays a non-voter. */
static enum member_verb choose_verb(enum repair repair, const struct member *m)
{
    if (repair == REPAIR_LEAVE)
        return MEMBER_REMOVE;
    const bool stays_non_voter = repair == REPAIR_KEEP_REPLICA || (m != NULL && m->role == MEMBER_NON_VOTER);
    return stays_non_voter ? MEMBER_ADD_NONVOTER : MEMBER_ADD_VOTER;
}

/* Starts the automatic membership change that `server` needs, and returns whether one was started. `server` is probed
 * even while another change is running, so that the probe's result is available when that change ends. Otherwise a
 * different server that never catches up could starve this one, because each retry of its change would begin before the
 * probe had finished. */
static bool repair_server(struct core *core, struct formation *formation, const struct listed_member *server,
                          bool may_answer, uint64_t now_ms)
{
    static const char *const texts[] = {
        [REPAIR_JOIN] = "is a listed member and is reachable: adding it",
        [REPAIR_REJOIN] = "has lost its storage: adding it again",
        [REPAIR_PROMOTE] = "is not a voter yet: replicating the log before promoting it",
        [REPAIR_KEEP_REPLICA] = "is a replica: cancelling its promotion",
        [REPAIR_LEAVE] = "is an optional member and is unreachable: removing it",
    };
    const struct member *m = identity_find_name(core_membership(core), server->name);
    const uint64_t known_id = m != NULL ? m->id : 0, contact_ms = peers_contact_ms(core->peers, known_id);
    struct repair_input in = {.list = &core->config.listed,
                              .membership = core_membership(core),
                              .cluster_id = storage_identity(core->storage)->cluster_id,
                              .auto_rejoin = core->config.auto_rejoin != 0,
                              .replaces_voters = core->config.replace_voter_after_ms != 0,
                              .name = server->name,
                              .is_replica = core_is_replica(core, known_id),
                              .is_connected = peers_is_connected(core->peers, known_id),
                              .contact_ms = max_u64(contact_ms, formation->last_not_leader_ms)};
    struct msg_status_report report;
    uint64_t age_ms;
    in.has_stopped =
        peers_get_status_report(core->peers, known_id, now_ms, &report, &age_ms) && report.reason == READY_STOPPED;
    if (may_answer && !in.is_connected)
        in.probed = prober_poll(&formation->prober, core->peers, server, now_ms);
    if (formation->changes->count > 0)
        return false;
    if (m != NULL && !repair_may_remove(&in) && formation_start_replacement(core, formation, m, now_ms))
        return true;
    const enum repair repair = repair_choose(&in, now_ms);
    if (repair == REPAIR_NONE)
        return false;
    struct msg_member_op op = {.verb = choose_verb(repair, m),
                               .deadline_mono_ns = (now_ms + REPAIR_TIMEOUT_MS) * 1000000};
    memcpy(op.id, server->name, sizeof op.id);
    memcpy(op.addr, server->address, sizeof op.addr);
    /* If the member is connected, its address in the Raft configuration works, so that address overrides the one in
     * --raft.initial-members or --raft.optional-members. */
    if (m != NULL && in.is_connected)
        (void)identity_parse_address(m->address, NULL, op.addr);
    const struct listed_member *listed = member_list_find(in.list, server->name);
    /* Forget the server's request to join, so that a retry needs a new request. The server may have stopped by then. */
    if (listed != NULL)
        formation->probed_ms[listed - in.list->members] = 0;
    formation_report(core, server->name, texts[repair]);
    member_changes_start_repair(formation->changes, &op, in.probed != NULL ? in.probed->raft_id : known_id, 0);
    return true;
}

void formation_start_repair(struct core *core, struct formation *formation, uint64_t now_ms)
{
    const uint64_t version = core_membership(core)->index;
    const unsigned count = core_membership(core)->count + core->config.listed.count;
    const bool has_just_failed = version == formation->repaired_version && now_ms < formation->repaired_ms + RETRY_MS;
    /* A paused cluster makes no automatic membership changes. It may have been created by force-new-cluster, or paused
     * because a split brain was detected. Another cluster may then be sequencing, and this one must not add that
     * cluster's servers as its own members. */
    const bool is_paused_cluster =
        storage_identity(core->storage)->fresh_bootstrap || (core->is_paused && core_has_blocks(core));
    if (core->is_stopped || is_paused_cluster || core_check_leader(core) != 0 || has_just_failed)
        return;
    for (unsigned i = 0; i < count; i++) {
        struct listed_member server = {"", ""};
        bool may_answer;
        formation->next_repair = (formation->next_repair + 1) % count;
        if (find_server(core, formation, formation->next_repair, now_ms, &server, &may_answer) &&
            strcmp(server.name, core->config.common.server_id) != 0 &&
            repair_server(core, formation, &server, may_answer, now_ms)) {
            formation->repaired_ms = now_ms;
            formation->repaired_version = version;
            return;
        }
    }
}
