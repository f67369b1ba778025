#include "rpcd/metrics/finding_metrics.h"

#include "rpcd/findings/response.h"
#include "rpcd/metrics/node_metrics.h"
#include "shared/base/clock.h"

#include <stdlib.h>
#include <string.h>

/* Returns whether a more severe finding, or an earlier and equally severe one, has the same code and member. */
static bool is_repeated(const struct doctor_report *r, const struct doctor_finding *f)
{
    for (const struct doctor_finding *other = r->findings; other < r->findings + r->count; other++) {
        const bool comes_first = other->severity > f->severity || (other->severity == f->severity && other < f);
        if (comes_first && other->id == f->id && strcmp(other->member, f->member) == 0)
            return true;
    }
    return false;
}

void metrics_put_report(const struct conductor_status *s, const struct doctor_report *r, uint64_t now_s,
                        struct text *out)
{
    static const char name[] = "op_conductor_finding";
    metrics_put_head(out, name, "gauge", "1 for each warning and error that conductorctl doctor reports here.");
    for (const struct doctor_finding *f = r->findings; f < r->findings + r->count; f++) {
        if (f->severity == DOCTOR_OK || is_repeated(r, f))
            continue;
        text_put(out, "%s{code=\"%s\",member=", name, f->code);
        text_add_json(out, f->member); /* Prometheus labels use the same escapes as JSON strings. */
        text_put(out, ",own=\"%s\",response=\"%s\",severity=\"%s\"} 1\n",
                 strcmp(f->member, s->node) == 0 ? "true" : "false", response_name(response_choose(s, r, f, now_s)),
                 doctor_severity_name(f->severity));
    }
}

void metrics_put_findings(const struct status *status, struct text *out)
{
    struct conductor_status decoded;
    struct text encoded = {0};
    status_put_json(status, &encoded);
    cJSON *json = encoded.failed ? NULL : cJSON_ParseWithLength(encoded.at, encoded.len);
    conductor_status_decode(json, &decoded);
    struct doctor_report *report = json != NULL ? doctor_check_status(&decoded) : NULL;
    if (report != NULL)
        metrics_put_report(&decoded, report, clock_wall_ms() / 1000, out);
    else
        out->failed = true; /* A scrape without findings would resolve their alerts. */
    free(report);
    cJSON_Delete(json);
    free(encoded.at);
}
