/* The state that rpcd's routes and method handlers share. It is used only on the event loop's thread. */
#ifndef OC_RPCD_CORE_RPCD_H
#define OC_RPCD_CORE_RPCD_H

#include "rpcd/access/credentials.h"
#include "rpcd/access/forwarded_call.h"
#include "rpcd/access/web_origins.h"
#include "rpcd/rpc/calls.h"
#include "rpcd/status/recognize_batcher.h"
#include "rpcd/status/status.h"
#include "rpcd/status_page/event_stream.h"
#include "shared/outbound/outbound.h"
#include "shared/worker/worker.h"

/* These structs are opaque here. Only the modules that create them access their fields. */
struct channels;
struct commits;
struct forwarder;
struct go_conductor;
struct history_copier;
struct payload_readers;

struct rpcd {
    uv_loop_t loop;
    struct client_queue client_queue;
    struct worker worker;
    struct config_rpcd config;
    struct status status;
    struct event_stream event_stream;
    struct credentials credentials;
    struct forwarded_history forwarded_history;
    unsigned forwarded_in_flight; /* The number of calls forwarded to other members and not yet answered. */
    struct web_origins origins;
    struct refusals refusals;
    struct batcher_calls batcher_calls;
    uint64_t batcher_refused_ms; /* When the supervisor was last told of a refused call of op-batcher. */
    struct rpc_service rpc;
    struct channels *channels;
    struct commits *commits;
    struct payload_readers *payload_readers;
    struct forwarder *forwarder; /* This and `go` are NULL without --shadow.go-rpc. */
    struct go_conductor *go;
    struct history_copier *history_copier;
    struct metrics *metrics;
    struct http_server *rpc_server;
    struct http_server *metrics_server;
    struct outbound *client;
};

#endif
