#include "supervisor/conductor/observe/pause_watch.h"

/* clang-format off */
static const enum watched_sequencer next[][SEQUENCER_STATE_COUNT] = {
    /*                   DOWN             IDLE             UNKNOWN          MAY_RUN          RUNS */
    [WATCHED_NOTHING] = {WATCHED_NOTHING, WATCHED_NOTHING, WATCHED_NOTHING, WATCHED_NOTHING, WATCHED_RUNNING},
    [WATCHED_RUNNING] = {WATCHED_NOTHING, WATCHED_STOP,    WATCHED_NOTHING, WATCHED_RUNNING, WATCHED_RUNNING},
    [WATCHED_STOP]    = {WATCHED_STOP,    WATCHED_STOP,    WATCHED_STOP,    WATCHED_STOP,    WATCHED_RUNNING},
};
/* clang-format on */

/* A member that is down cannot be paused, so a majority will do, if no other voter could sequence. */
static bool are_all_paused(const struct known_cluster *k, bool were_paused)
{
    unsigned voters = 1, paused = 1;
    bool is_one_active = false;
    for (const struct page_server *s = NULL; (s = cluster_next_other(k, s)) != NULL;) {
        const struct msg_self_record *r = &s->record;
        voters += s->suffrage == SUFFRAGE_VOTER;
        if (s->suffrage != SUFFRAGE_VOTER || s->record_age_ms > RECORD_MAX_AGE_MS)
            continue;
        const bool may_sequence =
            !r->paused && !s->is_drained && r->reason != READY_STOPPED && r->reason != READY_WITNESS;
        if (may_sequence && r->pause_word != WORD_NONE) /* an earlier release does not say whether it was resumed */
            return false;
        is_one_active |= may_sequence;
        paused += r->paused && r->pause_word != WORD_NONE;
    }
    return were_paused || (!is_one_active && paused > voters / 2);
}

void pause_watch_look(struct pause_watch *w, const struct known_cluster *k, enum pause_word word,
                      enum sequencer_state sequencer)
{
    if (!cluster_is_led_here(k) || word != WORD_PAUSE || k->last.orders.halt != HALT_NONE) {
        *w = (struct pause_watch){0};
        return;
    }
    w->sequencer = next[w->sequencer][sequencer];
    if (k->view_valid)
        w->all_were_paused = are_all_paused(k, w->all_were_paused);
}
