#include "rpcd/status/outlook_json.h"

#include "rpcd/status/fork_outlook.h"
#include "rpcd/status/heads.h"
#include "rpcd/status_reader/status_names.h"
#include "shared/base/min_max.h"
#include "shared/config/time_rules.h"
#include "shared/payload/hex.h"
#include "shared/shm/sequencing_window.h"

#include <inttypes.h>
#include <stdio.h>

/* Writes a time, or null for FORK_NEVER. */
static void put_time(struct text *o, const char *key, uint64_t time_s)
{
    if (time_s == FORK_NEVER)
        text_put(o, ",\"%s\":null", key);
    else
        text_put(o, ",\"%s\":%" PRIu64, key, time_s);
}

static void put_time_left(struct text *o, uint64_t deadline_s, uint64_t now_s)
{
    put_time(o, "left_s", deadline_s == FORK_NEVER ? FORK_NEVER : saturating_sub(deadline_s, now_s));
}

static void put_field_value(struct text *o, const struct rollup_rules *rules, enum rollup_field field)
{
    const uint8_t *value = rollup_rules_get(rules, field);
    const size_t bytes = rollup_field_bytes(field);
    const enum rollup_type type = rollup_field_info(field)->type;
    char text[2 * ROLLUP_VALUE_MAX_BYTES + 3] = "0x";
    if (type == ROLLUP_NUMBER)
        snprintf(text, sizeof text, "%" PRIu64, rollup_rules_get_number(rules, field));
    else if (type == ROLLUP_TEXT)
        snprintf(text, sizeof text, "%.*s", (int)bytes, (const char *)value);
    else
        hex_encode(value, bytes, text + 2);
    text_add_json(o, text);
}

static void put_values(struct text *o, const struct page_consensus *p, const struct rollup_difference *d)
{
    const char *comma = "";
    text_put(o, ",\"members\":[");
    FOR_EACH_PAGE_SERVER (s, p) {
        const struct rollup_rules *rules = fork_outlook_rules(p, s);
        if (rules == NULL || (d->fork == NULL && rollup_rules_get(rules, d->field) == NULL))
            continue;
        text_put(o, "%s{\"id\":", comma);
        text_add_json(o, s->id);
        text_put(o, ",\"value\":");
        if (d->fork == NULL)
            put_field_value(o, rules, d->field);
        else if (forks_find_time(rules->forks, d->fork) == FORK_NEVER)
            text_put(o, "\"\"");
        else
            text_put(o, "\"%" PRIu64 "\"", forks_find_time(rules->forks, d->fork));
        text_put(o, "}");
        comma = ",";
    }
    text_put(o, "]");
}

static void put_differences(struct text *o, const struct page_consensus *p, uint64_t now_s)
{
    struct rollup_differences list;
    fork_outlook_find_differences(p, now_s, &list);
    text_put(o, ",\"rollup_differences\":[");
    for (const struct rollup_difference *d = list.of; d < list.of + list.count; d++) {
        text_put(o, "%s{\"name\":", d > list.of ? "," : "");
        text_add_json(o, d->fork != NULL ? d->fork : rollup_field_info(d->field)->path);
        text_put(o, ",\"fork\":%s", d->fork != NULL ? "true" : "false");
        put_time_left(o, d->deadline_s, now_s);
        put_values(o, p, d);
        text_put(o, "}");
    }
    text_put(o, "]");
}

static void put_next_fork(struct text *o, const struct page_consensus *p, uint64_t now_s)
{
    const struct hard_fork *next = fork_outlook_next(p, now_s);
    if (next == NULL) {
        text_put(o, ",\"next_fork\":null");
        return;
    }
    text_put(o, ",\"next_fork\":{\"name\":");
    text_add_json(o, next->name);
    put_time(o, "time_s", next->time_s);
    put_time_left(o, next->time_s, now_s);
    for (enum fork_readiness state = FORK_READY; state < FORK_READINESS_COUNT; state++) {
        const char *comma = "";
        text_put(o, ",\"%s\":[", status_name_of(NAMES_OF_FORK_READINESS, state));
        FOR_EACH_PAGE_SERVER (s, p) {
            if (fork_outlook_readiness(p, s, next) != state)
                continue;
            text_put(o, "%s", comma);
            text_add_json(o, s->id);
            comma = ",";
        }
        text_put(o, "]");
    }
    text_put(o, "}");
}

