/* The bodies of the shared pages (page.h). The most frequently read fields come first, so that a reader can copy only a
 * prefix of the page. */
#ifndef OC_SHARED_SHM_PAGE_CONTENTS_H
#define OC_SHARED_SHM_PAGE_CONTENTS_H

#include "shared/proto/head_run.h"
#include "shared/proto/messages_supervisor_healthd.h"
#include "shared/proto/recovery.h"
#include "shared/proto/status_report.h"
#include "shared/proto/time_settings.h"
#include "shared/shm/page_histogram.h"

#include <stddef.h>
#include <stdint.h>

/* If the heartbeat of the consensus page is older than PAGE_STALE_MS, readers treat this node as not leading. Every
 * turn of the writer's event loop renews the heartbeat, and an idle loop wakes up after PAGE_BEAT_MS to do so. */
#define PAGE_STALE_MS 300
#define PAGE_BEAT_MS 120
/* If the heartbeat of healthd's page is older than HEALTH_PAGE_STALE_MS, readers treat the node's health as unknown.
 * Every turn of healthd's event loop renews the heartbeat, and an idle loop wakes up after HEALTH_PAGE_BEAT_MS to do
 * so. */
#define HEALTH_PAGE_STALE_MS 700
#define HEALTH_PAGE_BEAT_MS 500

enum suffrage { SUFFRAGE_VOTER = 0, SUFFRAGE_NONVOTER = 1, SUFFRAGE_STAGING = 2 };

struct page_server {
    char id[SERVER_ID_SIZE];
    char addr[SERVER_ADDR_SIZE];
    uint64_t suffrage;
    /* The time since the member's last message to this node, or UINT64_MAX if none has arrived. */
    uint64_t contact_age_ms;
    uint64_t is_connected; /* This node's connections to the member are up, or the member is this node. */
    uint64_t is_drained;
    uint64_t is_replica;     /* The member runs with --raft.replica, or did when it was last connected. */
    uint64_t queued_bytes;   /* The bytes that are queued for sending to the member. */
    uint64_t is_placeholder; /* The member is an initial member that has never started. */
    /* This node has a lost log tail (see lost_tail_index) and waits for this member, because the member may have the
     * entries that this node lost. */
    uint64_t may_have_lost_tail;
    /* This node leads, and the member has not answered it in this term on the current connection. */
    uint64_t is_absent;
    /* This node leads, and the member has no vote and has not caught up with the log (consensus/raft/catch_up.c). */
    uint64_t is_catching_up;
    struct member_replication replication; /* What the leader reports about the member, or all zeros. */
    uint64_t report_age_ms; /* The age of the status report in `report`, or UINT64_MAX if there is none. */
    /* The feature level that the member announces (consensus/entries/feature_level.h), or 0 if it was never connected.
     */
    uint64_t level;
    struct msg_status_report report;
    char version[VERSION_SIZE]; /* The member's op-conductor version, or "" if it was never connected. */
    /* The reason why the member refuses this node's consensus connections, for example a TLS error. It is "" if the
     * member accepts them. */
    char refusal[TEXT_SIZE];
};

/* Returns whether the member is a replica without a vote, on which no decision of another member may depend. A replica
 * has a vote only if a voter was restarted as a replica, or if an old release once promoted it. */
static inline bool page_server_only_follows(const struct page_server *s)
{
    return s->is_replica != 0 && s->suffrage != SUFFRAGE_VOTER;
}

