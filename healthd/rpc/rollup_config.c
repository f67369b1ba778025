#include "healthd/rpc/rollup_config.h"

#include "shared/payload/hex.h"

#include <ctype.h>
#include <endian.h>
#include <stdio.h>
#include <string.h>

/* The smallest number, besides 0, that counts as a fork's activation time. Smaller numbers are durations such as
 * block_time, or belong to forks that are active from genesis. */
#define ACTIVATION_MIN_S 1e9
#define EXACT_DOUBLE_MAX 9007199254740992.0

/* ---- fork times ---- */

static void name_fork(const char *prefix, const char *key, size_t key_len, struct hard_fork *fork)
{
    size_t at = (size_t)snprintf(fork->name, sizeof fork->name, "%s", prefix);
    for (size_t i = 0; i < key_len && at + 1 < sizeof fork->name; i++) {
        if (i > 0 && isupper((unsigned char)key[i]) && at + 2 < sizeof fork->name)
            fork->name[at++] = '_';
        fork->name[at++] = (char)tolower((unsigned char)key[i]);
    }
    fork_sanitize_name(fork);
    fork_resolve_alias(fork);
}

void rollup_config_read_forks(const cJSON *object, const char *name_prefix, const char *key_suffix,
                              struct hard_fork list[ROLLUP_FORKS_MAX])
{
    const size_t suffix_len = strlen(key_suffix);
    for (const cJSON *item = cJSON_IsObject(object) ? object->child : NULL; item != NULL; item = item->next) {
        const size_t len = strlen(item->string);
        struct hard_fork fork = {0};
        if (len <= suffix_len || strcmp(item->string + len - suffix_len, key_suffix) != 0)
            continue;
        if (!cJSON_IsNumber(item) || item->valuedouble < 0 || item->valuedouble > ACTIVATION_MAX_S)
            continue;
        name_fork(name_prefix, item->string, len - suffix_len, &fork);
        fork.time_s = item->valuedouble >= ACTIVATION_MIN_S ? (uint64_t)item->valuedouble : 0;
        forks_add(list, &fork);
    }
}

static void read_schedule(const cJSON *config, struct rollup_rules *r)
{
    const uint64_t genesis_s = rollup_rules_get_number(r, ROLLUP_GENESIS_TIME);
    struct hard_fork found[ROLLUP_FORKS_MAX] = {0};
    rollup_config_read_forks(config, "", "_time", found);
    /* base-consensus schedules the forks after Jovian as "base": {NAME: TIME}. */
    rollup_config_read_forks(cJSON_GetObjectItemCaseSensitive(config, "base"), "base.", "", found);
    FOR_EACH_FORK (fork, found) {
        /* This time ends an exception, so a chain that never had the exception may also omit it. */
        const bool is_default = fork->time_s <= genesis_s && strcmp(fork->name, "pectra_blob_schedule") == 0;
        if (!is_default && strcmp(fork->name, "block") != 0)
            forks_add(r->forks, fork);
    }
}

/* ---- the other fields ---- */

static const cJSON *find_path(const cJSON *object, const char *path)
{
    while (*path != '\0') {
        char key[64];
        const size_t len = strcspn(path, ".");
        snprintf(key, sizeof key, "%.*s", (int)len, path);
        object = cJSON_GetObjectItemCaseSensitive(object, key);
        path += path[len] == '.' ? len + 1 : len;
    }
    return object;
}

static bool parse_number(const cJSON *item, uint8_t *ret)
{
    if (!cJSON_IsNumber(item) || item->valuedouble < 0 || item->valuedouble > EXACT_DOUBLE_MAX)
        return false;
    const uint64_t number = htobe64((uint64_t)item->valuedouble);
    memcpy(ret, &number, sizeof number);
    return true;
}

/* Leading zeros may be missing, because Rust clients write 256-bit values as quantities. */
static bool parse_hex(const char *text, uint8_t *ret, size_t bytes)
{
    char digits[2 * ROLLUP_VALUE_MAX_BYTES];
    if (text == NULL || strncmp(text, "0x", 2) != 0 || strlen(text + 2) > 2 * bytes)
        return false;
    const size_t len = strlen(text + 2);
    memset(digits, '0', sizeof digits);
    memcpy(digits + 2 * bytes - len, text + 2, len);
    return hex_decode(digits, 2 * bytes, ret) == 0;
}

static bool parse_text(const char *text, uint8_t *ret, size_t bytes)
{
    if (text == NULL)
        return false;
    memcpy(ret, text, strnlen(text, bytes));
    return true;
}

static bool parse_value(const cJSON *item, enum rollup_field field, uint8_t *ret)
{
    const enum rollup_type type = rollup_field_info(field)->type;
    if (type == ROLLUP_NUMBER)
        return parse_number(item, ret);
    if (type == ROLLUP_TEXT)
        return parse_text(cJSON_GetStringValue(item), ret, rollup_field_bytes(field));
    return parse_hex(cJSON_GetStringValue(item), ret, rollup_field_bytes(field));
}

static void read_field(const cJSON *config, enum rollup_field field, struct rollup_rules *r)
{
    const struct rollup_field_info *info = rollup_field_info(field);
    const cJSON *item = find_path(config, info->path);
    uint8_t value[ROLLUP_VALUE_MAX_BYTES] = {0};
    if (item == NULL && info->other_path != NULL)
        item = find_path(config, info->other_path);
    const bool is_omitted = item == NULL || cJSON_IsNull(item);
    if (is_omitted ? info->is_zero_if_omitted && rollup_rules_are_known(r) : parse_value(item, field, value))
        rollup_rules_set(r, field, value);
}

void rollup_config_parse(const cJSON *config, struct rollup_rules *ret)
{
    memset(ret, 0, sizeof *ret);
    for (enum rollup_field field = 0; field < ROLLUP_FIELD_COUNT; field++)
        read_field(config, field, ret);
    if (rollup_rules_are_known(ret))
        read_schedule(config, ret);
}
