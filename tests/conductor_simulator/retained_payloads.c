/* In place of the retained payloads of retention.h, and of the frames that fetch them (peers.h). A host's disk keeps
 * what its log has had, until the rule lets it go. Every answer takes a turn of the loop. */
#include "shared/base/err.h"
#include "tests/conductor_simulator/world.h"

#include <stdlib.h>
#include <string.h>

#define BUCKETS 1024
#define QUEUE_MAX RETENTION_READS_MAX
#define KEEP_BYTES (UINT64_C(8) << 30)

struct stored {
    struct stored *next;
    struct retention_read is;
};

/* A frame from another host: a question, or the answer to one. */
struct frame_letter {
    bool is_answer;
    uint64_t from_id;
    struct retention_read is;
    struct run_request request;
};

struct shelf {
    uint64_t seed, raft_id, used_ms; /* whose it is */
    bool is_on;
    struct stored *buckets[BUCKETS]; /* by number */
    uint64_t seen_index, seen_term;  /* of the log */
    uint64_t from;
    struct retention_status state;
    struct block_id reads[QUEUE_MAX];
    struct frame_letter letters[QUEUE_MAX];
    unsigned read_count, letter_count;
};

static struct shelf shelves[HOSTS_MAX];

static void drop_below(struct shelf *s, struct stored **link, uint64_t number)
{
    while (*link != NULL) {
        struct stored *b = *link;
        if (b->is.block.number >= number) {
            link = &b->next;
            continue;
        }
        if (b->is.block.number > s->state.lost_number)
            s->state.lost_number = b->is.block.number;
        s->state.block_bytes -= entry_len(b->is.entry);
        s->state.changes++;
        *link = b->next;
        entry_unref(b->is.entry);
        free(b);
    }
}

/* A new world and an emptied disk begin with nothing. */
static struct shelf *shelf_of(const struct host *h)
{
    const struct world *w = h->world;
    struct shelf *s = &shelves[h->index];
    if (s->seed != w->seed || s->raft_id != h->raft_id || s->used_ms > w->now_ms) {
        for (unsigned i = 0; i < BUCKETS; i++)
            drop_below(s, &s->buckets[i], UINT64_MAX);
        for (unsigned i = 0; i < s->letter_count; i++)
            entry_unref(s->letters[i].is.entry);
        *s = (struct shelf){.seed = w->seed, .raft_id = h->raft_id, .state.cap_bytes = KEEP_BYTES};
    }
    s->used_ms = w->now_ms;
    return s;
}

static struct stored *find(const struct shelf *s, const struct block_id *block)
{
    struct stored *b = s->buckets[block->number % BUCKETS];
    while (b != NULL && !block_id_equal(&b->is.block, block))
        b = b->next;
    return b;
}

static void store(struct shelf *s, struct entry *e)
{
    struct block_id block;
    if (entry_type(e) != ENTRY_COMMAND || !state_peek_block(entry_payload(e), entry_len(e), &block) ||
        find(s, &block) != NULL)
        return;
    struct stored *b = malloc(sizeof *b);
    if (b == NULL)
        abort();
    *b = (struct stored){.next = s->buckets[block.number % BUCKETS], .is = {block, entry_ref(e)}};
    s->buckets[block.number % BUCKETS] = b;
    s->state.block_bytes += entry_len(e);
}

static void follow_log(struct shelf *s, const struct logcache *log)
{
    struct entry *e = logcache_get(log, s->seen_index);
    for (uint64_t i = e != NULL && entry_term(e) == s->seen_term ? s->seen_index + 1 : log->first; i <= log->last;
         i++) {
        e = logcache_get(log, i);
        store(s, e);
        s->seen_index = i;
        s->seen_term = entry_term(e);
    }
}

/* As a record of a peer does, this gives the worker a turn soon. */
static void wake(struct host *h)
{
    h->peers.coming_ms = earlier(h->peers.coming_ms, h->world->now_ms + 1);
    h->due_ms = earlier(h->due_ms, h->peers.coming_ms);
}

bool retained_payloads_has(const struct host *h, const struct block_id *block)
{
    return find(shelf_of(h), block) != NULL;
}

/* ---- in place of the storage ---- */

int storage_enter_level(struct storage *s, unsigned level)
{
    shelf_of(s->host)->is_on |= level >= 3;
    return 0;
}

