/* Reports why op-batcher posts nothing or soon will not, whoever runs it. */
#include "rpcd/findings/check_batches.h"
#include "rpcd/findings/stale_view.h"
#include "rpcd/status_reader/batcher_words.h"
#include "rpcd/status_reader/phrase.h"
#include "shared/base/manual.h"

#include <inttypes.h>

#define SAY(...) phrase_add(text, DOCTOR_TEXT_SIZE, __VA_ARGS__)
#define READ_ITS_LOG "read the lines with [op-batcher] in the conductor's log on the holder"

static bool is_candidate(const struct member_status *m)
{
    return m->batcher.fitness > FITNESS_NO_COMMAND;
}

static bool has_fit_candidate(const struct conductor_status *s)
{
    FOR_EACH_MEMBER (m, s)
        if (m->is_current && m->batcher.fitness >= FITNESS_SOURCE_BEHIND)
            return true;
    return false;
}

/* The texts are not compared, because each ends with a log line that has its own time. */
static bool fails_everywhere(const struct conductor_status *s)
{
    unsigned failed = 0;
    FOR_EACH_MEMBER (m, s) {
        if (!is_candidate(m) || !m->is_current)
            continue;
        if (m->batcher.failure[0] == '\0')
            return false;
        failed++;
    }
    return failed > 1 && s->batcher.failed_moves > 0;
}

static void add_last_load(const struct status_batcher *b, char text[DOCTOR_TEXT_SIZE])
{
    if (b->loaded_age_s == STATUS_NEVER)
        return;
    if (b->loaded_number != 0)
        SAY(". It last loaded block %" PRIu64 ", ", b->loaded_number);
    else
        SAY(". It last loaded a block ");
    phrase_add_duration(text, DOCTOR_TEXT_SIZE, b->loaded_age_s);
    SAY(" ago");
}

static void add_stakes(const struct conductor_status *s, char text[DOCTOR_TEXT_SIZE])
{
    if (s->window.unsafe_blocks == 0 || s->window.has_expired)
        return;
    SAY(". ");
    batches_describe_unposted(s, text, DOCTOR_TEXT_SIZE);
}

static void add_candidates(const struct conductor_status *s, char text[DOCTOR_TEXT_SIZE])
{
    const char *separator = " (";
    FOR_EACH_MEMBER (m, s) {
        if (!is_candidate(m))
            continue;
        SAY("%s%s: %s", separator, m->id, batcher_words_candidate(m));
        separator = "; ";
    }
    SAY("%s", separator[0] == ';' ? ")" : "");
}

/* Each of the next five functions writes the text of a finding, and returns its fix. */

static const char *describe_silence(const struct conductor_status *s, char text[DOCTOR_TEXT_SIZE])
{
    SAY("the unmanaged op-batcher has stopped calling the conductors, and nothing else has posted its blocks");
    add_last_load(&s->batcher, text);
    return "start op-batcher, on another machine if its own is down. If it runs, read its log, and check that it "
           "reaches the conductors. With --batcher.command, the cluster does this itself: see " MANUAL_DIR "batcher.md";
}

static const char *describe_lack_of_successor(const struct conductor_status *s, char text[DOCTOR_TEXT_SIZE])
{
    if (!s->has_leader) {
        SAY(", and there is no leader to assign it");
        return "restore the quorum. If that takes long, run conductorctl batcher "
               "start --here on a candidate whose clients work";
    }
    if (s->leader->is_current && s->leader->batcher.fitness == FITNESS_UNREPORTED) {
        SAY(", and the leader %s runs a release that cannot assign it", s->leader_id);
        return "finish the upgrade, or transfer leadership to an upgraded voter";
    }
    if (has_fit_candidate(s)) {
        SAY(", and the leader %s has not moved it", s->leader_id);
        return "run conductorctl batcher move, and read the leader's log";
    }
    SAY(", and no %scandidate is fit", s->batcher.holder[0] != '\0' ? "other " : "");
    add_candidates(s, text);
    return "repair or undrain a candidate, or give another member --batcher.command. op-batcher then starts by itself";
}

