/* The time limits of all decisions about leadership and the head. No time decides which blocks stay: they only decide
 * who tries next. Limits of single connections and files stand beside their code.
 *
 * They follow from the pace of the cluster (struct base_intervals), and from a few facts about op-node. */
#ifndef OC_SHARED_BASE_TIME_LIMITS_H
#define OC_SHARED_BASE_TIME_LIMITS_H

#include "shared/base/min_max.h"

#include <stdint.h>

#define MS_NS UINT64_C(1000000)

/* ---- what they follow from ---- */

struct base_intervals {
    uint64_t block_ms;    /* as measured */
    uint64_t election_ms; /* --raft.heartbeat-timeout */
    uint64_t check_ms;    /* --healthcheck.interval */
};

/* op-node gives a commit this long, and pauses as long after a failed one. We expect its answers within the same time.
 */
#define LIMIT_RESPONSE_MS UINT64_C(1000)
/* The block time of most chains. It counts until op-node names or shows its own. */
#define DEFAULT_BLOCK_TIME_MS UINT64_C(2000)

/* ---- reports ---- */

/* Members report to each other this often. */
#define LIMIT_REPORT_INTERVAL_MS UINT64_C(200)
/* A report that says nothing new is repeated less often, because each one wakes all members. */
#define LIMIT_REPORT_REPEAT_MS (2 * LIMIT_REPORT_INTERVAL_MS)
/* A member whose last report is older counts as silent. */
#define LIMIT_REPORT_AGE_MS (LIMIT_RESPONSE_MS + 5 * LIMIT_REPORT_INTERVAL_MS / 2)
/* After this silence, people are told that contact is lost. */
#define LIMIT_UNREACHABLE_MS UINT64_C(2000)
/* What another server has said stays evidence for this long: of the chain, and that it and its cluster are alive.
 * So a rejected block or a higher head must persist for as long before consensus acts on it. */
#define LIMIT_EVIDENCE_MS UINT64_C(5000)
/* No election waits for a voter with a higher priority whose report is older than this. */
#define LIMIT_PRIORITY_AGE_MS (5 * LIMIT_REPORT_INTERVAL_MS)
/* The supervisor wakes for each report. After this long without a turn, it stood still itself. */
#define LIMIT_SUSPENSION_MS (5 * LIMIT_REPORT_INTERVAL_MS)
/* A clock that differs by more is wrong. It is trusted again within LIMIT_REPORT_AGE_MS. */
#define LIMIT_CLOCK_SKEW_MS UINT64_C(2000)

/* The pause after so many failures in a row. It doubles with each. */
static inline uint64_t limit_backoff_ms(unsigned failures, uint64_t first_ms, uint64_t max_ms)
{
    uint64_t ms = first_ms;
    for (; failures > 1 && ms < max_ms; failures--)
        ms *= 2;
    return min_u64(ms, max_ms);
}

/* Without a leader for this long, people are told. */
static inline uint64_t limit_no_leader_ms(const struct base_intervals *p)
{
    return max_u64(3 * p->election_ms, LIMIT_RESPONSE_MS);
}

/* A client has this long for a request that may wait behind a block: a health check, a stop or a replay. */
#define LIMIT_CLIENT_MS UINT64_C(3000)
/* A health check counts for this long. A full one may take two answers' time. */
static inline uint64_t limit_health_age_ms(const struct base_intervals *p)
{
    return max_u64(2 * p->check_ms, LIMIT_CLIENT_MS);
}

/* While a check keeps a node from being ready, it is repeated sooner than --healthcheck.interval. The pause doubles. */
#define LIMIT_RECHECK_FIRST_MS UINT64_C(1000)
#define LIMIT_RECHECK_MAX_MS UINT64_C(5000)
/* The time between two restarts of an op-node that hangs doubles up to this. */
#define LIMIT_HANG_BACKOFF_MAX_MS UINT64_C(300000)

/* ---- progress ---- */

/* Slow blocks and failures as leader are remembered for this long. */
#define LIMIT_HISTORY_MS UINT64_C(600000)
/* A leader that is as slow as its predecessor stays for this long. */
#define LIMIT_SHARED_SLOWDOWN_MS UINT64_C(300000)
/* A leader has this long to recover. By then op-node has polled L1 again, and L1 has a new block. */
#define LIMIT_RECOVERY_MS UINT64_C(12000)
/* A leader whose op-node went back waits at most this long for evidence. Then another node may go on from the old head.
 */
