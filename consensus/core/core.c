#include "consensus/core/core.h"

#include "consensus/entries/identity.h"
#include "shared/base/time_limits.h"
#include "shared/payload/record.h"

#include <endian.h>

bool core_has_blocks(const struct core *core)
{
    return core->has_logged_block || state_head(core->state) != NULL;
}

void core_send_supervisor(struct core *core, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    core->io.send_supervisor(core->io.ctx, type, request_id, body, fd);
}

void core_send_rpcd(struct core *core, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    core->io.send_rpcd(core->io.ctx, type, request_id, body, fd);
}

void core_publish_page(struct core *core)
{
    core->io.publish_page(core->io.ctx);
}

void core_exit(struct core *core, int code)
{
    if (core->is_exiting)
        return;
    core->is_exiting = true;
    core->io.exit(core->io.ctx, code);
}

bool core_has_rpcd(const struct core *core)
{
    return core->io.has_rpcd(core->io.ctx);
}

void core_mark_dirty(struct core *core)
{
    core->is_dirty = true;
}

void core_clear_dirty(struct core *core)
{
    core->is_dirty = false;
}

void core_set_doubt(struct core *core, uint64_t from_ms)
{
    core->doubt_from_ms = from_ms;
}

void core_apply_settings(struct core *core, const struct config_consensus *config)
{
    core->config.replace_voter_after_ms = config->replace_voter_after_ms;
}

void core_note_head_changed(struct core *core, uint64_t now_ms)
{
    if (now_ms > core->head_changed_ms + 2 * LIMIT_REPORT_INTERVAL_MS)
        core->burst_began_ms = now_ms;
    core->head_changed_ms = now_ms;
}

void core_note_head_source(struct core *core, enum head_source source, uint64_t index, uint64_t term)
{
    const struct window_item *payload = state_head_payload(core->state);
    struct payload_record_header header = {0};
    if (state_head(core->state) == NULL)
        return;
    if (payload != NULL)
        memcpy(&header, payload->record, sizeof header);
    struct head_run change = {.source = source, .term = term, .last = *state_head(core->state)};
    change.first_index = change.last_index = index;
    const bool was_stored = source != HEAD_SOURCE_OWN && index <= core->startup_last_index;
    change.first_ms = change.last_ms = was_stored ? core->started_ms : core->head_changed_ms;
    change.first_timestamp = change.last_timestamp = le64toh(header.timestamp);
    change.first_number = change.last.number;
    head_runs_add(&core->head_runs, &change, core->block_time_ms);
}

void core_reset_head_time(struct core *core, uint64_t now_ms)
{
    if (core->started_ms == 0)
        core->started_ms = now_ms;
    core->head_changed_ms = now_ms;
}

void core_note_logged_entry(struct core *core, struct entry *e)
{
    if (proposal_entry_may_change_head(e))
        core->has_logged_block = true;
}

void core_note_recovered_entry(struct core *core, struct entry *e)
{
    struct proposal p;
    core_note_logged_entry(core, e);
    if (!proposal_entry_may_change_head(e) || proposal_decode(entry_payload(e), entry_len(e), &p) != 0)
        return;
    if (p.kind == PROPOSAL_SET_CHAIN_ID && chain_id_is_known(&p.chain))
        core->startup_chain = p.chain;
    if (hash_is_known(p.block.hash))
        core->startup_head = p.block;
}

void core_note_membership(struct core *core, const struct membership *m)
{
    if (!core_has_blocks(core) && identity_find_id(m, core->raft_id) != NULL)
        core->was_member_before_first_block = true;
}

void core_note_status_report(struct core *core, const struct msg_status_report *report)
{
    core->block_time_ms = report->block_ms;
    core->is_paused = report->paused != 0;
    core->is_stopped = report->reason == READY_STOPPED;
}
