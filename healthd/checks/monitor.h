/* Schedules the health checks, and keeps op-node's current health. A full check runs every interval, as soon as
 * op-node begins to answer, and within seconds after one that found a fault. Light checks in between read only the head
 * and the sequencer's state. While op-node does not answer, it is probed often. While it sequences, a pulse beside the
 * other checks finds out within 1.5 s if op-node or its execution client hangs. */
#ifndef OC_HEALTHD_CHECKS_MONITOR_H
#define OC_HEALTHD_CHECKS_MONITOR_H

#include "healthd/checks/monitor_round.h"

#include "shared/shm/page_contents.h"

#include <stdbool.h>
#include <stdint.h>

/* How often to probe an op-node that does not answer: fast after it was started, slowly later. */
#define MONITOR_PROBE_FAST_MS 50
#define MONITOR_PROBE_SLOW_MS 250
#define MONITOR_PROBE_FAST_FOR_MS 15000
/* Lost connections trigger at most one full check in this time. */
#define MONITOR_LOSS_EVERY_MS 2000
/* How often to read the head and the sequencer's state. */
#define MONITOR_LIGHT_MS 1000
/* How often to ask op-node who it is, if it has answered all the time. */
#define MONITOR_IDENTITY_MS 30000
/* How often a sequencing op-node and its execution client must show that they are alive. */
#define MONITOR_LIVENESS_MS 500

struct monitor;

/* Called after every check. The new health is in page->last. */
typedef void (*monitor_health_fn)(void *ctx, const struct page_health *page);

/* The arguments must stay valid. Returns NULL if out of memory. */
struct monitor *monitor_new(struct outbound *h, const struct config_healthd *config, uint64_t now_ns,
                            monitor_health_fn health, void *ctx);
void monitor_free(struct monitor *m); /* accepts NULL */

/* Starts the checks that are due. Returns the time by which it must be called again. */
uint64_t monitor_tick(struct monitor *m, uint64_t now_ns);

/* Call this when the managed op-node has started or exited. */
void monitor_node_event(struct monitor *m, bool up, uint32_t incarnation, uint64_t now_ns);

/* Sets whether this machine's clock is right, so that it can tell the age of blocks. Requests a full check. */
void monitor_set_clock(struct monitor *m, bool is_trusted);

/* Call this when an idle connection has ended. Requests a full check, but not too often, because some servers close
 * idle connections while they are well. */
void monitor_note_connection_lost(struct monitor *m, uint64_t now_ns);

/* Call this when the limits in the config have changed. Requests a full check. */
void monitor_note_settings(struct monitor *m);

/* Requests a full check. If a round is in progress, the check starts after it. */
void monitor_request_check(struct monitor *m);

/* Publishes what a command has learned about the sequencer, and requests a light check. With NODE_DONT_KNOW, the last
 * known state stays, unless the command `may_have_changed` it. */
void monitor_note_command(struct monitor *m, enum node_tristate active, bool may_have_changed, uint64_t now_ns);
/* Notes what has kept a command from bringing blocks. monitor_note_command publishes it. */
void monitor_note_result(struct monitor *m, const struct msg_node_result *result);
void monitor_set_wedged(struct monitor *m, bool is_wedged);
/* Stores the status that a command has read from op-node. The next check publishes it. */
void monitor_note_status(struct monitor *m, const struct node_status *status, uint64_t now_ns);

/* These publish facts for consensus (chain_facts.h), if they have changed. */
void monitor_set_query(struct monitor *m, const struct msg_question *question);
void monitor_note_endpoint(struct monitor *m, enum l1_endpoint state, uint64_t chain_id, const struct l1_view *view,
                           const struct endpoint_report *report);
/* See node_facts_note_posted. */
void monitor_note_posted(struct monitor *m, const struct block_id *block);
/* Publishes it with the next report. All zero: no block is known to be invalid. */
void monitor_note_invalid(struct monitor *m, const struct block_id *block);

const struct page_health *monitor_page(const struct monitor *m);
/* Appears in the next report. */
void monitor_set_engine(struct monitor *m, enum engine_state state);

#endif
