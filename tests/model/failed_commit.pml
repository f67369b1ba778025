/* A model of the rule that discards a consensus head whose commit has failed (consensus/state/acknowledgements.h, and
 * rule_failed_commit() in consensus/rules/validate_head_move.c). tests/model/run checks all its states.
 *
 * The claim: the rule never discards a block that any member has acknowledged, or that its client has gossiped.
 *
 * There is one block. The proposer has appended it to the log in its term, and the commit call is unanswered. Later
 * leaders may drop that entry, propose the same block again, or answer a retry with a barrier. The proposer may restart,
 * install a snapshot, lag behind the log, and send reports that arrive late. A quorum's op-nodes are on another branch
 * throughout, and no op-node of a member shows the block, so only the proposer's knowledge protects it.
 *
 * The first call outlives the proposer's term, and succeeds when the proposer applies its entry. A proposer with
 * release 0.4.0 fails it when the term ends. Both releases have the same rule for leaders. A proposer that is elected
 * again is a later leader like any other, and forgets the block when it proposes a new one.
 *
 * The model assumes that Raft works: there is one log, a leader has all committed entries, and a commit call succeeds
 * only once its entry is committed. OTHER_BARRIER includes the first entry of each term. */

#define LOG_MAX 4

mtype = {BLOCK, COMMIT_BARRIER, OTHER_BARRIER, PENDING, FAILED, FORGOTTEN};

typedef entry {
    mtype kind;
    bool is_own; /* The entry is from the proposer's term. */
};

entry log[LOG_MAX + 1];
byte last, committed;
byte block_index;      /* The entry that holds the block, or 0. */
bool is_own_term = true;
bool gossips_anyway;   /* The client is kona-node. */
bool is_old_release;
bool is_published;

/* The proposer's state, and its last report that has reached the leader. */
mtype result = PENDING;
bool first_call_waits = true;
byte retry_index; /* The barrier for which a retry in the proposer's term waits, or 0. */
byte applied, head_index;
byte reported_index, reported_applied;

/* ---- The rule ---- */

#ifdef ANY_CLIENT
#define is_withheld true
#else
#define is_withheld (!gossips_anyway)
#endif
#define known_index (result == FAILED && is_withheld -> head_index : 0)

#ifdef OLD_REPORT_COUNTS
#define WITHDRAW (reported_index != 0)
#else
#define WITHDRAW (reported_index != 0 && reported_applied >= last)
#endif

inline record_failure()
{
    result = (result == PENDING && !first_call_waits && retry_index == 0 -> FAILED : result);
    is_published = is_published || gossips_anyway
}

inline record_success()
{
#ifdef LATE_SUCCESS_UNRECORDED
    result = (is_own_term -> FORGOTTEN : FAILED);
#else
    result = FORGOTTEN;
#endif
    is_published = true
}

inline answer_calls()
{
    if
    :: first_call_waits && applied == 1 && log[1].is_own -> first_call_waits = false; record_success()
    :: first_call_waits && !(applied == 1 && log[1].is_own) -> first_call_waits = false; record_failure()
    :: !first_call_waits && retry_index == applied -> retry_index = 0; record_success()
    :: else
    fi
}

inline apply()
{
    applied++;
    if
#ifdef ANY_ENTRY
    :: log[applied].kind == BLOCK -> head_index = applied
#else
    :: log[applied].kind == BLOCK -> head_index = (log[applied].is_own -> applied : 0)
#endif
#ifndef LATER_TERMS_IGNORED
    :: log[applied].kind == COMMIT_BARRIER && !log[applied].is_own -> head_index = 0
#endif
    :: else
    fi;
    answer_calls()
}

/* ---- The environment ---- */

inline append(what)
{
    last++;
    log[last].kind = what;
    log[last].is_own = is_own_term
}

inline end_term()
{
    if
    :: retry_index != 0 || (first_call_waits && is_old_release) ->
       retry_index = 0;
       first_call_waits = first_call_waits && !is_old_release;
       record_failure()
    :: else
    fi;
    is_own_term = false
}

active proctype cluster()
{
    atomic {
        if :: gossips_anyway = true :: skip fi;
        if :: is_old_release = true :: skip fi;
        append(BLOCK);
        block_index = last
    }
    do
    /* A call reaches its deadline, or rpcd disconnects. */
    :: d_step { first_call_waits -> first_call_waits = false; record_failure() }
    :: d_step { retry_index != 0 -> retry_index = 0; record_failure() }
    :: d_step { end_term() }
    :: d_step { !is_own_term && last > committed -> block_index = (block_index == last -> 0 : block_index); last-- }
    :: d_step { last < LOG_MAX -> append(OTHER_BARRIER) }
    /* op-node retries its commit. */
    :: d_step { last < LOG_MAX && block_index == 0 -> append(BLOCK); block_index = last }
    :: d_step { last < LOG_MAX && block_index != 0 && !is_own_term -> append(COMMIT_BARRIER) }
    :: d_step { last < LOG_MAX && is_own_term && retry_index == 0 -> append(COMMIT_BARRIER); retry_index = last;
                result = (result == FAILED -> PENDING : result) }
    /* A later leader may acknowledge the block when the entry of its own call is committed. */
    :: atomic { committed < last -> committed++;
                if
                :: log[committed].kind != OTHER_BARRIER && !log[committed].is_own -> is_published = true
                :: skip
                fi }
    :: d_step { applied < committed -> apply() }
#ifdef ANSWER_AFTER_FAILURE
    :: d_step { result == FAILED && head_index != 0 -> record_success() }
#endif
    :: d_step { applied < committed && retry_index == 0 ->
#ifndef SNAPSHOT_IGNORED
                head_index = 0;
#endif
                applied = committed }
    /* The proposer is elected again and proposes a block, or it restarts. */
    :: d_step { applied > 0 && !log[applied].is_own && !first_call_waits -> result = FORGOTTEN; head_index = 0 }
    :: d_step { first_call_waits = false; retry_index = 0; record_failure();
                is_own_term = false; result = FORGOTTEN; head_index = 0 }
    :: d_step { reported_index = known_index; reported_applied = applied }
    :: atomic { WITHDRAW -> assert(!is_published) }
    od
}
