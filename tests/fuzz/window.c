/* What a member can bring into the replicated state, and then everybody who reads it. The first byte: 'S' a snapshot
 * with a valid head, 'H' one with any head, 'K' entries whose payloads are released, otherwise entries of the log. Then
 * the parts, each behind its length. */
#include "consensus/state/state_snapshot.h"
#include "shared/payload/json.h"
#include "tests/fuzz/target.h"

enum { PARTS_MAX = 6, PAYLOADS = 3, WINDOW_BYTES = 100000, HEAD_BYTES = 16 };

static void read_all(const struct state_machine *w)
{
    for (unsigned i = 0; i < window_count(&w->window); i++) {
        const struct window_item *item = window_at(&w->window, i);
        struct payload_view view;
        size_t len;
        if (i > 0 && item->block.number != window_at(&w->window, i - 1)->block.number + 1)
            fail("the blocks have a gap", window_at(&w->window, i - 1)->block.number, item->block.number);
        if (item->record == NULL)
            continue;
        uint8_t *exact = copy_exact(item->record, item->record_len);
        if (payload_view_open(exact, item->record_len, &view) == 0)
            free(payload_record_to_json(&view, &len));
        free(exact);
    }
}

static void save_and_restore(struct state_machine *w)
{
    struct snapshot *s = snapshot_new();
    if (state_snapshot_save(w, s) == 0 && state_snapshot_restore(w, s) != 0)
        fail("a saved window cannot be restored", window_count(&w->window), 0);
    snapshot_unref(s);
}

/* The first part of a snapshot, as state_snapshot.c writes it. */
static struct entry *make_head(struct entry **parts, uint32_t count)
{
    struct {
        uint32_t magic;
        uint16_t version, zero;
        uint32_t count, crc;
        struct {
            uint64_t index;
            uint32_t bytes, crc;
        } items[PARTS_MAX];
    } head = {.magic = 0x31575756, .version = STATE_SNAPSHOT_VERSION_WITHOUT_INDEX, .count = count};
    for (uint32_t i = 0; i < count; i++) {
        head.items[i].index = i + 1;
        head.items[i].bytes = (uint32_t)entry_len(parts[i]);
    }
    struct entry *e = entry_new(ENTRY_COMMAND, 0, HEAD_BYTES + count * sizeof head.items[0]);
    memcpy(entry_payload(e), &head, entry_len(e));
    return e;
}

static void restore(struct state_machine *w, struct entry **parts, unsigned count, bool with_head)
{
    struct snapshot *s = snapshot_new();
    s->index = PARTS_MAX;
    if (with_head) {
        struct entry *head = make_head(parts, count);
        (void)snapshot_add_part(s, head);
        entry_unref(head);
    }
    for (unsigned i = 0; i < count; i++)
        (void)snapshot_add_part(s, parts[i]);
    if (state_snapshot_check(w, s) == 0 && state_snapshot_restore(w, s) != 0)
        fail("a checked snapshot cannot be restored", count, 0);
    snapshot_unref(s);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct entry *parts[PARTS_MAX];
    unsigned count = 0;
    struct input in = {data, data + size};
    const uint8_t mode = take_byte(&in);
    while (in.at < in.end && count < PARTS_MAX) {
        struct input part = take_part(&in, SIZE_MAX);
        size_t len = (size_t)(part.end - part.at);
        parts[count] = entry_new(ENTRY_COMMAND, 1, len);
        if (len > 0)
            memcpy(entry_payload(parts[count]), part.at, len);
        count++;
    }
    struct state_machine *w = state_new(PAYLOADS, WINDOW_BYTES);
    if (mode == 'S' || mode == 'H')
        restore(w, parts, count, mode == 'S');
    else
        for (unsigned i = 0; i < count; i++)
            (void)state_apply(w, i + 1, parts[i]);
    while (mode == 'K' && state_release_oldest(w))
        continue;
    if (!state_is_consistent(w))
        fail("the window and the block index differ", window_count(&w->window), 0);
    read_all(w);
    save_and_restore(w);
    for (unsigned i = 0; i < count; i++)
        entry_unref(parts[i]);
    state_free(w);
    return 0;
}
