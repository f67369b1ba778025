#include "supervisor/conductor/sequencer/sequencer_states.h"

/* clang-format off */

#define ROW(state, down, up, idle, runs, silence, unclear)                          \
    [SEQUENCER_##state] = {SEQUENCER_##down, SEQUENCER_##up,      SEQUENCER_##idle, \
                           SEQUENCER_##runs, SEQUENCER_##silence, SEQUENCER_##unclear}

static const enum sequencer_state states[SEQUENCER_STATE_COUNT][NEWS_COUNT] = {
    /*  state  | NODE_DOWN NODE_UP  IDLE  RUNS  SILENCE  UNCLEAR */
    ROW(DOWN,    DOWN,     UNKNOWN, DOWN, DOWN, DOWN,    DOWN),
    ROW(IDLE,    DOWN,     UNKNOWN, IDLE, RUNS, UNKNOWN, MAY_RUN),
    ROW(UNKNOWN, DOWN,     UNKNOWN, IDLE, RUNS, UNKNOWN, MAY_RUN),
    ROW(MAY_RUN, DOWN,     UNKNOWN, IDLE, RUNS, MAY_RUN, MAY_RUN),
    ROW(RUNS,    DOWN,     UNKNOWN, IDLE, RUNS, MAY_RUN, MAY_RUN),
};
#undef ROW

#define ROW(event, none, export, start, stop, stop_first, transfer, successor) \
    [EVENT_##event] = {DO_##none, DO_##export, DO_##start, DO_##stop, DO_##stop_first, DO_##transfer, DO_##successor}

static const enum sequencer_action actions[EVENT_COUNT][WORK_COUNT] = {
    /*  event         | NONE        EXPORT  START   STOP    STOP_FIRST  TRANSFER   SUCCESSOR */
    ROW(WANT_START,     EXPORT,     NEVER,  NEVER,  NEVER,  NEVER,      NEVER,     NEVER),
    ROW(WANT_RESTART,   START,      NEVER,  NEVER,  NEVER,  NEVER,      NEVER,     NEVER),
    ROW(WANT_STOP,      STOP,       STOP,   STOP,   NEVER,  NEVER,      NEVER,     NEVER),
    ROW(WANT_HANDOVER,  STOP_FIRST, NEVER,  NEVER,  NEVER,  NEVER,      NEVER,     NEVER),
    ROW(WANT_TRANSFER,  TRANSFER,   NEVER,  NEVER,  NEVER,  NEVER,      NEVER,     NEVER),
    ROW(DONE,           NEVER,      START,  FINISH, FINISH, TRANSFER,   SUCCESSOR, FINISH),
    /* A handover continues although the sequencer did not stop. It is stopped when op-node answers again. */
    ROW(FAILED,         NEVER,      FAIL,   FAIL,   FAIL,   TRANSFER,   FAIL,      NEVER),
    ROW(TIMEOUT,        NEVER,      FAIL,   FAIL,   FAIL,   TRANSFER,   FAIL,      FINISH),
    ROW(NOT_NEEDED,     STAY,       NEVER,  NEVER,  NEVER,  FINISH,     FINISH,    FINISH),
    /* An export can be dropped, because it has changed nothing yet. A command to op-node must end, or be followed by a
     * stop. */
    ROW(FORBIDDEN,      STAY,       DROP,   STAY,   STAY,   STAY,       STAY,      STAY),
    ROW(NEW_TERM,       STAY,       DROP,   DROP,   STAY,   STAY,       STAY,      STAY),
    ROW(CANCEL,         STAY,       DROP,   DROP,   DROP,   DROP,       DROP,      DROP),
    ROW(HEALTHD_DOWN,   STAY,       STAY,   DROP,   DROP,   TRANSFER,   STAY,      STAY),
    ROW(CONSENSUS_DOWN, STAY,       DROP,   STAY,   STAY,   STAY,       FAIL,      STAY),
    ROW(NODE_DOWN,      STAY,       DROP,   DROP,   DROP,   TRANSFER,   STAY,      STAY),
};
#undef ROW
/* clang-format on */

static enum sequencer_work next_work(enum sequencer_work work, enum sequencer_action action)
{
    if (action < DO_EXPORT)
        return work;
    return action < DO_FINISH ? (enum sequencer_work)(WORK_EXPORT + (action - DO_EXPORT)) : WORK_NONE;
}

enum sequencer_state sequencer_learn(enum sequencer_state state, enum sequencer_news news)
{
    return states[state][news];
}

enum sequencer_action sequencer_handle(struct sequencer *s, enum sequencer_event event)
{
    enum sequencer_action action = actions[event][s->work];
    enum sequencer_work next = next_work(s->work, action);
    /* op-node may still start the sequencer, although its answer is no longer awaited. */
    if (s->work == WORK_START && next != WORK_START && event != EVENT_DONE && event != EVENT_FAILED)
        s->state = sequencer_learn(s->state, NEWS_UNCLEAR);
    s->work = next;
    return action;
}

enum sequencer_news sequencer_read(uint32_t active)
{
    return active == NODE_YES ? NEWS_RUNS : active == NODE_NO ? NEWS_IDLE : NEWS_SILENCE;
}

enum node_tristate sequencer_as_told(enum sequencer_state state)
{
    return state == SEQUENCER_RUNS ? NODE_YES : state <= SEQUENCER_IDLE ? NODE_NO : NODE_DONT_KNOW;
}

bool sequencer_is_starting(enum sequencer_work work)
{
    return work == WORK_EXPORT || work == WORK_START;
}
