/* What this node says of itself for the ranking (ranking.h). A follower goes by how it looks, and by how it did when it
 * last led. A leader goes by its blocks. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_FITNESS_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_FITNESS_H

#include "supervisor/conductor/decide/ranking.h"
#include "supervisor/conductor/decide/situation.h"

/* Whether a start is not even worth a try. */
bool fitness_is_out(const struct situation *s);
/* How able the health checks and op-node's head make it look: ABILITY_NONE, ABILITY_MAYBE or ABILITY_FULL. */
enum ability fitness_looks(const struct situation *s);
/* Whether it is known that a leader's blocks will end, although the last one was on time. Silence is not enough. */
bool fitness_is_lost(const struct situation *s);
/* Whether a leader has a known reason to be late. Then only a voter that can build at once is better. */
bool fitness_needs_time(const struct situation *s);
/* From when the time until a leader's next block counts. */
uint64_t fitness_due_from_ns(const struct situation *s);
/* When a leader's try has failed, if no block comes. It has when op-node refuses to start. */
uint64_t fitness_tried_ns(const struct situation *s);
/* As if nobody had paused or stopped it. */
struct fitness fitness_of_node(const struct situation *s);
struct rank_scale fitness_scale(const struct facts *f);
/* Its rank, by the same rules as that of the others. */
struct rank fitness_rank(const struct situation *s, const struct rank_scale *scale);

/* Fills in the fitness, the priority and the turn in an election. record->reason must be set. */
void fitness_report(const struct situation *s, struct msg_self_record *record);

#endif
