/* The bodies of the shared pages. The fields that are read most often come first, so that readers can copy only those.
 */
#ifndef OC_SHARED_SHM_PAGE_CONTENTS_H
#define OC_SHARED_SHM_PAGE_CONTENTS_H

#include "shared/proto/recovery.h"
#include "shared/shm/page_histogram.h"

#include <stddef.h>
#include <stdint.h>

/* A page of consensus whose heartbeat is older than this is stale, and reads as "not leader". Every turn of the owner's
 * event loop renews the heartbeat. An idle loop wakes up for it after PAGE_BEAT_MS. */
#define PAGE_STALE_MS 300
#define PAGE_BEAT_MS 120
/* The page of healthd then reads as "unknown". It has more time, so that the supervisor's pings are beat enough. */
#define HEALTH_PAGE_STALE_MS 700
#define HEALTH_PAGE_BEAT_MS 500

enum suffrage { SUFFRAGE_VOTER = 0, SUFFRAGE_NONVOTER = 1, SUFFRAGE_STAGING = 2 };

struct page_server {
    char id[SERVER_ID_SIZE];
    char addr[SERVER_ADDR_SIZE];
    uint64_t suffrage;
    uint64_t contact_age_ms; /* since its last message to this node; UINT64_MAX = never */
    uint64_t is_connected;   /* this node's connections to it are up, or it is this node */
    uint64_t is_drained;
    uint64_t queued_bytes;       /* that wait to be sent to it */
    uint64_t is_placeholder;     /* an initial member that has never started */
    uint64_t may_have_lost_tail; /* it may have the entries that this node lost: see lost_tail_index */
    uint64_t is_absent;          /* this node leads, and that one has not followed it in this term */
    uint64_t report_age_ms;      /* of `report`; UINT64_MAX = there is none */
    uint64_t level;              /* that it announces (consensus/entries/level.h); 0: it was never connected */
    struct msg_status_report report;
    char version[VERSION_SIZE]; /* of its op-conductor; "" if it was never connected */
    char refusal[TEXT_SIZE];    /* why it refuses connections, or connections with TLS; "": it does not */
};

struct page_consensus {
    uint32_t state;        /* enum raft_role */
    uint32_t leader_ready; /* it leads, and has committed an entry of its term */
    uint64_t term;
    char leader_id[SERVER_ID_SIZE];
    char leader_addr[SERVER_ADDR_SIZE];
    uint64_t head_valid;
    struct block_id head;
    uint64_t lease_end_ms; /* CLOCK_MONOTONIC: see driver_lease_end_ms; 0: no lease */
    uint64_t election_timeout_ms;
    uint64_t transferring;
    uint64_t relay_opens_ms; /* this leader has committed its last block: forward no flashblock before then */
    /* ---- read less often ---- */
    uint64_t commit_index;
    uint64_t applied_index;
    uint64_t last_index;
    uint64_t lost_tail_index; /* the log lost its end, which had reached this entry; 0: the log is complete */
    uint64_t durable_index;
    uint64_t first_index;
    uint64_t snapshot_index;
    uint64_t window_count;
    uint64_t window_bytes;
    uint64_t head_changed_ms; /* CLOCK_MONOTONIC */
    /* A sequencer catches up after a slow block faster than this page is read. That block came so much earlier. */
    uint64_t burst_ms;
    uint64_t commits_total;
    uint64_t commits_failed_total;
    uint64_t future_blocks_total; /* commits that were rejected for a timestamp ahead of the quorum's clocks */
    uint64_t last_commit_us;      /* from taken to applied (struct commit_stamps) */
    uint64_t elections_total;
    uint64_t rewinds_total;        /* how often acknowledged blocks were given up … */
    uint64_t rewound_blocks_total; /* … and how many */
    struct block_id refused;       /* a majority of the op-nodes does not take this block; all zero: none */
    struct chain_id chain;         /* that this cluster sequences */
    uint64_t head_position;        /* enum head_position, of … */
    struct block_id assessed_head; /* … this head of this node's op-node */
    struct block_id last_good;     /* with POSITION_ON_ORPHANED: the newest block that stays; all zero: not known */
    struct recovery_advice recovery;
    struct safe_marks marks;
    uint64_t mismatches_total; /* entries that were invalid, or left the state machine inconsistent */
    struct quarantine quarantines[QUARANTINES_MAX];
    uint64_t quarantine_bytes;
    uint64_t replay_depth; /* retained payloads help this node's op-node if it lacks at most so many blocks */
    uint64_t retained_count, retained_bytes;
    uint64_t retained_damaged_total;
    uint64_t retained_limit_bytes; /* by the flag, or by the free space if that allows less */
    uint64_t retained_is_capped;   /* that limit has cost blocks that are still not safe */
    uint64_t disk_bytes;
    uint64_t disk_ms;               /* how long a durable write takes lately */
    uint64_t certificate_expires_s; /* Unix time; 0: no TLS between conductors */
    uint64_t tls_refused_total;     /* connections of other conductors */
    uint64_t level, highest_level;  /* what the cluster uses, and what this release knows */
    struct halt halt;
    uint64_t are_all_paused; /* only a leader knows: see consensus/rules/halt_by_pausing.h */
    uint64_t membership_version;
    uint8_t cluster_id[8];            /* the part of the id that is not secret */
    char self_addr[SERVER_ADDR_SIZE]; /* this node's advertised address */
    uint64_t non_member_reason;       /* enum reason_code */
    char non_member_text[TEXT_SIZE]; /* why this node is not a member, although it was one or is meant to be; else "" */
    uint64_t server_count;
    struct page_server servers[CLUSTER_SERVERS_MAX]; /* last: those beyond server_count are not written */
};

