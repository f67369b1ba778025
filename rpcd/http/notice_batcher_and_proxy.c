#include "rpcd/http/notice_batcher_and_proxy.h"

#include "rpcd/core/channels.h"
#include "rpcd/methods/methods.h"
#include "shared/base/clock.h"
#include "shared/base/min_max.h"

#include <string.h>

#define PEEK_BYTES 256
#define POLL_PERIOD_MS 5000
/* Load balancers poll at least twice a minute. */
#define POLL_GAP_MAX_MS 40000

static uint64_t polled_ms;

static bool is_from_go(const struct http_request *req)
{
    static const char prefix[] = "Go-http-client/";
    const char *agent = http_request_header(req, "user-agent");
    return agent != NULL && strncmp(agent, prefix, strlen(prefix)) == 0;
}

static bool names(struct http_request *req, const char *method)
{
    size_t len;
    const char *body = http_request_body(req, &len);
    return len > 0 && memmem(body, min_u64(len, PEEK_BYTES), method, strlen(method)) != NULL;
}

void sightings_note_wrong_token(struct rpcd *app, struct http_request *req)
{
    /* Operators and scripts call these three, too. */
    const bool is_read =
        names(req, "admin_sequencerActive") || names(req, "optimism_syncStatus") || names(req, "optimism_rollupConfig");
    if (names(req, "miner_setMaxDASize") || (is_read && is_from_go(req)))
        proxy_note_refusal(app, BATCHER_REFUSED_TOKEN);
}

/* The body has not been read yet, so only a token can tell op-node from op-batcher. */
void sightings_note_plaintext(struct rpcd *app, const struct http_request *req, unsigned access)
{
    const bool is_call = strcmp(http_request_method(req), "POST") == 0 && strcmp(http_request_path(req), "/") == 0;
    const bool has_batcher_token = (access & (ACCESS_BATCHER | ACCESS_NODE)) == ACCESS_BATCHER;
    const bool may_be_batcher = access == 0 || (access & ACCESS_BATCHER) != 0;
    if (is_call && (has_batcher_token || (may_be_batcher && is_from_go(req))))
        proxy_note_refusal(app, BATCHER_REFUSED_PLAINTEXT);
}

/* A single request is an operator's, and must not make the other members look forgotten. */
void sightings_note_leader_probe(struct rpcd *app)
{
    const uint64_t now_ms = clock_mono_ms(), gap_ms = polled_ms != 0 ? now_ms - polled_ms : UINT64_MAX;
    if (gap_ms < POLL_PERIOD_MS)
        return;
    polled_ms = now_ms;
    if (gap_ms <= POLL_GAP_MAX_MS)
        channels_notify_supervisor(app->channels, MSG_PROXY_POLL, &(struct msg_empty){0});
}
