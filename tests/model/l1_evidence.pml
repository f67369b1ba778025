/* A model of the judge's rules for a reorg of L1 (consensus/head/l1_evidence.h). tests/model/run checks all its states.
 *
 * The claim: if the judge gives up the blocks from origin k on, then at some moment within the last RECENT L1 blocks
 * k was the first origin that the canonical L1 did not have. So no block goes without a reorg, and none too many.
 *
 * The chain builds on two origins. L1 has three branches: one with both, one without the second, one without either.
 * Any of them may become canonical at any time, also one that was so before. Time is counted in L1 blocks.
 * There are three voters, and member 0 leads: either two sequencers and a witness, which all ask L1, or three
 * sequencers, which cannot ask. Reports may be old or missing. A client may crash and come back at the end of any
 * epoch. Besides, either one member is on a wrong fork, or two members share an endpoint that hangs.
 *
 * It assumes:
 *  1. Members do not lie, Raft works, and each op-node is of this chain and has one conductor.
 *  2. Only a minority is on a fork that never was canonical.
 *  3. A report, with the delay of its source, is at most one L1 block old. Then it expires.
 *  4. While an endpoint hangs, a member with another one is heard. Else nobody can tell that L1 has gone on.
 *  5. A member's op-node and its --l1.rpc see one branch, and get their head and the older blocks from the same one.
 *     But a leader that may be on a wrong fork can have its head from the right one, and meet the fork only as it builds.
 *     Then it has seen no break, the others have not gone back, and it does not do so again on its next L1 head.
 *  6. The leader's refused block counts only until its op-node's L1 heads break or skip again.
 *  7. An op-node sees its L1 heads break only if L1 has lost the origin, or if its own L1 is a wrong fork. A reorg above
 *     the origins, crashes of most clients and a slow endpoint of the leader do not all come together.
 * It says nothing about progress, about the moment of the rewind, or about the other rules of judge_head.c. */

#define VOTERS 3
#define LEADER 0
#define WITNESS 2
#define NOBODY 3
#define RECENT 2
#define LONG_AGO 3

/* A branch is named by the first origin that it lacks. */
#define WHOLE 3

typedef report {
    byte branch; /* 0: the member is not heard */
    byte age;    /* how far its L1 head is behind the canonical one */
};

report told[VOTERS];
byte canonical = WHOLE;
byte ago[WHOLE + 1] = LONG_AGO; /* since each branch was canonical */
bool can_ask;
byte forked = NOBODY;      /* the member whose L1 may be a wrong fork */
byte independent = NOBODY; /* the other two share an endpoint */
byte hung_on, hung_age;    /* what that endpoint shows; 0: it follows L1 */

/* While the judge looks at the origin k: */
byte k;
bool went_back[VOTERS]; /* to the last block before it, by a reset or by a crash of the client */
bool has_gap[VOTERS];   /* op-node has restarted, or its L1 heads broke or skipped: it knows only the newest */
mtype = {SAME_ORIGIN, OTHER_HASH, EARLIER_ORIGIN};
mtype built; /* by the leader's sequencer, there, with commits refused */
bool leader_broke; /* its op-node's L1 heads have broken at k or above; a skip or a restart hides that */
bool is_repeated;  /* it had gone back there on an earlier L1 head, too, with no break since */

#define heard(i) (told[i].branch != 0)
#define count(p) (p(0) + p(1) + p(2))
#define age_of(i) (heard(i) -> told[i].age : LONG_AGO)
#define at_most_behind(i, n) (told[i].age <= age_of(0) + n && told[i].age <= age_of(1) + n && told[i].age <= age_of(2) + n)
#define confirms(i, k) (!has_gap[i] && told[i].branch > k)

#if defined(ONE_SUFFICES)
#define majority(p) (count(p) >= 1)
#elif defined(MOST_OF_THE_HEARD)
#define majority(p) (2 * count(p) > count(heard))
#else
#define majority(p) (2 * count(p) > VOTERS)
#endif

#ifdef HUNG_COUNTS
#define keeps_up(i, n) true
#else
#define keeps_up(i, n) at_most_behind(i, n)
#endif

/* ---- the rules, for the origin k ---- */

#define names_other(i) (told[i].branch == k && !has_gap[i] && keeps_up(i, 1))
#define names_other_now(i) (names_other(i) && keeps_up(i, 0))
#define L1_HASH (majority(names_other) && count(names_other_now) > 0)

