/* A model of the rules that prove an L1 reorg (consensus/rules/l1_evidence.h). tests/model/run checks all its states.
 *
 * The claim: if the rules discard the blocks from origin k on, then at some moment within the last RECENT L1 blocks,
 * k was the first origin that the canonical L1 lacked. So no block is discarded without a reorg, and none too many.
 *
 * The chain builds on two origins. L1 has three branches: one with both, one without the second, and one with neither.
 * Any branch may become canonical at any time, even one that was canonical before. Time is counted in L1 blocks.
 * There are three voters, and member 0 leads: either two sequencers and a witness, all with --l1.rpc, or three
 * sequencers without it. Reports may be old or missing. A client may crash and come back at the end of any epoch.
 * In addition, either one member is on a wrong fork, or two members share an endpoint that gets stuck.
 *
 * The model assumes:
 *  1. Members do not lie, Raft works, and each op-node follows this chain and has one conductor.
 *  2. Only a minority is on a fork that never was canonical.
 *  3. A report, including the delay of its source, expires once it is more than one L1 block old.
 *  4. While an endpoint is stuck, a member with another endpoint is reachable. Otherwise no member can tell that L1
 *     has advanced.
 *  5. A member's op-node and its --l1.rpc see one branch, and get their head and the older blocks from that branch.
 *     The exception is a leader on a wrong fork, which can get its head from the canonical branch and meet the fork
 *     only while it builds. It may have seen a reorg, as its source returned from an earlier fork. But the other members
 *     have not rewound, and the leader does not repeat the rewind on its next L1 head.
 *  6. The leader's rejected block counts only until its op-node's L1 heads reorg or skip again.
 *  7. An op-node sees an L1 reorg only if L1 has lost the origin, or if its own L1 is a wrong fork. A reorg above the
 *     origins, crashes of most clients and a slow endpoint of the leader do not all coincide.
 * The model says nothing about progress, the moment of the rewind, or the other rules that move the head. */

#define VOTERS 3
#define LEADER 0
#define WITNESS 2
#define NOBODY 3
#define RECENT 2
#define LONG_AGO 3

/* A branch is named by the first origin that it lacks. */
#define WHOLE 3

typedef report {
    byte branch; /* 0 if the member has no recent report. */
    byte age;    /* How far the member's L1 head is behind the canonical head. */
};

report reports[VOTERS];
byte canonical = WHOLE;
byte ago[WHOLE + 1] = LONG_AGO; /* The L1 blocks since each branch was last canonical. */
bool has_endpoints;
byte forked = NOBODY;      /* The member whose L1 may be a wrong fork. */
byte independent = NOBODY; /* The member with its own endpoint. The other two share one. */
byte stuck_on, stuck_age;    /* The branch and age of the shared endpoint, or 0 if it is not stuck. */

/* These variables are set only while the rules examine the origin k. */
byte k;
bool rewound[VOTERS]; /* op-node is on the last block before that origin, after a reset or a crash. */
bool has_gap[VOTERS];   /* op-node has only its newest L1 head, after a restart, a reorg or a skip. */
mtype = {SAME_ORIGIN, OTHER_HASH, EARLIER_ORIGIN};
mtype built; /* The origin of the block that the leader's sequencer built after its rewind. */
bool leader_saw_reorg; /* The leader's op-node saw an L1 reorg at k or above. A skip or a restart hides one. */
bool is_repeated;  /* The leader made the same rewind on an earlier L1 head, with no reorg since. */

#define is_reachable(i) (reports[i].branch != 0)
#define count(p) (p(0) + p(1) + p(2))
#define age_of(i) (is_reachable(i) -> reports[i].age : LONG_AGO)
#define at_most_behind(i, n) (reports[i].age <= age_of(0) + n && reports[i].age <= age_of(1) + n && reports[i].age <= age_of(2) + n)
#define confirms(i, k) (!has_gap[i] && reports[i].branch > k)

#if defined(ONE_SUFFICES)
#define quorum(p) (count(p) >= 1)
#elif defined(MOST_OF_THE_REACHABLE)
#define quorum(p) (2 * count(p) > count(is_reachable))
#else
#define quorum(p) (2 * count(p) > VOTERS)
#endif

#ifdef STUCK_COUNTS
#define keeps_up(i, n) true
#else
#define keeps_up(i, n) at_most_behind(i, n)
#endif

/* ---- The rules, for the origin k ---- */

#define names_other(i) (reports[i].branch == k && !has_gap[i] && keeps_up(i, 1))
#define names_other_now(i) (names_other(i) && keeps_up(i, 0))
#define L1_HASH (quorum(names_other) && count(names_other_now) > 0)

