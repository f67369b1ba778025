/* Handles the response to admin_setRecoverMode (see supervisor/conductor/sequencer/recover_mode.h). */
#include "healthd/commands/op_node_commands_internal.h"

#include <stdio.h>

void command_on_recover_mode(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    const bool is_off_anyway = c->job.cmd.recover_mode == 0 && rpc_read_error(a) == CLIENT_ERROR_NO_METHOD;
    if (a->rc != NODE_OK && !is_off_anyway) {
        char text[TEXT_SIZE];
        snprintf(text, sizeof text, "admin_setRecoverMode failed%s: %.*s",
                 c->job.cmd.recover_mode != 0 ? ", and the sequencing window has expired" : "", TEXT_SIZE - 72,
                 a->text);
        command_finish(c, a->rc, NODE_DONT_KNOW, text, now_ns);
    } else if (c->job.cmd.verb == NODE_CMD_SET_RECOVER_MODE) {
        command_finish(c, NODE_OK, NODE_DONT_KNOW, "", now_ns);
    } else {
        c->has_set_recover_mode = true;
        command_call_now(c, STAGE_START, now_ns);
    }
}
