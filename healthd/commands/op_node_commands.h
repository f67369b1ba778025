/* Runs the supervisor's commands on op-node, one at a time:
 *   START     starts the sequencer on the given head
 *   TAKEOVER  posts the payloads that op-node lacks, waits until op-node has adopted them, then starts the sequencer
 *   ADOPT     like TAKEOVER, but for a sequencer that is already running
 *   FOLLOW    like ADOPT, but for an op-node that does not sequence
 *   RESET     makes op-node leave blocks that L1 has no place for, unless it has done so meanwhile
 *   RESTART   stops the sequencer, and starts it on op-node's own head, where its commits are refused. Only a client
 *             with QUIRK_DROPS_REFUSED bears that. One of unknown kind must refuse a second stop, as only those do
 *   STOP      stops the sequencer. Cancels all other commands. If op-node is just starting the sequencer, STOP first
 *             waits a moment for the answer. */
#ifndef OC_HEALTHD_COMMANDS_OP_NODE_COMMANDS_H
#define OC_HEALTHD_COMMANDS_OP_NODE_COMMANDS_H

#include "healthd/rpc/node_status.h"
#include "shared/outbound/outbound.h"

#include "shared/config/worker_config.h"

#include <stdbool.h>
#include <stdint.h>

/* Further commands are refused. */
#define COMMANDS_QUEUE_MAX 8

struct commands;

struct commands_events {
    void *ctx;
    /* Called once for each command, from commands_tick, commands_submit or http_step. */
    void (*result)(void *ctx, uint64_t request_id, const struct msg_node_result *result);
    /* Called when a command has read op-node's status. */
    void (*status)(void *ctx, const struct node_status *status);
};

/* outbound and config must stay valid. Returns NULL if out of memory. */
struct commands *commands_new(struct outbound *h, const struct config_healthd *config,
                              const struct commands_events *events);
void commands_free(struct commands *c); /* does not report results; accepts NULL */

/* Queues a command. `fd` has the payloads (-1: none). The caller keeps it. If the command is refused, `result` is
 * called at once. */
void commands_submit(struct commands *c, uint64_t request_id, const struct msg_node_cmd *cmd, int fd, uint64_t now_ns);

/* op-node's unsafe head, as a health check has found it. */
void commands_note_head(struct commands *c, const struct block_id *head);
/* Call it when msg_health.rewind_count may have changed. */
void commands_note_rewinds(struct commands *c, uint64_t rewind_count);
/* Consensus has given blocks up. Ends the commands that have blocks to post. */
void commands_cancel_posts(struct commands *c, uint64_t now_ns);

/* Does what is due. Returns the time by which it must be called again. */
uint64_t commands_tick(struct commands *c, uint64_t now_ns);

/* Call this when the managed op-node has exited. All commands fail. */
void commands_node_down(struct commands *c, uint64_t now_ns);

/* Call this when op-node has reported that its sequencer is not active. If it has left a stop unanswered, it gets
 * another one. */
void commands_note_inactive(struct commands *c);
/* Whether it has not answered that second stop either. */
bool commands_is_wedged(const struct commands *c);

bool commands_is_idle(const struct commands *c);

/* Whether op-node may be sequencing because this process started its sequencer or adopted it. */
bool commands_may_be_active(const struct commands *c);

#endif
