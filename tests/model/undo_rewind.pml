/* A model of the rules that undo a rewind (consensus/rules/undo_rewind.h). tests/model/run checks all its states.
 *
 * The cluster has discarded the branch OLD, for an L1 reorg or as invalid. Member 0 has left that branch, and may build
 * the replacements, NEW. The other two op-nodes start on OLD, and may call it safe.
 *
 * The claims: NEW is discarded only if L1 has orphaned it or derives OLD. Blocks that were discarded for an L1 reorg
 * return only if L1 has returned to their origins. Invalid blocks return only if L1 has derived them since the rewind.
 *
 * Any member may be down for any time, and the builder may be removed from the cluster. In follow mode, an op-node keeps
 * an outdated safe head. L1 may return to the fork of OLD, with or without the batch of OLD.
 *
 * The model assumes:
 *  1. Members do not lie, Raft works, and at most one member sees a fork of L1 that is not canonical.
 *  2. L1 does not leave the fork of OLD again. l1_evidence.pml covers reports that are outdated by a further reorg.
 * The model says nothing about progress. Blocks that an operator has discarded follow the rules for invalid ones. */

#define VOTERS 3
#define BUILDER 0
#define NOBODY 3

mtype = {OLD, NEW, BASE}; /* BASE is the block to which the cluster rewound. */

bool is_invalid;     /* OLD was discarded as invalid, so L1 never lost its origins. */
bool has_origins;    /* The canonical L1 has the origins of OLD. */
bool has_batch;      /* The canonical L1 has a batch of OLD that op-nodes can derive anew. */
bool has_new;        /* NEW is committed and acknowledged. */
bool shares_origins; /* NEW has the same origins as OLD. */
bool is_long_stall, is_builder_removed, is_known_by_hash;
byte forked = NOBODY; /* The member whose view of L1 may be wrong. */

mtype head[VOTERS] = OLD;
bool is_up[VOTERS] = true;
bool calls_old_safe[VOTERS];
bool sees_origins[VOTERS]; /* The member's view of L1 has the origins of OLD. */
bool rederived[VOTERS];

#define count(p) (p(0) + p(1) + p(2))
#define quorum(p) (count(p) >= 2) /* of three voters, or of two once the builder is removed */

/* ---- The rules ---- */

#define on_chain(i) (is_up[i] && head[i] != OLD)
#define on_old(i) (is_up[i] && head[i] == OLD)
#define reports_old(i) (on_old(i) && (calls_old_safe[i] || !has_new))
#ifdef ORIGINS_CONDEMN_REPLACEMENTS
#define sees_return(i) sees_origins[i]
#else
#define sees_return(i) (sees_origins[i] && !(has_new && shares_origins))
#endif

#if defined(ANY_REASON)
#define has_evidence(i) (rederived[i] || sees_return(i))
#elif defined(SAFE_SUFFICES)
#define has_evidence(i) (calls_old_safe[i] || (!is_invalid && sees_return(i)))
#else
#define has_evidence(i) (rederived[i] || (!is_invalid && sees_return(i)))
#endif
#define attests(i) (reports_old(i) && has_evidence(i))

/* Release 0.3.0 had the first three variants. */
#if defined(TIMER_BELOW_INDEX)
#define PERMITS (quorum(reports_old) && has_new && is_long_stall && !is_known_by_hash)
#elif defined(TIMER_FOR_DESCENDANTS)
#define PERMITS (quorum(reports_old) && !has_new && is_long_stall)
#elif defined(UNANIMITY)
#define PERMITS (has_new && is_long_stall && count(reports_old) == VOTERS - is_builder_removed)
#elif defined(ONE_HAS_EVIDENCE)
#define PERMITS (quorum(reports_old) && count(attests) > 0)
#else
#define PERMITS quorum(attests)
#endif
#define UNDO (count(on_chain) == 0 && PERMITS)

#define is_new_dead (has_batch || (has_origins && !shares_origins))
#define is_justified ((is_invalid -> has_batch : has_origins) && (!has_new || is_new_dead))

/* ---- The environment ---- */

inline act(i)
{
    if
    :: !(i == BUILDER && is_builder_removed) -> is_up[i] = !is_up[i]
    :: rederived[i] = false /* The conductor restarts. */
    :: sees_origins[i] = has_origins
    :: i == forked -> sees_origins[i] = !has_origins
    :: has_batch -> head[i] = OLD; calls_old_safe[i] = true; rederived[i] = true
    :: !has_origins -> head[i] = BASE; calls_old_safe[i] = false /* op-node notices the reorg. */
    :: head[i] == BASE && has_new -> head[i] = NEW
    fi
}

active proctype cluster()
{
    atomic {
        if :: is_invalid = true; has_origins = true :: skip fi;
        if :: calls_old_safe[1] = true; calls_old_safe[2] = true :: skip fi;
        if :: is_known_by_hash = true :: skip fi;
        if :: forked = 1 :: skip fi;
        head[BUILDER] = BASE
    }
    do
    :: atomic { act(0) }
    :: atomic { act(1) }
    :: atomic { act(2) }
    :: d_step { !has_new && head[BUILDER] == BASE && is_up[BUILDER] ->
                has_new = true; head[BUILDER] = NEW; shares_origins = has_origins; is_long_stall = false }
    :: is_long_stall = true
    :: d_step { !is_up[BUILDER] -> is_builder_removed = true }
    :: has_origins = true
    :: d_step { has_origins -> has_batch = true }
    /* A verdict changes nothing here. The cases are separate, so that the search must reach each. */
    :: atomic { UNDO && is_invalid -> assert(is_justified) }
    :: atomic { UNDO && !is_invalid && has_new -> assert(is_justified) }
    :: atomic { UNDO && !is_invalid && !has_new -> assert(is_justified) }
    od
}
