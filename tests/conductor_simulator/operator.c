/* An operator who changes the members correctly: one change at a time, asked for until it is done, and only when a
 * majority with all entries remains. A machine that is replaced comes back under its old name with an empty disk. One
 * that is removed is switched off later, or forgotten and keeps running. With --raft.initial-members the operator only
 * replaces machines, and asks for nothing. */
#include "consensus/entries/identity.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "tests/conductor_simulator/operator_orders.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ASK_MS 12000 /* longer than a silent server counts as alive */
#define ASK_AGAIN_MS 300
#define LOOK_MS 500
#define VOTERS_MIN 2
#define ABLE_MIN 2

bool operator_is_busy(const struct world *w)
{
    for (unsigned i = 0; i < w->host_count; i++)
        if (w->hosts[i].leave_ms != 0 && w->hosts[i].leave_ms != NEVER)
            return true;
    return w->operator.move != MOVE_NONE;
}

uint64_t operator_count_moves(const struct world *w)
{
    const uint64_t *moves = w->operator.moves;
    uint64_t count = 0;
    for (unsigned i = 0; i < MOVE_COUNT; i++)
        count += moves[i];
    return count;
}

/* ---- which changes are allowed ---- */

/* A configuration that is not committed may still become the valid one, so no other change is made meanwhile. */
static bool knows_of_a_change(const struct host *h)
{
    uint64_t committed = h->world->cluster->committed.index;
    const struct logcache *log = &h->storage.disk.log;
    if (h->node != NULL && core_membership(&h->node->core)->index > committed)
        return true;
    for (uint64_t i = committed + 1; i <= log->last; i++) {
        const struct entry *e = logcache_get(log, i);
        if (e != NULL && entry_type(e) == ENTRY_CHANGE)
            return true;
    }
    return false;
}

bool operator_is_change_pending(const struct world *w)
{
    for (const struct packet *p = w->network.packets; p != NULL; p = p->next)
        if (p->msg.kind == WIRE_APPEND && p->msg.append.entry != NULL &&
            entry_type(p->msg.append.entry) == ENTRY_CHANGE)
            return true;
    for (unsigned i = 0; i < w->host_count; i++)
        if (knows_of_a_change(&w->hosts[i]))
            return true;
    return false;
}

/* Whether the voters without that host are a majority of `voters`, and two of them can sequence. */
static bool majority_stays(const struct world *w, const struct host *without, unsigned voters)
{
    unsigned stay = 0, able = 0;
    for (unsigned i = 0; i < w->host_count; i++) {
        const struct host *h = &w->hosts[i];
        if (h == without || !world_is_voter(h))
            continue;
        stay++;
        able += !h->witness;
    }
    return voters >= VOTERS_MIN && stay > voters / 2 && able >= ABLE_MIN;
}

/* A new cluster begins above the newest block of all members. So the only voter that has it must stay. */
static bool is_needed_to_begin(const struct world *w, const struct host *h)
{
    for (unsigned i = 0; i < w->host_count; i++) {
        const struct host *other = &w->hosts[i];
        if (other != h && world_is_voter(other) &&
            w->blocks[other->opnode.head].id.number >= w->blocks[h->opnode.head].id.number)
            return false;
    }
    return w->acked_count == 0;
}

/* All listed servers vote, and have a block. */
static bool is_complete(const struct world *w)
{
    for (unsigned i = 0; i < w->host_count; i++)
        if (!world_is_voter(&w->hosts[i]) || !w->hosts[i].storage.has_mark)
            return false;
    return true;
}

/* ---- a change begins ---- */

static void begin(struct world *w, struct host *h, int move)
{
    static const char *const names[MOVE_COUNT] = {
        [MOVE_ADD] = "makes it a voter",
        [MOVE_ADD_NON_VOTER] = "makes it a standby",
        [MOVE_DEMOTE] = "demotes it",
        [MOVE_REMOVE] = "removes it",
        [MOVE_REPLACE] = "replaces the machine",
        [MOVE_LOSE_DISK] = "waits until it is taken back",
    };
    truth_note_accident(w);
    w->operator.move = move;
    w->operator.host = h;
    w->operator.asked = NULL;
    w->operator.next_ms = w->now_ms + dice_below(&w->dice, 500);
    world_log(w, h, "operator %s", names[move]);
}

/* A machine with an empty disk. */
static void set_up(struct host *h, uint64_t in_ms)
{
    h->absent = false;
    faults_end_on(h); /* a new machine has no old faults */
    h->sup.up_at_ms = h->world->now_ms + in_ms;
    world_wake(h->world);
}

