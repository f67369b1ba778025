/* The invariants about halts and drains. They compare the committed log with what the operator has asked for. */
#ifndef OC_TESTS_SIMULATION_CHECK_ORDERS_H
#define OC_TESTS_SIMULATION_CHECK_ORDERS_H

#include "consensus/entries/entry.h"
#include "shared/proto/messages_supervisor_rpcd.h"
#include "shared/proto/orders.h"

struct host;
struct world;

struct host_orders {
    bool is_paused;  /* by the operator or --paused; a restart ends the former */
    bool is_drained; /* in the committed log */
    /* Since when it has been an unpaused voter that all can hear, and how many blocks were acknowledged by then. */
    uint64_t unpaused_ms, unpaused_acked_count;
};

struct world_orders {
    enum halt_kind halt;              /* in the committed log */
    unsigned asked[ORDER_VERB_COUNT]; /* requests that no committed entry accounts for yet */
    bool withholds;                   /* the operator's halts do */
    bool was_paused;                  /* any member, ever */
    bool was_resumed;                 /* any member, since all were last paused */
    /* The newest request, until it is answered with success. */
    const struct host *pending_at;
    uint64_t pending_id;
};

/* An entry is applied for the first time anywhere. */
void check_orders_applied(struct host *h, uint64_t index, struct entry *e);
/* A new block is committed. */
void check_orders_block(struct host *h);
/* The operator calls a supervisor. */
void check_orders_note_call(struct host *h, enum admin_verb verb);
/* Call it after the host's flaws were updated. */
void check_orders_look(struct host *h, bool is_network_whole);

#endif
