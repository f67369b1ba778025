/* The file with the events of earlier runs. consensus writes it, the supervisor reads it at its start, and rpcd shows
 * the events. The input is a list of records. */
#include "rpcd/status/events_json.h"
#include "rpcd/status/status.h"
#include "shared/events/event_ring.h"
#include "shared/shm/shared_memory.h"
#include "tests/fuzz/target.h"

#include <stdalign.h>

/* Stands in for shared/shm/shared_memory.c: new shared memory for each input would take most of the time. */
static alignas(64) uint8_t memory[EVENT_FILE_BYTES + 4096];

void *shared_memory_create_sparse(const char *name, size_t bytes, size_t allocated, int *ret_fd)
{
    (void)allocated;
    (void)name;
    if (bytes > sizeof memory)
        fail("too little memory", sizeof memory, bytes);
    memset(memory, 0, bytes);
    *ret_fd = -1;
    return memory;
}

const void *shared_memory_open(int fd, size_t bytes)
{
    (void)fd;
    (void)bytes;
    return memory;
}

void shared_memory_unmap(const void *at, size_t bytes)
{
    (void)at;
    (void)bytes;
}

/* Stands in for rpcd/status/status_json.c. */
void status_put_block(struct text *out, const struct block_id *b)
{
    text_put(out, "%" PRIu64, b->number);
}

static void put_records(struct input *in, uint8_t *file)
{
    while (in->at < in->end) {
        struct event_record r;
        const uint8_t is_misplaced = take_byte(in) & 1;
        take_struct(in, &r, sizeof r);
        event_record_seal(&r);
        size_t slot = (event_slot_of(r.sequence, EVENT_SLOTS) + is_misplaced) % EVENT_SLOTS;
        memcpy(file + (slot + 1) * EVENT_RECORD_BYTES, &r, sizeof r);
    }
}

static void read_all(const struct event_ring *ring)
{
    struct event_reader *reader = event_reader_open(event_ring_fd(ring));
    struct text out = {0};
    size_t len;
    events_put_json(reader, "a", NULL, EVENTS_MAX, &out);
    char *json = text_finish(&out, &len);
    if (json == NULL)
        fail("the events have no JSON", 0, 0);
    free(json);
    event_reader_close(reader);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static uint8_t file[EVENT_FILE_BYTES];
    struct input in = {data, data + size};
    struct event_ring *ring = event_ring_new();
    memset(file, 0, sizeof file);
    event_header_make(file, EVENT_SLOTS);
    put_records(&in, file);
    if (event_ring_load(ring, file, sizeof file) < 0)
        fail("a file with a valid header is refused", 0, 0);
    /* Whatever was there, new events are recorded. */
    struct event_record next = event_record_make(RECORDED_STARTED, "", ""), got;
    uint64_t sequence = event_ring_put(ring, &next);
    struct event_reader *reader = event_reader_open(event_ring_fd(ring));
    if (event_reader_get(reader, sequence, &got) != 0)
        fail("a new event cannot be read", sequence, event_reader_newest(reader));
    event_reader_close(reader);
    read_all(ring);
    event_ring_free(ring);
    return 0;
}