#define LIMIT_AWAIT_REORG_MS UINT64_C(3000)
/* Within this time every op-node that has L1 notices what happened there, and acts on it. */
#define LIMIT_L1_NOTICE_MS UINT64_C(30000)
/* An op-node that went back is evidence until two others have led, noticed a reorg and reset, one after the other. */
#define LIMIT_REWIND_EVIDENCE_MS (4 * LIMIT_L1_NOTICE_MS)
/* After this long without a block, no op-node is merely late in leaving blocks that were given up. */
#define LIMIT_READOPT_MS (2 * LIMIT_L1_NOTICE_MS)
/* After this long without a block, consensus looks for the cause among the op-nodes' heads. */
#define LIMIT_NO_BLOCK_MS UINT64_C(10000)
/* In L1 time, because a number of blocks means little on a fast L1. A safe block's payload is retained for one Ethereum
 * epoch. The pause between two resets of op-node doubles nine times, to four epochs. */
#define LIMIT_SAFE_MARGIN_S UINT64_C(384)
#define LIMIT_RESET_AGAIN_S UINT64_C(3)
/* On a fast L1, the request budget alone lets the last known head of --l1.rpc fall this far behind. */
#define LIMIT_L1_CHECK_LAG_S UINT64_C(8)

/* ---- handovers ---- */

/* A handover has helped when so many blocks in a row were not late. */
#define LIMIT_BLOCKS_IN_A_ROW 5
/* A try has failed when op-node has refused so many starts. With the pauses between them, that takes 0.7 s. */
#define LIMIT_REJECTED_STARTS 4

/* A fault that all nodes share shows on each within this time. So a difference in health counts only if it lasts
 * longer. */
static inline uint64_t limit_failover_delay_ms(const struct base_intervals *p)
{
    return p->check_ms + LIMIT_RESPONSE_MS;
}

/* During a stall, a node that failed as leader backs off for this long, and twice as long after each further failure.
 */
#define LIMIT_BACKOFF_FIRST_MS UINT64_C(5000)
#define LIMIT_BACKOFF_MAX_MS UINT64_C(60000)
/* A disk is slow if two writes, as a vote takes them, do not fit into the election timeout. */
static inline uint64_t limit_slow_disk_ms(const struct base_intervals *p)
{
    return p->election_ms / 2;
}

/* ---- steps ---- */

/* The first pause after a step has failed. It doubles up to the step's own limit. */
#define LIMIT_RETRY_MS UINT64_C(100)
/* For each step of a start, and for each block that op-node must take before it. */
#define LIMIT_START_MS UINT64_C(2000)
#define LIMIT_POST_MS UINT64_C(100)
/* A command reads op-node's status before and after it posts, each time perhaps behind a health check. */
static inline uint64_t limit_status_calls_ms(uint64_t status_ms)
{
    return 4 * min_u64(status_ms, LIMIT_START_MS);
}
/* op-node answers a stop when its commit has ended. A leader that is late does not wait for that. */
#define LIMIT_URGENT_STOP_MS UINT64_C(100)
#define LIMIT_TRANSFER_MS LIMIT_RESPONSE_MS
/* Workers keep a step's deadline themselves. The supervisor waits this much longer, to notice a worker that hangs. */
#define LIMIT_WORKER_MARGIN_MS UINT64_C(500)
/* A conductor that stops looks this often whether another node sequences. */
#define LIMIT_SUCCESSOR_POLL_MS UINT64_C(5)
/* After a leader's last block, its relay stays closed for at most this long. */
#define LIMIT_RELAY_CLOSED_MS UINT64_C(5000)
/* rpcd is unstable if it is down for LIMIT_RESPONSE_MS, or ends twice within this time. It then stays so for
 * LIMIT_NO_BLOCK_MS. */
#define LIMIT_CRASH_LOOP_MS UINT64_C(3000)

/* ---- followers ---- */

/* Gossip has this long to bring a block, and op-node to execute it. Then the conductor brings it. */
#define LIMIT_GOSSIP_MS UINT64_C(700)
/* op-node's gossip drops blocks that are over 60 s old, or over 5 s ahead of its clock. */
#define LIMIT_FRESH_MS UINT64_C(50000)
#define LIMIT_FUTURE_MS UINT64_C(5000)
/* An op-node that has not taken a block after this long refuses it. Generous, because consensus may give that block up.
 */
#define LIMIT_IMPORT_MS (2 * LIMIT_CLIENT_MS)

/* ---- other sequencers ---- */

/* A member's blocks may still arrive this long after it stopped sequencing. */
#define LIMIT_LAST_GOSSIP_MS (2 * LIMIT_RESPONSE_MS)
/* Within this time, op-node shows a block of any sequencer that runs. */
#define LIMIT_QUIET_MS (DEFAULT_BLOCK_TIME_MS + 2 * LIMIT_RESPONSE_MS)
/* A new cluster's turn is as long as a watch. It may start only at the beginning, so that the next one sees its block.
 */
