#include "rpcd/http/probes.h"

#include "shared/base/time_limits.h"
#include "shared/proto/ready_reason.h"

#include <stdio.h>
#include <string.h>

static void answer(struct http_request *req, bool is_yes, const char *line)
{
    http_request_add_header(req, "Cache-Control: no-store\r\n");
    http_respond_text(req, is_yes ? 200 : 503, line);
}

void probes_serve_leader(const struct status *s, struct http_request *req)
{
    /* If status_leading_term cannot read the shared page of consensus, it returns its second argument, which is meant
     * to be the caller's previous result. GET /leader passes 0 (not the leader) instead, because the result of the
     * previous request may be arbitrarily old. */
    uint64_t term = status_leading_term(s, 0);
    if (term != 0)
        answer(req, true, term == STATUS_OVERRIDDEN ? "leader by override\n" : "leader\n");
    else if (status_read_shadow(s).mode != SHADOW_OFF)
        answer(req, false, "not the leader: the Go op-conductor is in charge\n");
    else
        answer(req, false, status_answers_leader(s) ? "not the leader: its lease has ended\n" : "not the leader\n");
}

/* Returns whether the supervisor seems to hang, judged by the age of its last status report to consensus. The
 * supervisor's own shared page cannot show a hang, because that page would keep saying "ready". */
static bool is_supervisor_silent(const struct status *s, const struct page_consensus *consensus)
{
    for (unsigned i = 0; i < consensus->server_count; i++)
        if (strcmp(consensus->servers[i].id, s->config->server_id) == 0)
            return consensus->servers[i].report_age_ms > LIMIT_REPORT_AGE_MS;
    return false;
}

void probes_serve_ready(const struct status *s, struct http_request *req)
{
    struct page_supervisor supervisor;
    struct page_consensus consensus;
    char line[64] = "ready\n";
    uint32_t reason = status_read_supervisor(s, &supervisor) ? supervisor.ready_reason : READY_UNKNOWN;
    bool knows_leader =
        status_read_consensus(s, &consensus) && consensus.server_count > 0 && consensus.leader_id[0] != '\0';
    if (knows_leader && is_supervisor_silent(s, &consensus))
        reason = READY_UNKNOWN;
    const char *obstacle = ready_find_blocking_reason(ready_reason_texts(reason)->name, knows_leader);
    if (obstacle != NULL)
        snprintf(line, sizeof line, "not ready: %s\n", obstacle);
    answer(req, obstacle == NULL, line);
}
