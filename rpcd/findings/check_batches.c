/* Checks whether op-batcher can work, and whether blocks reach L1 within the sequencing window. */
#include "rpcd/findings/check_batches.h"

#include "rpcd/findings/expected_symptoms.h"
#include "rpcd/status_reader/phrase.h"
#include "shared/base/min_max.h"

#include <inttypes.h>

#define METHOD_NOT_FOUND (-32601)

bool batches_wait_in_halt(const struct conductor_status *s)
{
    return s->halt.kind != HALT_NONE && s->window.unsafe_blocks > 0 && !s->window.has_expired &&
           conductor_status_find_sequencer(s) == NULL && !s->halt.is_superseded && !s->outside_head.block.is_known;
}

void batches_describe_unposted(const struct conductor_status *s, char *buf, size_t size)
{
    const struct status_window *w = &s->window;
    if (w->unsafe_blocks == 1)
        phrase_add(buf, size, "1 block (%" PRIu64 ") is not on L1 yet, and op-node replaces it with an empty one",
                   w->safe_number + 1);
    else
        phrase_add(buf, size,
                   "%" PRIu64 " blocks (%" PRIu64 " to %" PRIu64 ") are not on L1 yet, and op-node replaces them with "
                   "empty ones",
                   w->unsafe_blocks, w->safe_number + 1, w->safe_number + w->unsafe_blocks);
    if (w->left_s == 0) {
        phrase_add(buf, size, " at any moment");
        return;
    }
    phrase_add(buf, size, " in about ");
    phrase_add_duration(buf, size, w->left_s);
}

void batches_describe_posting(const struct conductor_status *s, char *buf, size_t size)
{
    const struct status_batcher *b = &s->batcher;
    if (s->halt.withholds && b->is_managed)
        phrase_add(buf, size,
                   "the halt withholds them, so the cluster stops op-batcher. L1 may still include a batch that it has "
                   "already sent. To post them: conductorctl halt --post");
    else if (s->halt.withholds)
        phrase_add(buf, size,
                   "op-batcher cannot load them, because the halt withholds them. It may still post those that it has "
                   "already loaded: "
                   "stop it if none may reach L1. To let it load them: conductorctl halt --post");
    else if (b->state == POSTING_STOPPED || posting_has_fault(b->state))
        phrase_add(buf, size, "op-batcher does not post them now: see conductorctl batcher");
    else if (b->is_managed)
        phrase_add(buf, size,
                   "op-batcher still posts them. To wait until they are safe: conductorctl batcher flush. To keep them "
                   "from L1: conductorctl halt --withhold");
    else if (!s->has_leader)
        phrase_add(buf, size, "op-batcher cannot load them without a leader, so restore the quorum before then");
    else
        phrase_add(buf, size,
                   "op-batcher can still load them, so keep it running until they are safe. To keep them from L1: "
                   "conductorctl halt --withhold");
}

const char *batches_advise_on_batcher(const struct conductor_status *s)
{
    if (s->batcher.state == POSTING_STOPPED || posting_has_fault(s->batcher.state))
        return "follow the finding about op-batcher, which conductorctl batcher shows too";
    if (s->batcher.state != POSTING_RUNNING)
        return "check that op-batcher is running and funded, and finds the active sequencer";
    return "op-batcher runs and loads blocks, so check in its log that L1 includes its transactions";
}

static void report_closing(struct doctor_report *r, const struct conductor_status *s, enum doctor_severity severity)
{
    char text[DOCTOR_TEXT_SIZE] = "", fix[DOCTOR_FIX_SIZE] = "";
    phrase_add(text, sizeof text, "the sequencing window is closing, with %" PRIu64 " of %" PRIu64 " L1 blocks used: ",
               min_u64(s->window.used, s->window.size), s->window.size);
    batches_describe_unposted(s, text, sizeof text);
    if (batches_wait_in_halt(s) && s->halt.withholds)
        batches_describe_posting(s, fix, sizeof fix);
    else
        phrase_add(fix, sizeof fix,
                   "%s. Set its --max-channel-duration below two thirds of the window, or it may be waiting on "
                   "purpose. Then check the op-nodes' L1 and beacon endpoints",
                   batches_advise_on_batcher(s));
    doctor_add(r, severity, FINDING_SEQUENCING_WINDOW_CLOSING, fix, "%s", text);
}

/* No block is at risk, but the next one will have an old L1 origin. */
static void advise_on_next_block(struct doctor_report *r, const struct status_window *w)
{
    char left[32] = "";
    phrase_add_duration(left, sizeof left, w->left_s);
    doctor_advise(r, FINDING_SEQUENCING_WINDOW_CLOSING,
                  "let the chain continue before then, with op-batcher running. Later, blocks have no user "
                  "transactions until op-batcher has caught up",
                  "all blocks are on L1, but the sequencing window of the next one ends in about %s", left);
}

static void check_window(struct doctor_report *r, const struct conductor_status *s)
{
    const struct status_window *w = &s->window;
    if (w->has_expired)
        doctor_add(
            r, DOCTOR_ERROR, FINDING_SEQUENCING_WINDOW_EXPIRED,
            "repair op-batcher, and run it with --batch-type=0 until this finding ends. The cluster turns op-node's "
            "recover mode on and off by itself. An op-node without admin_setRecoverMode is not started, so upgrade it",
            "the sequencing window has expired. No batch has reached L1 within %" PRIu64
            " L1 blocks, so the op-nodes derive empty blocks, and new blocks can have no user transactions",
            w->size);
    else if (w->size == 0 || 3 * w->used < 2 * w->size)
        return;
    else if (w->unsafe_blocks > 0)
        report_closing(r, s, 6 * w->used >= 5 * w->size ? DOCTOR_ERROR : DOCTOR_WARNING);
    else
        advise_on_next_block(r, w);
}

static void check_miner_api(struct doctor_report *r, const struct conductor_status *s, const struct member_status *m)
{
    if (!m->is_current || m->miner_error == 0)
        return;
    if (s->batcher.is_managed)
        doctor_add_about(
            r, m->id, DOCTOR_WARNING, FINDING_MINER_API_FAILING, "make its --execution.rpc serve the miner API",
            "the execution client of %s has answered miner_setMaxDASize with the error %d%s. The managed "
            "op-batcher keeps running, but cannot throttle that member's blocks, so its backlog can grow while "
            "that member leads",
            m->id, m->miner_error, m->miner_error == METHOD_NOT_FOUND ? " (method not found)" : "");
    else
        doctor_add_about(
            r, m->id, DOCTOR_WARNING, FINDING_MINER_API_FAILING,
            "make its --execution.rpc serve the miner API and remove --rpc.enable-proxy=false, or take this member out "
            "of op-batcher's URLs. Then "
            "start op-batcher again",
            "the conductor or execution client of %s has answered op-batcher's miner_setMaxDASize with the error %d%s. "
            "op-batcher exits on that, so no block becomes safe",
            m->id, m->miner_error, m->miner_error == METHOD_NOT_FOUND ? " (method not found)" : "");
}

void doctor_check_batches(struct doctor_report *r, const struct conductor_status *s)
{
    check_window(r, s);
    FOR_EACH_MEMBER (m, s)
        check_miner_api(r, s, m);
}