#define leader_rewound (rewound[LEADER] && !confirms(LEADER, k) && keeps_up(LEADER, 1))
#define near_leader(i) (reports[i].age <= reports[LEADER].age + 1 && reports[LEADER].age <= reports[i].age + 1)
#define shares(i) (reports[i].branch == reports[LEADER].branch && near_leader(i) && !confirms(i, k))
#ifdef SKIP_SUFFICES
#define saw_reorg(i) true
#else
#define saw_reorg(i) (reports[i].branch <= k)
#endif
#define shares_and_saw_reorg(i) (shares(i) && rewound[i] && saw_reorg(i))
#define shares_and_rewound(i) (shares(i) && rewound[i])
#ifdef ANY_BLOCK_NAMES
#define is_named true
#else
#define is_named (leader_saw_reorg || is_repeated)
#endif
#if defined(ANY_BLOCK_NAMES) || defined(LEADER_SAW_SUFFICES)
#define supports(i) shares(i)
#else
#define supports(i) (shares(i) && (i == LEADER || is_repeated || saw_reorg(i) || rewound[i]))
#endif
#define has_other (leader_rewound && built == OTHER_HASH)
#define names_or_builds(i) (names_other(i) || (i == LEADER && has_other))
#define L1_HASH_BUILT (quorum(names_or_builds) && count(names_other_now) > 0)
#define NEW_ORIGIN (has_other && is_named && quorum(supports))
#define REWOUND_UNNAMED (has_other && !is_named && quorum(shares_and_rewound))
#define REWOUND (leader_rewound && built == EARLIER_ORIGIN && quorum(shares_and_saw_reorg))

/* ---- The environment ---- */

inline forget(i)
{
    reports[i].branch = 0; reports[i].age = 0
}

inline grow_older(i)
{
    if
    :: is_reachable(i) && reports[i].age == 0 -> reports[i].age = 1
    :: else -> forget(i) /* A member with the stuck endpoint sends the same report again. */
    fi
}

inline send_report(i)
{
    if
    :: i != independent && stuck_on != 0 -> reports[i].branch = stuck_on; reports[i].age = stuck_age
    :: i == independent || stuck_on == 0 -> reports[i].branch = canonical; reports[i].age = 0
    :: i == forked -> reports[i].branch = 1; reports[i].age = 0
    :: i == forked -> reports[i].branch = 2; reports[i].age = 0
    fi
}

inline new_l1_block()
{
    ago[1] = (canonical == 1 || ago[1] == LONG_AGO -> ago[1] : ago[1] + 1);
    ago[2] = (canonical == 2 || ago[2] == LONG_AGO -> ago[2] : ago[2] + 1);
    stuck_age = (stuck_on == 0 || stuck_age == LONG_AGO -> stuck_age : stuck_age + 1);
    grow_older(0); grow_older(1); grow_older(2)
}

inline change_to(branch)
{
    canonical = branch;
    ago[branch] = 0
}

/* A crash needs no cause, so any report may show one. Choosing faults only during validation saves states. */
inline choose_faults(i)
{
    if
    :: skip
    :: is_reachable(i) && !has_endpoints -> has_gap[i] = true
    fi;
    if
    :: skip
    :: is_reachable(i) && !(has_endpoints && i == WITNESS) -> rewound[i] = true
    fi
}

inline build()
{
    if
    :: rewound[LEADER] && reports[LEADER].branch > k -> built = SAME_ORIGIN
    :: rewound[LEADER] && reports[LEADER].branch == k -> built = OTHER_HASH;
       if :: leader_saw_reorg = true :: is_repeated = true :: skip fi
    :: rewound[LEADER] && reports[LEADER].branch > k && forked == LEADER && !rewound[1] && !rewound[2] ->
       built = OTHER_HASH; /* The leader met the fork after it got its L1 head. */
       if :: leader_saw_reorg = true :: skip fi
    :: rewound[LEADER] && reports[LEADER].branch == k -> built = EARLIER_ORIGIN /* The new L1 block lacks confirmations. */
    :: rewound[LEADER] && reports[LEADER].branch > k -> built = EARLIER_ORIGIN /* The leader's endpoint was slow. */
    :: else /* The leader has not rewound, or not far enough, and then resets. */
    fi
}

/* A verdict changes nothing here, so that all later states are validated too. */
inline validate()
{
    if :: k = 1 :: k = 2 fi;
    choose_faults(0); choose_faults(1); choose_faults(2);
    build();
    if
    :: L1_HASH -> assert(ago[k] <= RECENT)
    :: L1_HASH_BUILT && !L1_HASH -> assert(ago[k] <= RECENT)
    :: NEW_ORIGIN && !is_repeated -> assert(ago[k] <= RECENT)
    :: NEW_ORIGIN && is_repeated -> assert(ago[k] <= RECENT) /* A separate case, so that the search must reach both. */
    :: REWOUND_UNNAMED -> assert(ago[k] <= RECENT)
    :: REWOUND -> assert(ago[k] <= RECENT)
    :: else
    fi;
    d_step {
        for (k : 0 .. VOTERS - 1) { has_gap[k] = false; rewound[k] = false }
        k = 0; built = 0; leader_saw_reorg = false; is_repeated = false
    }
}

active proctype cluster()
{
    atomic {
        change_to(WHOLE);
        if :: has_endpoints = true :: has_endpoints = false fi;
        if :: forked = LEADER :: forked = 2 :: independent = LEADER :: independent = 2 fi
    }
    do
    :: d_step { new_l1_block() }
    :: d_step { change_to(1) }
    :: d_step { change_to(2) }
    :: d_step { change_to(WHOLE) }
    :: d_step { independent != NOBODY && stuck_on == 0 -> stuck_on = canonical }
    :: d_step { stuck_on != 0 -> stuck_on = 0; stuck_age = 0 }
    :: atomic { send_report(0) }
    :: atomic { send_report(1) }
    :: atomic { send_report(2) }
    :: atomic { independent == NOBODY || is_reachable(independent) -> validate() }
    od
}
