#include "rpcd/http/admit_request.h"

#include "rpcd/access/web_origins.h"
#include "rpcd/http/notice_batcher_and_proxy.h"
#include "rpcd/methods/commit_calls.h"
#include "rpcd/shadow/forward_to_go.h"
#include "rpcd/status_page/status_page.h"
#include "shared/base/clock.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const struct caller NOBODY = {.access = 0};
/* The Go op-conductor has no authentication, so its clients have no tokens. They keep working after a takeover, when a
 * follower's op-node without a token would otherwise go unnoticed until a failover. Such a caller cannot operate this
 * cluster. */
static const struct caller CLIENT_OF_GO = {
    .access = ACCESS_READ | ACCESS_NODE | ACCESS_BATCHER, .token_label = "no token", .has_only_go_methods = true};

static struct caller refuse(struct rpcd *app, struct http_request *req, enum refusal refusal, const char *problem)
{
    char from[64], text[512];
    http_request_peer(req, from, sizeof from);
    refusals_add(&app->refusals, refusal, from, problem, clock_mono_ms());
    /* This header makes a browser prompt for the token, and send it with all requests of the status page. */
    if (refusal == REFUSED_TOKEN) {
        http_request_add_header(req, "WWW-Authenticate: Basic realm=\"op-conductor\"\r\n");
        sightings_note_wrong_token(app, req);
    }
    snprintf(text, sizeof text, "%s\n", problem);
    http_respond_text(req, refusal == REFUSED_TOKEN ? 401 : 403, text);
    return NOBODY;
}

static bool is_own_host(const struct rpcd *app, const struct http_request *req)
{
    const char *host = http_request_header(req, "host");
    char name[HOST_NAME_MAX + 1] = "";
    struct page_consensus consensus;
    (void)gethostname(name, sizeof name - 1);
    (void)status_read_consensus_any_age(&app->status, &consensus);
    return host == NULL || web_host_is_trusted(host, name, consensus.self_addr) ||
           web_origins_have_host(&app->origins, host);
}

/* Answers the request and returns true if it is a CORS preflight. A browser sends one, without a token, before it lets
 * a page send JSON or a token to another origin. */
static bool answer_preflight(struct http_request *req)
{
    if (strcmp(http_request_method(req), "OPTIONS") != 0 ||
        http_request_header(req, "access-control-request-method") == NULL)
        return false;
    http_request_add_header(req, "Access-Control-Allow-Methods: POST, GET\r\n"
                                 "Access-Control-Allow-Headers: Authorization, *\r\n"
                                 "Access-Control-Max-Age: 600\r\n");
    http_respond(req, 204, NULL, NULL, 0);
    return true;
}

bool admit_is_empty_request(struct http_request *req)
{
    const char *method = http_request_method(req);
    size_t len;
    (void)http_request_body(req, &len);
    const bool is_empty_get = strcmp(method, "GET") == 0 && len == 0 && http_request_query(req)[0] == '\0';
    return strcmp(http_request_path(req), "/") == 0 && (is_empty_get || strcmp(method, "OPTIONS") == 0);
}

struct caller admit_request(struct rpcd *app, struct http_request *req)
{
    const char *problem;
    if (http_request_is_guarded(req))
        return (struct caller){.access = ACCESS_ALL, .keys = app->credentials.keys};
    /* Browsers add an Origin header to all requests of scripts, except to same-origin GET requests. rpcd's status page
     * makes only same-origin GET requests, and clients other than browsers do not send the header. A request with an
     * Origin header thus comes from a foreign web page. */
    const char *origin = http_request_header(req, "origin");
    if (origin != NULL) {
        const char *allowance = web_origins_allow(&app->origins, origin);
        if (allowance == NULL)
            return refuse(app, req, REFUSED_WEB_PAGE,
                          "web pages cannot use this: use conductorctl, or add the page to --rpc.allowed-origins");
        http_request_add_header(req, allowance);
        if (answer_preflight(req))
            return NOBODY;
    }
    /* Protect the status page from DNS rebinding (web_origins.h). This is needed only without authentication, because a
     * browser does not send the token to an attacker's host name. */
    const bool is_for_page =
        app->config.status_page != 0 && (status_page_is_wanted(req) || status_page_wants_history(req));
    if (!app->credentials.is_required && is_for_page && !is_own_host(app, req))
        return refuse(
            app, req, REFUSED_WEB_PAGE,
            "this name may belong to a foreign web page: open the status page by the machine's address, add the "
            "name to --rpc.allowed-origins, or start op-conductor with --rpc.jwt-secret");
    struct caller caller = credentials_check(&app->credentials, http_request_header(req, "authorization"),
                                             clock_wall_ms() / 1000, &problem);
    caller.is_remote_without_token = !app->credentials.is_required && !http_request_is_from_loopback(req);
    if (caller.access == 0 && app->forwarder != NULL && forwarder_is_for_go(req)) {
        app->status.shadow.tokenless_ms = clock_mono_ms();
        return CLIENT_OF_GO;
    }
    /* The load balancers in front of Go have no token either. The empty answer reveals nothing. */
    if (caller.access == 0 && app->forwarder != NULL && !is_for_page && admit_is_empty_request(req))
        return CLIENT_OF_GO;
    if (caller.access == 0 && (strcmp(http_request_path(req), COMMIT_PATH) == 0 || rpc_names_commit(req)))
        commit_note_refusal(app, COMMIT_REFUSAL_FORBIDDEN);
    return caller.access != 0 ? caller : refuse(app, req, REFUSED_TOKEN, problem);
}

unsigned admit_find_access(struct rpcd *app, const struct http_request *req)
{
    const char *origin = http_request_header(req, "origin"), *token = http_request_header(req, "authorization");
    const char *problem;
    if (http_request_is_guarded(req))
        return ACCESS_ALL;
    if (origin != NULL && web_origins_allow(&app->origins, origin) == NULL)
        return 0;
    const unsigned access = credentials_check(&app->credentials, token, clock_wall_ms() / 1000, &problem).access;
    return access == 0 && app->forwarder != NULL ? CLIENT_OF_GO.access : access;
}
