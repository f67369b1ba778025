#include "consensus/export/export_payloads.h"

#include "consensus/backfill/backfill.h"
#include "consensus/core/core.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

/* At most this much is copied in one loop iteration, because a commit may be waiting. */
#define STEP_BYTES ((size_t)512 << 10)
/* The longest time that an export waits for missing payloads to be fetched from peers. Waiting longer would delay the
 * alternative, which is to transfer leadership to a member that has them. */
#define SOFT_DEADLINE_MAX_NS UINT64_C(500000000)
#define RETRY_NS UINT64_C(5000000)
/* The most disk reads that an export queues. The storage's queue also serves the other members. */
#define READS_MAX 16
/* A batch that nobody has asked for is dropped after this time, which is longer than the replay of one batch may take.
 */
#define NEXT_BATCH_KEEP_MS (LIMIT_START_MS + EXPORT_BLOCKS_MAX * LIMIT_POST_MS + LIMIT_RESPONSE_MS)

static void send_error(struct core *core, uint64_t request_id, int rc)
{
    struct msg_export_result result = {.rc = rc, .term = core_view(core).term};
    core_send_supervisor(core, MSG_EXPORT_RESULT, request_id, &result, -1);
}

static void free_job(struct payload_export *job)
{
    fd_close(&job->fd);
    entry_unref(job->entry);
    job->entry = NULL;
    job->state = EXPORT_FREE;
}

static void reply(struct core *core, struct payload_export *job, int rc)
{
    if (job->result.record_count == 0) {
        fd_close(&job->fd);
    } else if (job->last.number < job->result.head.number) {
        job->result.is_partial = 1;
        job->result.head = job->last;
    }
    if (rc == 0 && job->fd >= 0)
        rc = fd_seal(job->fd, FD_SEALS_FINAL);
    if (rc == 0)
        core_send_supervisor(core, MSG_EXPORT_RESULT, job->wait.request_id, &job->result, job->fd);
    else
        send_error(core, job->wait.request_id, rc);
    free_job(job);
}

/* ---- the next batch ---- */

static struct payload_export *next_batch(struct exports *exports)
{
    return &exports->jobs[EXPORTS_IN_FLIGHT_MAX];
}

/* Starts to copy the batch that follows `done`, whose request had asked for the blocks up to `head`. */
static void prepare_next_batch(struct core *core, struct exports *exports, const struct payload_export *done,
                               const struct block_id *head, uint64_t now_ns)
{
    struct payload_export *next = next_batch(exports);
    if (next->state != EXPORT_FREE)
        free_job(next);
    const int fd = retained_has_number(core, done->block.number) ? fd_make_memfd("op-conductor-export", 0) : -1;
    if (fd >= 0)
        *next = (struct payload_export){.wait.deadline_ns = now_ns + NEXT_BATCH_KEEP_MS * MS_NS,
                                        .state = EXPORT_COPYING,
                                        .result.head = *head,
                                        .soft_deadline_ns = UINT64_MAX,
                                        .fd = fd,
                                        .block.number = done->block.number};
}

/* Lets `job` continue the next batch, if that begins with the block that `job` needs first. Both heads are on the
 * chain, and the batch's is not the higher one, so each of its blocks leads to the head of `job`. */
static bool take_next_batch(struct core *core, struct exports *exports, struct payload_export *job, uint64_t first)
{
    struct payload_export *next = next_batch(exports);
    if (next->state == EXPORT_FREE || next->block.number - next->result.record_count != first ||
        next->result.head.number > job->result.head.number ||
        !block_index_has(state_block_index(core->state), &next->result.head))
        return false;
    fd_close(&job->fd);
    job->state = next->state == EXPORT_READING ? EXPORT_READING : EXPORT_COPYING;
    job->result.record_count = next->result.record_count;
    job->result.total_bytes = next->result.total_bytes;
    job->fd = next->fd;
    job->block = next->block;
    job->last = next->last;
    job->entry = next->entry;
    job->copied_bytes = next->copied_bytes;
    job->queued_end = next->queued_end;
    *next = (struct payload_export){.fd = -1};
    return true;
}

/* Ends the copying, with the error `rc` unless that is 0. */
static void finish(struct core *core, struct exports *exports, struct payload_export *job, int rc, uint64_t now_ns)
{
    const struct block_id head = job->result.head;
    if (job != next_batch(exports)) {
        reply(core, job, rc);
        if (rc == 0 && job->result.is_partial != 0)
            prepare_next_batch(core, exports, job, &head, now_ns);
    } else if (rc == 0) {
        job->state = EXPORT_PREPARED;
        job->next_step_ns = job->wait.deadline_ns;
    } else {
        free_job(job);
    }
}

/* ---- copying ---- */