struct page_consensus {
    uint32_t state; /* This node's enum raft_role. */
    /* This node leads, has committed an entry in its term, and all earlier leaders' leases have ended. */
    uint32_t leader_ready;
    uint64_t term;
    char leader_id[SERVER_ID_SIZE];
    char leader_addr[SERVER_ADDR_SIZE];
    uint64_t head_valid;
    struct block_id head;
    /* When the leader lease ends, in CLOCK_MONOTONIC (see driver_lease_end_ms), or 0 without a lease. */
    uint64_t lease_end_ms;
    uint64_t election_timeout_ms;
    uint64_t transferring;
    /* Before a planned change of leader, this leader commits one last block. The relay then forwards no flashblocks
     * until this monotonic time, because they would belong to a block that is never committed. The value is 0 if no
     * such last block was committed in this term. */
    uint64_t relay_opens_ms;
    struct shadow_state shadow;
    /* ---- fields that are read less often ---- */
    uint64_t commit_index;
    uint64_t applied_index;
    uint64_t last_index;
    /* The index that the log had reached before its tail was lost, or 0 if the log is complete. */
    uint64_t lost_tail_index;
    uint64_t is_unchecked_copy; /* The tail counts as lost because the storage is a file copy. */
    uint64_t durable_index;
    uint64_t first_index;
    uint64_t snapshot_index;
    uint64_t window_count;
    uint64_t window_bytes;
    uint64_t head_changed_ms; /* When the consensus head last changed, in CLOCK_MONOTONIC. */
    /* How long before head_changed_ms the current burst of commits began. After a slow block, a sequencer catches up by
     * committing several blocks faster than the supervisor reads this page. The supervisor subtracts this value from
     * the time of the newest commit to find when the slow block itself was committed. */
    uint64_t burst_ms;
    /* The last term in which a block was built, and the number of that term's first block. Both are 0 if unknown. */
    uint64_t built_term, built_first;
    struct head_runs head_runs;
    uint64_t commits_total;
    uint64_t commits_failed_total;
    uint64_t future_blocks_total; /* The commits that were rejected for a timestamp ahead of the quorum's clocks. */
    /* The duration of the last commit, from its receipt until its log entry was applied (struct commit_stamps). */
    uint64_t last_commit_us;
    uint64_t last_commit_number, last_commit_timestamp; /* The block of the last successful commit at this node. */
    uint64_t elections_total;
    uint64_t rewinds_total;        /* The number of rewinds that discarded acknowledged blocks. */
    uint64_t rewound_blocks_total; /* The number of blocks that those rewinds discarded. */
    struct block_id refused;       /* The block that a quorum's op-nodes reject, or all zero if there is none. */
    struct chain_id chain;         /* The chain that this cluster sequences. */
    uint64_t head_position;        /* `assessed_head` relative to the committed chain (enum head_position). */
    struct block_id assessed_head; /* The head of this node's op-node that `head_position` describes. */
    /* If op-node is on orphaned blocks, the newest committed block that is not orphaned. All zero if unknown. */
    struct block_id last_good;
    struct recovery_advice recovery;
    struct safe_marks marks;
    struct block_id safe_mark_origin; /* The L1 origin of the block at the safe mark, or all zero if it is unknown. */
    uint64_t lacks_origins;           /* The L1 origins of the newest blocks cannot be read. */
    uint64_t mismatches_total;        /* The log entries that were invalid or left the state machine inconsistent. */
    struct quarantine quarantines[QUARANTINES_MAX];
    uint64_t quarantine_bytes;
    /* The number of blocks, counted back from the consensus head, that this node can replay to its op-node. */
    uint64_t replay_depth;
    uint64_t retained_count, retained_bytes;
    uint64_t retained_damaged_total;
    uint64_t retained_limit_bytes; /* The effective retention cap: the configured one, or less if disk space is low. */
    uint64_t retained_is_capped;   /* The retention cap has evicted payloads of blocks that are still not safe. */
    uint64_t index_is_capped;      /* The full block index has dropped such blocks, and with them their payloads. */
    struct payload_copies copies;
    char awaited_member[SERVER_ID_SIZE]; /* The name of copies.awaited_id. */
    uint64_t disk_bytes;
    uint64_t disk_ms;               /* The recent duration of a durable write to the Raft log. */
    uint64_t certificate_expires_s; /* When this node's mTLS certificate expires, in Unix time, or 0 without mTLS. */
    uint64_t expires_with_ca;       /* That is also when a CA in its chain expires. */
    uint64_t certificate_renewal_s; /* When that certificate or a CA is due for renewal, or 0 without mTLS. */
    uint64_t is_ca_due_first;       /* It is a CA that is due then. */
    uint64_t tls_refused_total;     /* The connections of other conductors that were refused for a TLS reason. */
    uint64_t level, highest_level;  /* The cluster's feature level, and the highest one that this release supports. */
    uint64_t withholds_blocks;      /* The halt keeps the unsafe blocks from op-batcher. */
    uint64_t is_batcher_stopped;    /* By conductorctl batcher stop. */
    uint64_t is_forced;             /* No block was committed since force-new-cluster ran on this node. */
    struct halt halt;
    struct outside_head outside_head; /* According to the leader. */
    struct other_cluster_report other_cluster;
    /* A quorum is paused and no reachable voter can start a sequencer, as in a halt by pausing. Only a leader sets
     * this. */
    uint64_t are_all_paused;
    char cancelled_switch[HALT_REASON_SIZE]; /* Why the last takeover or hand-back was cancelled, or "". */
    /* How many of the newest blocks the working op-nodes of a quorum lack. Only a node with --shadow.go-rpc counts. */
    uint64_t missing_blocks;
    uint64_t membership_version;
    uint8_t cluster_id[8];            /* The part of the cluster ID that is not secret. */
    char self_addr[SERVER_ADDR_SIZE]; /* This node's advertised consensus address. */
    uint64_t non_member_reason;       /* The enum reason_code for `non_member_text`. */
    /* Explains why this node, which was a member or should be one, is not a member. It is "" if there is no such
     * problem. */
    char non_member_text[TEXT_SIZE];
    uint64_t server_count;
    /* This array must be the last field, because only its first server_count entries are written. */
    struct page_server servers[CLUSTER_SERVERS_MAX];
};

