/* Records when this conductor turns op-node's recover mode on and off, and continues from an earlier run's record
 * (sequencer/recover_mode.h). */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/log.h"

void conductor_inherit_recover_mode(struct conductor *c)
{
    if (c->facts.opts->node_has_recover_flag)
        return;
    c->facts.needs_recover_mode = true;
    c->sequencer.recover_mode.state = RECOVER_MODE_MAYBE_ON;
    c->events.last_state[RECORDED_RECOVER_MODE] = true;
}

void record_recover_mode(struct conductor *c)
{
    const bool is_on = c->sequencer.recover_mode.state != RECOVER_MODE_UNTOUCHED;
    if (is_on == (c->events.last_state[RECORDED_RECOVER_MODE] != 0))
        return;
    c->events.last_state[RECORDED_RECOVER_MODE] = is_on;

    if (is_on)
        LOG_WARN("The sequencing window has expired, so op-node sequences in recover mode. Blocks have no user "
                 "transactions until op-batcher has posted again");
    else
        LOG_INFO("Batches reach L1 in time again, so op-node's recover mode is off");
    struct event_record r = event_record_make(RECORDED_RECOVER_MODE, "", "");
    r.code = is_on;
    r.head = c->facts.cluster.last.head;
    events_put(c, &r);
}