static void put_window(struct text *o, const struct page_consensus *p)
{
    const struct sequencing_window w = sequencing_window_find(p);
    if (w.size == 0)
        text_put(o, ",\"sequencing_window\":null");
    else
        text_put(o,
                 ",\"sequencing_window\":{\"size\":%" PRIu64 ",\"used\":%" PRIu64 ",\"left_s\":%" PRIu64
                 ",\"expired\":%s,\"safe_number\":%" PRIu64 ",\"unsafe_blocks\":%" PRIu64 "}",
                 w.size, w.used, w.left_s, w.has_expired ? "true" : "false", w.safe_number, w.unsafe_blocks);
}

void outlook_put_cluster(struct text *o, const struct page_consensus *p, uint64_t now_s)
{
    put_differences(o, p, now_s);
    put_next_fork(o, p, now_s);
    put_window(o, p);
}

static void put_execution_forks(struct text *o, const struct execution_forks *e, uint64_t now_s)
{
    text_put(o, ",\"execution_forks_checked\":%s",
             e->differs != 0 || e->agree_before_s == FORK_NEVER ? "true" : "false");
    if (e->differs == 0) {
        text_put(o, ",\"execution_fork_difference\":null");
        return;
    }
    text_put(o, ",\"execution_fork_difference\":{\"name\":");
    text_add_json(o, e->fork.name);
    put_time(o, "node_time_s", e->fork.time_s);
    put_time(o, "client_time_s", e->client_time_s);
    put_time_left(o, execution_forks_deadline_s(e), now_s);
    text_put(o, "}");
}

static void put_disk(struct text *o, const struct outlook_report *r)
{
    if (r->disk.capacity_bytes == 0) {
        text_put(o, ",\"disk_space\":null");
        return;
    }
    text_put(o, ",\"disk_space\":{\"free_bytes\":%" PRIu64 ",\"capacity_bytes\":%" PRIu64, r->disk.free_bytes,
             r->disk.capacity_bytes);
    put_time(o, "left_s", outlook_disk_left_s(r));
    text_put(o, "}");
}

void outlook_put_member(struct text *o, const struct outlook_report *r, uint64_t now_s)
{
    text_put(o, ",\"rollup_config_checked\":%s", rollup_rules_are_known(&r->clients.rules) ? "true" : "false");
    put_execution_forks(o, &r->clients.execution, now_s);
    put_disk(o, r);
    text_put(o, ",\"miner_error\":%" PRId64, r->miner_error);
}

void outlook_put_times(struct text *o, struct time_settings times, const struct page_consensus *p)
{
    struct time_misfit m;
    const char *comma = "";
    text_put(o, ",\"time_misfits\":[");
    for (unsigned rule = 0; rule < TIME_RULE_COUNT; rule++) {
        if (!time_rules_find_misfit(&times, rule, &m))
            continue;
        text_put(o, "%s{\"flag\":\"%s\",\"harmful\":%s,\"text\":", comma, m.flag, m.is_harmful ? "true" : "false");
        text_add_json(o, m.text);
        text_put(o, ",\"fix\":");
        text_add_json(o, m.fix);
        text_put(o, "}");
        comma = ",";
    }
    /* The safe head waits for whichever member runs op-batcher. */
    FOR_EACH_PAGE_SERVER (s, p)
        times.channel_blocks =
            max_u64(times.channel_blocks, min_u64(s->report.batcher.process.channel_duration, UINT32_MAX));
    if (times.l1_block_ms == 0)
        times.l1_block_ms = L1_SLOT_S * 1000;
    text_put(o, "],\"safe_interval_s\":%" PRIu64, time_rules_safe_lag_ms(&times) / 1000);
}