#define leader_left (went_back[LEADER] && !confirms(LEADER, k) && keeps_up(LEADER, 1))
#define near_leader(i) (told[i].age <= told[LEADER].age + 1 && told[LEADER].age <= told[i].age + 1)
#define shares(i) (told[i].branch == told[LEADER].branch && near_leader(i) && !confirms(i, k))
#ifdef SKIP_SUFFICES
#define saw_break(i) true
#else
#define saw_break(i) (told[i].branch <= k)
#endif
#define shares_and_left(i) (shares(i) && went_back[i] && saw_break(i))
#define shares_and_went_back(i) (shares(i) && went_back[i])
#ifdef ANY_BLOCK_NAMES
#define is_named true
#else
#define is_named (leader_broke || is_repeated)
#endif
#define has_other (leader_left && built == OTHER_HASH)
#define names_or_builds(i) (names_other(i) || (i == LEADER && has_other))
#define L1_HASH_BUILT (majority(names_or_builds) && count(names_other_now) > 0)
#define NEW_ORIGIN (has_other && is_named && majority(shares))
#define WENT_BACK_UNNAMED (has_other && !is_named && majority(shares_and_went_back))
#define WENT_BACK (leader_left && built == EARLIER_ORIGIN && majority(shares_and_left))

/* ---- the world ---- */

inline forget(i)
{
    told[i].branch = 0; told[i].age = 0
}

inline grow_older(i)
{
    if
    :: heard(i) && told[i].age == 0 -> told[i].age = 1
    :: else -> forget(i) /* a member on the hung endpoint reports it anew */
    fi
}

inline tell(i)
{
    if
    :: i != independent && hung_on != 0 -> told[i].branch = hung_on; told[i].age = hung_age
    :: i == independent || hung_on == 0 -> told[i].branch = canonical; told[i].age = 0
    :: i == forked -> told[i].branch = 1; told[i].age = 0
    :: i == forked -> told[i].branch = 2; told[i].age = 0
    fi
}

inline new_l1_block()
{
    ago[1] = (canonical == 1 || ago[1] == LONG_AGO -> ago[1] : ago[1] + 1);
    ago[2] = (canonical == 2 || ago[2] == LONG_AGO -> ago[2] : ago[2] + 1);
    hung_age = (hung_on == 0 || hung_age == LONG_AGO -> hung_age : hung_age + 1);
    grow_older(0); grow_older(1); grow_older(2)
}

inline change_to(branch)
{
    canonical = branch;
    ago[branch] = 0
}

/* A crash needs no cause, so any report may tell of one. Choosing that only when the judge looks saves states. */
inline mishaps(i)
{
    if
    :: skip
    :: heard(i) && !can_ask -> has_gap[i] = true
    fi;
    if
    :: skip
    :: heard(i) && !(can_ask && i == WITNESS) -> went_back[i] = true
    fi
}

inline build()
{
    if
    :: went_back[LEADER] && told[LEADER].branch > k -> built = SAME_ORIGIN
    :: went_back[LEADER] && told[LEADER].branch == k -> built = OTHER_HASH;
       if :: leader_broke = true :: is_repeated = true :: skip fi
    :: went_back[LEADER] && told[LEADER].branch > k && forked == LEADER && !went_back[1] && !went_back[2] ->
       built = OTHER_HASH /* it met the fork after it got its head */
    :: went_back[LEADER] && told[LEADER].branch == k -> built = EARLIER_ORIGIN /* L1's block lacks confirmations */
    :: went_back[LEADER] && told[LEADER].branch > k -> built = EARLIER_ORIGIN /* its endpoint was slow */
    :: else /* it has not gone back, or not far enough, and then resets */
    fi
}

/* A verdict changes nothing here, so that all later states are judged too. */
inline judge()
{
    if :: k = 1 :: k = 2 fi;
    mishaps(0); mishaps(1); mishaps(2);
    build();
    if
    :: L1_HASH -> assert(ago[k] <= RECENT)
    :: L1_HASH_BUILT && !L1_HASH -> assert(ago[k] <= RECENT)
    :: NEW_ORIGIN && !is_repeated -> assert(ago[k] <= RECENT)
    :: NEW_ORIGIN && is_repeated -> assert(ago[k] <= RECENT) /* apart, so that the search must reach both */
    :: WENT_BACK_UNNAMED -> assert(ago[k] <= RECENT)
    :: WENT_BACK -> assert(ago[k] <= RECENT)
    :: else
    fi;
    d_step {
        for (k : 0 .. VOTERS - 1) { has_gap[k] = false; went_back[k] = false }
        k = 0; built = 0; leader_broke = false; is_repeated = false
    }
}

active proctype cluster()
{
    atomic {
        change_to(WHOLE);
        if :: can_ask = true :: can_ask = false fi;
        if :: forked = LEADER :: forked = 2 :: independent = LEADER :: independent = 2 fi
    }
    do
    :: d_step { new_l1_block() }
    :: d_step { change_to(1) }
    :: d_step { change_to(2) }
    :: d_step { change_to(WHOLE) }
    :: d_step { independent != NOBODY && hung_on == 0 -> hung_on = canonical }
    :: d_step { hung_on != 0 -> hung_on = 0; hung_age = 0 }
    :: atomic { tell(0) }
    :: atomic { tell(1) }
    :: atomic { tell(2) }
    :: atomic { independent == NOBODY || heard(independent) -> judge() }
    od
}
