/* Implements the queries in core.h about this server's Raft role, its log, the membership and the feature level. */
#include "consensus/core/core.h"
#include "consensus/entries/feature_level.h"
#include "consensus/entries/identity.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"

#include <stdio.h>

bool core_is_in_doubt(const struct core *core)
{
    return core->doubt_from_ms != 0 && clock_boot_ms() >= core->doubt_from_ms;
}

struct driver_view core_view(const struct core *core)
{
    struct driver_view view = driver_view(core->driver);
    view.leader_ready = view.leader_ready && !core_is_in_doubt(core);
    return view;
}

const struct membership *core_membership(const struct core *core)
{
    return core_view(core).membership;
}

bool core_cluster_is_established(const struct core *core)
{
    return core_membership(core)->count > 1 || state_head(core->state) != NULL;
}

uint64_t core_known_height(const struct core *core)
{
    const struct block_id *head = state_head(core->state);
    const uint64_t applied_height = head != NULL ? head->number + 1 : 0;
    /* The last block of the log may never have been committed, but the one before it was. */
    return core_has_applied_stored_log(core) ? applied_height : max_u64(applied_height, core->startup_head.number);
}

const struct chain_id *core_known_chain(const struct core *core)
{
    const struct chain_id *applied = block_index_chain_id(state_block_index(core->state));
    return chain_id_is_known(applied) || core_has_applied_stored_log(core) ? applied : &core->startup_chain;
}

/* Returns the lowest feature level that any member has announced. An initial member that has never started has
 * announced none. It normally counts as LEVEL_COMMON, because it might start with an old release. If this server was in
 * the cluster before the first block, it ignores such members instead: a new cluster has no old release to stay
 * compatible with, and needs retained payloads and halts from the start. */
static unsigned find_announced_level(const struct core *core)
{
    const struct membership *all = core_membership(core);
    unsigned level = peers_announced_level(core->peers, core->raft_id);
    for (const struct member *m = all->members; m < all->members + all->count; m++) {
        const unsigned announced = peers_announced_level(core->peers, m->id);
        const bool is_ignored = announced == 0 && core->was_member_before_first_block && identity_is_placeholder(m);
        if (!is_ignored)
            level = level_with_member(level, announced);
    }
    return level;
}

unsigned core_level(const struct core *core)
{
    unsigned announced = find_announced_level(core), used = block_index_level(state_block_index(core->state));
    return used > LEVEL_COMMON && used > announced ? used : announced;
}

const struct orders *core_find_newest_orders(const struct core *core, struct orders *ret_scratch)
{
    const struct driver_view view = core_view(core);
    for (uint64_t i = view.last_index; i > view.applied_index; i--) {
        struct entry *e = driver_entry_at(core->driver, i);
        if (e != NULL && proposal_read_orders(e, ret_scratch))
            return ret_scratch;
    }
    return state_orders(core->state);
}

void core_server_name(const struct core *core, uint64_t id, char ret_name[SERVER_ID_SIZE])
{
    const struct member *m = identity_find_id(core_membership(core), id);
    if (m == NULL || identity_parse_address(m->address, ret_name, NULL))
        ret_name[0] = '\0';
}

bool core_is_replica(const struct core *core, uint64_t id)
{
    char name[SERVER_ID_SIZE];
    const struct member *m = identity_find_id(core_membership(core), id);
    if (peers_announced_replica(core->peers, id))
        return true;
    if (m == NULL || (m->role == MEMBER_VOTER && peers_announced_level(core->peers, id) != 0))
        return false;
    core_server_name(core, id, name);
    return orders_list_replica(state_orders(core->state), name);
}

void core_explain_level(const struct core *core, unsigned level, char ret_text[TEXT_SIZE])
{
    const struct membership *all = core_membership(core);
    const struct member *m = all->members;
    char name[SERVER_ID_SIZE];
    while (m + 1 < all->members + all->count && peers_announced_level(core->peers, m->id) >= level)
        m++;
    core_server_name(core, m->id, name);
    snprintf(ret_text, TEXT_SIZE, "this needs level %u on every member, and %.64s %s", level, name,
             peers_announced_level(core->peers, m->id) == 0
                 ? "has not connected yet: start it, or remove it"
                 : "has a lower one: upgrade it, or remove its --raft.max-level");
}

int core_check_leader(const struct core *core)
{
    struct driver_view view = core_view(core);
    if (view.state != RAFT_ROLE_LEADER)
        return OC_ENOTLEADER;
    return view.transferring ? OC_ETRANSFER : 0;
}
