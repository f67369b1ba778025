/* Reads the shared pages of the other processes. These functions never block. A page that is older than PAGE_STALE_MS,
 * or whose owner is down, reads as "not leader".
 *
 * conductor_status answers one object:
 *   node            this node's server id
 *   version         of the software
 *   role            "follower", "candidate", "leader", "stopped", or "unknown" while consensus is down
 *   term, commit_index, applied_index, last_index
 *   lost_index      if not 0: the log lost its end, which had reached this entry. The node takes part in elections
 *                   again after it has heard the servers that are "awaited"
 *   leader          {id, addr}; empty strings while unknown
 *   leader_ready    what conductor_leader answers without an override
 *   overridden, paused, stopped, active       booleans as the methods of those names
 *   transferring    leadership is being handed over
 *   healthy, health_reason, health_text       of the last health check; reason is "ok", "unknown", …
 *   sequencer_active, conductor_enabled, el_syncing    true, false or null (unknown), of op-node
 *   ready_reason    "ready", or why this node cannot lead
 *   waits_for       what this node waits for before it acts (shared/proto/wait_reason.c); null: nothing
 *   waits_for_text  the same for people, to follow "waits for"; "": nothing
 *   unsafe_head     {number, hash} of the consensus head, null when there is none
 *   node_head       {number, hash} of op-node's unsafe head, null when unknown or while op-node has none
 *   safe_head       the same of its safe head
 *   safe_lag_s, safe_interval_s    by how much the safe head is older than node_head, and the limit for it
 *   l1_head, l1_lag_s    the newest L1 block that op-node knows, and its age
 *   commits, commits_failed, last_commit_us
 *   last_handover_us, last_handover_wall_ms   0 = never
 *   refused_block   the lowest block of the cluster that most op-nodes refuse; null: none
 *   majority_head   the head to go back to: its parent, or the highest head of the op-nodes if they have all lost more
 *                   blocks than the conductors keep; null: no need
 *   unproven        an op-node went back to this block, the chain stands still, and no majority can tell whether L1
 *                   has reorganised; null: it is not so
 *   last_good       L1 has no place for the blocks above this one, and op-node is still on them; null: it is not so
 *   client          {kind, managed, has_engine, gas_limit, trouble, block, block_bytes}: see struct client_report.
 *                   trouble is "", "wedged", "no_head", "too_large", "unaware", "stuck" or "gap". null before op-node
 * has answered chain           {l1_id, l2_id, genesis} of the cluster; null while unknown kept            {blocks,
 * bytes, limit_bytes, capped}: the newest blocks that this node can give to op-node; capped: the limit has cost blocks
 * that are not safe yet window          {payloads, bytes} cluster_id      hex, "" before the node is in a cluster
 * level, highest_level    the entries and messages that the cluster uses, and that this release knows
 * election_timeout_ms, disk_ms    --raft.heartbeat-timeout, and how long a durable write takes here lately
 * membership_version children
 * [{name, state, pid, incarnation, restarts}] for consensus, healthd, rpcd, relay, op-node flashblocks     {state,
 * text, source, addr, port, clients, forwarded, discarded, slow_clients, silence_ms}; null without a relay.
 * flashblocks.h explains the states servers         [{id, addr, suffrage, awaited, forked, contact_age_ms, level,
 * version, refusal, record}]; forked: its op-node is on another branch than the leader's; contact_age_ms null, level 0
 * = never heard; record null or {age_ms, ready_reason, paused, sequencing, unsafe_head, safe_head, wall_ms, priority,
 * chain, node_id, l1_endpoint, fitness, disk_ms}; chain and node_id ("": unknown) are op-node's; l1_endpoint is {state,
 * chain_id, head, lag}: see heads.h; fitness is {ability, failures, failing, is_behind, l1_timestamp}: see struct
 * fitness. failing lists names as in health_reason, and safe_lag also at --sequencer.max-safe-lag. fitness and disk_ms
 * are null for a release that does not tell them outside         why this node is not a member, although it was one or
 * is meant to be; else "" */
#ifndef OC_RPCD_STATUS_STATUS_H
#define OC_RPCD_STATUS_STATUS_H

#include "rpcd/status/commit_history.h"
#include "rpcd/status/text_buffer.h"
#include "shared/config/worker_config.h"
#include "shared/events/event_ring.h"
#include "shared/shm/page.h"
#include "shared/shm/page_contents.h"

#include <stdbool.h>
#include <stdint.h>

struct status {
    const struct config_common *config;
    struct page_reader *pages[ROLE_RELAY + 1]; /* by owner; to be read with the functions below */
    bool is_consensus_down;                    /* its page is stale until the next consensus process has one */
    struct event_reader *events;               /* NULL until the supervisor has sent it */
    struct commit_history commits;
};

/* Maps a shared page in place of its owner's previous one. Borrows fd. Returns 0, OC_EPROTO or -errno. */
int status_set_page(struct status *s, const struct msg_page *page, int fd);
/* Maps the event ring. Borrows fd. Returns 0 or -errno. */
int status_set_events(struct status *s, int fd);

/* These functions return false and zero *ret if the page is missing or stale. */
bool status_read_consensus(const struct status *s, struct page_consensus *ret);
/* Reads only the first fields, up to `transferring`. */
bool status_read_leadership(const struct status *s, struct page_consensus *ret);
/* Accepts a stale page. For facts that no decision depends on. */
bool status_read_consensus_any_age(const struct status *s, struct page_consensus *ret);
bool status_read_health(const struct status *s, struct page_health *ret);
/* This page is never stale, because rpcd exits when the supervisor dies. */
bool status_read_supervisor(const struct status *s, struct page_supervisor *ret);
/* Accepts a stale page. A relay that does not run has no source and no clients. */
void status_read_relay(const struct status *s, const struct page_supervisor *supervisor, struct page_relay *ret);
/* Whether this conductor is set up to run that process. */
bool status_has_child(const struct page_supervisor *supervisor, unsigned child);

/* Returns false if there is no page of that incarnation (0: any). */
bool status_read_usage(const struct status *s, enum proc_role owner, uint32_t incarnation, struct process_usage *ret);

/* The term in which this node leads with a lease, STATUS_OVERRIDDEN, or 0. A page cannot be read while its owner
 * is held up in the middle of a write. The answer is then `previous`, until the page is stale. */
#define STATUS_OVERRIDDEN UINT64_MAX
uint64_t status_leading_term(const struct status *s, uint64_t previous);
/* What conductor_leader answers. It is false from the moment that op-conductor begins to shut down. An op-node that
 * stops before it has built its first block asks this once. If it leads, it waits for that block without a deadline,
 * even after SIGTERM, and nobody may be left to commit it. It is also false while the conductor stops a sequencer that
 * is not on the consensus head: that op-node would wait for a commit that is refused. And it is false whenever another
 * node may lead already: after a standstill, and once the target of a transfer was told to stand. */
bool status_answers_leader(const struct status *s);

/* The JSON of conductor_status. */
void status_put_json(const struct status *s, struct text *out);
/* The JSON of conductor_clusterMembership. Returns false if it is unknown, because consensus has not started. */
bool status_put_membership(const struct status *s, struct text *out);
/* Writes {"number":…,"hash":…}. */
void status_put_block(struct text *out, const struct block_id *b);
const char *status_child_name(unsigned child);

#endif
