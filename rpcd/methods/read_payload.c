#include "rpcd/methods/read_payload.h"

#include "rpcd/core/channels.h"
#include "rpcd/core/rpcd.h"
#include "rpcd/methods/methods.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/time_limits.h"
#include "shared/payload/json.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define TIMEOUT_MS 5000
/* The cached JSON of the last requested payload is freed when no call has asked for a payload for KEEP_MS. */
#define KEEP_MS 5000
/* The allowance for the key names and punctuation in a payload's JSON. */
#define JSON_FRAME_BYTES ((size_t)8 << 10)

struct reader {
    struct reader *next;
    struct rpc_call *call;
    struct msg_payload_get request;
    uint64_t deadline_ns;
    /* The following fields hold the outcome of the request to consensus that served this call. */
    struct http_buffer *json; /* The payload as JSON, or NULL after the error `rc`. */
    int rc;
    const char *text;
};

struct payload_readers {
    struct rpcd *app;
    struct reader *waiting, **waiting_end;
    /* The calls that share the request to consensus that is in progress (a "round"), or NULL if there is none. */
    struct reader *round;
    struct http_buffer *json;
    struct payload_identity version; /* Identifies the payload in `json`, or the one that is being encoded. */
    uv_timer_t expiry;
    /* The following fields are valid only while a record is being encoded as JSON. */
    void *record;
    size_t record_bytes, share;
    struct payload_view view;
    char *text;
    size_t text_len;
};

static void start_round(struct payload_readers *all);

static void forget_json(struct payload_readers *all)
{
    http_buffer_unref(all->json);
    all->json = NULL;
}

static void on_expiry(uv_timer_t *timer)
{
    forget_json(timer->data);
}

static void answer(void *ctx)
{
    struct reader *r = ctx;
    if (r->json != NULL)
        rpc_reply_buffer(r->call, r->json, (struct json_span){r->json->data, r->json->len});
    else if (r->rc == OC_EUNKNOWN)
        rpc_reply_null(r->call);
    else if (r->text != NULL)
        rpc_reply_outcome(r->call, r->rc, r->text);
    else
        reply_consensus_failure(r->call, r->rc);
    http_buffer_unref(r->json);
    free(r);
}

/* Answers all calls that shared the finished request to consensus, with all->json if `rc` is 0, and starts the request
 * for the next waiting calls. `text` is the error message as a string literal, or NULL for the default message of
 * `rc`. */
static void finish_round(struct payload_readers *all, int rc, const char *text)
{
    struct reader *round = all->round;
    for (struct reader *r = round; r != NULL; r = r->next) {
        r->json = rc == 0 ? http_buffer_ref(all->json) : NULL;
        r->rc = rc;
        r->text = text;
    }
    for (struct reader *r = round, *next; r != NULL; r = next) {
        next = r->next;
        client_queue_add(&all->app->client_queue, CLIENT_QUEUE_OTHERS, answer, r);
    }
    /* all->round is cleared only after all its calls are answered, because an answered client may immediately call
     * again. While all->round is set, that new call cannot start a request to consensus ahead of the calls that are
     * already waiting. */
    all->round = NULL;
    uv_timer_start(&all->expiry, on_expiry, KEEP_MS, 0);
    start_round(all);
}

/* Encodes the mapped payload record as JSON and unmaps it. This may run in a thread. */
static void encode(void *ctx)
{
    struct payload_readers *all = ctx;
    all->text = payload_record_to_json(&all->view, &all->text_len);
    (void)munmap(all->record, all->record_bytes);
}

static void on_encoded(void *ctx)
{
    struct payload_readers *all = ctx;
    struct memory_budget *budget = all->app->rpc.answer_budget;
    memory_budget_release(budget, &all->share);
    all->json = all->text != NULL ? http_buffer_new(budget, all->text, all->text_len) : NULL;
    finish_round(all, all->json != NULL ? 0 : OC_ECORRUPT, "cannot convert the payload to JSON");
}

