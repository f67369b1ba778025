/* Implements `conductorctl discarded`, which prints the quarantined payloads of one node. */
#include "rpcd/conductorctl/call.h"
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/status_reader/json_field.h"

#include <inttypes.h>

#define RANGE_BLOCKS_MAX (UINT64_C(1) << 18) /* The capacity of the block index, which bounds a discarded range. */

/* Prints the payloads of one range of discarded blocks, from the highest block down. Each further block is requested by
 * the parent hash in the previous payload, because the conductor's block index keeps only the newest discarded
 * hashes. */
static int print_range(const struct ctl_request *req, const struct status_range *range)
{
    const uint64_t first = range->first, last = range->last;
    uint64_t printed = 0;
    char hash[72], params[128];
    snprintf(hash, sizeof hash, "%s", range->last_hash);
    for (uint64_t number = last; number >= first && last - number < RANGE_BLOCKS_MAX; number--) {
        cJSON *envelope = NULL;
        if (hash[0] != '\0')
            snprintf(params, sizeof params, "[%" PRIu64 ",\"%s\"]", number, hash);
        else
            snprintf(params, sizeof params, "[%" PRIu64 "]", number);
        const int code = ctl_ask(stderr, req, "conductor_discardedPayload", params, &envelope);
        if (code != CTL_OK)
            return code;
        if (cJSON_IsObject(envelope)) {
            ctl_print_json_line(envelope);
            printed++;
        }
        snprintf(hash, sizeof hash, "%s", field_text(field_get(envelope, "executionPayload"), "parentHash"));
        cJSON_Delete(envelope);
    }
    (void)fflush(stdout);
    fprintf(stderr, "blocks %" PRIu64 " to %" PRIu64 " were discarded; this node has the payloads of %" PRIu64 "\n",
            first, last, printed);
    return CTL_OK;
}

int ctl_discarded(const struct ctl_request *req)
{
    struct conductor_status *status = NULL;
    int code = ctl_ask_status(stderr, req, CALL_TIMEOUT_LONG_MS, &status);
    if (code == CTL_OK && status->discarded_count == 0)
        fprintf(stderr, "this node knows of no discarded blocks\n");
    for (unsigned i = 0; i < status->discarded_count && code == CTL_OK; i++)
        code = print_range(req, &status->discarded[i]);
    ctl_status_free(status);
    return code;
}
