#include "rpcd/metrics/call_metrics.h"

#include "rpcd/metrics/finding_metrics.h"
#include "rpcd/metrics/histogram.h"
#include "rpcd/metrics/node_metrics.h"
#include "rpcd/rpc/jsonrpc.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The JSON-RPC error codes that have their own response counter, with 0 for success. Any other code counts as
 * JSONRPC_SERVER. */
static const int codes[] = {
    0, JSONRPC_SERVER, JSONRPC_INVALID_PARAMS, JSONRPC_METHOD_NOT_FOUND, JSONRPC_INVALID_REQUEST, JSONRPC_TIMED_OUT};
enum { CODE_COUNT = sizeof codes / sizeof codes[0] };

/* The stages of a commit, from its first byte to its answer. */
enum stage {
    STAGE_BODY,
    STAGE_PARSE,
    STAGE_TO_CONSENSUS, /* The transfer from rpcd to consensus, labelled "hand_over" in the metric. */
    STAGE_PROPOSE,
    STAGE_QUORUM,
    STAGE_APPLY,
    STAGE_ANSWER,
    STAGE_COUNT
};
static const char *const stage_names[STAGE_COUNT] = {"body",   "parse", "hand_over", "propose",
                                                     "quorum", "apply", "answer"};

struct method_counts {
    uint64_t requests;
    uint64_t responses[CODE_COUNT];
    uint64_t params_bytes, result_bytes;
    struct histogram duration;
};

struct metrics {
    const struct status *status;
    struct method_counts methods[METHOD_COUNT + 1]; /* The last element counts unknown methods. */
    struct histogram commit_binary[2], commit_total, commit_parse, commit_raft, commit_store, commit_apply, commit_size;
    struct histogram stages[STAGE_COUNT];
    uint64_t scrapes;
    struct metrics_cpu cpu;
};

struct metrics *metrics_new(const struct status *status)
{
    struct metrics *m = calloc(1, sizeof *m);
    if (m != NULL)
        m->status = status;
    return m;
}

static double seconds(uint64_t ns)
{
    return (double)ns / 1e9;
}

/* Returns the index in `codes` under which a response with this code is counted. */
static size_t find_code_index(int code)
{
    size_t server_error = 0;
    for (size_t i = 0; i < CODE_COUNT; i++) {
        if (codes[i] == code)
            return i;
        if (codes[i] == JSONRPC_SERVER)
            server_error = i;
    }
    return server_error;
}

void metrics_count_call(struct metrics *m, const struct method *method, int code, uint64_t took_ns,
                        uint64_t params_bytes, uint64_t result_bytes)
{
    struct method_counts *c = &m->methods[method != NULL ? (size_t)method->id : METHOD_COUNT];
    const size_t i = find_code_index(code);
    c->requests++;
    c->responses[i]++;
    c->params_bytes += params_bytes;
    c->result_bytes += result_bytes;
    histogram_add(&c->duration, &buckets_of_calls, seconds(took_ns));
}

void metrics_count_commit(struct metrics *m, bool ok, bool is_binary, uint64_t took_ns, uint64_t bytes)
{
    if (is_binary)
        histogram_add(&m->commit_binary[ok], &buckets_of_commits, seconds(took_ns));
    if (ok)
        histogram_add(&m->commit_total, &buckets_of_commits, seconds(took_ns));
    histogram_add(&m->commit_size, &buckets_of_payload_sizes, (double)bytes);
}

void metrics_count_commit_parsed(struct metrics *m, uint64_t took_ns)
{
    histogram_add(&m->commit_parse, &buckets_of_parse_and_apply, seconds(took_ns));
}

static void add_stage(struct metrics *m, enum stage stage, uint64_t from_ns, uint64_t to_ns)
{
    if (from_ns != 0 && to_ns >= from_ns)
        histogram_add(&m->stages[stage], &buckets_of_commit_stages, seconds(to_ns - from_ns));
}

void metrics_count_commit_stages(struct metrics *m, const struct commit_stamps *s, uint64_t sent_ns, uint64_t now_ns)
{
    histogram_add(&m->commit_raft, &buckets_of_commits, seconds(now_ns - sent_ns));
    if (s->quorum != 0 && s->applied >= s->quorum)
        histogram_add(&m->commit_apply, &buckets_of_parse_and_apply, seconds(s->applied - s->quorum));
    if (s->proposed != 0 && s->leader_durable >= s->proposed)
        histogram_add(&m->commit_store, &buckets_of_disk_writes, seconds(s->leader_durable - s->proposed));
    add_stage(m, STAGE_BODY, s->first_byte, s->body_complete);
    add_stage(m, STAGE_PARSE, s->body_complete, s->parsed);
    add_stage(m, STAGE_TO_CONSENSUS, sent_ns, s->copied);
    add_stage(m, STAGE_PROPOSE, s->copied, s->proposed);
    add_stage(m, STAGE_QUORUM, s->proposed, s->quorum);
    add_stage(m, STAGE_APPLY, s->quorum, s->applied);
    add_stage(m, STAGE_ANSWER, s->applied, now_ns);
}

