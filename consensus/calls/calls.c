#include "consensus/calls/calls.h"

#include "shared/base/min_max.h"

void calls_init(struct calls *c, const struct calls_io *io, uint64_t last_id)
{
    *c = (struct calls){.io = *io, .last_id = last_id};
}

int calls_on_frame(struct calls *c, uint64_t member, const struct frame_call *f, uint64_t now_ms)
{
    return f->step <= CALL_STEP_CLOSE ? incoming_calls_on_frame(c, member, f, now_ms)
                                      : outgoing_calls_on_frame(c, member, f, now_ms);
}

uint64_t calls_tick(struct calls *c, uint64_t now_ms)
{
    return min_u64(outgoing_calls_tick(c, now_ms), incoming_calls_tick(c, now_ms));
}

void calls_drop_all(struct calls *c)
{
    outgoing_calls_drop_all(c);
    incoming_calls_drop_all(c);
}