/* Chooses the first block to export, which is normally the one after op-node's head. If this node lacks that payload
 * and cannot fetch it from a peer in time, the export starts at the window instead. op-node's execution client may be
 * able to sync the blocks in between. Returns 1 if there is nothing to export, 0 if work remains, or a negative error
 * code. */
static int choose_first_block(struct core *core, struct exports *exports, struct payload_export *job, uint64_t now_ns)
{
    const struct block_id *head = &job->result.head;
    uint64_t number = job->request.above_number + 1;
    if (job->request.above_number >= head->number)
        return 1;
    retained_tick(core, exports->backfill, now_ns / 1000000);
    job->has_gap = !retained_has_number(core, number);
    if (job->has_gap && number < retained_first(core, exports->backfill) && now_ns < job->soft_deadline_ns &&
        fetch_is_expected(core, exports->backfill, number)) {
        job->next_step_ns = now_ns + RETRY_NS;
        return 0;
    }
    if (job->has_gap) {
        uint64_t oldest = window_at(&core->state->window, 0)->block.number;
        number = max_u64(oldest, retained_first(core, exports->backfill));
        const struct block_range *adopted = block_index_recent_adopted_range(state_block_index(core->state), 0);
        if (adopted != NULL && number <= adopted->last)
            number = adopted->last + 1;
    }
    if (number > head->number)
        return 1;
    if (take_next_batch(core, exports, job, number))
        return 0;
    if (job->fd < 0)
        job->fd = fd_make_memfd("op-conductor-export", 0);
    job->block.number = number;
    job->state = EXPORT_COPYING;
    return job->fd < 0 ? job->fd : 0;
}

/* on_missing_payload and copy_payloads return this when the export is complete, 0 if work remains, or a negative error
 * code. */
#define COPY_FINISHED 1

/* Handles a payload that cannot be read. If the export has already copied some payloads, it ends with those. Otherwise
 * it chooses its first block again. */
static int on_missing_payload(struct exports *exports, struct payload_export *job, uint64_t now_ns)
{
    retained_note_missing(&exports->backfill->retained, job->block.number);
    job->state = EXPORT_CHOOSING;
    job->queued_end = 0;
    job->next_step_ns = now_ns + RETRY_NS;
    if (job == next_batch(exports))
        return OC_EUNKNOWN;
    return job->result.record_count > 0 ? COPY_FINISHED : 0;
}

/* Appends up to *left bytes of the current payload record to the memfd. Each record is preceded by its length. */
static int copy_part(struct payload_export *job, size_t *left)
{
    uint64_t len = proposal_entry_record_len(job->entry);
    size_t part = min_u64(len - job->copied_bytes, *left);
    int rc = job->copied_bytes == 0 ? fd_write_all(job->fd, &len, sizeof len) : 0;
    if (rc == 0)
        rc = fd_write_all(job->fd, proposal_entry_record(job->entry) + job->copied_bytes, part);
    *left -= part;
    job->copied_bytes += part;
    if (rc != 0 || job->copied_bytes < len)
        return rc;
    entry_unref(job->entry);
    job->entry = NULL;
    job->copied_bytes = 0;
    job->last = job->block;
    job->block.number++;
    job->result.record_count++;
    job->result.total_bytes += sizeof len + len;
    return 0;
}

static bool is_complete(const struct payload_export *job, uint64_t now_ns)
{
    const bool is_full = job->result.record_count >= EXPORT_BLOCKS_MAX || job->result.total_bytes >= EXPORT_BYTES_MAX ||
                         now_ns >= job->soft_deadline_ns;
    return job->entry == NULL && job->result.record_count > 0 &&
           (job->last.number == job->result.head.number || (is_full && !job->has_gap));
}

/* Queues the disk reads of the blocks after the current one, so that the disk does not wait for the event loop after
 * each. A payload is dropped if it arrives while an earlier one is still being copied, so the blocks so far must have
 * been small enough for one step each. */
static void read_ahead(struct core *core, struct payload_export *job)
{
    const uint64_t count = job->result.record_count;
    if (count == 0 || job->result.total_bytes / count > STEP_BYTES / 2 ||
        job->queued_end > job->block.number + READS_MAX / 2)
        return;
    const uint64_t end = job->block.number + min_u64(READS_MAX, saturating_sub(EXPORT_BLOCKS_MAX, count));
    for (struct block_id block; job->queued_end < end && job->queued_end <= job->result.head.number;
         job->queued_end++) {
        struct entry *e = NULL;
        const bool is_queued =
            retained_find_block_id(core, job->queued_end, &block) && retained_read(core, &block, &e) == 0;
        entry_unref(e);
        if (!is_queued)
            return;
    }
}