/* ---- output ---- */

static const char *method_name(size_t i)
{
    return i < METHOD_COUNT ? method_get((enum method_id)i)->name : "unknown";
}

/* Writes one series of the counter `name` for each method that has been called. `offset` locates the counter in struct
 * method_counts. */
static void put_call_counter(const struct metrics *m, struct text *out, const char *name, const char *help,
                             size_t offset)
{
    metrics_put_head(out, name, "counter", help);
    for (size_t i = 0; i <= METHOD_COUNT; i++) {
        uint64_t value;
        if (m->methods[i].requests == 0)
            continue;
        memcpy(&value, (const char *)&m->methods[i] + offset, sizeof value);
        text_put(out, "%s{method=\"%s\",rpc=\"main\"} %" PRIu64 "\n", name, method_name(i), value);
    }
}

static void put_calls(const struct metrics *m, struct text *out)
{
    char labels[160];
    put_call_counter(m, out, "op_conductor_rpc_server_requests_total", "RPC requests.",
                     offsetof(struct method_counts, requests));
    put_call_counter(m, out, "op_conductor_rpc_server_params_size_total", "Bytes of params of RPC requests.",
                     offsetof(struct method_counts, params_bytes));
    put_call_counter(m, out, "op_conductor_rpc_server_results_size_total", "Bytes of results of RPC requests.",
                     offsetof(struct method_counts, result_bytes));
    metrics_put_head(out, "op_conductor_rpc_server_responses_total", "counter", "RPC responses by error.");
    for (size_t i = 0; i <= METHOD_COUNT; i++) {
        for (size_t k = 0; k < CODE_COUNT; k++) {
            char error[32] = "<nil>";
            if (m->methods[i].responses[k] == 0)
                continue;
            if (k > 0)
                snprintf(error, sizeof error, "rpc_%d", codes[k]);
            text_put(out,
                     "op_conductor_rpc_server_responses_total{error=\"%s\",method=\"%s\",rpc=\"main\"} %" PRIu64 "\n",
                     error, method_name(i), m->methods[i].responses[k]);
        }
    }
    metrics_put_head(out, "op_conductor_rpc_server_request_duration_seconds", "histogram", "Duration of RPC requests.");
    for (size_t i = 0; i <= METHOD_COUNT; i++) {
        if (m->methods[i].requests == 0)
            continue;
        snprintf(labels, sizeof labels, "method=\"%s\",rpc=\"main\"", method_name(i));
        histogram_put(&m->methods[i].duration, &buckets_of_calls, out,
                      "op_conductor_rpc_server_request_duration_seconds", labels);
    }
}

static void put_histogram(struct text *out, const struct histogram *h, const struct histogram_buckets *buckets,
                          const char *name, const char *help)
{
    metrics_put_head(out, name, "histogram", help);
    histogram_put(h, buckets, out, name, "");
}

