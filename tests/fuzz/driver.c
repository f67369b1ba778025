/* One member of a cluster of up to four. It hears anything from the others, and its disk and clock go on as the input
 * says. */
#include "consensus/entries/configuration.h"
#include "tests/fuzz/member.h"
#include "tests/fuzz/target.h"

enum { SELF = 1, STEPS_MAX = 300 };

static struct input in;

/* Mostly a number near `base`, sometimes a small one or one of the largest. */
static uint64_t take_number(uint64_t base)
{
    static const uint64_t EXTREMES[] = {
        (UINT64_C(1) << 62) - 2, (UINT64_C(1) << 62) - 1, UINT64_C(1) << 62, UINT64_C(1) << 63, UINT64_MAX, UINT32_MAX};
    uint8_t b = take_byte(&in);
    if (b < 0xc0)
        return base + (uint64_t)(int64_t)(b % 24 - 8);
    if (b < 0xe0)
        return b & 31;
    b &= 15;
    return b < sizeof EXTREMES / sizeof EXTREMES[0] ? EXTREMES[b] : take_byte(&in) * UINT64_C(256) + take_byte(&in);
}

static struct membership make_membership(uint8_t bits)
{
    struct membership m = {.count = 1 + (bits & 3)};
    for (unsigned i = 0; i < m.count; i++) {
        m.members[i] =
            (struct member){.id = i + 1, .role = ((bits >> (2 + i)) & 1) != 0 ? MEMBER_NON_VOTER : MEMBER_VOTER};
        snprintf(m.members[i].address, sizeof m.members[i].address, "n%u@host:%u", i + 1, i + 1);
    }
    if ((bits & 0x80) != 0)
        m.members[0].role = MEMBER_SPARE;
    return m;
}

static struct entry *make_change(uint64_t term, uint8_t bits)
{
    struct membership m = make_membership(bits);
    return configuration_to_entry(&m, term);
}

static struct entry *make_command(uint64_t term, size_t len)
{
    struct entry *e = entry_new(ENTRY_COMMAND, term, len);
    memset(entry_payload(e), 1, len);
    return e;
}

static struct entry *take_entry(uint64_t term)
{
    uint8_t b = take_byte(&in);
    if (b % 4 == 3)
        return make_change(term, take_byte(&in));
    if (b % 4 < 2)
        return make_command(term, (b & 0x80) != 0 ? 0 : 8 * (1 + (size_t)(b >> 4)));
    struct entry *barrier = entry_new(ENTRY_BARRIER, term, (b & 0x80) != 0 ? 0 : 8);
    memset(entry_payload(barrier), 0, entry_len(barrier));
    return barrier;
}

static void take_message(struct member_world *w, enum wire_kind kind, uint64_t from, uint8_t version)
{
    struct driver_view v = driver_view(w->driver);
    struct wire_msg m = {.kind = kind, .version = version, .term = take_number(v.term)};
    switch (kind) {
    case WIRE_REQUEST_VOTE:
        m.request_vote.candidate_id = from;
        m.request_vote.last_log_index = take_number(v.last_index);
        m.request_vote.last_log_term = take_number(v.term);
        m.request_vote.pre_vote = take_byte(&in) & 1;
        m.request_vote.disrupt_leader = take_byte(&in) & 1;
        break;
    case WIRE_VOTE_RESULT:
        m.vote_result.granted = take_byte(&in) & 1;
        m.vote_result.pre_vote = take_byte(&in) & 1;
        m.vote_result.features = take_byte(&in);
        break;
    case WIRE_APPEND:
        m.append.prev_log_index = take_number(v.last_index);
        m.append.prev_log_term = take_number(v.term);
        m.append.leader_commit = take_number(v.last_index);
        if ((take_byte(&in) & 1) != 0)
            m.append.entry = take_entry(take_number(v.term));
        break;
    case WIRE_APPEND_RESULT:
        m.append_result.rejected = (take_byte(&in) & 1) != 0 ? take_number(v.last_index) : 0;
        m.append_result.last_log_index = take_number(v.last_index);
        m.append_result.features = take_byte(&in);
        m.append_result.capacity = take_byte(&in);
        break;
    case WIRE_INSTALL_SNAPSHOT: {
        struct snapshot *s = snapshot_new();
        s->index = take_number(v.last_index);
        s->term = take_number(v.term);
        s->membership = make_membership(take_byte(&in));
        s->membership.index = m.install.conf_index = take_number(s->index);
        m.install.snapshot = s;
        break;
    }
    case WIRE_TIMEOUT_NOW:
        m.timeout_now.last_log_index = take_number(v.last_index);
        m.timeout_now.last_log_term = take_number(v.term);
        m.timeout_now.by_operator = take_byte(&in) & 1;
        break;
    }
    (void)driver_receive(w->driver, w->now_ms, from, &m);
}

