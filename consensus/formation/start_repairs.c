/* Examines each member and each listed server in turn, and starts one repair at a time as a membership change. */
#include "consensus/core/core.h"
#include "consensus/formation/formation.h"
#include "consensus/formation/repair.h"
#include "consensus/membership/member_changes.h"
#include "shared/base/min_max.h"

/* How long a probe counts as a request to join. A server that wants to join probes more often than this. */
#define JOIN_REQUEST_MAX_AGE_MS 5000
#define RETRY_MS 5000

/* Finds the server at `position`, which counts the members first and then the listed servers. Returns false if that
 * server needs no examination. *ret_may_answer is set if the server is worth probing: its last connection was refused,
 * or it has recently probed this node. */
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

/* `m` is the server's entry in the configuration, or NULL. A non-voter that rejoins stays a non-voter. */
static enum member_verb choose_verb(enum repair repair, const struct member *m)
{
    if (repair == REPAIR_LEAVE)
        return MEMBER_REMOVE;
    return m != NULL && m->role == MEMBER_NON_VOTER ? MEMBER_ADD_NONVOTER : MEMBER_ADD_VOTER;
}

/* Starts the repair that this server needs, and returns whether it started one. The server is probed even while another
 * change is running. Otherwise a server that never catches up would always be retried before the probes of the others
 * had finished. */
static bool repair_server(struct core *core, struct formation *formation, const struct listed_member *server,
                          bool may_answer, uint64_t now_ms)
{
    static const char *const texts[] = {
        [REPAIR_JOIN] = "is a listed member and is reachable: adding it",
        [REPAIR_REJOIN] = "has lost its storage: adding it again",
        [REPAIR_PROMOTE] = "is not a voter yet: replicating the log before promoting it",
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
    /* A connected member's configured address works, so it overrides the listed one. */
    if (m != NULL && in.is_connected)
        (void)identity_parse_address(m->address, NULL, op.addr);
    const struct listed_member *listed = member_list_find(in.list, server->name);
    if (listed != NULL) /* The server must probe again to be added again, since it may have stopped meanwhile. */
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
    /* A paused cluster makes no repairs. It may stem from force-new-cluster or have been paused by the split-brain
     * protection, and must not take servers away from the live cluster. */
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
