/* Implements `conductorctl discarded`, which prints the quarantined payloads of one node. */
#include "rpcd/conductorctl/call.h"
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/status_reader/json_field.h"
#include "shared/outbound/outbound.h"

#include <inttypes.h>

#define RANGE_BLOCKS_MAX (UINT64_C(1) << 18) /* The capacity of the block index, which bounds a discarded range. */

/* Prints the payloads of one range of discarded blocks, from the highest block down. Each further block is requested by
 * the parent hash in the previous payload, because the conductor's block index keeps only the newest discarded
 * hashes. */
static int print_range(const struct ctl_request *req, struct outbound *client, const struct status_range *range)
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
        struct call call = {.rpc = req->rpc,
                            .member = req->node,
                            .method = "conductor_discardedPayload",
                            .params = params,
                            .timeout_ms = CALL_TIMEOUT_LONG_MS};
        const int code = call_ask(stderr, client, &call, &envelope);
        if (code != CTL_OK)
            return code;
        if (cJSON_IsObject(envelope)) {
            ctl_print_json_line(envelope);
            printed++;
        }
        snprintf(hash, sizeof hash, "%s", field_text(field_get(envelope, "executionPayload"), "parentHash"));
        cJSON_Delete(envelope);
        if (ctl_flush() != CTL_OK) /* The disk may be full, and the remaining blocks may take minutes. */
            return CTL_REFUSED;
    }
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
    /* A connection for each block would cost as many TLS handshakes, and could use up the local ports. */
    struct outbound *client = call_new_client();
    for (unsigned i = 0; i < status->discarded_count && code == CTL_OK; i++)
        code = print_range(req, client, &status->discarded[i]);
    outbound_free(client);
    ctl_status_free(status);
    return code;
}
