/* The admin calls of kona-node and base-consensus. One actor both sequences and answers them
 * (service/src/actors/sequencer). */
#include "tests/conductor_simulator/answers.h"
#include "tests/conductor_simulator/opnode_internal.h"

static void start(struct opnode *o, const struct admin_call *call)
{
    struct world *w = o->host->world;
    if (o->active) {
        health_answer(w, call->id, "\"result\":null");
    } else if (!w->like->starts_unchecked) {
        opnode_ask_start(o, call->id, call->block);
    } else if (o->refuse_until_ms > w->now_ms) {
        opnode_note_refused_start(o);
        answer_error(w, call->id, "the engine does not answer");
    } else {
        opnode_activate(o, call->id);
    }
}

/* A sealed block stays, and the answer waits until it is committed. */
static void stop(struct opnode *o, uint64_t id)
{
    if (o->active)
        world_log(o->host->world, o->host, "sequencer stopped at %u", (unsigned)opnode_head(o)->id.number);
    o->active = false;
    opnode_schedule(o);
    opnode_ask_stop(o, id);
}

static void carry_out(struct opnode *o, const struct admin_call *call)
{
    switch (call->what) {
    case CALL_IS_ACTIVE:
    case CALL_IS_ENABLED:
        answer_bool(o->host->world, call->id,
                    call->what == CALL_IS_ENABLED ? !o->host->options.raft_replica : o->active);
        break;
    case CALL_START:
        start(o, call);
        break;
    case CALL_STOP:
        stop(o, call->id);
        break;
    }
}

void opnode_call_actor(struct opnode *o, struct admin_call call)
{
    const struct quirks *like = o->host->world->like;
    opnode_wake(o);
    if (opnode_is_committing(o) && like->admin_in_commit == ADMIN_WAITS) {
        if (o->call_count < OPNODE_CALLS_MAX)
            o->calls[o->call_count++] = call;
        return;
    }
    if (o->state == OPNODE_COMMIT)
        opnode_repeat_commit(o);
    carry_out(o, &call);
}

/* Also those whose callers have given up. */
void opnode_resume_actor(struct opnode *o)
{
    for (unsigned i = 0; i < o->call_count; i++)
        carry_out(o, &o->calls[i]);
    o->call_count = 0;
}
