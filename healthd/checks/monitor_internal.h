/* The state that monitor.c and monitor_results.c share. "el" stands for the execution client. */
#ifndef OC_HEALTHD_CHECKS_MONITOR_INTERNAL_H
#define OC_HEALTHD_CHECKS_MONITOR_INTERNAL_H

#include "healthd/checks/empty_blocks_watch.h"
#include "healthd/checks/execution_client_hang.h"
#include "healthd/checks/first_reset.h"
#include "healthd/checks/lost_blocks.h"
#include "healthd/checks/monitor.h"
#include "healthd/checks/op_node_faults.h"
#include "healthd/checks/reorg_evidence.h"
#include "healthd/checks/schedule_watch.h"
#include "healthd/l1/l1_block_time.h"

struct monitor {
    struct outbound *outbound;
    const struct config_healthd *config;
    struct boost_tolerance tolerance;
    monitor_health_fn health;
    void *ctx;
    struct page_health page;
    struct node_facts facts;
    struct client_watch client;
    struct el_watch el_watch;
    struct first_reset first_reset;
    struct empty_blocks_watch empty;
    struct schedule_watch schedule;
    struct l1_block_time l1_block_time;
    /* An extra call to op-node with a long timeout, which shows whether a silent op-node is overloaded or hangs. */
    struct rpc_call *long_call;

    struct round *round;          /* The full, light or probe round in progress, or NULL. */
    struct round *liveness_round; /* The liveness or ping round in progress, or NULL. */
    bool node_down;               /* The managed op-node has exited. */
    bool has_answered;            /* A command, such as a replay, has read op-node's status since `round` began. */
    bool may_have_restarted;      /* No status has arrived since monitor_invalidate_identity. */
    bool clock_distrusted;
    bool el_seen;              /* The execution client has responded at least once. */
    uint64_t el_answered_ns;   /* When the last full check that it answered began. */
    unsigned el_silent_checks; /* Consecutive full checks that the execution client did not answer. */
    bool was_el_faulty; /* In the last liveness round, the execution client did not respond or had lost blocks. */
    bool light_wanted;
    bool full_wanted;
    struct lost_blocks lost;
    struct lost_blocks lost_before_round, lost_before_liveness; /* `lost` when `round` and `liveness_round` began. */
    /* The execution client's head in the last round, or all zero if that round did not read it. */
    struct block_id el_latest;
    uint64_t el_timestamp;
    uint64_t el_head_s; /* The timestamp of the last head that a full check has read from the execution client. */
    uint64_t next_full_ns, next_light_ns, next_probe_ns, next_liveness_ns, next_identity_ns;
    uint64_t round_begun_ns, round_timeout_ms, liveness_begun_ns;
    uint64_t status_stored_ns;    /* When the status in the health report was stored. */
    unsigned rechecks;            /* The number of consecutive full checks that found a fault. */
    uint64_t fast_until_ns;       /* Until this time, a silent op-node is polled every MONITOR_PROBE_FAST_MS. */
    uint64_t next_loss_ns;        /* Until this time, another closed connection triggers no full check. */
    uint64_t next_healthy_log_ns; /* When a passed check is next logged at the info level. */
    uint64_t head_moved_ns;       /* When op-node's unsafe head last changed. */
    unsigned active_generation;   /* Incremented whenever the sequencer's state may have changed. */
    unsigned round_generation;    /* The value of active_generation when `round` began. */
};

/* ---- monitor.c ---- */

/* Publishes page.last as a new health report. `full` marks the report as the result of a full check. */
void monitor_emit(struct monitor *m, bool full, uint64_t now_ns);
/* Makes the next full check identify op-node again. Call this when op-node may have been restarted or replaced. */
void monitor_invalidate_identity(struct monitor *m);

/* ---- monitor_results.c ---- */

/* Notes `count` admin calls that may have reached op-node. */
void monitor_note_admin_calls(struct monitor *m, unsigned count, uint64_t now_ns);
/* Copies op-node's status into the health report, without publishing the report. */
void monitor_apply_status(struct monitor *m, const struct node_status *given, uint64_t now_ns);
/* Handles the end of a full, light or probe round. */
void monitor_on_round(void *ctx, enum round_kind kind, const struct round_facts *f);
/* Handles the end of a liveness or ping round, which looks for a hang while op-node sequences. If op-node has stopped
 * responding, the function publishes that immediately. For any other change, it only requests a light or full round. */
void monitor_on_liveness_round(void *ctx, enum round_kind kind, const struct round_facts *f);

#endif
