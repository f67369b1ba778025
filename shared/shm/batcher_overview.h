/* Combines the members' reports about op-batcher into one state, for the status, the metrics and the history. The
 * supervisors have judged each process, so this only chooses whose report counts. All functions are pure. */
#ifndef OC_SHARED_SHM_BATCHER_OVERVIEW_H
#define OC_SHARED_SHM_BATCHER_OVERVIEW_H

#include "shared/proto/posting_state.h"
#include "shared/shm/page_contents.h"

#define BATCHER_AGE_UNKNOWN UINT64_MAX

struct batcher_overview {
    enum posting_state state;
    bool is_managed;    /* The state is that of a managed op-batcher. */
    bool is_duplicated; /* Two instances run. */
    bool lacks_spare;   /* Only one of several members is a candidate. */
    bool is_refused;    /* A member refuses calls that look like op-batcher's. */
    unsigned candidates;
    struct batcher_assignment assignment;
    enum unmanaged_state unmanaged;
    struct batcher_account account;
    uint64_t loaded_number, loaded_age_s, posted_age_s;
    uint64_t safe_number, unsafe_blocks;
};

struct batcher_overview batcher_overview_find(const struct page_consensus *c, const char *self_id);
/* Returns the age of a time in the member's report by that member's own clock, or BATCHER_AGE_UNKNOWN. */
uint64_t batcher_overview_age_s(const struct page_server *member, uint64_t time_s);
/* Returns how long the balance lasts, or BATCHER_AGE_UNKNOWN until some spending has been observed. */
uint64_t batcher_overview_funds_left_s(const struct batcher_account *account);

#endif
