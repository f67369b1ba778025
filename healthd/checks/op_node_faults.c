#include "healthd/checks/op_node_faults.h"

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"
#include "shared/clients/client_kinds.h"

/* If op-node is slow to answer optimism_syncStatus, the call's timeout is this multiple of the last response time,
 * because the call may queue behind those of other callers. */
#define SLOW_FACTOR 4
#define SLOW_TIMEOUT_MS 5000

void client_watch_note_possible_restart(struct client_watch *w)
{
    w->has_had_head = false;
}

void client_watch_fill_status(const struct client_report *r, const struct block_id *el_head, uint64_t el_timestamp,
                              struct node_status *s)
{
    /* If the execution client has only the genesis block, op-node cannot be on any other block. */
    const bool is_genesis = el_head->number == 0;
    const bool waits_at_genesis = is_genesis && r->needs_from != 0;
    if (!node_status_is_blank(s) || !hash_is_known(el_head->hash))
        return;
    if (!client_has(r->kind, QUIRK_OMITS_HEAD) && !waits_at_genesis)
        return;
    s->unsafe_head = *el_head;
    s->unsafe_timestamp = el_timestamp;
    if (is_genesis) {
        s->safe_head = *el_head;
        s->safe_timestamp = el_timestamp;
    }
}

/* Returns true if the status, which must have a head, shows that the reported fault is over. */
static bool disproves_fault(const struct node_status *s, const struct client_report *r)
{
    if (r->fault == CLIENT_FAULT_WEDGED || r->fault == CLIENT_FAULT_GAP)
        return false;
    if (r->fault == CLIENT_FAULT_STUCK)
        return !block_id_equal(&s->unsafe_head, &r->block);
    if (r->fault == CLIENT_FAULT_NO_HEAD && node_status_lacks_safe_head(s))
        return false;
    return s->unsafe_head.number >= r->block.number;
}

void client_watch_note_status(struct client_watch *w, const struct node_status *s, uint64_t now_ns,
                              struct client_report *r)
{
    const bool has_head = !node_status_is_blank(s);
    if (has_head && w->blank_ns != 0)
        r->needs_from = 0;
    /* An unmanaged op-node can restart between two health checks. A reset would have kept its finalized head. */
    if (has_head)
        w->has_had_head = true;
    else if (r->kind == CLIENT_OP_NODE && !hash_is_known(s->finalized_head.hash))
        client_watch_note_possible_restart(w);
    if (w->has_had_head)
        w->blank_ns = 0;
    else if (w->blank_ns == 0)
        w->blank_ns = now_ns;
    if (has_head && disproves_fault(s, r))
        r->fault = CLIENT_FAULT_NONE;
}

/* Sets or clears CLIENT_FAULT_GAP. `has_unfillable_gap` means that the execution client lacks blocks that no replay can
 * supply. This gap becomes a fault once the execution client's head has not moved for LIMIT_NO_BLOCK_MS. */
static void watch_gap(struct client_watch *w, uint64_t el_number, bool has_unfillable_gap, uint64_t now_ns,
                      struct client_report *r)
{
    if (!has_unfillable_gap)
        w->el_lacks_ns = 0;
    else if (el_number != w->el_number || w->el_lacks_ns == 0)
        w->el_lacks_ns = now_ns;
    w->el_number = el_number;
    const bool has_lasted = has_unfillable_gap && now_ns >= w->el_lacks_ns + LIMIT_NO_BLOCK_MS * MS_NS;
    if (has_lasted && r->fault == CLIENT_FAULT_NONE) {
        r->fault = CLIENT_FAULT_GAP;
        r->block = (struct block_id){.number = el_number};
    } else if (!has_lasted && r->fault == CLIENT_FAULT_GAP) {
        r->fault = CLIENT_FAULT_NONE;
        r->block = (struct block_id){0};
    }
}

