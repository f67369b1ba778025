/* The parts of op-node's rollup config that decide whether a block is valid, as parsed values. Two op-nodes that apply
 * the same rules have the same values here, whatever their versions, and however their configs are written. */
#ifndef OC_SHARED_PROTO_ROLLUP_RULES_H
#define OC_SHARED_PROTO_ROLLUP_RULES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define FORK_NAME_SIZE 32
#define ROLLUP_FORKS_MAX 24
#define ROLLUP_VALUES_BYTES 384
#define ROLLUP_VALUE_MAX_BYTES 32
/* The activation time of a fork that is not scheduled. */
#define FORK_NEVER UINT64_MAX

struct hard_fork {
    char name[FORK_NAME_SIZE]; /* The rollup config's name without "_time", or "" if there is no such fork. */
    uint64_t time_s;           /* The activation time, which may be 0 for a fork that is active from genesis. */
};

/* The fields besides the fork times. Members exchange them in this order, so a new one must be appended. The chain IDs
 * and the L2 genesis hash are missing, because they identify the chain (struct chain_id). */
enum rollup_field {
    ROLLUP_BLOCK_TIME,
    ROLLUP_WINDOW_SIZE,
    ROLLUP_MAX_DRIFT,
    ROLLUP_CHANNEL_TIMEOUT,
    ROLLUP_BATCH_INBOX,
    ROLLUP_DEPOSIT_CONTRACT,
    ROLLUP_SYSTEM_CONFIG,
    ROLLUP_GENESIS_L1,
    ROLLUP_GENESIS_TIME,
    ROLLUP_GENESIS_BATCHER,
    ROLLUP_GENESIS_OVERHEAD,
    ROLLUP_GENESIS_SCALAR,
    ROLLUP_GENESIS_GAS_LIMIT,
    ROLLUP_FEE_ELASTICITY,
    ROLLUP_FEE_DENOMINATOR,
    ROLLUP_FEE_DENOMINATOR_CANYON,
    ROLLUP_DA_CONTRACT,
    ROLLUP_DA_COMMITMENT,
    ROLLUP_DA_CHALLENGE_WINDOW,
    ROLLUP_DA_RESOLVE_WINDOW,
    ROLLUP_FIELD_COUNT
};

enum rollup_type { ROLLUP_NUMBER, ROLLUP_ADDRESS, ROLLUP_WORD, ROLLUP_TEXT };

struct rollup_field_info {
    const char *path; /* The keys that lead to the field, separated by dots. */
    enum rollup_type type;
    /* Omitting the field turns a feature off. For any other omitted field, the client has a value that it does not
     * tell, so that field is not compared. */
    bool is_zero_if_omitted;
    const char *other_path; /* Where kona-node has the field, or NULL. */
    const char *ended_by;   /* The fork that replaces the field by a constant, or NULL. */
};

/* All zero if op-node has not told its rollup config. */
struct rollup_rules {
    uint64_t known_fields; /* Bit n is set if `values` has the field n. */
    /* The fields, one after the other. A number is big-endian, and a text is padded with zeros. */
    uint8_t values[ROLLUP_VALUES_BYTES];
    /* The scheduled forks, followed by unused slots. If there are more, these are the latest ones. */
    struct hard_fork forks[ROLLUP_FORKS_MAX];
};

#define FOR_EACH_FORK(fork, list)                                                                                      \
    for (const struct hard_fork *(fork) = (list); (fork) < (list) + ROLLUP_FORKS_MAX && (fork)->name[0] != '\0';       \
         (fork)++)

static inline bool rollup_rules_are_known(const struct rollup_rules *r)
{
    return r->known_fields != 0;
}

const struct rollup_field_info *rollup_field_info(enum rollup_field field);
size_t rollup_field_bytes(enum rollup_field field);
/* Returns the field's rollup_field_bytes() bytes, or NULL if the field is unknown. */
const uint8_t *rollup_rules_get(const struct rollup_rules *r, enum rollup_field field);
/* Returns a field of the type ROLLUP_NUMBER, or 0 if it is unknown. */
uint64_t rollup_rules_get_number(const struct rollup_rules *r, enum rollup_field field);
void rollup_rules_set(struct rollup_rules *r, enum rollup_field field, const uint8_t *value);

/* Returns the activation time of the fork with this name, or FORK_NEVER. */
uint64_t forks_find_time(const struct hard_fork list[ROLLUP_FORKS_MAX], const char *name);
/* Adds a fork unless the list has its name. A full list keeps the latest forks. */
void forks_add(struct hard_fork list[ROLLUP_FORKS_MAX], const struct hard_fork *fork);
/* Returns whether the list may lack a fork with this activation time only because the list is full. */
bool forks_may_omit(const struct hard_fork list[ROLLUP_FORKS_MAX], uint64_t time_s);
/* Returns whether this release was written for the fork. */
bool fork_is_known(const char *name);
/* Returns whether the list has a fork at this time that concerns execution clients. */
bool forks_concern_execution_at(const struct hard_fork list[ROLLUP_FORKS_MAX], uint64_t time_s);
/* Returns whether execution clients have to know the fork. A fork that this release does not know is assumed to concern
 * them, as all but two have so far. */
bool fork_concerns_execution(const char *name);
/* Terminates the name, and replaces any character that a terminal or a page might interpret. */
void fork_sanitize_name(struct hard_fork *fork);
/* The kinds of hard_forks.def. */
enum fork_kind { FORK_OF_LATER_RELEASE, FORK_OF_BOTH, FORK_OF_NODE, FORK_OF_NOT_GETH };
enum fork_kind fork_find_kind(const char *name);
/* Replaces a fork's former or abbreviated name with its usual one. */
void fork_resolve_alias(struct hard_fork *fork);

#endif
