/* Tracks when blocks are committed, whichever member builds them. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_PROGRESS_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_PROGRESS_H

#include "shared/shm/page_contents.h"

struct progress {
    struct block_id head;                /* of consensus */
    uint64_t commits;                    /* that had succeeded here by then */
    uint64_t moved_ns;                   /* when it last changed in any way; 0: there has been none */
    uint64_t block_ns;                   /* when it last rose */
    uint64_t interval_ns;                /* between the last two blocks, at most the progress deadline */
    uint64_t importing_ns;               /* since then, there are eligible followers, and all have the head */
    unsigned on_time_blocks;             /* so often it has risen without being late, up to LIMIT_BLOCKS_IN_A_ROW */
    uint64_t steady_ns;                  /* when it last rose at the end of a full row */
    uint64_t failed_commits, failed_ns;  /* commits that failed here, and when the last one did */
    uint64_t own_commits, own_commit_ns; /* commits that succeeded here, and when the last one did */
    uint64_t future_blocks, future_ns;   /* commits rejected for their timestamp, and when the last one was */
    /* An old head should get younger. */
    uint64_t age_s;           /* the lowest so far; 0: it is not old */
    unsigned slow_blocks;     /* consecutive blocks that took over two block times, including the current one */
    uint64_t slow_after_ns;   /* block_ns when the last of them was counted */
    uint64_t shared_until_ns; /* until then, slow blocks are not held against this leader */
    uint64_t age_set_ns;      /* when it reached that */
};

/* late_ns: a longer pause ends a row of blocks. */
void progress_on_page(struct progress *p, const struct page_consensus *page, uint64_t late_ns, uint64_t now_ns);
/* The age of op-node's head at a health check. 0: it is not too old, or this node does not build it. */
void progress_on_age(struct progress *p, uint64_t age_s, uint64_t now_ns);
/* Counts slow blocks. Call it after progress_on_page(). */
void progress_on_time(struct progress *p, uint64_t block_time_ns, uint64_t now_ns);
/* Leadership has changed, and a leader is judged only by its own blocks. */
void progress_on_leader_change(struct progress *p, uint64_t block_time_ns, uint64_t now_ns);
/* Whether this node's blocks are too old, and it does not catch up. */
bool progress_falls_behind(const struct progress *p, uint64_t now_ns);

#endif