/* Maps the payload record in `fd` and starts to encode it as JSON. Returns NULL, or an error message. */
static const char *start_encoding(struct payload_readers *all, int fd)
{
    uint64_t bytes;
    if (fd < 0 || fd_check_sealed(fd, F_SEAL_SHRINK | F_SEAL_WRITE, &bytes) < 0 || bytes == 0)
        return "the payload did not arrive from consensus: try again";
    all->record_bytes = bytes;
    all->record = mmap(NULL, bytes, PROT_READ, MAP_SHARED, fd, 0);
    if (all->record == MAP_FAILED)
        return "out of memory";
    const char *problem = NULL;
    if (payload_view_open(all->record, bytes, &all->view) != 0)
        problem = "consensus sent an unusable payload";
    else if (!memory_budget_resize(all->app->rpc.answer_budget, &all->share,
                                   bytes + payload_json_content_bytes(&all->view) + JSON_FRAME_BYTES))
        problem = HTTP_TOO_MANY_ANSWERS;
    if (problem != NULL)
        (void)munmap(all->record, bytes);
    else
        client_queue_work(&all->app->client_queue, CLIENT_QUEUE_OTHERS, bytes, encode, on_encoded, all);
    return problem;
}

static void on_result(void *ctx, int rc, const void *body, int *fd)
{
    struct payload_readers *all = ctx;
    const struct msg_payload_result *result = body;
    if (rc < 0 || result->rc != 0) {
        finish_round(all, rc < 0 ? rc : result->rc, NULL);
        return;
    }
    if (result->is_unchanged != 0 && all->json != NULL) {
        finish_round(all, 0, NULL);
        return;
    }
    forget_json(all);
    all->version = result->version;
    const char *problem = start_encoding(all, *fd);
    if (problem != NULL)
        finish_round(all, OC_EFULL, problem);
}

static bool is_same_request(const struct msg_payload_get *a, const struct msg_payload_get *b)
{
    return a->is_discarded == b->is_discarded && block_id_equal(&a->block, &b->block);
}

/* Moves all waiting calls that ask for the same payload as `request` to all->round, so that one request to consensus
 * serves them all. Returns the latest of their deadlines. */
static uint64_t gather_round(struct payload_readers *all, const struct msg_payload_get *request)
{
    struct reader **round_end = &all->round, **link = &all->waiting;
    uint64_t deadline_ns = 0;
    while (*link != NULL) {
        struct reader *r = *link;
        if (is_same_request(&r->request, request)) {
            *link = r->next;
            deadline_ns = r->deadline_ns;
            *round_end = r;
            round_end = &r->next;
        } else {
            link = &r->next;
        }
    }
    *round_end = NULL;
    all->waiting_end = link;
    return deadline_ns;
}

static void start_round(struct payload_readers *all)
{
    if (all->round != NULL || all->waiting == NULL)
        return;
    struct msg_payload_get request = all->waiting->request;
    const uint64_t deadline_ns = gather_round(all, &request);
    uv_timer_stop(&all->expiry);
    if (all->json != NULL)
        request.known = all->version;
    int rc = OC_EDEADLINE;
    if (clock_mono_ns() < deadline_ns)
        rc = channels_request(all->app->channels, ROLE_CONSENSUS, MSG_PAYLOAD_GET, &request, -1, deadline_ns, on_result,
                              all);
    if (rc < 0)
        finish_round(all, rc, NULL);
}

static void add_reader(struct rpc_call *call, const struct msg_payload_get *request)
{
    struct payload_readers *all = call->app->payload_readers;
    struct reader *r = malloc(sizeof *r);
    if (r == NULL) {
        rpc_reply_error(call, JSONRPC_SERVER, "out of memory");
        return;
    }
    *r = (struct reader){.call = call, .request = *request, .deadline_ns = clock_mono_ns() + TIMEOUT_MS * MS_NS};
    *all->waiting_end = r;
    all->waiting_end = &r->next;
    start_round(all);
}

void answer_latest_payload(struct rpc_call *call)
{
    add_reader(call, &(struct msg_payload_get){0});
}

void answer_discarded_payload(struct rpc_call *call)
{
    struct msg_payload_get get = {.is_discarded = 1};
    if (!rpc_arg_u64(call, 0, &get.block.number))
        rpc_reply_error(call, JSONRPC_INVALID_PARAMS, "invalid argument 0: want a block number");
    else if (call->args.count < 2 || call->args.value[1].at[0] != '"' || rpc_arg_hash(call, 1, get.block.hash))
        add_reader(call, &get);
}

struct payload_readers *payload_readers_new(struct rpcd *app)
{
    struct payload_readers *all = calloc(1, sizeof *all);
    if (all == NULL)
        return NULL;
    all->app = app;
    all->waiting_end = &all->waiting;
    uv_timer_init(&app->loop, &all->expiry);
    all->expiry.data = all;
    return all;
}
