#include "supervisor/config/reload_changes.h"

#include "supervisor/config/flags_and_defaults.h"

#include <string.h>

enum change *changes_of(struct changes *changes, const char *flag_name)
{
    return &changes->of_flag[flag_find(flag_name, strlen(flag_name))];
}

static bool has_name_prefix(const struct flag *flag, const char *beginning)
{
    return strncmp(flag->name, beginning, strlen(beginning)) == 0;
}

static bool field_differs(const struct flag *flag, const struct options *a, const struct options *b)
{
    const char *x = (const char *)a + flag->offset, *y = (const char *)b + flag->offset;
    return (flag->type == FLAG_STRING ? strcmp(x, y) : memcmp(x, y, flag->size)) != 0;
}

static const char *text_of(const struct options *opts, unsigned index)
{
    return opts->given[index] != NULL ? opts->given[index] : flag_table[index].default_text;
}

/* Returns whether something that is derived from the flag differs, such as the contents of a secret file whose path is
 * unchanged. */
static bool derived_value_differs(const struct flag *flag, const struct options *a, const struct options *b)
{
    if (has_name_prefix(flag, "rpc.jwt-secret"))
        return a->jwt_secret_count != b->jwt_secret_count ||
               memcmp(a->jwt_secrets, b->jwt_secrets, sizeof a->jwt_secrets) != 0;
    if (has_name_prefix(flag, "engine.jwt-secret"))
        return memcmp(a->engine_secret, b->engine_secret, sizeof a->engine_secret) != 0;
    return has_name_prefix(flag, "rpc.admin-socket") && a->admin_socket_given != b->admin_socket_given;
}

static bool differs(unsigned index, const struct options *a, const struct options *b)
{
    const struct flag *flag = &flag_table[index];
    if ((flag->traits & FLAG_UNUSED) != 0)
        return false;
    if (derived_value_differs(flag, a, b))
        return true;
    if ((flag->traits & FLAG_RELOADS) != 0)
        return field_differs(flag, a, b);
    /* The flag counts as changed only if both its text and its parsed field differ. Two texts may spell the same value,
     * such as 1s and 1000ms. An unset flag's field may differ merely because its default is the value of another
     * flag. */
    return strcmp(text_of(a, index), text_of(b, index)) != 0 &&
           (flag->offset == FLAG_NO_FIELD || field_differs(flag, a, b));
}

static bool can_change_now(const struct flag *flag, const struct options *in_effect, const struct options *wanted)
{
    if ((flag->traits & FLAG_RELOADS) == 0)
        return false;
    /* A reload never turns RPC authentication off. Nor can it turn authentication on if op-node is managed, because
     * that op-node was started without a token and would be locked out. */
    if (has_name_prefix(flag, "rpc.jwt-secret"))
        return wanted->jwt_secret_count > 0 && (in_effect->jwt_secret_count > 0 || in_effect->node_argv == NULL);
    if (has_name_prefix(flag, "rpc.tls."))
        return wanted->rpc_tls_cert[0] != '\0' || in_effect->rpc_tls_cert[0] == '\0';
    /* Health check thresholds that options_check has not validated may be 0, and must not take effect. options_check
     * skips the execution client's peer count if the new settings disable that check, and skips all thresholds if the
     * new settings make this node a witness. Both of those changes take effect only after a restart, so the checks keep
     * running until then and would use the unvalidated values. */
    if (has_name_prefix(flag, "healthcheck.execution-p2p-") && in_effect->el_p2p_enabled && !wanted->el_p2p_enabled)
        return false;
    return flag->group != GROUP_HEALTH || in_effect->raft_witness == wanted->raft_witness;
}

void changes_decide(const struct options *in_effect, const struct options *wanted, struct options *ret_next,
                    struct changes *ret)
{
    *ret_next = *in_effect;
    ret_next->mistakes = wanted->mistakes;
    memset(ret, 0, sizeof *ret);
    for (unsigned i = 0; i < flag_count; i++) {
        const struct flag *flag = &flag_table[i];
        if (!differs(i, in_effect, wanted))
            continue;
        ret->of_flag[i] = can_change_now(flag, in_effect, wanted) ? CHANGE_NOW : CHANGE_AT_RESTART;
        if (ret->of_flag[i] == CHANGE_NOW)
            memcpy((char *)ret_next + flag->offset, (const char *)wanted + flag->offset, flag->size);
    }
    if (*changes_of(ret, "rpc.jwt-secret") == CHANGE_NOW) {
        ret_next->jwt_secret_count = wanted->jwt_secret_count;
        memcpy(ret_next->jwt_secrets, wanted->jwt_secrets, sizeof ret_next->jwt_secrets);
    }
}
