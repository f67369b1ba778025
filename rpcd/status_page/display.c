#include "rpcd/status_page/display.h"

#include "rpcd/findings/check_batches.h"
#include "rpcd/findings/expected_symptoms.h"
#include "rpcd/status_reader/phrase.h"
#include "rpcd/status_reader/status_words.h"
#include "shared/base/manual_path.h"
#include "shared/base/min_max.h"

#include <inttypes.h>
#include <string.h>

/* The supervisor records each repeat of an event up to this number, and then only some, which need their count. */
#define REPEATS_RECORDED 8

static void put_text(struct text *o, const char *key, const char *text)
{
    text_put(o, ",\"%s\":", key);
    text_add_json(o, text);
}

static void put_flag(struct text *o, const char *key, bool value)
{
    text_put(o, ",\"%s\":%s", key, value ? "true" : "false");
}

/* Returns the level of the worst finding of one of doctor's checks. */
static const char *rate_check(const struct doctor_report *r, const char *check)
{
    static const char *const levels[] = {[DOCTOR_OK] = "", [DOCTOR_WARNING] = "warn", [DOCTOR_ERROR] = "bad"};
    enum doctor_severity worst = DOCTOR_OK;
    for (const struct doctor_finding *f = r->findings; f < r->findings + r->count; f++)
        if (f->severity > worst && strcmp(f->check, check) == 0)
            worst = f->severity;
    return levels[worst];
}

static bool has_current_head(const struct member_status *m)
{
    return m->is_current && m->unsafe_head.is_known && !expected_outdated_heads(m);
}

/* Members report their heads once per health check, so the consensus head is ahead of all reports. It counts only if
 * no op-node has it. */
static uint64_t count_lag(const struct conductor_status *s, const struct member_status *m)
{
    uint64_t highest = s->recovery.state != RECOVERY_NONE ? s->consensus_head.number : 0;
    FOR_EACH_MEMBER (other, s)
        if (has_current_head(other) && other->readiness != READY_OTHER_BRANCH && other->readiness != READY_OTHER_CHAIN)
            highest = max_u64(highest, other->unsafe_head.number);
    return m->unsafe_head.number + DOCTOR_LAG_BLOCKS < highest ? highest - m->unsafe_head.number : 0;
}

static bool leader_waits(const struct conductor_status *s)
{
    return s->is_leader && s->wait != WAIT_NONE;
}

static const char *describe_role(const struct conductor_status *s, const struct member_status *m, bool builds)
{
    if (!m->is_leader && m->is_voter)
        return "voter";
    if (!m->is_leader)
        return m->is_replica ? "replica" : member_suffrage(m);
    if (builds)
        return "leader, sequencing";
    if (s->halt.kind != HALT_NONE)
        return "leader, halted";
    if (leader_waits(s))
        return "leader, waiting";
    return s->stall_ms > 0 ? "leader, stalled" : "leader, not sequencing";
}

static const char *rate_member(const struct member_status *m, struct member_state state, bool builds)
{
    const bool is_ready = m->readiness == READY_OK || m->readiness == READY_WITNESS || m->readiness == READY_REPLICA;
    if (state.is_overruled)
        return m->is_replica && !m->is_voter ? "warn" : "bad";
    const bool works = m->is_current && m->fault == MEMBER_WORKS;
    return works && is_ready && !m->is_drained && (builds || !m->is_leader) ? "good" : "warn";
}

static void put_eligibility(const struct member_status *m, const char *state, struct text *o)
{
    char text[512] = "";
    phrase_add(text, sizeof text, "%s", words_describe_eligibility(m->eligibility));
    if (m->failures > 0)
        phrase_add(text, sizeof text, ", gave up leadership %" PRIu64 "×", m->failures);
    if (m->is_behind)
        phrase_add(text, sizeof text, ", behind");
    for (unsigned check = 0; check < HEALTH_REASON_COUNT; check++)
        if ((m->failing & HEALTH_BIT(check)) != 0 && strcmp(words_describe_check(check), state) != 0)
            phrase_list(text, sizeof text, ", ", words_describe_check(check));
    put_text(o, "eligibility", m->is_current ? text : "unknown");
}