/* Returns how many bytes of the page are in use with `server_count` members. Copying only those is worthwhile, because
 * the unused entries of `servers` make up most of the page. */
static inline size_t page_consensus_bytes(uint64_t server_count)
{
    return offsetof(struct page_consensus, servers) +
           (server_count < CLUSTER_SERVERS_MAX ? server_count : CLUSTER_SERVERS_MAX) * sizeof(struct page_server);
}

struct page_health {
    struct msg_health last;
    uint64_t checks_ok_total;
    uint64_t checks_failed_total[16]; /* Indexed by enum health_reason. */
    uint64_t safe_interval_ms;        /* The value of --healthcheck.safe-interval. */
};

/* The relay's page. All times are in CLOCK_MONOTONIC. */
struct page_relay {
    uint64_t is_connected;    /* Whether the relay is connected to its flashblocks source. */
    uint64_t last_message_ms; /* When the source's last message arrived, or the relay's start time before the first. */
    uint64_t forwards_since_ms; /* Since when the relay has been forwarding, or 0 if this node does not lead. */
    uint64_t client_count;
    uint64_t forwarded_total, discarded_total;
    uint64_t slow_clients_total;
    uint64_t dials_ok_total, dials_failed_total;
    char source[TEXT_SIZE];       /* The source's URL, with secrets redacted. */
    char source_error[TEXT_SIZE]; /* Why the relay is not connected to the source. */
};

enum lifecycle_state {
    LIFE_DOWN,
    LIFE_SPAWNING,
    LIFE_HANDSHAKE,
    LIFE_STARTING,
    LIFE_RUNNING,
    LIFE_DRAINING,
    LIFE_TERMINATING,
    LIFE_KILLING,
    LIFE_REAPED,
    LIFE_BACKOFF,
    LIFE_FAILED,
    LIFE_STATE_COUNT
};
/* Returns the state's name in lower case, such as "spawning", or "unknown" for an invalid state. */
const char *lifecycle_state_name(enum lifecycle_state state);

struct page_child {
    uint32_t state; /* The child's enum lifecycle_state. */
    uint32_t pid;   /* The pid of the worker or op-node, or 0 if it is not running. */
    uint32_t incarnation;
    uint32_t restarts;
    uint32_t failures;       /* The number of unrequested exits and failed starts. */
    uint32_t is_stopped;     /* The child was stopped on request, and will not be restarted. */
    uint64_t spawned_ms;     /* When the process was started, in CLOCK_MONOTONIC. */
    uint64_t resident_bytes; /* Set only for op-node. Workers publish their memory usage in their own pages. */
};

enum { CHILD_CONSENSUS, CHILD_HEALTHD, CHILD_RPCD, CHILD_RELAY, CHILD_NODE, CHILD_COUNT };

