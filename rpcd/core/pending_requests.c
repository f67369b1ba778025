#include "rpcd/core/pending_requests.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"

#include <stdlib.h>
#include <string.h>

#define SLOTS 64
#define READ_SLOTS 2
/* The maximum number of read-only requests of one type that may wait to be sent. Each RPC connection makes one call at
 * a time, and there are fewer connections than this. */
#define WAITING_MAX 2048
#define DEADLINE_PERIOD_MS 10

struct pending_request {
    struct pending_request *next;
    uint64_t id, deadline_ns;
    struct chan_poll *chan;
    pending_answer_fn fn;
    void *ctx;
    /* A copy of the message body, present only if the request was queued instead of sent at once. */
    unsigned char body[];
};

/* Returns whether requests of this type only read state. At most READ_SLOTS such requests per type are in flight at the
 * same time, and further ones wait. Forwarded calls (MSG_CALL) are not treated as reads, because they can take 28 s and
 * have a limit of their own. */
static bool is_read(enum msg_type type)
{
    return type == MSG_PAYLOAD_GET || type == MSG_COST || type == MSG_ASK_SETTINGS || type == MSG_NODE_LOG;
}

static bool has_free_slot(const struct pending_requests *all, enum msg_type type)
{
    return all->sent[type].count < (is_read(type) ? READ_SLOTS : SLOTS);
}

static void list_append(struct pending_list *list, struct pending_request *p)
{
    p->next = NULL;
    *list->end = p;
    list->end = &p->next;
    list->count++;
}

static struct pending_request *list_remove(struct pending_list *list, struct pending_request **link)
{
    struct pending_request *p = *link;
    *link = p->next;
    if (p->next == NULL)
        list->end = link;
    list->count--;
    return p;
}

static void complete(struct pending_requests *all, struct pending_request *p, int rc, const void *body, int *fd)
{
    if (--all->count == 0)
        uv_timer_stop(&all->deadline_timer);
    p->fn(p->ctx, rc, body, fd);
    free(p);
}

static void send_waiting(struct pending_requests *all, enum msg_type type)
{
    struct pending_list *waiting = &all->waiting[type];
    while (waiting->first != NULL && has_free_slot(all, type)) {
        struct pending_request *p = list_remove(waiting, &waiting->first);
        const int rc = chan_poll_send(p->chan, type, p->id, p->body, -1);
        if (rc == 0)
            list_append(&all->sent[type], p);
        else
            complete(all, p, rc, NULL, &(int){-1});
    }
}

/* Fails the requests that are overdue or that belong to the channel `closed`. Callbacks can only append to the list, so
 * the iteration stays valid. */
static void fail_in_list(struct pending_requests *all, struct pending_list *list, const struct chan_poll *closed,
                         uint64_t now_ns)
{
    for (struct pending_request **link = &list->first; *link != NULL;) {
        if ((*link)->chan == closed)
            complete(all, list_remove(list, link), OC_ECLOSED, NULL, &(int){-1});
        else if (now_ns >= (*link)->deadline_ns)
            complete(all, list_remove(list, link), OC_EDEADLINE, NULL, &(int){-1});
        else
            link = &(*link)->next;
    }
}

void pending_fail(struct pending_requests *all, const struct chan_poll *chan)
{
    const uint64_t now_ns = clock_mono_ns();
    for (enum msg_type type = MSG_INVALID; type < MSG_COUNT; type++) {
        fail_in_list(all, &all->sent[type], chan, now_ns);
        fail_in_list(all, &all->waiting[type], chan, now_ns);
        send_waiting(all, type);
    }
}

static void on_deadline_timer(uv_timer_t *timer)
{
    pending_fail(timer->data, NULL);
}

void pending_handle_answer(struct pending_requests *all, const struct chan_poll *chan, struct chan_msg *msg)
{
    for (enum msg_type type = MSG_INVALID; type < MSG_COUNT; type++) {
        struct pending_request **link = &all->sent[type].first;
        while (*link != NULL && (*link)->id != msg->request_id)
            link = &(*link)->next;
        if (*link == NULL || (*link)->chan != chan || msg_spec_get(type)->answer != msg->type)
            continue;
        struct pending_request *p = list_remove(&all->sent[type], link);
        send_waiting(all, type);
        complete(all, p, 0, msg->body, &msg->fd);
        return;
    }
}

int pending_start(struct pending_requests *all, struct chan_poll *chan, enum msg_type type, const void *body, int fd,
                  uint64_t deadline_ns, pending_answer_fn fn, void *ctx)
{
    const bool must_wait = !has_free_slot(all, type);
    const size_t body_bytes = must_wait ? msg_spec_get(type)->body_bytes : 0;
    if (chan->chan == NULL)
        return OC_ECLOSED;
    if (must_wait && (!is_read(type) || all->waiting[type].count == WAITING_MAX))
        return OC_EFULL;
    struct pending_request *p = malloc(sizeof *p + body_bytes);
    if (p == NULL)
        return OC_EFULL;
    *p = (struct pending_request){.id = ++all->last_id, .deadline_ns = deadline_ns, .chan = chan, .fn = fn, .ctx = ctx};
    memcpy(p->body, body, body_bytes);
    const int rc = must_wait ? 0 : chan_poll_send(chan, type, p->id, body, fd);
    if (rc < 0) {
        free(p);
        return rc;
    }
    list_append(must_wait ? &all->waiting[type] : &all->sent[type], p);
    if (all->count++ == 0)
        uv_timer_start(&all->deadline_timer, on_deadline_timer, DEADLINE_PERIOD_MS, DEADLINE_PERIOD_MS);
    return 0;
}

void pending_init(struct pending_requests *all, uv_loop_t *loop)
{
    *all = (struct pending_requests){.deadline_timer.data = all};
    for (size_t type = 0; type < MSG_COUNT; type++) {
        all->sent[type].end = &all->sent[type].first;
        all->waiting[type].end = &all->waiting[type].first;
    }
    uv_timer_init(loop, &all->deadline_timer);
}
