#include "consensus/offline/check_payloads.h"

#include "consensus/disk/inode_file.h"
#include "consensus/disk/retention/eviction_note.h"
#include "consensus/entries/feature_level.h"
#include "consensus/offline/read_records.h"
#include "shared/base/min_max.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

/* A block can have several records, of which the best one counts. */
enum payload_state { PAYLOAD_ABSENT, PAYLOAD_DAMAGED, PAYLOAD_INTACT };

struct census {
    const struct block_index *index;
    uint64_t salt;
    uint64_t first, count; /* The blocks of the index. */
    uint8_t *states;       /* An enum payload_state for each of them. */
};

static void note_entry(struct census *c, const uint8_t *start, size_t len, enum payload_state state)
{
    struct block_id block;
    if (state_peek_block(start, len, &block) && block_index_history_has(c->index, &block) &&
        c->states[block.number - c->first] < state)
        c->states[block.number - c->first] = (uint8_t)state;
}

static bool note_record(void *ctx, const struct found_record *record)
{
    if (record->header.type == ENTRY_COMMAND)
        note_entry(ctx, record->start, record->start_len, record->is_intact ? PAYLOAD_INTACT : PAYLOAD_DAMAGED);
    return true;
}

static int read_files(struct census *c, int dir_fd, const char *suffix)
{
    char name[NUMBERED_NAME_SIZE] = "the directory";
    uint64_t *numbers;
    size_t count;
    int rc = disk_file_list(dir_fd, suffix, &numbers, &count);
    for (size_t i = 0; rc == 0 && i < count; i++) {
        disk_file_name(numbers[i], suffix, name);
        rc = records_read(dir_fd, numbers[i], suffix, c->salt, note_record, c);
    }
    free(numbers);
    return rc != 0 ? offline_fail(name, "cannot read it", rc) : EXIT_DONE;
}

/* Returns the highest block whose payload may be absent although it is above the safe mark. A damaged note excuses
 * nothing. */
static uint64_t find_evicted(const struct census *c, int dir_fd, bool *ret_is_known)
{
    uint64_t noted = 0, absent = 0;
    const int rc = eviction_note_read(dir_fd, &noted);
    /* Every release that writes the file of inodes also writes the note, so such a copy has lost it. */
    const bool should_have_note = rc != -ENOENT || faccessat(dir_fd, INODE_FILE, F_OK, 0) == 0;
    *ret_is_known = should_have_note && block_index_level(c->index) >= LEVEL_SAFE_MARKS;
    if (*ret_is_known)
        return rc == 0 ? noted : 0;
    while (absent < c->count && c->states[absent] == PAYLOAD_ABSENT)
        absent++;
    return max_u64(rc == 0 ? noted : 0, saturating_sub(c->first + absent, 1));
}

static void add_lacking(struct payload_report *r, uint64_t number)
{
    const bool is_adjacent = r->range_count > 0 && r->ranges[r->range_count - 1].last + 1 == number;
    if (!is_adjacent && r->range_count < LACKING_RANGES_MAX)
        r->ranges[r->range_count++].first = number;
    r->ranges[r->range_count - 1].last = number;
    r->lacking++;
}

static void judge(const struct census *c, int dir_fd, struct payload_report *r)
{
    const uint64_t safe = block_index_marks(c->index).safe, evicted = find_evicted(c, dir_fd, &r->is_eviction_known);
    for (uint64_t i = 1; i < c->count; i++) {
        const uint64_t number = c->first + i;
        if (number <= safe) {
            if (c->states[i] == PAYLOAD_DAMAGED)
                r->damaged_safe++;
        } else if (c->states[i] == PAYLOAD_INTACT) {
            r->verified++;
        } else if (block_index_adopted_range_of(c->index, number) != NULL) {
            continue;
        } else if (number <= evicted) {
            r->evicted_up_to = number;
        } else {
            add_lacking(r, number);
        }
    }
}

int payloads_check(const struct offline_storage *s, uint64_t salt, int dir_fd, int other_fd,
                   struct payload_report *ret_report)
{
    struct census c = {.index = state_block_index(s->state), .salt = salt};
    const struct block_id *head = block_index_head(c.index);
    const struct snapshot *snapshot = s->found.snapshot;
    *ret_report = (struct payload_report){0};
    /* Below this level, the snapshot and the log hold all payloads, and recovery has verified them. */
    if (head == NULL || block_index_level(c.index) < LEVEL_RETAINED_PAYLOADS)
        return EXIT_DONE;
    c.first = block_index_history_first(c.index);
    c.count = head->number - c.first + 1;
    c.states = calloc(c.count, sizeof *c.states);
    if (c.states == NULL)
        return offline_fail("the retained payloads", "cannot verify them", -ENOMEM);
    for (unsigned i = 0; snapshot != NULL && i < snapshot->part_count; i++)
        note_entry(&c, entry_payload(snapshot->parts[i]), entry_len(snapshot->parts[i]), PAYLOAD_INTACT);
    int code = read_files(&c, dir_fd, SEGMENT_SUFFIX);
    if (code == EXIT_DONE)
        code = read_files(&c, dir_fd, RETAINED_SUFFIX);
    if (code == EXIT_DONE && other_fd >= 0)
        code = read_files(&c, other_fd, RETAINED_SUFFIX);
    if (code == EXIT_DONE)
        judge(&c, dir_fd, ret_report);
    free(c.states);
    return code;
}

void payloads_print_lacking(const struct payload_report *p)
{
    fprintf(stderr, "  The payloads of %" PRIu64 " unsafe blocks are missing or damaged: blocks", p->lacking);
    uint64_t spanned = 0;
    for (unsigned i = 0; i < p->range_count; i++) {
        const struct block_range *r = &p->ranges[i];
        spanned += r->last - r->first + 1;
        fprintf(stderr, "%s %s%" PRIu64, i > 0 ? "," : "", spanned > p->lacking ? "and some of " : "", r->first);
        if (r->last > r->first)
            fprintf(stderr, " to %" PRIu64, r->last);
    }
    fprintf(stderr, ".\n");
}
