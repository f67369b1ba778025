/* A model of a commit call that outlives its term (consensus/commit/commit_payload.h, consensus/core/log_wait.c), and
 * of what leaders may do before the call is answered. tests/model/run checks all its states.
 *
 * The claims, for a block whose call has succeeded, however late:
 *
 * 1. The block was committed. No leader replaces it as unacknowledged, so only a rewind with evidence discards it.
 * 2. No halt has ended the chain below the block.
 * 3. Go has not been put in charge below the block, by a hand-back or by a cancelled takeover.
 * 4. No later leader has started its sequencer below the block. The block is therefore never above that leader's
 *    consensus head, where the split-brain fence would take it for the block of another sequencer.
 *
 * A fifth claim concerns a proposer that is elected again. Its old call has been answered before it accepts new ones.
 *
 * There is one block, which the leader of term 1 proposes. It may be the first block of a takeover. op-node may retry
 * the call while the first one is unanswered. The proposer may run release 0.4.0, which fails every call when the term
 * ends. Leaders of both releases have the same rules. failed_commit.pml covers the proposer's status reports, and
 * clients that gossip a block whatever the answer.
 *
 * The model assumes that Raft works. There is one log, from which an election may drop any uncommitted entries. */

#define LOG_MAX 5
#define TERM_MAX 3

mtype = {ABSENT, PRESENT, REWOUND, REPLACED, TAKING_OVER, OWN, GO};

/* An entry holds the replicated state that results from it. */
typedef entry {
    byte term;
    mtype block;
    mtype control; /* GO begins with the entry of a hand-back, because that fixes the head that Go gets. */
    bool is_halted
};

entry log[LOG_MAX + 1];
byte last, committed;
byte term = 1;
bool has_started_below;

/* The proposer's state. */
bool is_old_release;
byte applied;
byte call_index, retry_index; /* The entries for which the two calls wait, or 0. */
bool has_failed;              /* One of the calls has failed. */
bool is_acknowledged;

/* ---- The rules ---- */

#define is_ready (log[committed].term == term)

#ifdef HALT_ONCE_APPLIED
#define sees_halt log[committed].is_halted
#else
#define sees_halt log[last].is_halted
#endif

#ifdef HAND_BACK_ONCE_APPLIED
#define sees_go (log[committed].control == GO)
#else
#define sees_go (log[last].control == GO)
#endif

#ifdef ONE_FAILURE_SUFFICES
#define is_unacknowledged (has_failed && !is_acknowledged)
#else
#define is_unacknowledged (has_failed && !is_acknowledged && call_index == 0 && retry_index == 0)
#endif

#ifdef SUCCESSOR_REPLACES
#define may_replace (term > 1 || is_unacknowledged)
#else
#define may_replace (term == 1 && is_unacknowledged)
#endif

#ifdef CANCEL_AT_ONCE
#define may_cancel (log[committed].block == ABSENT)
#else
#define may_cancel (is_ready && log[last].block == ABSENT)
#endif

#ifdef START_AT_ONCE
#define may_start true
#else
#define may_start is_ready
#endif

#ifdef ANY_TERM
#define is_own_entry true
#else
#define is_own_entry (log[applied].term == 1)
#endif

#ifdef ONLY_OWN_INDEX
#define is_passed_over false
#else
#define is_passed_over (applied > call_index || log[applied].term > 1)
#endif

inline answer(index, is_success)
{
    is_acknowledged = is_acknowledged || is_success;
    has_failed = has_failed || !is_success;
    index = 0
}

inline apply()
{
    applied++;
    if
    :: call_index == applied -> answer(call_index, is_own_entry)
    :: call_index != 0 && call_index != applied && is_passed_over -> answer(call_index, false)
    :: else
    fi;
    if
    :: retry_index == applied -> answer(retry_index, true)
    :: else
    fi;
    /* This entry makes the proposer ready if it leads that term. */
    assert(log[applied].term == 1 || call_index == 0)
}

inline install_snapshot()
{
    applied = committed;
#ifdef SNAPSHOT_SUCCEEDS
    if
    :: call_index != 0 && call_index <= applied -> answer(call_index, true)
    :: else
    fi
#endif
}

inline end_term()
{
    if
    :: retry_index != 0 -> answer(retry_index, false)
    :: else
    fi;
    if
    :: call_index != 0 && is_old_release -> answer(call_index, false)
    :: else
    fi
}

/* ---- The environment ---- */

#define has_room (last < LOG_MAX)

inline append()
{
    last++;
    log[last].term = term;
    log[last].block = log[last - 1].block;
    log[last].control = log[last - 1].control;
    log[last].is_halted = log[last - 1].is_halted
}

inline drop_last()
{
    log[last].term = 0;
    log[last].block = 0;
    log[last].control = 0;
    log[last].is_halted = false;
    last--
}

inline check_claims()
{
    assert(log[committed].block == PRESENT || log[committed].block == REWOUND);
    for (i : 1 .. committed) {
        assert(!(log[i].is_halted && log[i].block == ABSENT));
        assert(!(log[i].control == GO && log[i].block == ABSENT))
    }
    i = 0;
    assert(!has_started_below)
}

active proctype cluster()
{
    byte i;
    atomic {
        if :: is_old_release = true :: skip fi;
        if :: log[0].control = TAKING_OVER :: log[0].control = OWN fi;
        log[0].term = 1;
        log[0].block = ABSENT
    }
end:
    do
    /* op-node commits the block, and retries. A call reaches its deadline, or the proposer restarts. */
    :: d_step { has_room && term == 1 && log[last].block == ABSENT && !sees_halt && !sees_go ->
                append(); log[last].block = PRESENT; call_index = last }
    :: d_step { has_room && term == 1 && log[last].block == PRESENT && retry_index == 0 && !sees_go ->
                append(); retry_index = last }
    :: d_step { call_index != 0 -> answer(call_index, false) }
    :: d_step { retry_index != 0 -> answer(retry_index, false) }
    /* Raft elects a leader, which may be the proposer, and commits entries. */
    :: atomic { term < TERM_MAX && committed < LOG_MAX ->
                end_term();
                term++;
                do
                :: last > committed -> drop_last()
                :: has_room -> break
                od;
                append() }
    :: d_step { committed < last -> committed++ }
    :: d_step { applied < committed -> apply() }
    :: d_step { applied < committed && term > 1 -> install_snapshot() }
    /* The leader changes the chain or its orders. */
    :: d_step { has_room && is_ready && log[last].block == PRESENT && may_replace ->
                append(); log[last].block = REPLACED }
    :: d_step { has_room && is_ready && log[last].block == PRESENT -> append(); log[last].block = REWOUND }
    :: d_step { has_room && is_ready && log[last].control == OWN && !log[last].is_halted ->
                append(); log[last].is_halted = true }
    :: d_step { has_room && is_ready && log[last].control == OWN && !log[last].is_halted ->
                append(); log[last].control = GO }
    :: d_step { has_room && is_ready && log[last].control == TAKING_OVER && log[committed].block != ABSENT ->
                append(); log[last].control = OWN }
    /* A cancelled takeover discards the cluster's blocks, and Go continues from its own head. */
    :: d_step { has_room && log[last].control == TAKING_OVER && may_cancel ->
                append(); log[last].control = GO; log[last].block = ABSENT }
    :: d_step { term > 1 && may_start && log[committed].block == ABSENT -> has_started_below = true }
    :: atomic { is_acknowledged -> check_claims() }
    od
}