static void put_member(const struct conductor_status *s, const struct member_status *m, bool is_late, struct text *o)
{
    const struct member_state state = verdict_member_state(s, m);
    const bool builds = m->is_leader && !state.is_overruled && m->is_sequencing && !leader_waits(s) && !is_late;
    const char *role = describe_role(s, m, builds);
    char words[160] = "", caption[200] = "";
    phrase_add(words, sizeof words, "%s", state.text);
    if (m->is_drained && strcmp(state.code, "drained") != 0)
        phrase_add(words, sizeof words, ", drained");
    if (m->is_leader && strcmp(state.code, "ready") == 0)
        phrase_add(caption, sizeof caption, "%s", role);
    else
        phrase_add(caption, sizeof caption, "%s%s", m->is_leader ? "leader, " : "", words);
    if (!m->is_leader && !m->is_voter && strcmp(words, role) != 0)
        phrase_list(caption, sizeof caption, ", ", role);

    text_put(o, "{\"level\":\"%s\"", rate_member(m, state, builds));
    put_text(o, "role", role);
    put_text(o, "state", words);
    put_text(o, "caption", caption);
    put_eligibility(m, state.text, o);
    put_flag(o, "leads", m->is_leader);
    put_flag(o, "builds", builds);
    put_flag(o, "is_cut_off", state.is_overruled);
    if (has_current_head(m))
        text_put(o, ",\"lag\":%" PRIu64 "}", count_lag(s, m));
    else
        text_put(o, ",\"lag\":null}");
}

static void put_process(const struct conductor_status *s, const struct status_process *p, struct text *o)
{
    const char *state = p->state_name, *level = p->state == LIFE_RUNNING ? "good" : "warn";
    if (p->state == LIFE_RUNNING && p == s->op_node && conductor_status_op_node_is_silent(s)) {
        state = "not responding";
        level = "bad";
    } else if (p->state == LIFE_BACKOFF) {
        state = "waiting to restart";
    } else if (p->state == LIFE_REAPED) {
        state = "exited";
    }
    text_put(o, "{\"level\":\"%s\"", level);
    put_text(o, "state", state);
    text_put(o, "}");
}

/* The halt has its own finding on the page, because any error takes its place as the next step. */
static void put_halt(const struct conductor_status *s, const struct doctor_report *r, struct text *o)
{
    const struct doctor_finding *f = r->findings, *end = r->findings + r->count;
    char unposted[DOCTOR_TEXT_SIZE] = "";
    while (f < end && f->id != FINDING_HALTED && f->id != FINDING_SUPERSEDED)
        f++;
    if (f == end) {
        text_put(o, ",\"halt\":null");
        return;
    }
    if (batches_wait_in_halt(s))
        batches_describe_unposted(s, unposted, sizeof unposted);
    text_put(o, ",\"halt\":{\"code\":\"%s\"", f->code);
    put_text(o, "unposted", unposted);
    put_text(o, "fix", f->fix);
    text_put(o, "}");
}