/* Gets the entry of the current block, and returns what retained_read does. */
static int read_block(struct core *core, struct payload_export *job)
{
    if (!retained_find_block_id(core, job->block.number, &job->block))
        return OC_EUNKNOWN;
    const int rc = job->block.number < job->queued_end ? 0 : retained_read(core, &job->block, &job->entry);
    if (rc == 0) {
        job->state = EXPORT_READING;
        job->queued_end = max_u64(job->queued_end, job->block.number + 1);
        read_ahead(core, job);
    }
    return rc;
}

static int copy_payloads(struct core *core, struct exports *exports, struct payload_export *job, uint64_t now_ns)
{
    int rc = 0;
    for (size_t left = STEP_BYTES; rc == 0 && left > 0 && !is_complete(job, now_ns);) {
        if (job->entry == NULL) {
            rc = read_block(core, job);
            if (rc == OC_EFULL) { /* The reads for other members or exports fill the storage's queue. */
                job->next_step_ns = now_ns + RETRY_NS;
                return 0;
            }
            if (rc <= 0)
                return rc == OC_EUNKNOWN ? on_missing_payload(exports, job, now_ns) : rc;
        }
        rc = copy_part(job, &left);
    }
    return rc == 0 && is_complete(job, now_ns) ? COPY_FINISHED : rc;
}

static void run_step(struct core *core, struct exports *exports, struct payload_export *job, uint64_t now_ns)
{
    /* The chain may change between loop iterations. As long as it contains the export's head, the blocks below that
     * head are unchanged. */
    int rc = block_index_has(state_block_index(core->state), &job->result.head) ? 0 : OC_ESTALE;
    job->next_step_ns = now_ns;
    if (rc == 0 && job->state == EXPORT_CHOOSING)
        rc = choose_first_block(core, exports, job, now_ns);
    if (rc == 0 && job->state == EXPORT_COPYING)
        rc = copy_payloads(core, exports, job, now_ns);
    if (rc != 0)
        finish(core, exports, job, rc < 0 ? rc : 0, now_ns);
    else if (job->state == EXPORT_READING)
        job->next_step_ns = job->wait.deadline_ns;
}

static void on_barrier(struct core *core, struct log_wait *w, int rc)
{
    struct exports *exports = w->ctx;
    struct payload_export *job = (struct payload_export *)w;
    const struct block_id *up_to = &job->request.up_to, *head = up_to->number != 0 ? up_to : state_head(core->state);
    uint64_t now_ns = clock_mono_ns();
    job->result.term = w->term;
    if (rc == 0 && up_to->number != 0 && !block_index_has(state_block_index(core->state), up_to))
        rc = OC_EUNKNOWN;
    if (rc != 0 || head == NULL) {
        reply(core, job, rc);
        return;
    }
    job->result.head_valid = 1;
    job->result.head = *head;
    job->state = EXPORT_CHOOSING;
    job->soft_deadline_ns = 0;
    if (w->deadline_ns > now_ns)
        job->soft_deadline_ns = now_ns + min_u64((w->deadline_ns - now_ns) / 2, SOFT_DEADLINE_MAX_NS);
    run_step(core, exports, job, now_ns);
}

void export_tick(struct core *core, struct exports *exports, uint64_t now_ns)
{
    for (struct payload_export *job = exports->jobs; job <= next_batch(exports); job++) {
        if (job->state != EXPORT_FREE && now_ns >= job->wait.deadline_ns)
            finish(core, exports, job, OC_EDEADLINE, now_ns);
        else if (job->state == EXPORT_COPYING || (job->state == EXPORT_CHOOSING && now_ns >= job->next_step_ns))
            run_step(core, exports, job, now_ns);
    }
}

uint64_t export_deadline_ns(const struct exports *exports)
{
    uint64_t deadline = UINT64_MAX;
    for (unsigned i = 0; i <= EXPORTS_IN_FLIGHT_MAX; i++)
        if (exports->jobs[i].state != EXPORT_FREE && exports->jobs[i].next_step_ns < deadline)
            deadline = exports->jobs[i].next_step_ns;
    return deadline;
}

void export_request(struct core *core, struct exports *exports, const struct chan_msg *msg)
{
    const struct msg_export *req = msg->body;
    struct payload_export *job = exports->jobs;
    int rc = req->is_local != 0 ? 0 : core_check_leader(core);
    while (job < exports->jobs + EXPORTS_IN_FLIGHT_MAX && (job->wait.is_waiting || job->state != EXPORT_FREE))
        job++;
    if (rc == 0 && job == exports->jobs + EXPORTS_IN_FLIGHT_MAX)
        rc = OC_EFULL;
    if (rc == 0) {
        *job = (struct payload_export){.wait = {.request_id = msg->request_id,
                                                .deadline_ns = req->deadline_mono_ns,
                                                .done = on_barrier,
                                                .ctx = exports},
                                       .request = *req,
                                       .fd = -1};
        if (req->is_local != 0) {
            on_barrier(core, &job->wait, 0);
            return;
        }
        rc = driver_barrier(core->driver, clock_mono_ms(), &job->wait.index, &job->wait.term);
    }
    if (rc != 0)
        send_error(core, msg->request_id, rc);
    else
        log_wait_start(core, &job->wait);
}

