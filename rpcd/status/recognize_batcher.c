#include "rpcd/status/recognize_batcher.h"

#include <stdio.h>
#include <string.h>

#define SEND_EVERY_MS 500
/* A single op-batcher also loads blocks again, but only once after each restart. */
#define TURNS_OF_TWINS 5
#define TURN_GAP_MS 20000

static void note_turns(struct batcher_calls *calls, uint64_t number, uint64_t now_ms)
{
    const bool is_repeated = number <= calls->highest_number;
    if (!is_repeated)
        calls->highest_number = number;
    if (calls->was_repeated && !is_repeated) {
        calls->turns = now_ms <= calls->turn_ms + TURN_GAP_MS ? calls->turns + 1 : 1;
        calls->turn_ms = now_ms;
        if (calls->turns >= TURNS_OF_TWINS)
            calls->unmanaged.unsent.has_twins = 1;
    }
    calls->was_repeated = is_repeated;
}

static bool has_polled(const struct batcher_calls *calls, const char *from)
{
    for (unsigned i = 0; i < BATCHER_POLLERS_MAX; i++)
        if (from[0] != '\0' && strcmp(calls->pollers[i], from) == 0)
            return true;
    return false;
}

static bool is_from_batcher(const struct batcher_calls *calls, const struct batcher_call *call)
{
    if (call->is_managed || call->has_batcher_token || call->kind == BATCHER_CALL_THROTTLE)
        return true;
    if (calls->loader[0] != '\0' && strcmp(call->from, calls->loader) == 0)
        return true;
    return call->kind == BATCHER_CALL_LOAD && has_polled(calls, call->from);
}

bool batcher_calls_note(struct batcher_calls *calls, const struct batcher_call *call, uint64_t now_ms,
                        struct msg_batcher_calls *ret)
{
    struct batcher_summary *s = call->is_managed ? &calls->managed : &calls->unmanaged;
    const bool shows_interest = call->kind == BATCHER_CALL_STATUS || call->kind == BATCHER_CALL_THROTTLE;
    if (shows_interest && !call->is_managed && !has_polled(calls, call->from))
        snprintf(calls->pollers[calls->poller_count++ % BATCHER_POLLERS_MAX], BATCHER_CALLER_SIZE, "%s", call->from);
    if (!is_from_batcher(calls, call))
        return false;
    if (call->kind == BATCHER_CALL_START)
        *s = (struct batcher_summary){.sent_ms = s->sent_ms};
    if (call->kind == BATCHER_CALL_THROTTLE && call->is_managed)
        s->unsent.throttle = call->throttle;
    /* An op-batcher that cannot use a block asks for it again and again. */
    if (call->kind == BATCHER_CALL_LOAD && call->number != s->last_number)
        s->unsent.loaded_number = s->last_number = call->number;
    if (call->kind == BATCHER_CALL_LOAD && !call->is_managed) {
        snprintf(calls->loader, sizeof calls->loader, "%s", call->from);
        note_turns(calls, call->number, now_ms);
    }
    if (s->sent_ms != 0 && now_ms < s->sent_ms + SEND_EVERY_MS)
        return false;
    *ret = s->unsent;
    ret->is_managed = call->is_managed;
    s->unsent = (struct msg_batcher_calls){0};
    s->sent_ms = now_ms;
    return true;
}