static const char *describe_absence(const struct conductor_status *s, char text[DOCTOR_TEXT_SIZE])
{
    const struct member_status *holder = member_find(s, s->batcher.holder);
    if (holder->is_current && holder->batcher.state == BATCHER_FAILING) {
        const bool is_common = fails_everywhere(s);
        SAY("op-batcher keeps failing on %s%s. Its last failure: %s", is_common ? "every candidate, now on " : "",
            holder->id, holder->batcher.failure);
        return is_common ? "moving does not help, so look for a cause that the candidates share: op-batcher's "
                           "settings, key, signer, version or L1 endpoint. For details, " READ_ITS_LOG
                         : READ_ITS_LOG ", and correct the cause. The cluster keeps restarting op-batcher, and tries "
                                        "the other candidates";
    }
    if (holder->is_current && holder->batcher.fitness >= FITNESS_SOURCE_BEHIND && s->batcher.failed_moves > 0) {
        SAY("op-batcher has kept failing%s, and is now starting on %s",
            fails_everywhere(s) ? " on every candidate" : "", holder->id);
        FOR_EACH_MEMBER (m, s) {
            if (m->batcher.failure[0] == '\0')
                continue;
            SAY(". Its last failure on %s: %s", m->id, m->batcher.failure);
            break;
        }
        return "if it fails there too, look for a cause that the candidates share. For details, " READ_ITS_LOG;
    }
    SAY("op-batcher is not running");
    if (holder->exists && !holder->is_current)
        SAY(", as far as this node can tell: its holder %s is unreachable", holder->id);
    else if (holder->exists)
        SAY(": its holder %s cannot supply the blocks", holder->id);
    return describe_lack_of_successor(s, text);
}

static const char *describe_not_loading(const struct conductor_status *s, char text[DOCTOR_TEXT_SIZE])
{
    const struct status_batcher *b = &s->batcher;
    if (member_find(s, b->holder)->batcher.fitness == FITNESS_NO_SOURCE) {
        SAY("op-batcher loads no new blocks: its holder %s cannot supply them", b->holder);
        return describe_lack_of_successor(s, text);
    }
    if (b->is_managed)
        SAY("op-batcher runs on %s, but loads no new blocks", b->holder);
    else
        SAY("the unmanaged op-batcher calls the conductors, but loads no new blocks");
    if (b->recent_fork[0] != '\0')
        SAY(". The likely cause is that it %s the hard fork %s",
            b->is_managed ? "does not support" : "was not restarted before", b->recent_fork);
    add_last_load(b, text);
    if (b->is_managed)
        return READ_ITS_LOG ". If it cannot decode a block, upgrade it. The cluster tries the other candidates";
    if (b->recent_fork[0] != '\0')
        return "restart op-batcher, because it reads the fork times only when it starts. If that does not help, "
               "upgrade it to a release that supports the fork";
    return "read op-batcher's log, and check that its URLs list the leader's conductor. Restart it if a hard fork has "
           "been scheduled or the members have changed since it started";
}

static const char *describe_not_landing(const struct conductor_status *s, char text[DOCTOR_TEXT_SIZE])
{
    const struct member_status *holder = member_find(s, s->batcher.holder);
    SAY("op-batcher on %s loads blocks, but its batches do not land on L1: the safe head stands at block %" PRIu64
        ", although the channel of %" PRIu64 " L1 blocks is overdue",
        holder->id, s->batcher.safe_number, holder->batcher.channel_duration);
    return READ_ITS_LOG ". Check its L1 endpoint, its fee limits and its signer, and that its key is the one in the "
                        "chain's SystemConfig. If L1 has its transactions, check the op-nodes' L1 and beacon endpoints";
}

static void report_fault(struct doctor_report *r, const struct conductor_status *s, enum finding_id id,
                         const char *(*describe)(const struct conductor_status *, char[DOCTOR_TEXT_SIZE]))
{
    char text[DOCTOR_TEXT_SIZE] = "";
    const char *fix = describe(s, text);
    add_stakes(s, text);
    doctor_add(r, DOCTOR_ERROR, id, fix, "%s", text);
}

static void check_state(struct doctor_report *r, const struct conductor_status *s)
{
    const struct status_batcher *b = &s->batcher;
    char text[DOCTOR_TEXT_SIZE] = "";
    if (b->state == POSTING_NOT_RUNNING) {
        report_fault(r, s, FINDING_BATCHER_NOT_RUNNING, b->is_managed ? describe_absence : describe_silence);
    } else if (b->state == POSTING_NOT_LOADING) {
        report_fault(r, s, FINDING_BATCHER_NOT_LOADING, describe_not_loading);
    } else if (b->state == POSTING_NOT_LANDING) {
        report_fault(r, s, FINDING_BATCHER_NOT_LANDING, describe_not_landing);
    } else if (b->state == POSTING_STOPPED && b->unsafe_blocks > 0) {
        SAY("op-batcher is not running, because an operator has stopped it");
        add_stakes(s, text);
        doctor_add(r, DOCTOR_WARNING, FINDING_BATCHER_NOT_RUNNING, "run conductorctl batcher start", "%s", text);
    } else if (b->state != POSTING_UNKNOWN && b->state != POSTING_NO_FUNDS) {
        batcher_words_add_state(s, text, sizeof text);
        doctor_pass(r, FINDING_BATCHER_NOT_RUNNING, "op-batcher is %s", text);
    }
}

