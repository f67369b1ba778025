/* The switches that make the simulator misbehave, set by --sim NAME=VALUE[@MS] or RPC sim_set. */
#ifndef OC_SIM_MISBEHAVE_H
#define OC_SIM_MISBEHAVE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* name, what it does. All values are integers; true and false are 1 and 0. */
#define SIM_SWITCHES(X)                                                                                                \
    X(hang, "everything stands still and nothing is answered, except sim_set and sim_status")                          \
    X(mute, "op-node and execution client answer nothing, but blocks go on")                                           \
    X(crash, "abort()")                                                                                                \
    X(exit, "exit with this code")                                                                                     \
    X(freeze_head, "no block is built or adopted any more")                                                            \
    X(gossip_drop_out, "percentage of blocks that are not gossiped to a peer")                                         \
    X(gossip_drop_in, "percentage of gossiped blocks that are thrown away here")                                       \
    X(gossip_delay_ms, "gossip leaves that much later")                                                                \
    X(no_sync, "blocks are not fetched from peers")                                                                    \
    X(refuse_posted, "admin_postUnsafePayload fails")                                                                  \
    X(ignore_posted, "admin_postUnsafePayload succeeds and does nothing")                                              \
    X(adopt_delay_ms, "posted payloads are adopted that much later")                                                   \
    X(rewind, "drop this many of the newest blocks, now (recorded as rewind)")                                         \
    X(rebuild, "after a failed commit build another block instead of committing the same again")                       \
    X(ignore_sigterm, "SIGTERM and SIGINT do nothing; 2: nor does SIGQUIT")                                            \
    X(stop_delay_ms, "the process ends that much after SIGTERM")                                                       \
    X(flood, "that many log lines per second on stdout")                                                               \
    X(grandchildren, "leave this many children that ignore SIGTERM and keep stdout open for 60 s")                     \
    X(slow_commit_ms, "each commit leaves that much later")                                                            \
    X(slow_every, "slow_commit_ms applies only to blocks whose number is a multiple of this")                          \
    X(lose_commits, "that many commits fail without reaching the conductor")                                           \
    X(exit_after_bytes, "exit between commit and gossip of a block that has more bytes than this")                     \
    X(l1_delay_ms, "L1 takes that long for a request: at /l1, and for a client that asks it for each status")          \
    X(refuse_start, "admin_startSequencer fails")                                                                      \
    X(hang_stop, "admin_stopSequencer stops the sequencer but never answers")                                          \
    X(peers_connected, "what opp2p_peerStats and net_peerCount say (5)")                                               \
    X(boost_status, "the HTTP status of the execution client's /healthz, as rollup-boost has it (200)")                \
    X(leader_boost_status, "instead of boost_status, while the sequencer runs")                                        \
    X(pool_growth, "txpool_status reports this many more pending transactions with each block")                        \
    X(el_syncing, "eth_syncing says true")                                                                             \
    X(rpc_delay_ms, "every answer of op-node leaves that much later")                                                  \
    X(payload_bytes, "instead of --payload-bytes, for the blocks built from now on")                                   \
    X(fork, "replace this many of the newest blocks by others, now, as if this client had always had them")            \
    X(l1_reorg,                                                                                                        \
      "this node's L1 has other blocks in place of the newest N, now; -N: in place of L1 block N and later ones")      \
    X(l1_return, "this node's L1 takes its newest reorg back, now")                                                    \
    X(l1_rpc_stuck, "the endpoint /l1 keeps its present head and branch; op-node's own view goes on")                  \
    X(l1_rpc_chain_id, "what eth_chainId says at /l1 (900)")                                                           \
    X(follow, "as with --l2.follow.source: only sequencing or another safe block makes op-node leave dead blocks")     \
    X(elsync, "op-node is like elsync from now on, as if it had been started so and had got a block")                  \
    X(l1_replace, "L1 has another block in place of this L2 block, now: op-node goes on from that one")                \
    X(l1_notice_ms, "derivation notices an L1 reorg that much later; below 0: never. A sequencer still does")          \
    X(reset_ms, "a reset of op-node's derivation takes that long (200)")                                               \
    X(first_reset_ms, "each of the resets with which base-consensus starts takes that long")                           \
    X(request_max_ms, "instead of the client's own time limit for a request")                                          \
    X(safe_after_blocks, "a block's batch is on L1 that many block times after the block (10)")                        \
    X(last_batched, "the batcher is down: no block above this number gets a batch (0: it works)")                      \
    X(batcher_gwei, "the balance of op-batcher's account at /l1 (100 ETH)")                                            \
    X(cross_safe_at, "as with interop: safe_l2 and finalized_l2 stay at this block, and local_safe_l2 goes on")        \
    X(future_time, "the rollup config schedules a fork named future for this Unix time")                               \
    X(jovian_time, "the rollup config schedules Jovian for this Unix time")                                            \
    X(el_jovian_time, "the execution client's genesis file schedules Jovian for this Unix time")                       \
    X(el_kind, "how it tells its forks: 0 not at all, 1 as op-geth, 2 as op-reth, 3 as an op-reth before Jovian")      \
    X(release, "both clients add this number to their versions, as after an upgrade; below 0: garbage")                \
    X(no_miner_api, "the execution client does not serve miner_setMaxDASize")                                          \
    X(no_recover_mode, "op-node does not serve admin_setRecoverMode")                                                  \
    X(seq_window, "a block without a batch that many L1 blocks after its origin is derived empty (0: never)")          \
    X(no_l1, "op-node hears nothing of L1: a running sequencer goes on, one that is started builds nothing")           \
    X(commit_old_block, "commit a rival of an older block instead of the next one, again and again")                   \
    X(stray_flashblocks, "publish flashblocks also while the sequencer is stopped")                                    \
    X(el_lost, "the execution client loses this many of the newest blocks, now; op-node notices after 5 s")            \
    X(loss_unnoticed, "op-node notices el_lost only when it is reset, like a real follower without batches")           \
    X(el_hang, "the execution client answers nothing, and op-node cannot build or adopt blocks")                       \
    X(el_delay_ms, "every answer of the execution client leaves that much later")                                      \
    X(loop_waits, "op-node's event loop waits for L1: it imports nothing and its status stands, but it builds")        \
    X(build_invalid, "build blocks that other nodes' execution clients find invalid")                                  \
    X(refuse_invalid, "0: this node's execution client finds those blocks valid (1)")

enum sim_switch {
#define SIM_SWITCH_ENUM(name, help) SW_##name,
    SIM_SWITCHES(SIM_SWITCH_ENUM)
#undef SIM_SWITCH_ENUM
        SW_COUNT
};

struct sim;

struct misbehave {
    int64_t value[SW_COUNT];
};

void misbehave_init(struct misbehave *m);
/* Applies the flags; delayed ones later, on the loop. Returns 0 or -1 after saying what is wrong. */
int misbehave_apply_flags(struct sim *s);
/* Sets a switch and does what is due at once (crash, exit, rewind, …). Returns 0, OC_EUNKNOWN or OC_ERANGE. */
int misbehave_set(struct sim *s, const char *name, int64_t value);
const char *misbehave_name(enum sim_switch sw);

#endif
