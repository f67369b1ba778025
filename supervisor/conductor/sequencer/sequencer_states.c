#include "supervisor/conductor/sequencer/sequencer_states.h"

/* The action for each event (row) in each step (column). */
/* clang-format off */
#define ROW(event, none, export, start, stop, last_block, stop_first, transfer, successor)                          \
    [EVENT_##event] = {DO_##none, DO_##export, DO_##start, DO_##stop, DO_##last_block, DO_##stop_first, DO_##transfer, \
                       DO_##successor}

static const enum sequencer_action actions[EVENT_COUNT][STEP_COUNT] = {
    /*  event         | NONE        EXPORT  START   STOP    LAST_BLOCK  STOP_FIRST  TRANSFER   SUCCESSOR */
    ROW(WANT_START,     EXPORT,     NEVER,  NEVER,  NEVER,  NEVER,      NEVER,      NEVER,     NEVER),
    ROW(WANT_RESTART,   START,      NEVER,  NEVER,  NEVER,  NEVER,      NEVER,      NEVER,     NEVER),
    ROW(WANT_STOP,      STOP,       STOP,   STOP,   NEVER,  NEVER,      NEVER,      NEVER,     NEVER),
    ROW(WANT_PLANNED,   LAST_BLOCK, NEVER,  NEVER,  NEVER,  NEVER,      NEVER,      NEVER,     NEVER),
    ROW(WANT_TRANSFER,  STOP_FIRST, NEVER,  NEVER,  NEVER,  NEVER,      NEVER,      NEVER,     NEVER),
    ROW(DONE,           NEVER,      START,  FINISH, FINISH, STOP_FIRST, TRANSFER,   SUCCESSOR, FINISH),
    /* A leadership transfer continues even if the block that it waited for was not committed, or the sequencer did not
     * stop. The sequencer is then stopped later, when op-node answers again. */
    ROW(FAILED,         NEVER,      FAIL,   FAIL,   FAIL,   STOP_FIRST, TRANSFER,   FAIL,      NEVER),
    ROW(TIMEOUT,        NEVER,      FAIL,   FAIL,   FAIL,   STOP_FIRST, TRANSFER,   FAIL,      FINISH),
    ROW(NOT_NEEDED,     STAY,       NEVER,  NEVER,  NEVER,  FINISH,     FINISH,     FINISH,    FINISH),
    /* A sequencer start that is still waiting for its export can be dropped, because it has changed nothing yet. Once
     * the start command has been sent to op-node, it must run to its end, or be followed by a stop. */
    ROW(FORBIDDEN,      STAY,       DROP,   STAY,   STAY,   STOP_FIRST, STAY,       STAY,      STAY),
    ROW(NEW_TERM,       STAY,       DROP,   DROP,   STAY,   STAY,       STAY,       STAY,      STAY),
    ROW(CANCEL,         STAY,       DROP,   DROP,   DROP,   DROP,       DROP,       DROP,      DROP),
    ROW(HEALTHD_DOWN,   STAY,       STAY,   DROP,   DROP,   STAY,       TRANSFER,   STAY,      STAY),
    ROW(CONSENSUS_DOWN, STAY,       DROP,   STAY,   STAY,   STOP_FIRST, STAY,       FAIL,      STAY),
    ROW(NODE_DOWN,      STAY,       DROP,   DROP,   DROP,   STOP_FIRST, TRANSFER,   STAY,      STAY),
};
#undef ROW
/* clang-format on */

static enum sequencer_step step_after(enum sequencer_step step, enum sequencer_action action)
{
    if (action >= DO_FINISH)
        return STEP_NONE;
    if (action >= DO_EXPORT)
        return (enum sequencer_step)(STEP_EXPORT + (action - DO_EXPORT));
    return step;
}

struct sequencer_transition sequencer_find_transition(enum sequencer_step step, enum sequencer_event event)
{
    const enum sequencer_action action = actions[event][step];
    const enum sequencer_step next = step_after(step, action);
    const bool ends_start = step == STEP_START && next != STEP_START;
    const bool is_answer = event == EVENT_DONE || event == EVENT_FAILED;

    return (struct sequencer_transition){.action = action, .next = next, .is_result_unknown = ends_start && !is_answer};
}
