#include "rpcd/findings/describe_round.h"

#include "rpcd/status_reader/phrase.h"

static bool can_try(const struct member_status *m)
{
    return m->is_voter && m->is_current && !m->is_drained && m->eligibility > ELIGIBILITY_NONE;
}

void describe_round(const struct conductor_status *s, char ret[DOCTOR_TEXT_SIZE])
{
    char untried[200] = "", cut_off[200] = "";
    bool has_begun = false;
    FOR_EACH_MEMBER (m, s) {
        if (member_has_failed_attempt(m))
            has_begun = true;
        else if (!m->is_leader && can_try(m) && m->lacks_quorum)
            phrase_list(cut_off, sizeof cut_off, ", ", m->id);
        else if (!m->is_leader && can_try(m) && m->eligibility != ELIGIBILITY_BACKOFF)
            phrase_list(untried, sizeof untried, ", ", m->id);
    }
    if (!has_begun || s->leader->readiness == READY_PAUSED || s->leader->attempt == ATTEMPT_RESULT_COUNT)
        return;
    if (s->leader->attempt == ATTEMPT_NONE)
        phrase_add(ret, DOCTOR_TEXT_SIZE, "; the leader's attempt is in progress");
    else if (untried[0] == '\0')
        phrase_add(ret, DOCTOR_TEXT_SIZE, "; no other voter is left to try, and another round follows after a backoff");
    if (untried[0] != '\0')
        phrase_add(ret, DOCTOR_TEXT_SIZE, "; yet to try in this round: %s", untried);
    if (cut_off[0] != '\0')
        phrase_add(ret, DOCTOR_TEXT_SIZE, "; not tried, because they reach no quorum: %s", cut_off);
}
