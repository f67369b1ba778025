#include "rpcd/status_reader/batcher_words.h"

#include "rpcd/status_reader/phrase.h"

const char *batcher_words_candidate(const struct member_status *m)
{
    static const char *const of_state[BATCHER_STATE_COUNT] = {
        [BATCHER_STARTING] = "starts it",
        [BATCHER_RUNNING] = "runs it",
        [BATCHER_NOT_LOADING] = "runs it, but it loads no blocks",
        [BATCHER_NOT_LANDING] = "runs it, but its batches do not land",
        [BATCHER_FAILING] = "keeps failing to run it",
    };
    static const char *const of_fitness[FITNESS_COUNT] = {
        [FITNESS_UNREPORTED] = "unknown",
        [FITNESS_NO_COMMAND] = "no candidate",
        [FITNESS_LEAVING] = "drained or shutting down",
        [FITNESS_NO_SOURCE] = "its clients are down or do not follow the chain",
        [FITNESS_SOURCE_BEHIND] = "its op-node is still reading old batches",
        [FITNESS_FULL] = "ready",
    };
    if (!m->is_current)
        return "unreachable";
    if (m->batcher.state > BATCHER_WAITING && m->batcher.fitness == FITNESS_NO_SOURCE)
        return "holds it, but its clients are down or do not follow the chain";
    return m->batcher.state > BATCHER_WAITING ? of_state[m->batcher.state] : of_fitness[m->batcher.fitness];
}

void batcher_words_add_state(const struct conductor_status *s, char *buf, size_t size)
{
    static const char *const words[POSTING_STATE_COUNT] = {
        [POSTING_UNKNOWN] = "unknown",
        [POSTING_RUNNING] = "running",
        [POSTING_STARTING] = "starting",
        [POSTING_IDLE] = "not running, and no block waits for it",
        [POSTING_STOPPED] = "stopped by an operator",
        [POSTING_WITHHELD] = "kept from the blocks by the halt",
        [POSTING_NOT_RUNNING] = "NOT RUNNING",
        [POSTING_NOT_LOADING] = "NOT LOADING BLOCKS",
        [POSTING_NOT_LANDING] = "NOT LANDING ITS BATCHES",
        [POSTING_NO_FUNDS] = "OUT OF FUNDS",
    };
    const struct status_batcher *b = &s->batcher;
    const struct member_status *holder = member_find(s, b->holder);
    const bool has_process = holder->is_current && holder->batcher.state > BATCHER_WAITING;
    phrase_add(buf, size, "%s", words[b->state]);
    if (!b->is_managed)
        phrase_add(buf, size, " (unmanaged)");
    else if (has_process && (b->state <= POSTING_STARTING || posting_has_fault(b->state)))
        phrase_add(buf, size, " on %s", b->holder);
}

void batcher_words_add_funds(const struct status_batcher *b, char *buf, size_t size)
{
    phrase_add(buf, size, "%.*f ETH", b->balance_gwei < 10000000 ? 6 : 3, (double)b->balance_gwei / 1e9);
    if (b->funds == FUNDS_EMPTY || b->funds_left_s == STATUS_NEVER)
        return;
    phrase_add(buf, size, ", enough for about ");
    phrase_add_duration(buf, size, b->funds_left_s);
}

void batcher_words_summarize(const struct conductor_status *s, char ret[BATCHER_LINE_SIZE])
{
    const struct status_batcher *b = &s->batcher;
    ret[0] = '\0';
    if (b->state == POSTING_UNKNOWN)
        return;
    batcher_words_add_state(s, ret, BATCHER_LINE_SIZE);
    if (b->posted_age_s != STATUS_NEVER) {
        phrase_add(ret, BATCHER_LINE_SIZE, "; last batch ");
        phrase_add_duration(ret, BATCHER_LINE_SIZE, b->posted_age_s);
        phrase_add(ret, BATCHER_LINE_SIZE, " ago");
    }
    if (b->funds != FUNDS_UNKNOWN) {
        phrase_add(ret, BATCHER_LINE_SIZE, "; ");
        batcher_words_add_funds(b, ret, BATCHER_LINE_SIZE);
    }
}
