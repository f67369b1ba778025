#include "shared/events/history_record.h"

#include "shared/base/min_max.h"

#include <string.h>

/* Larger numbers could overflow in sums, and JSON cannot hold them. */
#define NUMBER_MAX (UINT64_C(1) << 53)

uint64_t history_key_of(const struct event_record *event)
{
    return (uint64_t)event->checksum << 32 | (uint32_t)(event->mono_ns ^ event->sequence) << 2 | 2;
}

struct event_record history_record_make(const struct event_record *event, const char *author, uint64_t previous_key)
{
    struct event_record r = *event;
    struct event_origin *o = &r.origin;
    memset(r.detail, 0, sizeof r.detail);
    if (r.kind == RECORDED_OPERATOR)
        event_get_by(event, o->note);
    else if (r.kind != RECORDED_HEAD)
        event_copy_text(o->note, sizeof o->note, event->detail);
    event_copy_text(o->author, sizeof o->author, author);
    o->key = history_key_of(event);
    o->previous_key = previous_key;
    o->sequence = event->sequence;
    o->run = event->run;
    if (r.kind == RECORDED_HEAD) {
        o->log_index = event->evidence.log_index;
        o->is_upper_bound = event->evidence.is_upper_bound;
    } else if (r.kind == RECORDED_ORDER) {
        o->log_index = event->count;
    } else if (r.kind == RECORDED_SEQUENCER) {
        o->predecessor_key = event->change.predecessor_key;
    }
    /* No value may keep a record from the other members, because they could not vouch for its author's time. */
    r.wall_ms = min_u64(r.wall_ms, NUMBER_MAX);
    r.duration_us = min_u64(r.duration_us, NUMBER_MAX);
    event_record_seal(&r);
    return r;
}

bool history_record_is_valid(const struct event_record *r)
{
    const struct event_origin *o = &r->origin;
    return event_record_is_valid(r) && memchr(o->note, '\0', sizeof o->note) != NULL && o->author[0] != '\0' &&
           memchr(o->author, '\0', sizeof o->author) != NULL && o->key > HISTORY_KEY_LOST && r->wall_ms <= NUMBER_MAX &&
           r->duration_us <= NUMBER_MAX;
}

size_t history_records_read(const struct event_reader *ring, const char *author, uint64_t sequence, size_t max,
                            struct event_record *ret)
{
    struct event_record r;
    size_t count = 0;
    sequence = max_u64(sequence, event_reader_oldest(ring));
    uint64_t previous_key = sequence == 1 ? HISTORY_KEY_NONE : HISTORY_KEY_LOST;
    if (event_reader_get(ring, sequence - 1, &r) == 0)
        previous_key = history_key_of(&r);
    for (const uint64_t newest = event_reader_newest(ring); sequence <= newest && count < max; sequence++) {
        const bool is_intact = event_reader_get(ring, sequence, &r) == 0;
        if (is_intact && author != NULL)
            ret[count++] = history_record_make(&r, author, previous_key);
        else if (is_intact && history_record_is_valid(&r))
            ret[count++] = r;
        previous_key = is_intact ? history_key_of(&r) : HISTORY_KEY_LOST;
    }
    return count;
}
