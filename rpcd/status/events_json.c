#include "rpcd/status/events_json.h"

#include "rpcd/status/event_sentence.h"
#include "rpcd/status/status.h"

#include <inttypes.h>
#include <string.h>

/* Writes a string member of a JSON object. Control characters other than newlines become spaces, because the text may
 * quote a process's output. */
static void put_member(struct text *o, const char *name, const char *text)
{
    char clean[EVENT_SENTENCE_SIZE];
    _Static_assert(sizeof clean >= EVENT_DETAIL_SIZE, "the longest text of a record");
    event_copy_text(clean, sizeof clean, text);
    text_put(o, ",\"%s\":", name);
    text_add_json(o, clean);
}

static void put_block(struct text *o, const char *name, const struct block_id *b)
{
    static const struct block_id none;
    text_put(o, ",\"%s\":", name);
    if (!block_id_equal(b, &none))
        status_put_block(o, b);
    else
        text_put(o, "null");
}

static void put_evidence(struct text *o, const struct event_record *r)
{
    char names[EVENT_DETAIL_SIZE], *rest = NULL;
    const char *comma = "";
    if (!event_has_evidence(r)) {
        text_put(o, ",\"evidence\":null");
        return;
    }
    text_put(o, ",\"evidence\":{\"kind\":\"%s\"", event_evidence_name(r));
    put_block(o, "lost", &r->evidence.lost);
    put_block(o, "found", &r->evidence.found);
    text_put(o, ",\"witnesses\":[");
    event_copy_text(names, sizeof names, r->detail);
    for (char *name = strtok_r(names, ", ", &rest); name != NULL; name = strtok_r(NULL, ", ", &rest), comma = ",") {
        text_put(o, "%s", comma);
        text_add_json(o, name);
    }
    text_put(o, "],\"witness_count\":%" PRIu32 ",\"voters\":%" PRIu32 "}", r->evidence.attesting_count,
             r->evidence.voters);
}

static void put_blocks(struct text *o, const struct event_record *r)
{
    const bool is_open_hole = r->kind == RECORDED_HOLE && r->last_number == 0;
    if (is_open_hole)
        text_put(o, ",\"blocks\":{\"first\":%" PRIu64 ",\"last\":null}", r->count);
    else if (r->last_number != 0)
        text_put(o, ",\"blocks\":{\"first\":%" PRIu64 ",\"last\":%" PRIu64 "}", r->count, r->last_number);
    else
        text_put(o, ",\"blocks\":null");
}

static void put_optional(struct text *o, const char *name, const char *text)
{
    if (text[0] != '\0')
        put_member(o, name, text);
    else
        text_put(o, ",\"%s\":null", name);
}

static void put_event(struct text *o, const struct event_record *r)
{
    char sentence[EVENT_SENTENCE_SIZE], by[WHO_SIZE], command[COMMAND_SIZE];
    event_get_by(r, by);
    event_get_command(r, command);
    event_sentence_make(r, sentence, sizeof sentence);
    text_put(o, "{\"sequence\":%" PRIu64 ",\"run\":%" PRIu32 ",\"time_ms\":%" PRIu64 ",\"mono_us\":%" PRIu64,
             r->sequence, r->run, r->wall_ms, r->mono_ns / 1000);
    text_put(o, ",\"kind\":\"%s\"", event_kind_name(r->kind));
    put_member(o, "what", sentence);
    put_member(o, "subject", r->subject);
    put_member(o, "why", r->text);
    put_member(o, "detail", r->detail);
    put_optional(o, "by", by);
    put_optional(o, "command", command);
    text_put(o, ",\"code\":%" PRId32 ",\"term\":%" PRIu64, r->code, r->term);
    put_block(o, "head", &r->head);
    put_blocks(o, r);
    put_evidence(o, r);
    text_put(o, ",\"duration_us\":%" PRIu64 ",\"count\":%" PRIu64 ",\"repeats\":%" PRIu32 "}", r->duration_us, r->count,
             r->repeats);
}

static uint64_t first_sequence(const struct event_reader *ring, uint64_t newest, const uint64_t *since, uint64_t limit)
{
    uint64_t oldest = event_reader_oldest(ring);
    if (since != NULL)
        return *since >= oldest ? *since + 1 : oldest;
    return newest >= oldest + limit ? newest - limit + 1 : oldest;
}

void events_put_json(const struct event_reader *ring, const char *node, const uint64_t *since, uint64_t limit,
                     struct text *out)
{
    struct event_record r;
    uint64_t newest = 0, run_first = 1, count = 0;
    uint32_t run = 0;
    if (ring != NULL) {
        newest = event_reader_newest(ring);
        run = event_reader_run(ring, &run_first);
    }
    text_put(out, "{\"run\":%" PRIu32 ",\"run_first_sequence\":%" PRIu64 ",\"next_sequence\":%" PRIu64, run, run_first,
             newest + 1);
    put_member(out, "node", node);
    text_put(out, ",\"events\":[");
    if (ring != NULL && (since == NULL || *since < newest)) {
        for (uint64_t at = first_sequence(ring, newest, since, limit); at <= newest && count < limit; at++) {
            if (event_reader_get(ring, at, &r) < 0)
                continue; /* The supervisor was writing the event, or has overwritten it meanwhile. */
            if (count++ > 0)
                text_put(out, ",");
            put_event(out, &r);
        }
    }
    text_put(out, "]}");
}