/* Messages of the leader lease. Without a grant, the member would never become a ready leader. */
static void take_lease_message(struct member_world *w, uint64_t from)
{
    const uint64_t term = take_number(driver_view(w->driver).term), index = LEASE_INDEX_BASE + take_number(w->now_ms);
    const uint64_t ms = take_number(450);
    struct wire_msg messages[] = {
        {.kind = WIRE_APPEND_RESULT,
         .term = term,
         .append_result = {.rejected = index, .grant_ms = ms, .has_other_grant = ms & 1}},
        {.kind = WIRE_APPEND,
         .term = term,
         .append = {.prev_log_index = index, .prev_log_term = term, .round_trip_ms = ms}},
        {.kind = WIRE_TIMEOUT_NOW, .term = term, .timeout_now.last_log_index = index},
    };
    (void)driver_receive(w->driver, w->now_ms, from, &messages[take_byte(&in) % 3]);
}

static void take_request(struct member_world *w, uint64_t id)
{
    switch (take_byte(&in) % 6) {
    case 0:
        (void)driver_member_add(w->driver, w->now_ms, &(struct member){id, MEMBER_SPARE, "n9@host:9"}, 0);
        break;
    case 1:
        (void)driver_member_remove(w->driver, w->now_ms, 1 + id % 4);
        break;
    case 2:
        (void)driver_member_set_role(w->driver, w->now_ms, id,
                                     (take_byte(&in) & 1) != 0 ? MEMBER_VOTER : MEMBER_NON_VOTER);
        break;
    case 3:
        (void)driver_catch_up_start(w->driver, w->now_ms, id);
        break;
    case 4:
        driver_set_campaign_delay(w->driver, w->now_ms, (enum campaign_delay)(take_byte(&in) % 3));
        break;
    default:
        (void)driver_transfer(w->driver, w->now_ms, id, true);
    }
}

static void propose(struct member_world *w)
{
    uint64_t index, term;
    struct entry *e = make_command(0, 16);
    if (driver_propose(w->driver, w->now_ms, e, &index, &term) != 0)
        entry_unref(e);
}

static void finish_snapshot(struct member_world *w)
{
    struct snapshot *s = w->written;
    w->written = NULL;
    if (s != NULL)
        driver_snapshot_durable(w->driver, w->now_ms, s);
}

static void step(struct member_world *w)
{
    static const enum wire_kind KINDS[] = {WIRE_REQUEST_VOTE,  WIRE_VOTE_RESULT,      WIRE_APPEND,
                                           WIRE_APPEND,        WIRE_APPEND,           WIRE_APPEND_RESULT,
                                           WIRE_APPEND_RESULT, WIRE_INSTALL_SNAPSHOT, WIRE_TIMEOUT_NOW};
    const uint8_t what = take_byte(&in);
    const uint64_t peer = 2 + take_byte(&in) % 4;
    switch (what % 16) {
    case 9:
        for (unsigned i = take_byte(&in) + 1U; i > 0; i--)
            driver_tick(w->driver, w->now_ms += 4);
        break;
    case 10:
        driver_entries_durable(w->driver, w->now_ms, w->durable);
        break;
    case 11:
        finish_snapshot(w);
        break;
    case 12:
        propose(w);
        break;
    case 13:
        if (what == 0xfd)
            (void)driver_step_down(w->driver, w->now_ms, peer);
        else
            take_request(w, peer);
        break;
    case 14:
        driver_peer_gone(w->driver, w->now_ms, peer);
        break;
    case 15:
        driver_peer_connected(w->driver, w->now_ms, peer);
        driver_peer_progress(w->driver, w->now_ms, peer);
        break;
    default:
        if (what >= 0xe0)
            take_lease_message(w, peer);
        else
            take_message(w, KINDS[what % 16], peer, (what & 0x40) != 0 ? 2 : 1);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    in = (struct input){data, data + size};
    const uint8_t how = take_byte(&in);
    const bool is_new = (how & 8) != 0;
    struct member_world w = {.now_ms = 1000, .durable = !is_new};
    struct driver_options options = {.self_id = SELF,
                                     .self_address = "n1@host:1",
                                     .election_timeout_ms = 300,
                                     .snapshot_threshold = 4 + (how >> 4),
                                     .snapshot_threshold_bytes = 1 << 20,
                                     .trailing_entries = how & 3,
                                     .trailing_bytes = 1 << 20,
                                     .random_seed = 3,
                                     .campaign_delay = CAMPAIGN_DELAY_NONE};
    struct entry *first = is_new ? NULL : make_change(1, (how & 4) != 0 ? 2 : 0);
    struct driver_recovered recovered = {.term = !is_new, .first_index = 1, .entries = &first, .entry_count = !is_new};
    member_start(&w, &options, &recovered);
    if (w.has_failed)
        fail("a member does not start", how, 0);
    for (unsigned steps = 0; in.at < in.end && !w.has_failed && steps < STEPS_MAX; steps++)
        step(&w);
    member_end(&w);
    return 0;
}
