#include "consensus/calls/calls.h"

int calls_take_frame(struct calls *c, uint64_t member, const struct frame_call *f, uint64_t now_ms)
{
    return f->step <= CALL_STEP_CLOSE ? served_take_frame(c, member, f, now_ms)
                                      : asked_take_frame(c, member, f, now_ms);
}

uint64_t calls_tick(struct calls *c, uint64_t now_ms)
{
    return limit_shorter(asked_tick(c, now_ms), served_tick(c, now_ms));
}

void calls_drop_all(struct calls *c)
{
    asked_drop_all(c);
    served_drop_all(c);
}