static const char *rate_event(const struct event_record *r)
{
    switch (r->kind) {
    case RECORDED_STARTED:
        return "good";
    case RECORDED_ORDER:
        return strcmp(r->subject, "resume") == 0 || strcmp(r->subject, "undrain") == 0 ? "good" : "warn";
    case RECORDED_LEADERSHIP:
        if (r->code == 1)
            return "lead";
        return r->subject[0] == '\0' ? "warn" : "";
    case RECORDED_PROCESS_DOWN:
        return r->code == 0 && r->detail[0] == '\0' ? "" : "bad";
    case RECORDED_HEALTH:
    case RECORDED_READY:
        return r->code == 0 ? "good" : "warn";
    case RECORDED_SEQ_START:
    case RECORDED_SEQ_ADOPT:
        return r->code == 0 ? "good" : "bad";
    case RECORDED_TRANSFER:
    case RECORDED_TAKEN_OVER:
    case RECORDED_OPERATOR:
        return r->code == 0 ? "" : "bad";
    case RECORDED_SEQUENCER:
        return "lead";
    case RECORDED_STALL:
        return strcmp(r->subject, "ongoing") == 0 ? "bad" : "warn";
    case RECORDED_CONTACT:
        return r->code == 1 ? "good" : "warn";
    case RECORDED_HEAD:
    case RECORDED_HOLE:
    case RECORDED_HOLE_END:
    case RECORDED_SAFE_STALL:
        return "warn";
    default:
        return "";
    }
}

/* Lists the events to show, newest first. As in conductorctl events, the commit permit is left out, because it changes
 * at every start and stop of the sequencer, and so is the length of a gap, which the event's sentence has. */
static void put_events(const struct event_reader *ring, struct text *o)
{
    const uint64_t newest = ring != NULL ? event_reader_newest(ring) : 0;
    const char *comma = "";
    struct event_record r;
    for (uint64_t at = newest; at > 0 && newest - at < PAGE_EVENTS_SHOWN; at--) {
        if (event_reader_get(ring, at, &r) < 0 || r.kind == RECORDED_PERMIT ||
            (r.kind == RECORDED_DECISION && strcmp(r.subject, "permit") == 0))
            continue;
        const bool is_gap = r.kind == RECORDED_STALL || r.kind == RECORDED_SEQUENCER;
        text_put(o, "%s{\"sequence\":%" PRIu64 ",\"level\":\"%s\",\"took_us\":%" PRIu64 ",\"times\":%" PRIu32 "}",
                 comma, r.sequence, rate_event(&r), is_gap ? 0 : r.duration_us,
                 r.repeats > REPEATS_RECORDED ? r.repeats : 0);
        comma = ",";
    }
}

void display_put_json(const struct conductor_status *s, const struct doctor_report *r, enum verdict_level level,
                      const struct event_reader *events, struct text *o)
{
    const bool is_late = s->stall_ms > 0 || expected_block_is_overdue(s) || expected_no_blocks(s);
    const bool has_endpoint_fault = s->self->l1.state != L1_ENDPOINT_OK && s->self->l1.state != L1_ENDPOINT_NONE;
    /* The block time says nothing about a chain that stands still. */
    text_put(o, "{\"block_time_ms\":%" PRIu64, is_late || level == VERDICT_BAD ? 0 : s->block_time_ms);
    put_text(o, "last_block_level", is_late ? verdict_level_name(level) : "");
    put_text(o, "safe_head_level", rate_check(r, "safe-head"));
    put_text(o, "flashblocks_level", rate_check(r, "flashblocks"));
    put_text(o, "l1_endpoint_level", has_endpoint_fault ? "warn" : "");
    put_text(o, "l1_endpoint", words_describe_endpoint(s->self->l1.state));
    put_text(o, "health", s->health_text);
    put_text(o, "runbooks", MANUAL_TEXT(MANUAL_DIR "runbooks.md"));
    put_halt(s, r, o);
    text_put(o, ",\"voters\":%u,\"reachable_voters\":%u,\"members\":[", s->voters, s->reachable_voters);
    FOR_EACH_MEMBER (m, s) {
        text_put(o, "%s", m > s->members ? "," : "");
        put_member(s, m, is_late, o);
    }
    text_put(o, "],\"processes\":[");
    for (unsigned i = 0; i < s->process_count; i++) {
        text_put(o, "%s", i > 0 ? "," : "");
        put_process(s, &s->processes[i], o);
    }
    text_put(o, "],\"events\":[");
    put_events(events, o);
    text_put(o, "]}");
}