void client_watch_note_el(struct client_watch *w, uint64_t el_number, bool el_lacks, uint64_t now_ns,
                          struct client_report *r)
{
    bool awaits_block =
        w->blank_ns != 0 && now_ns >= w->blank_ns + CLIENT_BLANK_MS * MS_NS && !client_has(r->kind, QUIRK_OMITS_HEAD);
    bool can_be_filled = client_has(r->kind, QUIRK_ACCEPTS_ANY_BLOCK) || r->has_engine != 0;
    const bool is_el_head_known = el_number != UINT64_MAX;
    const bool would_replay_help = awaits_block || (el_lacks && can_be_filled);
    r->needs_from = is_el_head_known && would_replay_help ? el_number + 1 : 0;
    watch_gap(w, el_number, el_lacks && !can_be_filled && is_el_head_known, now_ns, r);
    if (awaits_block && now_ns >= w->blank_ns + CLIENT_NO_HEAD_MS * MS_NS && r->fault == CLIENT_FAULT_NONE) {
        r->fault = CLIENT_FAULT_NO_HEAD;
        r->block = (struct block_id){0};
    }
}

void client_watch_note_result(const struct msg_node_result *result, struct client_report *r)
{
    static const enum client_fault faults[NODE_RC_COUNT] = {[NODE_NO_HEAD] = CLIENT_FAULT_NO_HEAD,
                                                            [NODE_TOO_LARGE] = CLIENT_FAULT_TOO_LARGE,
                                                            [NODE_BLOCK_UNSEEN] = CLIENT_FAULT_BLOCK_UNSEEN,
                                                            [NODE_STUCK] = CLIENT_FAULT_STUCK};
    bool has_replayed = result->rc == NODE_OK && (result->verb == NODE_CMD_FOLLOW || result->verb == NODE_CMD_TAKEOVER);
    if (r->fault == CLIENT_FAULT_WEDGED || r->fault == CLIENT_FAULT_GAP)
        return;
    if (faults[result->rc] == CLIENT_FAULT_NONE && !has_replayed)
        return;
    /* Replayed blocks queue behind the reset, and a restart would only begin it again. */
    if (result->rc == NODE_STUCK && r->is_in_first_reset != 0)
        return;
    r->fault = faults[result->rc];
    r->block = result->large;
    r->block_bytes = result->large_bytes;
}

void client_watch_note_answer(struct client_watch *w, uint64_t now_ns, struct client_report *r)
{
    w->contact_ns = now_ns;
    r->silent_ms = 0;
}

/* Adds the duration of an unanswered health check, and of the idle time before it, to the time for which op-node has
 * been silent. Each duration is capped at its normal maximum. Without the caps, a machine that was suspended for a
 * minute would count that minute as silence, and report that op-node hangs. */
void client_watch_note_silence(struct client_watch *w, const struct unanswered_check *check, uint64_t now_ns,
                               struct client_report *r)
{
    const uint64_t pause_ms = w->contact_ns != 0 ? saturating_sub(check->begun_ns, w->contact_ns) / MS_NS : 0;
    const uint64_t wait_ms = (now_ns - max_u64(check->begun_ns, w->contact_ns)) / MS_NS;
    if (check->is_evidence)
        r->silent_ms += min_u64(pause_ms, LIMIT_RECHECK_MAX_MS) + min_u64(wait_ms, check->timeout_ms);
    w->contact_ns = now_ns;
}

bool client_watch_is_slow(const struct client_watch *w, const struct client_report *r)
{
    const uint64_t took_ms = client_has(r->kind, QUIRK_QUICK_STATUS) ? w->status_extra_ms : w->status_ms;
    return client_has(r->kind, QUIRK_SLOW_STATUS) || took_ms > CLIENT_SLOW_STATUS_MS;
}

uint64_t client_watch_timeout_ms(const struct client_watch *w, const struct client_report *r, uint64_t usual_ms)
{
    if (!client_watch_is_slow(w, r))
        return usual_ms;
    const uint64_t extended_ms = min_u64(SLOW_FACTOR * w->status_ms, SLOW_TIMEOUT_MS);
    return max_u64(usual_ms, extended_ms);
}
