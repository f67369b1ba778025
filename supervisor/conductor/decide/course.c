#include "supervisor/conductor/decide/course.h"

struct course course_choose(const struct course_input *in)
{
    enum course_way astray = in->leads && !in->sequences ? WAY_OWN_HEAD : WAY_WAIT;
    bool holds = !in->leads || in->now_ns < in->went_back_ns + COURSE_HOLD_NS;
    switch (in->placement) {
    case PLACED_TOO_DEEP:
        astray = WAY_WAIT;
        /* fall through */
    case PLACED_IN_DOUBT:
        if (in->now_ns >= in->went_back_ns + COURSE_NOTICE_NS)
            break;
        /* If the blocks are dead, the sequencer leaves them again, and then its block is news. That takes time, so a
         * voter that is ready goes first. A running sequencer would drop each block before its status shows it. So it
         * is stopped first, as for a start on its own head. */
        if (!holds && in->is_outdated)
            astray = in->sequences ? WAY_OWN_HEAD : WAY_JOIN;
        return (struct course){.way = astray, .reason = holds ? READY_COMPARING : READY_OTHER_BRANCH};
    case PLACED_LEFT:
        return (struct course){.way = WAY_WAIT};
    case PLACED_DOOMED: /* a leader goes on, because its sequencer notices the reorg when it begins a block */
        return (struct course){
            .way = in->leads ? WAY_JOIN : WAY_WAIT,
            .reason = in->leads && in->now_ns >= in->placed_ns + COURSE_NOTICE_NS ? READY_OTHER_BRANCH : READY_OK,
            .must_reset = true};
    case PLACED_DEAD: /* after a refused commit, a sequencer does not look at L1 again until it is started anew */
        return (struct course){.way = in->leads && in->has_new_l1_head ? WAY_OWN_HEAD : astray,
                               .reason = READY_OTHER_BRANCH,
                               .must_reset = true};
    case PLACED_ELSEWHERE:
        return (struct course){.way = in->leads ? WAY_JOIN : WAY_WAIT, .reason = READY_OTHER_BRANCH};
    case PLACED_ON_CHAIN:
        break;
    }
    return (struct course){.way = WAY_JOIN};
}
