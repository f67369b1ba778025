/* Chooses the target of a leadership transfer. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_CHOOSE_TARGET_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_CHOOSE_TARGET_H

#include "shared/shm/page_contents.h"

#include <stdbool.h>
#include <stdint.h>

/* How long a node whose leadership ended badly comes after the others. */
#define CHOOSE_BAD_LEADER_NS UINT64_C(60000000000)

enum choose_class {
    CHOOSE_NONE,
    CHOOSE_LAST,     /* a reachable voter whose op-node is on another branch, perhaps because L1 has reorganised */
    CHOOSE_FALLBACK, /* a reachable voter that is not ready, but may be able to sequence */
    CHOOSE_READY,
    CHOOSE_CLASS_COUNT
};

/* One time per member. */
struct choose_notes {
    unsigned count;
    struct {
        char id[SERVER_ID_SIZE];
        uint64_t ns;
    } notes[CLUSTER_SERVERS_MAX];
};

struct choose_history {
    struct choose_notes failed; /* transfers to it failed; until when that counts */
    /* Leaders that did not move the head, or were unfit at the end, and when their leadership ended. All nodes see the
     * same leaders. So when none can sequence, they agree on who tries next. */
    struct choose_notes bad_leaders;
    /* Former leaders that stood on other blocks at the end. They are excused once they are ready. */
    struct choose_notes astray;
};

/* Replaces the member's older note. When all places are taken, the oldest note is dropped. */
void choose_note(struct choose_notes *n, const char *id, uint64_t ns);
void choose_forget(struct choose_notes *n, const char *id);

/* Chooses the best other voter. Paused, stopped and silent voters are never chosen, and a ready voter comes before a
 * fallback. Within a class, these criteria decide, in this order:
 *   1. No transfer to it has failed lately. This comes before the head, because gossip moves heads all the time: the
 *      same failing voter could be the nearest again and again. While consensus has no head, the highest head comes
 *      next: consensus does not begin below it.
 *   2. Its leadership has not ended badly lately. Otherwise, the one whose leadership ended first comes first.
 *   3. It is only held down, which means that it is ready otherwise.
 *   4. Its priority is the highest.
 *   5. Its head is nearest to the consensus head.
 *   6. Its id is the smallest.
 * is_idle: this node leads but does not sequence. Then a ready voter whose leadership ended badly is only a fallback,
 * and ranks with those on another branch. Otherwise it would get every second turn when several nodes cannot sequence.
 * Sets *ret_index (into page->servers) unless it returns CHOOSE_NONE. */
enum choose_class choose_target(const struct page_consensus *page, const char *self_id, const struct choose_history *h,
                                uint64_t now_ns, bool is_idle, unsigned *ret_index);

#endif
