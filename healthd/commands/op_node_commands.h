/* Runs the supervisor's commands on op-node, one at a time. The supervisor chooses the command and its deadline.
 *
 *   START              Starts the sequencer on the given head.
 *   TAKEOVER           Replays the payloads that op-node lacks, waits until op-node is at the consensus head, and then
 *                      starts the sequencer on exactly that block.
 *   ACCEPT_RUNNING     Replays like TAKEOVER, but for a sequencer that is already running, so it starts nothing.
 *   FOLLOW             Replays to an op-node that does not sequence. Any later command supersedes it.
 *   RESET              Resets op-node's derivation pipeline, so that op-node abandons orphaned blocks.
 *   START_ON_OWN_HEAD  Stops the sequencer and starts it on op-node's own head, where its commits will be rejected.
 *                      This is safe only if a stop makes the client drop a rejected block (QUIRK_DROPS_REFUSED). A
 *                      client of unknown kind qualifies if it answers a stop with "not running", which only clients
 *                      with that quirk do.
 *   SET_RECOVER_MODE   Turns op-node's recover mode on or off. The commands that start the sequencer can turn it on
 *                      too, immediately before each admin_startSequencer.
 *   STOP               Stops the sequencer, and cancels all other commands. If a start is in flight, STOP first waits
 *                      briefly for its response, so that the start cannot overtake the stop.
 *
 * A replay is a loop: read op-node's status, choose a step (replay_step.h), and post the missing payloads. A successful
 * post means only that op-node has queued the payload, so the loop polls until op-node's head arrives, and posts again
 * if the head stops moving.
 *
 * The supervisor's view can be out of date when a command runs. If op-node has rewound since the supervisor chose a
 * replay, L1 may have reorged, and posting would put op-node back on orphaned blocks. The replay then ends with
 * NODE_REWOUND. Likewise, RESET proceeds only if op-node's L1 origin is still the one in the command, and
 * START_ON_OWN_HEAD starts the sequencer only if op-node's head is unchanged. */
#ifndef OC_HEALTHD_COMMANDS_OP_NODE_COMMANDS_H
#define OC_HEALTHD_COMMANDS_OP_NODE_COMMANDS_H

#include "healthd/rpc/node_status.h"
#include "shared/outbound/outbound.h"

#include "shared/config/worker_config.h"
#include "shared/proto/messages_supervisor_healthd.h"

#include <stdbool.h>
#include <stdint.h>

/* The most commands that may be queued. Further commands are refused. */
#define COMMANDS_QUEUE_MAX 8

struct commands;

struct commands_events {
    void *ctx;
    /* Called exactly once for each command, when it finishes, is cancelled or is refused. */
    void (*result)(void *ctx, uint64_t request_id, const struct msg_node_result *result);
    /* Called when a command has read op-node's status. */
    void (*status)(void *ctx, const struct node_status *status);
};

/* Creates an empty command queue. `h` and `config` must outlive it. Returns NULL if out of memory. */
struct commands *commands_new(struct outbound *h, const struct config_healthd *config,
                              const struct commands_events *events);
void commands_free(struct commands *c); /* Drops the pending commands without reporting results. Accepts NULL. */

/* Queues a command. `fd` holds its payloads (payloads.h) or is -1, and the caller still owns it. If the command is
 * refused, the `result` callback runs before this function returns. */
void commands_submit(struct commands *c, uint64_t request_id, const struct msg_node_cmd *cmd, int fd, uint64_t now_ns);

/* Records op-node's unsafe head from the latest health report. */
void commands_note_head(struct commands *c, const struct block_id *head);
/* Records op-node's chain from the latest health report. */
void commands_note_chain(struct commands *c, const struct chain_id *chain);
/* Records how often op-node has rewound. Call this whenever msg_health.rewind_count may have changed. */
void commands_note_rewinds(struct commands *c, uint64_t rewind_count);
/* Cancels the commands that still have payloads to post. Call this when consensus has discarded blocks. */
void commands_cancel_posts(struct commands *c, uint64_t now_ns);

/* Enforces deadlines and starts the calls that are due. Returns the monotonic time by which commands_tick must be
 * called again. */
uint64_t commands_tick(struct commands *c, uint64_t now_ns);

/* Call this when the managed op-node has exited. All commands fail. */
void commands_node_down(struct commands *c, uint64_t now_ns);

/* Call this when op-node has reported that it is not sequencing. If an earlier admin_stopSequencer went unanswered,
 * this function sends a second one, to find out whether op-node is stuck on a block (see commands_is_wedged). */
void commands_note_inactive(struct commands *c);
/* Call this if op-node's commits show that it is stuck on a block. That counts like an unanswered stop, which an
 * earlier healthd process may have sent. */
void commands_suspect_wedge(struct commands *c);
/* Returns true if op-node has left two calls of admin_stopSequencer unanswered, which means that it is stuck on a
 * block. */
bool commands_is_wedged(const struct commands *c);

bool commands_is_idle(const struct commands *c);

/* Returns true if op-node may be sequencing, because this process has started the sequencer or has taken charge of one
 * that was already running (NODE_CMD_ACCEPT_RUNNING). */
bool commands_may_be_active(const struct commands *c);

#endif