static void check_funds(struct doctor_report *r, const struct conductor_status *s)
{
    static const char *const words[FUNDS_COUNT] = {
        [FUNDS_ENOUGH] = "is funded", [FUNDS_LOW] = "is low on funds", [FUNDS_EMPTY] = "is out of funds"};
    const struct status_batcher *b = &s->batcher;
    char text[DOCTOR_TEXT_SIZE] = "";
    if (b->funds == FUNDS_UNKNOWN)
        return;
    SAY("op-batcher %s: its L1 account %s has ", words[b->funds], b->address);
    batcher_words_add_funds(b, text, sizeof text);
    if (b->funds == FUNDS_EMPTY) {
        add_stakes(s, text);
        doctor_add(r, DOCTOR_ERROR, FINDING_BATCHER_FUNDS_EMPTY,
                   "send ETH to that account. op-batcher then continues by itself, and moving it does not help", "%s",
                   text);
    } else {
        doctor_add(r, b->funds == FUNDS_LOW ? DOCTOR_WARNING : DOCTOR_OK, FINDING_BATCHER_FUNDS_LOW,
                   "send ETH to that account. Higher L1 fees would empty it sooner", "%s", text);
    }
}

static void report_duplicates(struct doctor_report *r, const struct conductor_status *s)
{
    char names[DOCTOR_FIX_SIZE] = "";
    unsigned managed = 0;
    FOR_EACH_MEMBER (m, s) {
        if (!member_runs_batcher(m))
            continue;
        phrase_list(names, sizeof names, " and ", m->id);
        managed++;
    }
    const char *fix = "stop the unmanaged op-batcher, and disable its unit so that it stays stopped";
    char text[DOCTOR_TEXT_SIZE] = "two instances of op-batcher compete for the same nonces: ";
    if (managed > 1) {
        SAY("it runs on %s", names);
        fix = "restore the connections between the members. A former holder stops its op-batcher as soon as it hears "
              "of the new one";
    } else if (managed == 1) {
        SAY("an unmanaged one works beside the managed one on %s", names);
    } else {
        SAY("two unmanaged ones load the same blocks");
        fix = "stop one of them, and disable its unit. A machine that has returned often starts its old op-batcher";
    }
    doctor_add(r, DOCTOR_WARNING, FINDING_BATCHER_DUPLICATED, fix,
               "%s. That wastes fees, and can hold up the safe head", text);
}

static void check_refusal(struct doctor_report *r, const struct member_status *m)
{
    static const struct {
        const char *cause, *fix;
    } rows[BATCHER_REFUSAL_COUNT] = {
        [BATCHER_REFUSED_TOKEN] = {"its token is missing or wrong",
                                   "put the result of conductorctl token batcher into op-batcher's URLs, as "
                                   "http://any:TOKEN@HOST:PORT, and restart it. A new JWT secret needs new tokens"},
        [BATCHER_REFUSED_PERMISSION] = {"its token does not allow them",
                                        "replace the token in op-batcher's URLs by the result of conductorctl token "
                                        "batcher, and restart it"},
        [BATCHER_REFUSED_PLAINTEXT] = {"they come without TLS",
                                       "use https:// in op-batcher's URLs, give it the CA in SSL_CERT_FILE, and "
                                       "restart it"},
        [BATCHER_REFUSED_WITNESS] = {"it is a witness, which has no clients",
                                     "take this member out of op-batcher's URLs, and restart op-batcher"},
    };
    if (m->is_current && m->batcher.refusal != BATCHER_REFUSED_NOTHING)
        doctor_add_about(r, m->id, DOCTOR_WARNING, FINDING_BATCHER_REFUSED, rows[m->batcher.refusal].fix,
                         "%s refuses calls that look like op-batcher's, because %s", m->id,
                         rows[m->batcher.refusal].cause);
}

static void check_candidates(struct doctor_report *r, const struct conductor_status *s)
{
    const struct status_batcher *b = &s->batcher;
    FOR_EACH_MEMBER (m, s)
        if (b->lacks_spare && is_candidate(m))
            doctor_add(r, DOCTOR_WARNING, FINDING_BATCHER_LACKS_SPARE,
                       "give another member --batcher.command and op-batcher's key",
                       "only %s can run op-batcher, so no block reaches L1 while that machine is down", m->id);
    if (b->reason == VACANT_UNMANAGED && !b->is_managed)
        doctor_advise(r, FINDING_BATCHER_AWAITS_UNMANAGED,
                      "stop your own op-batcher, and disable its unit. The managed one starts about 75 s later, or at "
                      "once with conductorctl batcher move",
                      "the cluster does not start its op-batcher, because an unmanaged one is calling the conductors");
}

void doctor_check_batcher(struct doctor_report *r, const struct conductor_status *s)
{
    if (stale_view_find_cause(s) != NULL)
        return;
    check_state(r, s);
    check_funds(r, s);
    if (s->batcher.is_duplicated)
        report_duplicates(r, s);
    FOR_EACH_MEMBER (m, s)
        check_refusal(r, m);
    check_candidates(r, s);
}