static void replace(struct world *w, struct host *h)
{
    supervisor_kill(h);
    if (h->opnode.up)
        opnode_kill(&h->opnode, 0, (unsigned)dice_below(&w->dice, 40));
    h->opnode.up_at_ms = NEVER;
    h->powered = false;
    bool keeps_mark = h->storage.has_mark && dice_chance(&w->dice, 50);
    world_empty_disk(h);
    h->storage.has_mark = keeps_mark;
    set_up(h, dice_below(&w->dice, 2000));
    begin(w, h, w->begin == BEGIN_LISTED ? MOVE_LOSE_DISK : MOVE_REPLACE);
}

void operator_join(struct world *w, struct host *h)
{
    h->powered = false;
    set_up(h, dice_below(&w->dice, 500));
    begin(w, h, MOVE_ADD);
}

void operator_demote(struct world *w, struct host *h)
{
    begin(w, h, MOVE_DEMOTE);
}

void operator_move(struct world *w)
{
    struct host *h = &w->hosts[dice_below(&w->dice, w->host_count)];
    unsigned voters = world_count_voters(w);
    if (h->options.replace_voter_after_ms != 0) /* these scenarios check that the number of voters stays the same */
        return;
    if (h->options.min_peer_count > 1) /* fewer hosts could never pass the peer check again */
        return;
    /* A minority on a fork of L1 must not become a majority. */
    if (w->operator.move != MOVE_NONE || operator_is_change_pending(w) || w->l1.fork_until_ms > w->now_ms)
        return;
    if (w->begin == BEGIN_LISTED) {
        /* While nothing can have been sequenced, any number of disks may go. */
        if (!w->was_resumed || (is_complete(w) && !is_needed_to_begin(w, h) && majority_stays(w, h, voters)))
            replace(w, h);
        if (!w->was_resumed)
            w->operator.move = MOVE_NONE;
    } else if (h->absent) {
        operator_join(w, h);
        if (dice_chance(&w->dice, 20))
            w->operator.move = MOVE_ADD_NON_VOTER;
    } else if (!world_is_voter(h)) {
        bool comes_back = h->leave_ms != 0;
        h->leave_ms = 0;
        begin(w, h, comes_back || dice_chance(&w->dice, 80) ? MOVE_ADD : MOVE_REMOVE);
    } else if (is_needed_to_begin(w, h)) {
        return;
    } else if (dice_chance(&w->dice, 40)) {
        if (majority_stays(w, h, voters))
            replace(w, h);
    } else if (majority_stays(w, h, voters - 1)) {
        begin(w, h, dice_chance(&w->dice, 50) ? MOVE_REMOVE : MOVE_DEMOTE);
    }
}

/* ---- it is asked for ---- */

static void ask(struct world *w)
{
    static const enum member_verb verbs[MOVE_COUNT] = {
        [MOVE_ADD] = MEMBER_ADD_VOTER, [MOVE_ADD_NON_VOTER] = MEMBER_ADD_NONVOTER, [MOVE_DEMOTE] = MEMBER_DEMOTE,
        [MOVE_REMOVE] = MEMBER_REMOVE, [MOVE_REPLACE] = MEMBER_ADD_VOTER,
    };
    struct operator* o = & w->operator;
    struct host *leader = world_find_leader(w);
    o->next_ms = w->now_ms + ASK_AGAIN_MS;
    if (leader == NULL || !leader->rpc.up)
        return;
    struct msg_member_op op = {.verb = verbs[o->move], .deadline_mono_ns = (w->now_ms + ASK_MS) * UINT64_C(1000000)};
    snprintf(op.id, sizeof op.id, "%s", o->host->options.server_id);
    snprintf(op.addr, sizeof op.addr, "host:%u", o->host->index + 1);
    o->asked = leader;
    o->request_id = ++leader->next_request_id;
    o->give_up_ms = w->now_ms + ASK_MS + 500;
    channel_send(leader, RPC_TO_CONS, MSG_MEMBER_OP, o->request_id, &op, sizeof op, -1);
}

/* ---- it is done ---- */

static const char *what_is_wrong(const struct operator* o)
{
    const struct member *m = world_member(o->host);
    switch (o->move) {
    case MOVE_ADD:
    case MOVE_REPLACE:
        return m != NULL && m->role == MEMBER_VOTER ? NULL : "it is no voter";
    case MOVE_ADD_NON_VOTER:
    case MOVE_DEMOTE:
        return m != NULL && m->role == MEMBER_NON_VOTER ? NULL : "it is no standby";
    default:
        return m == NULL ? NULL : "it is a member still";
    }
}