/* How much of the page is in use with so many servers. The room for the others is most of it. */
static inline size_t page_consensus_bytes(uint64_t server_count)
{
    return offsetof(struct page_consensus, servers) +
           (server_count < CLUSTER_SERVERS_MAX ? server_count : CLUSTER_SERVERS_MAX) * sizeof(struct page_server);
}

struct page_health {
    struct msg_health last;
    uint64_t checks_ok_total;
    uint64_t checks_failed_total[16]; /* by enum health_reason */
    uint64_t safe_interval_ms;        /* --healthcheck.safe-interval */
};

/* Times are those of CLOCK_MONOTONIC. */
struct page_relay {
    uint64_t is_connected;      /* to its source */
    uint64_t last_message_ms;   /* before the first: when the relay started */
    uint64_t forwards_since_ms; /* 0: this node does not lead */
    uint64_t client_count;
    uint64_t forwarded_total, discarded_total;
    uint64_t slow_clients_total;
    uint64_t dials_ok_total, dials_failed_total;
    char source[TEXT_SIZE];       /* its URL, without secrets */
    char source_error[TEXT_SIZE]; /* why it is not connected */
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
/* "down", "spawning", …; "unknown" for an invalid state. */
const char *lifecycle_state_name(enum lifecycle_state state);

struct page_child {
    uint32_t state; /* enum lifecycle_state */
    uint32_t pid;   /* 0: none */
    uint32_t incarnation;
    uint32_t restarts;
    uint32_t failures;       /* exits that nobody requested, and failed starts */
    uint32_t is_stopped;     /* on request, so it will not be restarted */
    uint64_t resident_bytes; /* only of op-node; the workers publish it in their own pages */
};

enum { CHILD_CONSENSUS, CHILD_HEALTHD, CHILD_RPCD, CHILD_RELAY, CHILD_NODE, CHILD_COUNT };

struct page_supervisor {
    uint32_t paused;
    uint32_t stopped;
    uint32_t overridden;
    uint32_t node_managed;
    uint64_t shutting_down;
    uint64_t
        denies_leadership; /* it stops a sequencer that may have left its last block: see status_answers_leader() */
    uint64_t kills_node_on_refusal; /* op-node would gossip a refused block: rpcd has it killed before it answers */
    uint32_t leader;                /* as the control loop sees it */
    uint32_t healthy;
    uint32_t active;               /* enum node_tristate */
    uint32_t ready_reason;         /* enum ready_reason of this node */
    uint64_t wait_reason;          /* enum wait_reason */
    uint64_t certificates_refused; /* the newest files cannot be used */
    uint64_t relay_port;           /* where flashblocks clients connect; 0: there is no relay */
    char relay_host[48];
    struct page_child children[CHILD_COUNT];
    uint64_t starts_ok_total, starts_already_total;
    uint64_t stops_ok_total, stops_already_total;
    uint64_t transfers_ok_total, transfers_failed_total;                     /* that the control loop decided on */
    uint64_t requested_transfers_ok_total, requested_transfers_failed_total; /* for an operator, or before a stop */
    uint64_t failovers_total;                                                /* each is counted by one member only */
    uint64_t state_changes_total[8];                                         /* index: leader*4 + healthy*2 + active */
    uint64_t last_takeover_us; /* from gaining leadership to starting the sequencer; 0 = never */
    uint64_t last_takeover_wall_ms;
    uint64_t progress_deadline_ms;  /* the time that a leader currently has for a block */
    uint64_t replayed_blocks_total; /* that this node gave to its op-node as a follower */
    uint64_t log_dropped_total;
    uint64_t log_queued_bytes;        /* not yet written to standard output */
    struct page_histogram takeovers;  /* see last_takeover_us */
    struct page_histogram loop_times; /* turns of the supervisor's event loop, including the wait for events */
};

_Static_assert(sizeof(struct page_consensus) % 8 == 0, "pages are copied in words");
_Static_assert(sizeof(struct page_server) % 8 == 0, "pages are copied in words");
_Static_assert(sizeof(struct page_health) % 8 == 0, "pages are copied in words");
_Static_assert(sizeof(struct page_relay) % 8 == 0, "pages are copied in words");
_Static_assert(sizeof(struct page_supervisor) % 8 == 0, "pages are copied in words");

#endif
