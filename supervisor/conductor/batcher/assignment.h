/* Decides which member runs op-batcher. The functions change only struct assignment_state.
 *
 * The rule: the leader names one holder, and leaves it alone while op-batcher works there, because each move reloads
 * all blocks that are not safe. Every member repeats in its status report the assignment with the highest serial that
 * it has heard of. A new leader therefore inherits the assignment, and a replaced holder learns of its successor from
 * any member.
 *
 * Why the Raft log is not needed: two instances with one key waste fees, but replace no block, and no log entry could
 * stop a frozen holder either. The assignment is forgotten only if all members restart, and then no op-batcher runs.
 * What an operator orders, a stop or a withheld halt, is in the log.
 *
 * The sequences that shape the details:
 *
 * * A frozen leader wakes up, and finds every report old. A member therefore counts a holder's trouble only while it
 *   hears a quorum, and all members count, so that the count survives a change of leader.
 * * Two members issue the same serial, such as the leader and an operator on a cut-off member. The names break the tie.
 * * All other members restart while the holder is frozen. The serial begins with the Raft term, so that the holder's
 *   old assignment does not outrank their new one.
 * * All members restart while a flush is pending, as after force-new-cluster. A first assignment therefore flushes.
 * That also shows a wrong key or an empty account within minutes of the set-up, and not at the end of the first
 * channel.
 * * op-batcher fails everywhere, for a cause that no move cures. Each move for a failure doubles the wait for the next.
 */
#ifndef OC_SUPERVISOR_CONDUCTOR_BATCHER_ASSIGNMENT_H
#define OC_SUPERVISOR_CONDUCTOR_BATCHER_ASSIGNMENT_H

#include "shared/proto/messages_supervisor_rpcd.h"
#include "supervisor/conductor/observe/facts.h"

struct assignment_state {
    struct batcher_assignment known;
    /* Since when each of these has held without interruption, or 0. The first two start again with each move. */
    uint64_t trouble_ns;    /* The holder has a trouble that would justify a move. */
    uint64_t calm_ns;       /* It has none. */
    uint64_t quorum_ns;     /* This member hears a quorum, and the cluster has a block. */
    uint64_t vacant_number; /* The consensus head when the assignment last had a holder or a candidate. */
};

/* Adopts the newest assignment in the members' reports, and tracks its holder. */
void assignment_observe(struct assignment_state *a, const struct facts *f);
/* Replaces the assignment if this node leads, and the rule says so. */
void assignment_review(struct assignment_state *a, const struct facts *f, enum unmanaged_state unmanaged);
/* Executes one of the ADMIN_BATCHER_ requests. Returns 0, or a negative code with the reason in `ret_text`. */
int assignment_on_request(struct assignment_state *a, const struct facts *f, const struct msg_admin *request,
                          char ret_text[TEXT_SIZE]);
/* Has op-batcher flushed until the consensus head is safe, wherever it runs or will run. */
void assignment_flush(struct assignment_state *a, const struct facts *f);

#endif
