/* Schedules the health checks, and publishes op-node's current health. Each check is a round of concurrent calls
 * (monitor_round.h). The first three kinds of round never overlap each other:
 *
 *   full      Collects everything that the health rules need, and is the only kind that decides whether the node is
 *             healthy. It runs every --healthcheck.interval, and immediately when op-node starts or stops responding,
 *             or when another round sees a sign of a fault. That interval may be minutes, so a full round that
 *             leaves the node not ready is repeated within seconds.
 *   light     Reads op-node's heads and whether it sequences. While op-node responds, it runs every second, and after
 *             each of the supervisor's commands to op-node, such as a replay or a sequencer start.
 *   probe     Replaces the light rounds while op-node does not respond, and runs more often to notice its return.
 *   liveness  Runs twice a second while op-node sequences, and compares its head with the execution client's. It runs
 *             beside the other rounds, so that it detects a hang within 1.5 s even while a full round waits for its
 *             longer timeout. A client with a slow optimism_syncStatus gets a ping round instead.
 *
 * Full and light rounds omit their admin calls while those would keep the client from starting (first_reset.h).
 *
 * Commands run concurrently with the rounds, and a round's responses can be older than a command's result. For example,
 * a round reads "not sequencing", a command starts the sequencer, and only then does the round's last call return. The
 * monitor therefore discards a round's sequencer state if a command has finished since the round began, and a round's
 * heads if a command has read a status since then. */
#ifndef OC_HEALTHD_CHECKS_MONITOR_H
#define OC_HEALTHD_CHECKS_MONITOR_H

#include "healthd/checks/monitor_round.h"

#include "shared/shm/page_contents.h"

#include <stdbool.h>
#include <stdint.h>

/* How often to probe an op-node that does not respond. The fast rate applies for MONITOR_PROBE_FAST_FOR_MS after
 * op-node or healthd has started. */
#define MONITOR_PROBE_FAST_MS 50
#define MONITOR_PROBE_SLOW_MS 250
#define MONITOR_PROBE_FAST_FOR_MS 15000
/* A closed connection to a client triggers a full check, but at most once in this time. */
#define MONITOR_LOSS_EVERY_MS 2000
/* The time between light rounds, which read op-node's heads and whether it sequences. */
#define MONITOR_LIGHT_MS 1000
/* The same while a sequencing op-node derives a batch instead of building. */
#define MONITOR_DERIVING_MS 200
/* How often to read op-node's chain, peer ID and client kind again while it keeps responding. Another op-node can
 * take its place between two checks. */
#define MONITOR_IDENTITY_MS 10000
/* The time between liveness rounds, which detect a hang of a sequencing op-node or its execution client. */
#define MONITOR_LIVENESS_MS 500

struct monitor;

/* Called for each new health report, which is in page->last. */
typedef void (*monitor_health_fn)(void *ctx, const struct page_health *page);

/* Creates a monitor. The pointer arguments must outlive it. Returns NULL if out of memory. */
struct monitor *monitor_new(struct outbound *h, const struct config_healthd *config, uint64_t now_ns,
                            monitor_health_fn health, void *ctx);
void monitor_free(struct monitor *m); /* Accepts NULL. */

/* Starts the rounds that are due. Returns the monotonic time by which monitor_tick must be called again. */
uint64_t monitor_tick(struct monitor *m, uint64_t now_ns);

/* Call this when the managed op-node has started or exited. */
void monitor_node_event(struct monitor *m, bool up, uint32_t incarnation, uint64_t now_ns);

/* Sets whether this machine's clock is accurate enough to compute the age of blocks. Requests a full check. */
void monitor_set_clock(struct monitor *m, bool is_trusted);

/* Call this when an idle connection has closed, which may mean that a client has exited. Requests a full check, at most
 * once per MONITOR_LOSS_EVERY_MS, because some healthy servers close idle connections too. */
void monitor_note_connection_lost(struct monitor *m, uint64_t now_ns);

/* Call this after the health thresholds in the configuration have been reloaded. Requests a full check. */
void monitor_note_settings(struct monitor *m);

/* Requests a full check. If a round is in progress, the check starts after it. */
void monitor_request_check(struct monitor *m);

/* Call this when one of the supervisor's commands to op-node, such as a sequencer start, has finished. Publishes
 * `active`, which says whether op-node sequences, and requests a light round to read op-node's status again. If
 * `active` is NODE_DONT_KNOW, the last known value remains, unless may_have_changed is set. */
void monitor_note_command(struct monitor *m, enum node_tristate active, bool may_have_changed, uint64_t now_ns);
/* Sets or clears op-node's fault (enum client_fault) according to the result of one of the supervisor's commands. The
 * next monitor_note_command publishes the change. */
void monitor_note_result(struct monitor *m, const struct msg_node_result *result, uint64_t now_ns);
void monitor_set_wedged(struct monitor *m, bool is_wedged);
/* Stores a status that was read from op-node during one of the supervisor's commands, outside any round. The next
 * health report includes it. The status was requested at `asked_ns` or later. */
void monitor_note_status(struct monitor *m, const struct node_status *status, uint64_t asked_ns, uint64_t now_ns);

/* Stores the questions that the consensus worker asks in order to collect evidence: whether certain L1 origins are
 * still canonical, and which block this node has at a certain height. Publishes a health report if the answer for the
 * L1 origins has changed. */
void monitor_set_query(struct monitor *m, const struct msg_evidence_query *query);
/* Publishes the state of the --l1.rpc endpoint, and the L1 blocks that it has reported. */
void monitor_note_endpoint(struct monitor *m, enum l1_endpoint state, uint64_t chain_id, const struct l1_view *view,
                           const struct endpoint_report *report);
/* Call this if a replay has sent `block` to op-node, and op-node has reset before any status showed `block` as its
 * head. The lower head in the next status then counts as a rewind from `block`. */
void monitor_note_posted(struct monitor *m, const struct block_id *block);
/* Records a block whose hash op-node has rejected, for the next health report. An all-zero block clears the record. */
void monitor_note_invalid(struct monitor *m, const struct block_id *block);

const struct page_health *monitor_page(const struct monitor *m);
/* Records the result of the Engine API probe, for the next health report. */
void monitor_set_engine(struct monitor *m, enum engine_state state);

#endif
