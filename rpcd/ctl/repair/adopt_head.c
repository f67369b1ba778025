/* Checks whether adopt-head would discard acknowledged blocks. Consensus does not know the ancestors of a block that
 * was never committed. The execution client does, and a leader's rpcd forwards calls to it. */
#include "rpcd/ctl/conductorctl.h"
#include "rpcd/fields/json_field.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

const char *ctl_judge_head(const struct ctl_request *req, const cJSON *status, const char *at_wanted,
                           const char *at_head)
{
    const cJSON *head = field_get(status, "unsafe_head"), *server;
    const char *wanted = req->words[1];
    bool is_reported = false;
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        const cJSON *theirs = field_get(field_get(server, "record"), "unsafe_head");
        is_reported |= strcasecmp(field_text(theirs, "hash"), wanted) == 0;
    }
    if (!is_reported || !cJSON_IsObject(head) || strtoull(req->words[0], NULL, 10) <= field_number(head, "number") ||
        strcmp(field_text(status, "node"), field_text(field_get(status, "leader"), "id")) != 0)
        return NULL;
    if (req->node != NULL) /* no member passes calls on to an execution client */
        return "only conductorctl on the leader can confirm that the block builds on it";
    if (strcasecmp(at_wanted, wanted) != 0)
        return "this node's execution client cannot confirm that the block builds on it";
    return strcasecmp(at_head, field_text(head, "hash")) != 0 ? "the block does not build on it" : NULL;
}

/* Asks the execution client for the hash of the block at this height; "" if it does not know. */
static void ask_hash(const struct ctl_request *req, uint64_t number, char *ret, size_t size)
{
    char params[64];
    cJSON *block = NULL;
    snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",false]", number);
    (void)ctl_ask(NULL, req, "eth_getBlockByNumber", params, &block);
    snprintf(ret, size, "%s", field_text(block, "hash"));
    cJSON_Delete(block);
}

/* Up to dec5e6c, a leader takes a stall of 5 s as proof of loss, and then rewinds even below the finalized block. */
static bool is_unchecked_rewind(const struct ctl_request *req, const cJSON *status)
{
    return field_get(status, "recovery") == NULL && !cJSON_IsObject(field_get(status, "refused_block")) &&
           strcasecmp(field_text(field_get(status, "majority_head"), "hash"), req->words[1]) == 0;
}

int ctl_check_head(const struct ctl_request *req)
{
    char at_wanted[80], at_head[80];
    cJSON *status = NULL;
    if (strncmp(req->command, "adopt-head", strlen("adopt-head")) != 0 || req->is_forced)
        return CTL_OK;
    int code = ctl_ask(stderr, req, "conductor_status", "[]", &status);
    if (code != CTL_OK)
        return code;
    uint64_t head = field_number(field_get(status, "unsafe_head"), "number");
    const char *why = NULL;
    if (is_unchecked_rewind(req, status)) {
        why = "the leader's release cannot tell whether the blocks are safe or will return. Wait, or upgrade it";
    } else if (strcmp(req->command, "adopt-head") == 0) {
        ask_hash(req, strtoull(req->words[0], NULL, 10), at_wanted, sizeof at_wanted);
        ask_hash(req, head, at_head, sizeof at_head);
        why = ctl_judge_head(req, status, at_wanted, at_head);
    }
    if (why != NULL) {
        fprintf(stderr,
                "conductorctl: refused: this may discard acknowledged blocks. The unsafe head is %" PRIu64
                ", and %s. To adopt the block anyway, add --force\n",
                head, why);
        code = CTL_REFUSED;
    }
    cJSON_Delete(status);
    return code;
}

int ctl_resolve_head(struct ctl_request *req)
{
    char params[128];
    cJSON *status = NULL;
    if (strcmp(req->command, "adopt-head majority") != 0)
        return CTL_OK;
    int code = ctl_ask(stderr, req, "conductor_status", "[]", &status);
    if (code != CTL_OK)
        return code;
    /* The leader decides whether that head needs --force. Earlier releases have only the second field. */
    const cJSON *recovery = field_get(status, "recovery");
    const cJSON *head = recovery != NULL ? field_get(recovery, "head") : field_get(status, "majority_head");
    snprintf(req->head_number, sizeof req->head_number, "%" PRIu64, field_number(head, "number"));
    snprintf(req->head_hash, sizeof req->head_hash, "%s", field_text(head, "hash"));
    cJSON_Delete(status);
    if (req->head_hash[0] == '\0') {
        fprintf(stderr, "conductorctl: refused: as far as the leader knows, the op-nodes can follow the cluster. See "
                        "conductorctl doctor\n");
        return CTL_REFUSED;
    }
    req->words[req->word_count++] = req->head_number;
    req->words[req->word_count++] = req->head_hash;
    snprintf(params, sizeof params, "[%s,\"%s\"%s]", req->head_number, req->head_hash, req->is_forced ? ",true" : "");
    free(req->params);
    req->params = strdup(params);
    return req->params != NULL ? CTL_OK : CTL_REFUSED;
}
