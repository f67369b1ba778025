/* Implements `conductorctl flashblocks`, which shows the relay's state, or with --follow the flashblocks that its
 * clients receive. */
#include "rpcd/conductorctl/call.h"
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/status_reader/json_field.h"
#include "shared/base/clock.h"
#include "shared/base/redact.h"
#include "shared/base/url.h"
#include "shared/outbound/subscription.h"
#include "shared/payload/size_limits.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define URL_SIZE 320

struct followed_relay {
    struct subscription client;
    char name[URL_SIZE];
    bool is_json;
    bool is_outage_reported; /* The relay is disconnected, and a message about that has been printed. */
};

static void print_summary(const struct followed_relay *f, const cJSON *flashblock, size_t len)
{
    char time[CTL_TIME_SIZE];
    ctl_format_time(clock_wall_ms(), time, sizeof time);
    printf("%s  %s  ", time, f->name);
    if (cJSON_IsNumber(field_get(flashblock, "index")))
        printf("block %" PRIu64 "  index %-2" PRIu64 "  ",
               field_number(field_get(flashblock, "metadata"), "block_number"), field_number(flashblock, "index"));
    printf("%zu bytes\n", len);
}

static void on_message(void *ctx, const uint8_t *payload, size_t len)
{
    const struct followed_relay *f = ctx;
    char *line = strndup((const char *)payload, len);
    for (char *at = line; at != NULL && *at != '\0'; at++)
        if ((unsigned char)*at < ' ')
            *at = ' ';
    cJSON *flashblock = cJSON_ParseWithOpts(line, NULL, true);
    if (!f->is_json)
        print_summary(f, flashblock, len);
    else if (flashblock != NULL)
        ctl_print_json_text(line); /* The original text is printed, because cJSON would round large numbers. */
    else
        fprintf(stderr, "conductorctl: %s sent %zu bytes that are not JSON\n", f->name, len);
    cJSON_Delete(flashblock);
    free(line);
    if (ctl_flush() != CTL_OK)
        _exit(CTL_REFUSED);
}

static void on_event(void *ctx, enum subscription_event event, const char *reason)
{
    struct followed_relay *f = ctx;
    if (event == SUBSCRIPTION_CONNECTED)
        fprintf(stderr, "conductorctl: connected to %s\n", f->name);
    else if (!f->is_outage_reported)
        fprintf(stderr, "conductorctl: waiting for %s: %s\n", f->name, reason);
    f->is_outage_reported = event != SUBSCRIPTION_CONNECTED;
}

/* Prints the flashblocks of all the URLs as one merged stream, as the flashblocks WebSocket proxy would deliver them.
 * Runs until Ctrl-C. */
static int follow(char *const *urls, unsigned count, bool is_json)
{
    static struct followed_relay all[CTL_WORDS_MAX];
    uv_loop_t *loop = uv_default_loop();
    ctl_exit_on_interrupt();
    (void)signal(SIGPIPE, SIG_IGN);
    for (unsigned i = 0; i < count; i++) {
        const struct subscription_options options = {
            .endpoint = {.url = urls[i]},
            .message_max_bytes = FLASHBLOCK_MAX_BYTES,
            .on_message = on_message,
            .on_event = on_event,
            .ctx = &all[i],
        };
        redact_value(SECRET_IN_URL, urls[i], all[i].name, sizeof all[i].name);
        all[i].is_json = is_json;
        if (loop == NULL || subscription_start(&all[i].client, loop, &options) < 0) {
            fprintf(stderr, "conductorctl: out of memory or file descriptors\n");
            return CTL_REFUSED;
        }
    }
    uv_run(loop, UV_RUN_DEFAULT);
    return CTL_REFUSED;
}

static int follow_given_urls(const struct ctl_request *req)
{
    bool is_valid = req->is_follow;
    for (unsigned i = 0; i < req->word_count; i++) {
        url_lower_scheme(req->words[i]);
        if (!url_is_websocket(req->words[i]))
            is_valid = false;
    }
    if (is_valid)
        return follow(req->words, req->word_count, req->is_json);
    fprintf(stderr, "conductorctl: usage: conductorctl flashblocks --follow ws://HOST:PORT/ws...\n");
    return CTL_USAGE;
}

/* Builds the WebSocket URL of the flashblocks relay. If the relay listens on all addresses, the URL uses the host of
 * the conductor's RPC address. */
static void find_url(const struct ctl_request *req, const struct status_flashblocks *relay, char ret[URL_SIZE])
{
    const struct url_server rpc = url_find_server(req->rpc);
    const char *host = relay->addr;
    if (strcmp(host, "::") == 0 || strcmp(host, "0.0.0.0") == 0)
        host = rpc.host[0] != '\0' ? rpc.host : "127.0.0.1";
    snprintf(ret, URL_SIZE, strchr(host, ':') != NULL ? "ws://[%s]:%" PRIu64 "/ws" : "ws://%s:%" PRIu64 "/ws", host,
             relay->port);
}

static void print_relay(const struct status_flashblocks *relay, const char *url)
{
    printf("%-10s %s\n", "state", relay->text);
    printf("%-10s %s, quiet for %.1f s\n", "source", relay->source, (double)relay->silence_ms / 1e3);
    printf("%-10s %" PRIu64 " at %s, %" PRIu64 " dropped as too slow\n", "clients", relay->clients, url,
           relay->slow_clients);
    printf("%-10s %" PRIu64 " forwarded, %" PRIu64 " discarded as follower\n", "messages", relay->forwarded,
           relay->discarded);
}

int ctl_flashblocks(const struct ctl_request *req)
{
    char url[URL_SIZE];
    struct conductor_status *status = NULL;
    if (req->word_count > 0)
        return follow_given_urls(req);
    int code = ctl_call_status(stderr, req->rpc, CALL_TIMEOUT_LONG_MS, &status);
    if (code != CTL_OK)
        return code;
    const struct status_flashblocks *relay = &status->flashblocks;
    find_url(req, relay, url);
    if (!relay->is_configured) {
        fprintf(stderr, "conductorctl: %s relays no flashblocks: start it with --rollupboost.ws-url\n", status->node);
        code = CTL_REFUSED;
    } else if (req->is_follow) {
        fprintf(stderr, "conductorctl: %s sends flashblocks only while it leads. Now: %s\n", status->node, relay->text);
        code = follow((char *[]){url}, 1, req->is_json);
    } else if (req->is_json) {
        ctl_print(req, field_get(status->json, "flashblocks"));
    } else {
        print_relay(relay, url);
    }
    ctl_status_free(status);
    return code;
}
