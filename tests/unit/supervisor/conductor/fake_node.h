/* One conductor with fake workers. Its messages are recorded, and the test gives the answers of the workers. */
#ifndef OC_TESTS_FAKE_NODE_H
#define OC_TESTS_FAKE_NODE_H

#include "shared/clients/client_kinds.h"
#include "supervisor/conductor/conductor.h"

#include <stddef.h>

#define FAKE_SENT_MAX 64
#define FAKE_EVENTS_MAX 64
#define FAKE_WALL_MS UINT64_C(1700000000000) /* the wall clock when time is 0 */

struct fake_sent {
    enum proc_role to;
    enum msg_type type;
    uint64_t request_id;
    int fd_given;
    union {
        struct msg_node_cmd node_cmd;
        struct msg_export export;
        struct msg_permit permit;
        struct msg_transfer transfer;
        struct msg_last_block last_block;
        struct msg_admin_result admin_result;
        struct msg_status_report record;
        struct msg_node_event node_event;
        struct msg_clock clock;
        struct msg_evidence_query question;
    } body;
};

struct fake_node {
    struct options opts;
    struct conductor *c;
    char *argv[2];
    uint64_t now_ns;
    bool down[16]; /* by role: sends fail */
    struct fake_sent sent[FAKE_SENT_MAX];
    size_t sent_count;
    struct event_record events[FAKE_EVENTS_MAX]; /* the recorded events, as a ring buffer */
    size_t event_count;
    struct msg_status_report record; /* the newest status report for the peers */
    uint64_t derived_l1;             /* how far op-node has read L1 */
    struct msg_health more;          /* what fake_heads reports besides the heads */
    uint32_t posted_count;           /* what fake_node_result reports */
    unsigned records, publishes, stop_finished, node_starts, node_stops, node_restarts, node_kills, node_dumps,
        worker_restarts;
    bool disables_el_sync; /* of the last kill */
    struct page_supervisor page;
    /* consensus's page */
    struct page_writer *writer;
    struct page_reader *reader;
    struct page_consensus consensus;
};

/* A node called `id`, unmanaged unless `managed`. Time starts at 1 s; no worker is up. */
void fake_open(struct fake_node *f, const char *id, bool managed);
void fake_close(struct fake_node *f);
/* The same on the heap. */
struct fake_node *fake_new(const char *id, bool managed);
void fake_free(struct fake_node *f);
/* All workers come up, and the managed op-node if there is one. */
void fake_workers_up(struct fake_node *f);
void fake_worker(struct fake_node *f, enum proc_role role, bool up);

/* Lets `ms` pass, and calls conductor_tick() whenever it is due. */
void fake_run_ms(struct fake_node *f, uint64_t ms);

/* Removes and returns the newest recorded message of that type. Fails the test if there is none. Status reports
 * are not recorded here. */
struct fake_sent fake_take(struct fake_node *f, enum msg_type type);
/* Fails the test if such a message was recorded. */
void fake_expect_none(struct fake_node *f, enum msg_type type);

/* How many such messages are recorded. */
unsigned fake_count(const struct fake_node *f, enum msg_type type);

/* Returns the newest event of that kind, or NULL if the ring has none. */
const struct event_record *fake_last_event(const struct fake_node *f, enum event_kind kind);

/* ---- messages from workers ---- */
/* A report of health counts as made now, unless it says when. */
void fake_deliver(struct fake_node *f, enum msg_type type, const void *body);
void fake_leadership(struct fake_node *f, uint64_t term, bool ready, const char *leader_id);
void fake_health(struct fake_node *f, bool healthy, enum node_tristate active);
/* A health check that finds the head too old. */
void fake_lag(struct fake_node *f);
/* Sets the head on consensus's page. */
void fake_set_head(struct fake_node *f, uint64_t number);
/* Unless the test sets the server's eligibility, fake_publish derives it from `reason`. */
struct page_server *fake_add_server(struct fake_node *f, const char *id, enum ready_reason reason);
void fake_publish(struct fake_node *f);
/* An op-node whose heads differ from the consensus head. It is healthy, unless more.failing says otherwise. */
void fake_heads(struct fake_node *f, uint64_t unsafe_number, uint64_t el_number, enum node_tristate active);
/* The block of that number, as fake_set_head and fake_heads make it. */
struct block_id fake_block(uint64_t number);
/* Publishes on the consensus page the position of op-node's head with that number. */
void fake_set_position(struct fake_node *f, enum head_position position, uint64_t number);
/* Consensus refused a payload. */
void fake_conflict(struct fake_node *f, uint64_t from_number, bool is_ahead);
void fake_export_result(struct fake_node *f, uint64_t request_id, int rc);
void fake_node_result(struct fake_node *f, const struct fake_sent *cmd, enum node_rc rc, enum node_tristate active);
void fake_transfer_result(struct fake_node *f, uint64_t request_id, int rc);
void fake_stepped_down(struct fake_node *f, uint64_t request_id);
void fake_admin(struct fake_node *f, uint64_t request_id, enum admin_verb verb, const char *id);

/* Makes the node leader in term 1, with a running sequencer that has its permit. Checks every step. */
void fake_become_sequencing_leader(struct fake_node *f);
/* Expects a planned transfer to ask for the last block, and commits that. */
void fake_end_block(struct fake_node *f);

#endif