/* ---- single payloads ---- */

/* Replies with the payload in `e`, or with the error `rc` if `e` is NULL. */
static void send_payload(struct core *core, const struct payload_read *read, struct entry *e, int rc)
{
    struct msg_payload_result result = {.rc = rc};
    int fd = -1;
    if (e != NULL) {
        result.version = (struct payload_identity){read->block, core->head_changed_ms};
        result.bytes = proposal_entry_record_len(e);
        fd = fd_make_memfd("op-conductor-payload", result.bytes);
        result.rc = fd < 0 ? fd : fd_write_all(fd, proposal_entry_record(e), result.bytes);
        if (result.rc == 0)
            result.rc = fd_seal(fd, FD_SEALS_FINAL);
    }
    core_send_rpcd(core, MSG_PAYLOAD_RESULT, read->request_id, &result, result.rc == 0 ? fd : -1);
    fd_close(&fd);
}

static bool find_requested_block(const struct core *core, const struct msg_payload_get *req, struct block_id *ret_block)
{
    const struct block_index *index = state_block_index(core->state);
    const struct block_id *head = state_head(core->state);
    const uint64_t number = req->block.number;
    if (req->is_discarded == 0)
        return head != NULL && retained_find_block_id(core, number != 0 ? number : head->number, ret_block);
    const uint8_t *hash = hash_is_known(req->block.hash) ? req->block.hash : block_index_discarded_hash(index, number);
    if (hash == NULL)
        return false;
    ret_block->number = number;
    memcpy(ret_block->hash, hash, HASH_SIZE);
    return !block_index_history_has(index, ret_block);
}

void export_get_payload(struct core *core, struct exports *exports, const struct chan_msg *msg)
{
    const struct msg_payload_get *req = msg->body;
    struct payload_read read = {
        .is_waiting = true, .is_discarded = req->is_discarded != 0, .request_id = msg->request_id};
    struct entry *e = NULL;
    const bool is_found = find_requested_block(core, req, &read.block);
    if (is_found && block_id_equal(&read.block, &req->known.block) &&
        req->known.head_changed_ms == core->head_changed_ms) {
        const struct msg_payload_result unchanged = {.is_unchanged = 1, .version = req->known};
        core_send_rpcd(core, MSG_PAYLOAD_RESULT, msg->request_id, &unchanged, -1);
        return;
    }
    int rc = is_found ? retained_read(core, &read.block, &e) : OC_EUNKNOWN;
    for (unsigned i = 0; rc == 0 && i < EXPORTS_IN_FLIGHT_MAX; i++)
        if (!exports->reads[i].is_waiting) {
            exports->reads[i] = read;
            return;
        }
    send_payload(core, &read, e, rc != 0 ? rc : OC_EFULL);
    entry_unref(e);
}

void export_drop_callers(struct exports *exports)
{
    memset(exports->reads, 0, sizeof exports->reads);
}

/* ---- disk reads and shutdown ---- */

void export_on_disk_read(struct core *core, struct exports *exports, const struct block_id *block, struct entry *e)
{
    uint64_t now_ns = clock_mono_ns();
    for (struct payload_read *read = exports->reads; read < exports->reads + EXPORTS_IN_FLIGHT_MAX; read++)
        if (read->is_waiting && block_id_equal(&read->block, block)) {
            read->is_waiting = false;
            const bool is_valid = read->is_discarded || block_index_history_has(state_block_index(core->state), block);
            send_payload(core, read, is_valid ? e : NULL, OC_EUNKNOWN);
        }
    for (struct payload_export *job = exports->jobs; job <= next_batch(exports); job++) {
        if (job->state != EXPORT_READING || !block_id_equal(&job->block, block)) {
            const bool has_copy =
                block->number < job->block.number || (block->number == job->block.number && job->entry != NULL);
            if (!has_copy) /* The payload has come too early, and must be read again. */
                job->queued_end = min_u64(job->queued_end, block->number);
            continue;
        }
        if (e != NULL) {
            job->state = EXPORT_COPYING;
            job->entry = entry_ref(e);
            run_step(core, exports, job, now_ns);
        } else if (on_missing_payload(exports, job, now_ns) != 0) {
            const bool is_usable =
                job != next_batch(exports) && block_index_has(state_block_index(core->state), &job->result.head);
            finish(core, exports, job, is_usable ? 0 : OC_ESTALE, now_ns);
        }
    }
}

void export_close(struct exports *exports)
{
    for (struct payload_export *job = exports->jobs; job <= next_batch(exports); job++)
        if (job->state != EXPORT_FREE)
            free_job(job);
}
