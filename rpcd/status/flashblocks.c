#include "rpcd/status/flashblocks.h"

#include "shared/base/clock.h"

#include <inttypes.h>
#include <stdio.h>

uint64_t flashblocks_silence_ms(const struct page_relay *relay, uint64_t now_ms)
{
    return relay->last_message_ms != 0 && now_ms > relay->last_message_ms ? now_ms - relay->last_message_ms : 0;
}

enum flashblocks_state flashblocks_assess(const struct page_supervisor *supervisor, const struct page_relay *relay,
                                          uint64_t now_ms)
{
    if (supervisor->children[CHILD_RELAY].state != LIFE_RUNNING)
        return FLASHBLOCKS_DOWN;
    if (relay->is_connected == 0)
        return FLASHBLOCKS_NO_SOURCE;
    if (relay->forwards_since_ms == 0)
        return FLASHBLOCKS_STANDBY;
    /* A follower's builder may send nothing, so silence counts as a fault only if this node sequences and has led for
     * longer than FLASHBLOCKS_SILENCE_MS. */
    const bool are_due = supervisor->active == NODE_YES && now_ms > relay->forwards_since_ms + FLASHBLOCKS_SILENCE_MS;
    return are_due && flashblocks_silence_ms(relay, now_ms) > FLASHBLOCKS_SILENCE_MS ? FLASHBLOCKS_SILENT
                                                                                     : FLASHBLOCKS_FORWARDING;
}

/* Writes a short human-readable description of the state into `ret`, and returns the state's JSON name. */
static const char *describe(enum flashblocks_state state, const struct page_relay *r, uint64_t silence_ms, char *ret,
                            size_t size)
{
    const char *plural = r->client_count == 1 ? "" : "s";
    switch (state) {
    case FLASHBLOCKS_NO_SOURCE:
        snprintf(ret, size, "not connected to %s: %s", r->source, r->source_error);
        return "no_source";
    case FLASHBLOCKS_STANDBY:
        snprintf(ret, size, "standing by with %" PRIu64 " client%s", r->client_count, plural);
        return "standby";
    case FLASHBLOCKS_SILENT:
        snprintf(ret, size, "this node sequences, but %s has sent nothing for %" PRIu64 " s", r->source,
                 silence_ms / 1000);
        return "silent";
    case FLASHBLOCKS_FORWARDING:
        snprintf(ret, size, "forwarding to %" PRIu64 " client%s, %" PRIu64 " so far", r->client_count, plural,
                 r->forwarded_total);
        return "forwarding";
    default:
        snprintf(ret, size, "the relay is not running");
        return "down";
    }
}

void flashblocks_put_json(const struct status *s, const struct page_supervisor *supervisor, struct text *out)
{
    struct page_relay r;
    char text[3 * TEXT_SIZE];
    if (!status_has_child(supervisor, CHILD_RELAY)) {
        text_put(out, "null");
        return;
    }
    status_read_relay(s, supervisor, &r);
    const uint64_t now_ms = clock_mono_ms(), silence_ms = flashblocks_silence_ms(&r, now_ms);
    const char *state = describe(flashblocks_assess(supervisor, &r, now_ms), &r, silence_ms, text, sizeof text);
    text_put(out, "{\"state\":\"%s\",\"text\":", state);
    text_add_json(out, text);
    text_put(out, ",\"source\":");
    text_add_json(out, r.source);
    text_put(out, ",\"addr\":");
    text_add_json(out, supervisor->relay_host);
    text_put(out,
             ",\"port\":%" PRIu64 ",\"clients\":%" PRIu64 ",\"forwarded\":%" PRIu64 ",\"discarded\":%" PRIu64
             ",\"slow_clients\":%" PRIu64 ",\"silence_ms\":%" PRIu64 "}",
             supervisor->relay_port, r.client_count, r.forwarded_total, r.discarded_total, r.slow_clients_total,
             silence_ms);
}