static void put_commits(const struct metrics *m, const struct metrics_gauges *gauges, struct text *out)
{
    static const char binary[] = "op_conductor_binary_commit_request_duration_seconds";
    static const char stage[] = "op_conductor_commit_stage_duration_seconds";
    char labels[64];
    metrics_put_head(out, binary, "histogram", "Duration of binary commit requests.");
    for (int ok = 0; ok < 2; ok++)
        if (m->commit_binary[ok].count > 0)
            histogram_put(&m->commit_binary[ok], &buckets_of_commits, out, binary,
                          ok ? "success=\"true\"" : "success=\"false\"");
    put_histogram(out, &m->commit_total, &buckets_of_commits, "op_conductor_commit_duration_seconds",
                  "Latency of successful commits, from the first request byte to the response.");
    put_histogram(out, &m->commit_parse, &buckets_of_parse_and_apply, "op_conductor_commit_marshal_duration_seconds",
                  "Time to convert the request body of a commit to SSZ.");
    put_histogram(out, &m->commit_raft, &buckets_of_commits, "op_conductor_commit_raft_apply_duration_seconds",
                  "Time that a commit spends in the consensus worker.");
    put_histogram(out, &m->commit_store, &buckets_of_disk_writes, "op_conductor_raft_log_store_duration_seconds",
                  "Time from proposing a block until it is durable on this node's disk.");
    put_histogram(out, &m->commit_apply, &buckets_of_parse_and_apply, "op_conductor_fsm_apply_duration_seconds",
                  "Time from reaching a quorum until the block is applied to the state machine.");
    put_histogram(out, &m->commit_size, &buckets_of_payload_sizes, "op_conductor_commit_payload_size_bytes",
                  "Size of committed payloads.");
    metrics_put_head(out, stage, "histogram", "Duration of each stage of successful commits.");
    for (int i = 0; i < STAGE_COUNT; i++) {
        snprintf(labels, sizeof labels, "stage=\"%s\"", stage_names[i]);
        histogram_put(&m->stages[i], &buckets_of_commit_stages, out, stage, labels);
    }
    metrics_put_head(out, "op_conductor_commits_under_way", "gauge",
                     "Commits that wait for a leader (held) or for consensus (sent).");
    text_put(out, "op_conductor_commits_under_way{state=\"held\"} %u\n", gauges->commits_held);
    text_put(out, "op_conductor_commits_under_way{state=\"sent\"} %u\n", gauges->commits_sent);
}

static void put_refusals(const struct refusals *r, struct text *out)
{
    static const char name[] = "op_conductor_rpc_refused_total";
    metrics_put_head(out, name, "counter", "RPC requests rejected by access control.");
    for (int i = 0; i < REFUSAL_COUNT; i++)
        text_put(out, "%s{reason=\"%s\"} %" PRIu64 "\n", name, refusal_name((enum refusal)i), r->count[i]);
}

/* Declares the metrics of the Go op-conductor that do not apply to this implementation. They have no series, and exist
 * only for dashboards that refer to them. */
static void put_unused(struct text *out)
{
    static const struct {
        const char *name, *type, *help;
    } unused[] = {
        {"op_conductor_rpc_server_notifications_sent_total", "counter", "Notifications sent by the RPC server."},
        {"op_conductor_rpc_client_requests_total", "counter", "Requests of RPC clients."},
        {"op_conductor_rpc_client_request_duration_seconds", "histogram", "Duration of requests of RPC clients."},
        {"op_conductor_rpc_client_responses_total", "counter", "Responses to RPC clients by error."},
        {"op_conductor_rpc_client_notifications_received_total", "counter", "Notifications to RPC clients."},
        {"op_conductor_rpc_client_params_size_total", "counter", "Bytes of params of RPC clients."},
        {"op_conductor_rpc_client_results_size_total", "counter", "Bytes of results to RPC clients."},
    };
    for (size_t i = 0; i < sizeof unused / sizeof unused[0]; i++)
        metrics_put_head(out, unused[i].name, unused[i].type, unused[i].help);
}

/* Writes the promhttp_* metrics, with which Go's Prometheus library describes its own HTTP handler. */
static void put_scrapes(struct metrics *m, struct text *out)
{
    static const char total[] = "promhttp_metric_handler_requests_total";
    metrics_put_gauge(out, "promhttp_metric_handler_requests_in_flight", "Scrapes being served.", 1);
    metrics_put_head(out, total, "counter", "Scrapes by HTTP status code.");
    text_put(out, "%s{code=\"200\"} %" PRIu64 "\n%s{code=\"500\"} 0\n%s{code=\"503\"} 0\n", total, m->scrapes, total,
             total);
    m->scrapes++;
}

void metrics_serve(struct metrics *m, const struct metrics_gauges *gauges, struct http_request *req)
{
    struct text out = {0};
    metrics_put_head(&out, "op_conductor_info", "gauge", "Tracking version and config info.");
    text_put(&out, "op_conductor_info{version=");
    text_add_json(&out, m->status->config->version); /* Prometheus labels use the same escapes as JSON strings. */
    text_put(&out, "} 1\n");
    metrics_put_gauge(&out, "op_conductor_up", "1 if the op-conductor has finished starting up.", 1);
    metrics_put_pages(m->status, &m->cpu, &out);
    metrics_put_findings(m->status, &out);
    put_calls(m, &out);
    put_commits(m, gauges, &out);
    put_refusals(gauges->refusals, &out);
    metrics_put_gauge(&out, "op_conductor_rpc_connections", "Open connections to the RPC listener.",
                      gauges->rpc_connections);
    put_unused(&out);
    put_scrapes(m, &out);
    text_respond(&out, req, "text/plain; version=0.0.4; charset=utf-8");
}
