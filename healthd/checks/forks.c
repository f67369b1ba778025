#include "healthd/checks/forks.h"

#include <stdio.h>
#include <string.h>

/* The range of numbers in the rollup config that count as a fork's activation time. Smaller numbers are durations such
 * as block_time, or belong to forks that are active from genesis. Larger numbers mean "never". */
#define ACTIVATION_MIN_S 1e9
#define ACTIVATION_MAX_S 1e11

/* Before you add a fork, check its payload layout, L1 attributes transaction and Engine API versions against
 * shared/payload and healthd/commands. docs/upgrading.md must have the same list. */
static const char *const KNOWN_FORKS[] = {
    "regolith", "canyon", "delta", "ecotone", "fjord",  "granite", "holocene", "pectra_blob_schedule",
    "isthmus",  "jovian", "karst", "lagoon",  "interop"};

static bool is_known(const char *name)
{
    for (size_t i = 0; i < sizeof KNOWN_FORKS / sizeof *KNOWN_FORKS; i++)
        if (strcmp(name, KNOWN_FORKS[i]) == 0)
            return true;
    return false;
}

static bool is_more_urgent(uint64_t time_s, uint64_t other_s, uint64_t now_s)
{
    const bool is_other_upcoming = other_s > now_s;
    if (is_other_upcoming)
        return time_s > now_s && time_s < other_s;
    return time_s > other_s;
}

/* Searches a JSON object for unknown forks, among the keys that end in key_suffix. Replaces *found with any that is
 * more urgent. The next upcoming fork is the most urgent one or, if none is upcoming, the fork that activated last. */
static void search(const cJSON *object, const char *name_prefix, const char *key_suffix, uint64_t now_s,
                   struct hard_fork *found)
{
    for (const cJSON *item = cJSON_IsObject(object) ? object->child : NULL; item != NULL; item = item->next) {
        const int name_len = (int)strlen(item->string) - (int)strlen(key_suffix);
        if (name_len <= 0 || strcmp(item->string + name_len, key_suffix) != 0)
            continue;
        if (!cJSON_IsNumber(item) || item->valuedouble < ACTIVATION_MIN_S || item->valuedouble > ACTIVATION_MAX_S)
            continue;
        struct hard_fork fork = {.time_s = (uint64_t)item->valuedouble};
        snprintf(fork.name, sizeof fork.name, "%s%.*s", name_prefix, name_len, item->string);
        if (!is_known(fork.name) && is_more_urgent(fork.time_s, found->time_s, now_s))
            *found = fork;
    }
}

struct hard_fork forks_find_unknown(const cJSON *rollup_config, uint64_t now_s)
{
    struct hard_fork found = {0};
    search(rollup_config, "", "_time", now_s, &found);
    /* base-consensus schedules the forks after Jovian as "base": {NAME: TIME}. */
    search(cJSON_GetObjectItemCaseSensitive(rollup_config, "base"), "base.", "", now_s, &found);
    return found;
}