struct page_supervisor {
    uint32_t paused;
    uint32_t stopped;
    uint32_t overridden;
    uint32_t node_managed;
    uint64_t shutting_down;
    uint64_t
        /* This node leads and is stopping its sequencer, so conductor_leader must answer false. Otherwise op-node would
         * not stop until it had committed another block. */
        denies_leadership;
    /* The managed op-node is a client that gossips a block even if its commit is rejected. rpcd therefore asks the
     * supervisor to kill op-node before rpcd returns the rejection. */
    uint64_t kills_node_on_refusal;
    uint32_t leader; /* Whether this node leads, according to the supervisor. */
    uint32_t healthy;
    uint32_t active;               /* Whether op-node is sequencing, as an enum node_tristate. */
    uint32_t ready_reason;         /* This node's readiness reason (enum ready_reason). */
    uint64_t wait_reason;          /* This node's wait reason (enum wait_reason). */
    uint64_t certificates_refused; /* The certificate files on disk, for mTLS or the RPC port, are unusable. */
    uint64_t relay_port;           /* The port for flashblocks clients, or 0 if there is no relay. */
    char relay_host[48];
    struct page_child children[CHILD_COUNT];
    uint64_t starts_ok_total, starts_already_total;
    uint64_t stops_ok_total, stops_already_total;
    /* Leadership transfers that the conductor decided on by itself. */
    uint64_t transfers_ok_total, transfers_failed_total;
    /* Leadership transfers for an operator's request or a shutdown. */
    uint64_t requested_transfers_ok_total, requested_transfers_failed_total;
    /* The number of failovers. Each is counted by only one member, so the members' counters can be summed. */
    uint64_t failovers_total;
    /* Counts the changes into each state. The index is leader * 4 + healthy * 2 + active. */
    uint64_t state_changes_total[8];
    /* The duration of this node's last takeover, or 0 if there was none. A takeover lasts from gaining leadership until
     * the sequencer has started. If the leader was paused, halted or drained, it counts from the end of that state.
     * JSON and the metrics call it the "handover". */
    uint64_t last_takeover_us;
    uint64_t last_takeover_wall_ms;
    uint64_t progress_deadline_ms;  /* The current progress deadline: the time that a leader has for its next block. */
    uint64_t replayed_blocks_total; /* The blocks that this node replayed to its op-node as a follower. */
    /* The cluster has no block, but a sequencer's blocks keep raising op-node's head. */
    uint64_t sees_uncommitted_blocks;
    uint64_t below_safe_mark_s; /* How long op-node's safe head has stayed below the safe mark, if that has lasted. */
    uint64_t log_dropped_total;
    uint64_t log_queued_bytes; /* The log bytes that are not yet written to standard output. */
    uint64_t is_replica;
    struct time_settings times;
    int64_t cluster_time_lead_ms; /* The time of a majority minus the monotonic time, or 0 if it is unknown. */
    uint64_t is_batcher_by_hand;  /* An operator has started op-batcher here, and no leader has confirmed that. */
    uint64_t holes_total;         /* The holes that this node has recorded as leader. */
    uint64_t is_stalled;
    int64_t stalled_since_ms;        /* With is_stalled, the time of the last block in CLOCK_MONOTONIC. */
    uint64_t last_stall_us;          /* The length of the last stall that this node ended, or 0 if there was none. */
    struct page_histogram stalls;    /* The distribution of last_stall_us, with PAGE_STALL_BOUNDS. */
    struct page_histogram takeovers; /* The distribution of last_takeover_us. */
    /* The durations of the supervisor's event loop turns, including the wait for events. */
    struct page_histogram loop_times;
};

_Static_assert(sizeof(struct page_consensus) % 8 == 0, "pages are copied in words");
_Static_assert(sizeof(struct page_server) % 8 == 0, "pages are copied in words");
_Static_assert(sizeof(struct page_health) % 8 == 0, "pages are copied in words");
_Static_assert(sizeof(struct page_relay) % 8 == 0, "pages are copied in words");
_Static_assert(sizeof(struct page_supervisor) % 8 == 0, "pages are copied in words");

#endif