void operator_answer(struct host *h, uint64_t request_id, const struct msg_member_result *result)
{
    struct world *w = h->world;
    struct operator* o = & w->operator;
    operator_take_order_result(h, request_id, result);
    if (o->move == MOVE_NONE || o->asked != h || o->request_id != request_id)
        return;
    o->asked = NULL;
    world_log(w, o->host, "operator is told: %d %s", (int)result->rc, result->text);
    const char *wrong = what_is_wrong(o);
    /* A leader does not leave when too few would stay. */
    bool is_refused = result->rc == OC_ERANGE && wrong != NULL && (o->move == MOVE_REMOVE || o->move == MOVE_DEMOTE);
    if (result->rc == 0 && wrong != NULL)
        world_fail(w, "the operator is told that it is done, but of %s: %s", o->host->options.server_id, wrong);
    if (result->rc != 0 && !is_refused)
        return;
    if (result->rc == 0) {
        o->moves[o->move]++;
        if (o->move == MOVE_REMOVE)
            o->host->leave_ms = dice_chance(&w->dice, 30) ? NEVER : w->now_ms + dice_below(&w->dice, 3000);
    }
    o->move = MOVE_NONE;
    if (w->liveness.healed == NULL && dice_chance(&w->dice, 50))
        operator_move(w);
}

static void switch_off(struct host *h)
{
    struct world *w = h->world;
    world_log(w, h, "is switched off");
    supervisor_kill(h);
    if (h->opnode.up)
        opnode_kill(&h->opnode, 0, 0);
    h->opnode.up_at_ms = h->sup.up_at_ms = NEVER;
    h->absent = true;
    world_empty_disk(h);
    h->leave_ms = 0;
}

/* Whether that member's log is lost for good, with its machine or its disk. */
static bool is_gone(struct world *w, uint64_t raft_id)
{
    const struct host *h = world_find_id(w, raft_id);
    return h == NULL || h->lost || h->raft_id != raft_id;
}

/* The lost entries were never committed, and are left only on members from which they take the vote. */
static bool is_end_stranded(const struct world *w, const struct host *h)
{
    uint64_t last = core_view(&h->node->core).last_index;
    bool is_left = false;
    for (const struct host *other = w->hosts; other < w->hosts + w->host_count; other++) {
        if (other->lost || other->storage.disk.log.last <= last)
            continue;
        if (!other->cons.up || configuration_has_voter(core_membership(&other->node->core), other->raft_id))
            return false;
        is_left = true;
    }
    return is_left && w->cluster->committed_index <= last;
}

/* A node that lost the end of its log waits for the others. If those are gone for good, or can never lead, the operator
 * accepts the loss. */
static void accept_loss(struct world *w, struct host *h)
{
    if (!h->cons.up || h->lost || h->node->core.driver == NULL || core_view(&h->node->core).lost_index == 0)
        return;
    const struct membership *m = core_view(&h->node->core).membership;
    const bool is_stranded = is_end_stranded(w, h);
    bool waits = is_stranded;
    for (unsigned i = 0; i < m->count && !is_stranded; i++) {
        if (!driver_awaits_log_end_of(h->node->core.driver, m->members[i].id))
            continue;
        if (!is_gone(w, m->members[i].id))
            return;
        waits = true;
    }
    if (!waits)
        return;
    world_log(w, h, "operator accepts the loss");
    h->storage.disk.lost_term = h->storage.disk.lost_index = 0;
    (void)driver_accept_lost_tail(h->node->core.driver);
    h->cons_wake_ms = h->due_ms = 0;
}

uint64_t operator_due_ms(const struct world *w)
{
    const struct operator* o = & w->operator;
    if (w->liveness.healed != NULL)
        return NEVER;
    return o->move == MOVE_NONE ? o->look_ms : earlier(o->look_ms, o->asked != NULL ? o->give_up_ms : o->next_ms);
}

static void look(struct world *w)
{
    w->operator.look_ms = w->now_ms + LOOK_MS;
    if (!operator_obey(w))
        operator_choose_head(w);
    for (unsigned i = 0; i < w->host_count; i++)
        (void)operator_restart_client(&w->hosts[i]);
    operator_put_clients_back(w);
    for (unsigned i = 0; i < w->host_count; i++)
        accept_loss(w, &w->hosts[i]);
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h->must_resume_again)
            supervisor_admin(h, ADMIN_RESUME, "");
    for (unsigned i = 0; i < w->host_count; i++)
        if (w->hosts[i].leave_ms != 0 && w->hosts[i].leave_ms <= w->now_ms)
            switch_off(&w->hosts[i]);
}

/* Nobody asks for it: the leader must take the member back by itself. */
static void await_rejoin(struct world *w)
{
    struct operator* o = & w->operator;
    o->next_ms = w->now_ms + ASK_AGAIN_MS;
    if (!world_is_voter(o->host))
        return;
    o->moves[o->move]++;
    o->move = MOVE_NONE;
}

void operator_step(struct world *w)
{
    struct operator* o = & w->operator;
    if (o->look_ms <= w->now_ms)
        look(w);
    if (o->move == MOVE_NONE)
        return;
    if (o->asked != NULL && o->give_up_ms <= w->now_ms)
        o->asked = NULL;
    if (o->move == MOVE_LOSE_DISK)
        await_rejoin(w);
    else if (o->asked == NULL && o->next_ms <= w->now_ms)
        ask(w);
}