void retention_set_policy(struct storage *storage, const struct retention_policy *rule)
{
    struct shelf *s = shelf_of(storage->host);
    for (uint64_t number = s->from; number < rule->from && number < s->from + BUCKETS; number++)
        drop_below(s, &s->buckets[number % BUCKETS], rule->from);
    s->from = rule->from;
}

struct retention_status retention_poll_status(struct storage *storage)
{
    struct shelf *s = shelf_of(storage->host);
    struct retention_status state = s->state;
    s->state.lost_number = 0;
    state.queued_reads = s->read_count;
    return state;
}

void retention_revise_evicted(struct storage *storage, uint64_t changes, uint64_t number)
{
    struct shelf *s = shelf_of(storage->host);
    if (s->state.changes == changes)
        s->state.evicted_number = number;
}

struct disk_space retention_disk_space(struct storage *storage)
{
    (void)storage;
    return (struct disk_space){0};
}

uint64_t retention_block_bytes(struct storage *storage, const struct block_id *block)
{
    struct shelf *s = shelf_of(storage->host);
    follow_log(s, &storage->disk.log);
    const struct stored *b = find(s, block);
    return b != NULL ? retained_bytes_of(b->is.entry) : 0;
}

int retention_read_block(struct storage *storage, const struct block_id *block)
{
    struct shelf *s = shelf_of(storage->host);
    if (s->read_count == QUEUE_MAX)
        return OC_EFULL;
    s->reads[s->read_count++] = *block;
    wake(storage->host);
    return 0;
}

int retention_store_block(struct storage *storage, struct entry *e)
{
    struct shelf *s = shelf_of(storage->host);
    if (!s->is_on)
        world_fail(storage->host->world, "%s keeps a block below level 3", storage->host->options.server_id);
    store(s, e);
    s->state.changes++;
    wake(storage->host);
    return 0;
}

static void deliver_letters(struct shelf *s, struct host *h)
{
    const struct peers_events events = node_peers_events(h->node);
    for (unsigned i = 0; i < s->letter_count; i++) {
        const struct frame_letter *l = &s->letters[i];
        if (!l->is_answer)
            events.run_requested(events.ctx, l->from_id, &l->request);
        else if (events.block_received(events.ctx, l->from_id, l->is.block.number, l->is.entry) != 0)
            world_fail(h->world, "%s refused an honest kept block", h->options.server_id);
        entry_unref(l->is.entry);
    }
    s->letter_count = 0;
}

/* The worker calls this in every turn, so the rest of this file's work is done here, too. */
bool retention_poll_read(struct storage *storage, struct retention_read *ret_block)
{
    struct shelf *s = shelf_of(storage->host);
    storage->host->node->core.config.retention_cap_bytes = KEEP_BYTES;
    if (s->is_on)
        follow_log(s, &storage->disk.log);
    if (s->letter_count > 0)
        deliver_letters(s, storage->host);
    if (s->read_count == 0)
        return false;
    const struct stored *b = find(s, &s->reads[0]);
    *ret_block = (struct retention_read){.block = s->reads[0], .entry = b != NULL ? entry_ref(b->is.entry) : NULL};
    memmove(s->reads, s->reads + 1, --s->read_count * sizeof s->reads[0]);
    wake(storage->host);
    return true;
}

/* ---- in place of the peers ---- */

static void post(struct peers *p, uint64_t id, struct frame_letter letter)
{
    struct shelf *s = peers_is_connected(p, id) ? shelf_of(world_find_id(p->host->world, id)) : NULL;
    if (s == NULL || s->letter_count == QUEUE_MAX)
        return;
    letter.from_id = p->host->raft_id;
    if (letter.is.entry != NULL)
        entry_ref(letter.is.entry);
    s->letters[s->letter_count++] = letter;
    wake(world_find_id(p->host->world, id));
}

bool peers_serves_runs(const struct peers *p, uint64_t id)
{
    return peers_is_connected(p, id);
}

void peers_request_run(struct peers *p, uint64_t id, const struct run_request *request)
{
    post(p, id, (struct frame_letter){.request = *request});
}

void peers_request_block(struct peers *p, uint64_t id, const struct block_id *block)
{
    (void)id, (void)block;
    world_fail(p->host->world, "%s asks for a single block, although all serve runs", p->host->options.server_id);
}

void peers_send_block(struct peers *p, uint64_t id, uint64_t number, struct entry *e)
{
    post(p, id, (struct frame_letter){.is_answer = true, .is = {.block.number = number, .entry = e}});
}
