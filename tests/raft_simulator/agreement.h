/* What all nodes must agree on: the entry at each index of the log, the head after it, and the leader of each term. The
 * first node that gets there decides what the others must have. */
#ifndef OC_TESTS_SIMULATION_AGREEMENT_H
#define OC_TESTS_SIMULATION_AGREEMENT_H

#include "consensus/raft/driver.h"
#include "consensus/state/state_machine.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define AGREEMENT_INDEX_MAX 40000
#define AGREEMENT_TERM_MAX 20000

struct agreed_entry { /* at one index */
    bool known;       /* some node has applied it */
    uint64_t term;
    uint32_t crc;
    bool has_head;
    struct block_id head;
};

struct agreement {
    struct agreed_entry *by_index;
    uint64_t *leader_of_term;
    uint64_t max_applied, leaders_seen;
};

void agreement_init(struct agreement *f);
void agreement_free(struct agreement *f);

/* Each returns NULL, or what is wrong (a static text). */
const char *agreement_note_applied(struct agreement *f, uint64_t index, uint64_t term, struct entry *e,
                                   const struct state_machine *w);
const char *agreement_check_restored(const struct agreement *f, const struct snapshot *s,
                                     const struct state_machine *w);
const char *agreement_note_leader(struct agreement *f, uint64_t term, uint64_t leader_id);

#endif
