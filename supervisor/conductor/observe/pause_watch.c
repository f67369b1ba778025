#include "supervisor/conductor/observe/pause_watch.h"

/* clang-format off */
static const enum watched_sequencer next[][SEQUENCER_STATE_COUNT] = {
    /*                   DOWN             IDLE             UNKNOWN          MAY_RUN          RUNS */
    [WATCHED_NOTHING] = {WATCHED_NOTHING, WATCHED_NOTHING, WATCHED_NOTHING, WATCHED_NOTHING, WATCHED_RUNNING},
    [WATCHED_RUNNING] = {WATCHED_NOTHING, WATCHED_STOP,    WATCHED_NOTHING, WATCHED_RUNNING, WATCHED_RUNNING},
    [WATCHED_STOP]    = {WATCHED_STOP,    WATCHED_STOP,    WATCHED_STOP,    WATCHED_STOP,    WATCHED_RUNNING},
};
/* clang-format on */

static bool is_one_resumed(const struct known_cluster *k)
{
    for (const struct page_server *s = NULL; (s = cluster_next_other(k, s)) != NULL;)
        if (s->suffrage == SUFFRAGE_VOTER && s->record_age_ms <= RECORD_MAX_AGE_MS &&
            record_pause_word(&s->record) == WORD_RESUME)
            return true;
    return false;
}

void pause_watch_look(struct pause_watch *w, const struct known_cluster *k, enum pause_word word,
                      enum sequencer_state sequencer)
{
    if (!cluster_is_led_here(k) || word != WORD_PAUSE || k->last.orders.halt > HALT_PREPARED) {
        *w = (struct pause_watch){0};
        return;
    }
    w->sequencer = next[w->sequencer][sequencer];
    w->all_were_paused = (w->all_were_paused || k->view.are_all_paused != 0) && !is_one_resumed(k);
}
