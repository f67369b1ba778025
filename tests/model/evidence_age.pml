/* A model of the rule that evidence must be newer than the block that it condemns (consensus/rules/evidence_age.h).
 * tests/model/run checks all its states. l1_evidence.pml assumes a chain that does not grow; here, one block is added.
 *
 * The claim: a block that was built after an L1 reorg, on the canonical fork, is never discarded.
 *
 * L1 has abandoned a fork. Each member's L1 source hangs on that fork, and may recover at any time. Any member whose
 * source has recovered builds the block. A member's report may show its source as it was before, and may expire.
 *
 * The model assumes that the abandoned fork does not grow, and that the leader has seen its last head from every member
 * that it has heard at all. l1_evidence.pml covers a fork that grows. */

#define VOTERS 3

mtype = {ABANDONED, CANONICAL};

mtype source[VOTERS] = ABANDONED;
mtype reported[VOTERS] = ABANDONED; /* 0 if the report has expired. */
mtype last[VOTERS] = ABANDONED;     /* The last L1 head that the leader has seen from the member, or 0. */
bool has_new_head[VOTERS];          /* The member has reported a new L1 head since the block was committed. */
bool has_new_report[VOTERS];        /* The member has sent any report since then. */
bool has_block;

#define count(p) (p(0) + p(1) + p(2))
#define is_ahead(i) (reported[i] == CANONICAL) /* Such a report shows that the other views are stuck. */

#if defined(ANY_AGE)
#define is_newer(i) true
#elif defined(NEW_REPORT_SUFFICES)
#define is_newer(i) has_new_report[i]
#else
#define is_newer(i) has_new_head[i]
#endif
#ifdef FIRST_HEAD_IS_NEW
#define is_new_head(i) (last[i] != source[i])
#else
#define is_new_head(i) (last[i] != source[i] && last[i] != 0)
#endif
#define attests(i) (reported[i] == ABANDONED && is_newer(i))

inline act(i)
{
    if
    :: source[i] = CANONICAL
    :: source[i] == CANONICAL -> has_block = true
    :: has_new_head[i] = has_block && (has_new_head[i] || is_new_head(i));
       has_new_report[i] = has_block; reported[i] = source[i]; last[i] = source[i]
    :: reported[i] = 0
    :: reported[i] = 0; last[i] = 0; has_new_head[i] = false /* The leader restarts, or has not heard the member. */
    fi
}

active proctype cluster()
{
    do
    :: atomic { act(0) }
    :: atomic { act(1) }
    :: atomic { act(2) }
    :: atomic { has_block && count(is_ahead) == 0 -> assert(2 * count(attests) <= VOTERS) }
    od
}
