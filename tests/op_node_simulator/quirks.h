/* What differs between the consensus clients that the simulator can be like. tests/contract compares these quirks with
 * those of the real programs. */
#ifndef OC_SIM_QUIRKS_H
#define OC_SIM_QUIRKS_H

#include <stdbool.h>
#include <stdint.h>

#define QUIRKS_NAMES "op-node, follow, elsync, kona or base"

enum after_failed_commit {
    FAILED_SEALS_AGAIN, /* one more try at once, then the same block each second until it is stopped */
    FAILED_GOES_ON,     /* it has inserted the block before the commit, and gossips it all the same */
    FAILED_REPEATS,     /* for ever and without a pause, also when it is stopped */
};

enum admin_in_commit {
    ADMIN_IS_ANSWERED, /* only a stop waits for the commit */
    ADMIN_WAITS,
    ADMIN_INTERRUPTS, /* the commit is sent again */
};

enum first_head {
    FIRST_HEAD_AT_ONCE,
    FIRST_HEAD_FROM_PAYLOAD, /* until it gets one it has no head, derives nothing and refuses to start */
    FIRST_HEAD_AFTER_WORK,   /* a start or a reset shows in its status only after it has built, inserted or derived */
};

/* Which posted or gossiped blocks become the head. With the last two, the execution client may lack the parent. */
enum takes { TAKES_NEXT, TAKES_HIGHER, TAKES_ANY };

struct quirks {
    const char *name;
    const char *user_agent, *version; /* in opp2p_self and optimism_version */
    const char *variable_prefix;
    uint32_t request_max_bytes;
    uint32_t request_max_ms; /* then it closes the connection, but still does what it was asked; 0: no limit */
    enum after_failed_commit after_failed_commit;
    enum admin_in_commit admin_in_commit;
    enum first_head first_head;
    enum takes takes;
    uint32_t status_l1_trips;   /* round trips to L1 for each status */
    bool status_takes_turns;    /* one caller at a time */
    bool url_enables_conductor; /* it has no --conductor.enabled */
    bool waits_without_limit;   /* for the conductor's answer */
    bool starts_unchecked;      /* neither leadership nor the hash counts */
    bool starts_at_once;        /* and not with its next event */
    bool repeats_are_fine;      /* a second start or stop succeeds */
    bool hides_reasons;         /* every admin error is -32603 */
    bool override_asks;         /* admin_overrideLeader calls conductor_overrideLeader, and commits go on */
    bool accepts_wrong_hash;    /* in the answer to a post */
    bool chokes_on_invalid;     /* it tries such a block again without end, and does nothing else */
    bool resets_at_once;        /* done when it answers, and the heads are never zero meanwhile */
    bool keeps_lost_origins;    /* neither the sequencer nor a reset leaves them */
    bool ignores_max_safe_lag;  /* it only accepts the flag */
    bool rejects_max_safe_lag;  /* it exits if it gets that flag */
    bool answers_timeout;       /* after request_max_ms it sends HTTP 408 instead */
    bool has_not_leader_code;   /* a start on a follower is error -32002 */
    bool restarts_first_reset;  /* it starts with two resets, and each admin call before their end adds one */
    bool forgets_early_blocks;  /* only its execution client advances to a block that came before its parent */
    bool follows;               /* the switch "follow" is on */
};

/* NULL: no such kind. */
const struct quirks *quirks_find(const char *name);

#endif
