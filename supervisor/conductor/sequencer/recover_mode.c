#include "supervisor/conductor/sequencer/recover_mode.h"

#include "supervisor/conductor/sequencer/sequencer_internal.h"

static void note_request(struct sequencer *q, uint64_t request_id, bool is_turning_on)
{
    q->recover_mode.state = RECOVER_MODE_MAYBE_ON;
    q->recover_mode.request_id = request_id;
    q->recover_mode.is_turning_on = is_turning_on;
}

bool recover_mode_is_missing(const struct sequencer *q)
{
    return q->facts->needs_recover_mode && q->facts->node.sequencer == SEQUENCER_RUNS &&
           q->recover_mode.state != RECOVER_MODE_ON;
}

void recover_mode_send_start(struct sequencer *q, struct msg_node_cmd cmd, int fd)
{
    const bool starts = cmd.verb == NODE_CMD_TAKEOVER || cmd.verb == NODE_CMD_START_ON_OWN_HEAD;
    cmd.recover_mode = starts && q->facts->needs_recover_mode;
    operation_request(q, ROLE_HEALTHD, MSG_NODE_CMD, &cmd, fd, cmd.deadline_mono_ns);
    if (cmd.recover_mode != 0)
        note_request(q, q->operation.request_id, true);
}

void recover_mode_on_time(struct sequencer *q)
{
    const struct facts *f = q->facts;
    const bool is_obsolete = !f->needs_recover_mode && q->recover_mode.state != RECOVER_MODE_UNTOUCHED;
    const bool is_set_in_place = recover_mode_is_missing(q) && sequencer_leads(q) && facts_is_manual(f);
    if (!is_obsolete && !is_set_in_place)
        return;
    if (q->step != STEP_NONE || f->now_ns < q->recover_mode.not_before_ns || !facts_may_command(f) ||
        !op_node_is_reached(&f->node))
        return;

    struct msg_node_cmd cmd = sequencer_make_command(q, NODE_CMD_SET_RECOVER_MODE, LIMIT_START_MS);
    cmd.recover_mode = f->needs_recover_mode;
    q->recover_mode.not_before_ns = cmd.deadline_mono_ns;
    note_request(q, ++q->request_count, f->needs_recover_mode);
    (void)sequencer_send(q, ROLE_HEALTHD, MSG_NODE_CMD, q->recover_mode.request_id, &cmd, -1);
}

void recover_mode_on_result(struct sequencer *q, uint64_t request_id, const struct msg_node_result *result)
{
    struct recover_mode *m = &q->recover_mode;
    if (m->request_id == 0 || request_id != m->request_id || result->rc != NODE_OK)
        return;
    *m = (struct recover_mode){.state = m->is_turning_on ? RECOVER_MODE_ON : RECOVER_MODE_UNTOUCHED};
}

void recover_mode_on_sequencer_end(struct sequencer *q)
{
    if (q->recover_mode.state == RECOVER_MODE_ON)
        q->recover_mode.state = RECOVER_MODE_MAYBE_ON;
}
