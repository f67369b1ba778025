#include "rpcd/conductorctl/migrate/old_sequencer.h"

#include "rpcd/conductorctl/cluster/cluster.h"
#include "shared/base/clock.h"
#include "shared/base/redact.h"

#include <stdlib.h>
#include <string.h>

#define COMMAND_TIMEOUT_MS 10000L
#define AGREEMENT_TIMEOUT_MS 5000

static void read_node_rpc(const struct ctl_request *req, char ret[CTL_RPC_SIZE])
{
    cJSON *result = NULL;
    const cJSON *setting;
    (void)ctl_call(stderr, req->rpc, "conductor_settings", "[]", &result);
    cJSON_ArrayForEach(setting, field_get(result, "settings")) if (strcmp(field_text(setting, "name"), "node.rpc") == 0)
        snprintf(ret, CTL_RPC_SIZE, "%s", field_text(setting, "value"));
    cJSON_Delete(result);
}

/* Returns the answer to a method without parameters, or NULL. The caller deletes it. */
static cJSON *ask(const struct old_sequencer *old, const char *method)
{
    cJSON *result = NULL;
    (void)ctl_call_within(NULL, old->rpc, method, "[]", CALL_TIMEOUT_SHORT_MS, &result);
    return result;
}

/* The address may be meant for another machine, and lead to another member's op-node here. */
static bool lacks_conductor(const struct old_sequencer *old)
{
    cJSON *is_enabled = ask(old, "admin_conductorEnabled");
    const bool is_disabled = cJSON_IsFalse(is_enabled) != 0;
    cJSON_Delete(is_enabled);
    return is_disabled;
}

/* The address may also lead to a stopped op-node of the same chain, whose start would add a second sequencer. The
 * conductor's view of its own op-node lags by up to a health check. */
static bool agrees_with_conductor(const struct ctl_request *req, struct old_sequencer *old)
{
    for (const uint64_t end_ms = clock_mono_ms() + AGREEMENT_TIMEOUT_MS; clock_mono_ms() < end_ms;) {
        struct conductor_status *own = NULL;
        (void)ctl_call_status(NULL, req->rpc, CALL_TIMEOUT_SHORT_MS, &own);
        const bool agrees = old_sequencer_poll(old) && old_sequencer_has_block(old, &own->node_head) &&
                            own->sequencer_active == (old->is_running ? NODE_YES : NODE_NO);
        ctl_status_free(own);
        if (agrees)
            return true;
        ctl_sleep_ms(CLUSTER_POLL_MS / 2);
    }
    return false;
}

bool old_sequencer_open(const struct ctl_request *req, const struct conductor_status *own, struct old_sequencer *ret)
{
    memset(ret, 0, sizeof *ret);
    snprintf(ret->name, sizeof ret->name, "%s", own->node);
    if (req->node_rpc != NULL)
        snprintf(ret->rpc, sizeof ret->rpc, "%s", req->node_rpc);
    else
        read_node_rpc(req, ret->rpc);
    if (lacks_conductor(ret) && agrees_with_conductor(req, ret))
        return true;
    fprintf(stderr,
            "conductorctl: refused: the op-node of %s does not answer at '%s', or another one does. Run this on its "
            "host, or give its HTTP URL with --node-rpc\n",
            ret->name, REDACTED(SECRET_IN_URL, ret->rpc));
    return false;
}

static void remember(struct old_sequencer *old, uint64_t number, const char *hash)
{
    snprintf(old->hashes[number % OLD_HASHES_MAX], OLD_HASH_SIZE, "%s", hash);
}

bool old_sequencer_poll(struct old_sequencer *old)
{
    /* The state is read first, so that the head of a stopped sequencer is its last block. */
    cJSON *is_active = ask(old, "admin_sequencerActive"), *status = ask(old, "optimism_syncStatus");
    const cJSON *head = field_get(status, "unsafe_l2");
    const char *hash = field_text(head, "hash");
    const bool has_answered = cJSON_IsBool(is_active) && hash[strspn(hash, "0x")] != '\0';
    if (has_answered) {
        old->is_running = cJSON_IsTrue(is_active) != 0;
        old->head_number = field_number(head, "number");
        snprintf(old->head_hash, sizeof old->head_hash, "%s", hash);
        remember(old, old->head_number, hash);
        remember(old, old->head_number - 1, field_text(head, "parentHash"));
    }
    cJSON_Delete(is_active);
    cJSON_Delete(status);
    return has_answered;
}

bool old_sequencer_has_block(const struct old_sequencer *old, const struct status_block *block)
{
    return block->is_known && strcmp(old->hashes[block->number % OLD_HASHES_MAX], block->hash) == 0;
}

static bool command(const struct old_sequencer *old, const char *method, const char *params)
{
    cJSON *result = NULL;
    const int code = ctl_call_within(stderr, old->rpc, method, params, COMMAND_TIMEOUT_MS, &result);
    cJSON_Delete(result);
    return code == CTL_OK;
}

bool old_sequencer_stop(struct old_sequencer *old)
{
    return command(old, "admin_stopSequencer", "[]");
}

bool old_sequencer_start(struct old_sequencer *old)
{
    char *params = cluster_make_params(old->head_hash, NULL, false);
    const bool has_started = command(old, "admin_startSequencer", params);
    free(params);
    return has_started;
}
