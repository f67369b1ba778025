#include "consensus/requests/export.h"

#include "consensus/dispatch_messages.h"
#include "consensus/node.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"

/* The loop copies this much in one turn. The whole window could take longer than an election timeout. */
#define TURN_BYTES ((size_t)2 << 20)

/* Seals a memfd after a write with result rc. Returns the memfd, or closes it and returns a negative code. */
static int seal(int fd, int rc)
{
    if (rc == 0)
        rc = fd_seal(fd, FD_SEALS_FINAL);
    if (rc == 0)
        return fd;
    fd_close(&fd);
    return rc;
}

static void send_error(struct node *n, uint64_t request_id, int rc)
{
    struct msg_export_result result = {.rc = rc, .term = node_view(n).term};
    channels_send_supervisor(n->channels, MSG_EXPORT_RESULT, request_id, &result, -1);
}

/* Chooses the records, and makes a memfd if there are any. */
static int begin_copy(const struct window *w, struct payload_export *job)
{
    const struct msg_export *req = &job->request;
    struct msg_export_result *result = &job->result;
    unsigned end = window_count(w);
    while (req->up_to.number != 0 && end > 0 && !block_id_equal(&window_at(w, end - 1)->block, &req->up_to))
        end--;
    result->term = job->wait.term;
    if (end == 0)
        return req->up_to.number != 0 ? OC_EUNKNOWN : 0;
    result->head_valid = 1;
    result->head = window_at(w, end - 1)->block;
    unsigned first = end;
    while (first > 0 && window_at(w, first - 1)->record != NULL &&
           window_at(w, first - 1)->block.number > req->above_number)
        first--;
    unsigned oldest = first;
    while (oldest < first && window_at(w, oldest)->record == NULL)
        oldest++;
    if (oldest == end)
        return 0;
    for (unsigned i = oldest; i < end; i = i < first ? first : i + 1) {
        result->record_count++;
        result->total_bytes += sizeof(uint64_t) + window_at(w, i)->record_len;
    }
    job->number = window_at(w, oldest)->block.number;
    job->first_number = job->number + (first - oldest);
    job->fd = fd_make_memfd("op-conductor-export", result->total_bytes);
    return job->fd < 0 ? job->fd : 0;
}

static bool has_more(const struct payload_export *job)
{
    return job->fd >= 0 && job->number <= job->result.head.number;
}

/* Writes the next part of the records, each after its length. */
static int copy_part(const struct window *w, struct payload_export *job)
{
    int rc = 0;
    for (size_t left = TURN_BYTES; rc == 0 && left > 0 && has_more(job);) {
        const struct window_item *item = window_find_number(w, job->number);
        /* The window may change between two turns. While it has the last block, those below are the same ones. */
        if (item == NULL || item->record == NULL || item->record_len <= job->copied_bytes ||
            window_find_hash(w, job->result.head.hash) == NULL)
            return OC_ESTALE;
        uint64_t len = item->record_len;
        size_t part = len - job->copied_bytes < left ? len - job->copied_bytes : left;
        if (job->copied_bytes == 0)
            rc = fd_write_all(job->fd, &len, sizeof len);
        if (rc == 0)
            rc = fd_write_all(job->fd, item->record + job->copied_bytes, part);
        left -= part;
        job->copied_bytes += part;
        if (job->copied_bytes == len) {
            job->copied_bytes = 0;
            job->number = job->number < job->first_number ? job->first_number : job->number + 1;
        }
    }
    return rc;
}

/* Copies a part, and answers after the last one. With an error in rc, it answers at once. */
static void take_turn(struct node *n, struct payload_export *job, int rc)
{
    if (rc == 0)
        rc = copy_part(n->window, job);
    job->next_turn_ns = rc == 0 && has_more(job) ? clock_mono_ns() : 0;
    if (job->next_turn_ns != 0)
        return;
    if (rc == 0 && job->fd >= 0)
        rc = fd_seal(job->fd, FD_SEALS_FINAL);
    if (rc == 0)
        channels_send_supervisor(n->channels, MSG_EXPORT_RESULT, job->wait.request_id, &job->result, job->fd);
    else
        send_error(n, job->wait.request_id, rc);
    fd_close(&job->fd);
}

static void on_barrier(void *ctx, struct log_wait *w, int rc)
{
    struct node *n = ctx;
    struct payload_export *job = (struct payload_export *)w;
    take_turn(n, job, rc == 0 ? begin_copy(n->window, job) : rc);
}

void export_tick(struct node *n, uint64_t now_ns)
{
    for (struct payload_export *job = n->exports; job < n->exports + EXPORTS_IN_FLIGHT_MAX; job++)
        if (job->next_turn_ns != 0)
            take_turn(n, job, now_ns < job->wait.deadline_ns ? 0 : OC_EDEADLINE);
}

uint64_t export_deadline_ns(const struct node *n)
{
    for (unsigned i = 0; i < EXPORTS_IN_FLIGHT_MAX; i++)
        if (n->exports[i].next_turn_ns != 0)
            return n->exports[i].next_turn_ns;
    return UINT64_MAX;
}

void export_request(struct node *n, const struct chan_msg *msg)
{
    const struct msg_export *req = msg->body;
    struct payload_export *job = n->exports;
    int rc = req->is_local != 0 ? 0 : node_check_leader(n);
    while (job < n->exports + EXPORTS_IN_FLIGHT_MAX && (job->wait.is_waiting || job->next_turn_ns != 0))
        job++;
    if (rc == 0 && job == n->exports + EXPORTS_IN_FLIGHT_MAX)
        rc = OC_EFULL;
    if (rc == 0) {
        *job = (struct payload_export){
            .wait = {.request_id = msg->request_id, .deadline_ns = req->deadline_mono_ns, .done = on_barrier, .ctx = n},
            .request = *req,
            .fd = -1};
        if (req->is_local != 0) {
            on_barrier(n, &job->wait, 0);
            return;
        }
        rc = driver_barrier(n->driver, clock_mono_ms(), &job->wait.index, &job->wait.term);
    }
    if (rc != 0)
        send_error(n, msg->request_id, rc);
    else
        log_wait_start(&n->waits, &job->wait);
}

void export_get_payload(struct node *n, const struct chan_msg *msg)
{
    const struct msg_payload_get *req = msg->body;
    struct msg_payload_result result = {.rc = OC_EUNKNOWN};
    const struct window_item *item =
        req->number ? window_find_number(n->window, req->number) : window_at(n->window, window_count(n->window) - 1);
    int fd = -1;
    if (item != NULL && item->record != NULL) {
        fd = fd_make_memfd("op-conductor-payload", item->record_len);
        fd = seal(fd, fd < 0 ? fd : fd_write_all(fd, item->record, item->record_len));
        result.rc = fd < 0 ? fd : 0;
        result.block = item->block;
        result.bytes = item->record_len;
    }
    channels_send_rpcd(n->channels, MSG_PAYLOAD_RESULT, msg->request_id, &result, fd);
    fd_close(&fd);
}