#define LIMIT_TURN_OPEN_MS UINT64_C(500)
/* Another sequencer counts as running for this long after its last block, because its cluster may be failing over. */
#define LIMIT_SPLIT_BRAIN_MS LIMIT_NO_BLOCK_MS

/* ---- elections. disk_ms: how long a durable write takes, as measured ---- */

/* What was measured of a disk counts for this long after its last write. */
#define LIMIT_DISK_SAMPLE_AGE_MS LIMIT_L1_NOTICE_MS
/* After each election that failed, the next one gets twice the election timeout, up to 2^this times. */
#define LIMIT_ELECTION_DOUBLINGS 3

/* The next write may take longer than the usual one. Nobody waits without end for a disk that hangs. */
static inline uint64_t limit_write_ms(uint64_t disk_ms)
{
    return min_u64(disk_ms, LIMIT_NO_BLOCK_MS) * 3 / 2;
}

/* From a server's own vote until it gives that election up, at least: a round trip, and the other voters' writes. */
static inline uint64_t limit_election_ms(uint64_t election_ms, uint64_t disk_ms, unsigned failed)
{
    return (election_ms << min_u64(failed, LIMIT_ELECTION_DOUBLINGS)) + limit_write_ms(disk_ms);
}

/* A follower stores an entry within this time. Its disk may have begun another write just before. */
static inline uint64_t limit_entry_ms(uint64_t election_ms, uint64_t disk_ms)
{
    return election_ms + 2 * limit_write_ms(disk_ms);
}

/* The target of a transfer asks for votes within this time. It stores the last entry, and then its own vote. */
static inline uint64_t limit_campaign_ms(uint64_t election_ms, uint64_t disk_ms)
{
    return limit_entry_ms(election_ms, disk_ms) + limit_write_ms(disk_ms);
}

/* A whole transfer. The target also stores the new leader's first entry. */
static inline uint64_t limit_transfer_ms(uint64_t disk_ms)
{
    return LIMIT_TRANSFER_MS + min_u64(4 * limit_write_ms(disk_ms), LIMIT_NO_BLOCK_MS);
}

/* A new leader steps down if its first entry gets nowhere for this long. whole_election_ms: limit_election_ms. */
static inline uint64_t limit_first_entry_ms(uint64_t whole_election_ms)
{
    return 2 * whole_election_ms;
}

/* A leader that stepped down lets all others go first for this long, even those that are paused. */
static inline uint64_t limit_campaign_last_ms(uint64_t election_ms, uint64_t disk_ms)
{
    return 8 * election_ms + limit_write_ms(disk_ms);
}

/* A follower waits this long for a silent leader. So the leader knows for how long nobody else can lead. */
static inline uint64_t limit_leader_silence_ms(uint64_t election_ms)
{
    return election_ms + election_ms / 2;
}

/* ---- how they relate ---- */

_Static_assert(LIMIT_REPORT_INTERVAL_MS < LIMIT_REPORT_AGE_MS && LIMIT_REPORT_AGE_MS < LIMIT_UNREACHABLE_MS &&
                   LIMIT_UNREACHABLE_MS < LIMIT_EVIDENCE_MS,
               "a silent member first loses its rank, then raises a warning, and only then loses its say");
_Static_assert(LIMIT_REPORT_INTERVAL_MS + LIMIT_REPORT_REPEAT_MS < LIMIT_PRIORITY_AGE_MS,
               "a report is renewed while it still counts");
_Static_assert(LIMIT_REPORT_AGE_MS < LIMIT_CLOCK_SKEW_MS, "a late report does not make a clock wrong");
_Static_assert(LIMIT_UNREACHABLE_MS + DEFAULT_BLOCK_TIME_MS < LIMIT_FUTURE_MS,
               "a late report and a block that is sealed early do not add up to a fast clock");
_Static_assert(LIMIT_RECOVERY_MS > LIMIT_NO_BLOCK_MS,
               "a leader that is ahead stays until consensus can adopt its head");
_Static_assert(LIMIT_AWAIT_REORG_MS < LIMIT_RECOVERY_MS && LIMIT_RECOVERY_MS < LIMIT_L1_NOTICE_MS,
               "others get their try before an op-node that went back gets the blocks again");
_Static_assert(LIMIT_RELAY_CLOSED_MS > LIMIT_CLIENT_MS + LIMIT_TRANSFER_MS,
               "the relay stays closed for a whole handover");
_Static_assert(LIMIT_GOSSIP_MS + LIMIT_CLIENT_MS < LIMIT_IMPORT_MS, "a block is refused only after a whole attempt");
_Static_assert(LIMIT_LAST_GOSSIP_MS < LIMIT_QUIET_MS && LIMIT_QUIET_MS < LIMIT_SPLIT_BRAIN_MS,
               "a watch outlasts our own blocks, and a rival outlasts a watch");

#endif
