#include "shared/proto/rollup_rules.h"

#include "shared/base/invariant.h"

#include <ctype.h>
#include <string.h>

static const struct rollup_field_info FIELDS[ROLLUP_FIELD_COUNT] = {
    [ROLLUP_BLOCK_TIME] = {.path = "block_time", .type = ROLLUP_NUMBER},
    [ROLLUP_WINDOW_SIZE] = {.path = "seq_window_size", .type = ROLLUP_NUMBER},
    [ROLLUP_MAX_DRIFT] = {.path = "max_sequencer_drift", .type = ROLLUP_NUMBER, .ended_by = "fjord"},
    [ROLLUP_CHANNEL_TIMEOUT] = {.path = "channel_timeout", .type = ROLLUP_NUMBER, .ended_by = "granite"},
    [ROLLUP_BATCH_INBOX] = {.path = "batch_inbox_address", .type = ROLLUP_ADDRESS},
    [ROLLUP_DEPOSIT_CONTRACT] = {.path = "deposit_contract_address", .type = ROLLUP_ADDRESS},
    [ROLLUP_SYSTEM_CONFIG] = {.path = "l1_system_config_address", .type = ROLLUP_ADDRESS},
    [ROLLUP_GENESIS_L1] = {.path = "genesis.l1.hash", .type = ROLLUP_WORD},
    [ROLLUP_GENESIS_TIME] = {.path = "genesis.l2_time", .type = ROLLUP_NUMBER},
    [ROLLUP_GENESIS_BATCHER] = {.path = "genesis.system_config.batcherAddr", .type = ROLLUP_ADDRESS},
    [ROLLUP_GENESIS_OVERHEAD] = {.path = "genesis.system_config.overhead", .type = ROLLUP_WORD, .ended_by = "ecotone"},
    [ROLLUP_GENESIS_SCALAR] = {.path = "genesis.system_config.scalar", .type = ROLLUP_WORD},
    [ROLLUP_GENESIS_GAS_LIMIT] = {.path = "genesis.system_config.gasLimit", .type = ROLLUP_NUMBER},
    [ROLLUP_FEE_ELASTICITY] = {.path = "chain_op_config.eip1559Elasticity", .type = ROLLUP_NUMBER},
    [ROLLUP_FEE_DENOMINATOR] = {.path = "chain_op_config.eip1559Denominator",
                                .type = ROLLUP_NUMBER,
                                .ended_by = "canyon"},
    [ROLLUP_FEE_DENOMINATOR_CANYON] = {.path = "chain_op_config.eip1559DenominatorCanyon", .type = ROLLUP_NUMBER},
    [ROLLUP_DA_CONTRACT] = {.path = "alt_da.da_challenge_contract_address",
                            .type = ROLLUP_ADDRESS,
                            .is_zero_if_omitted = true,
                            .other_path = "alt_da.da_challenge_address"},
    [ROLLUP_DA_COMMITMENT] = {.path = "alt_da.da_commitment_type", .type = ROLLUP_TEXT, .is_zero_if_omitted = true},
    [ROLLUP_DA_CHALLENGE_WINDOW] = {.path = "alt_da.da_challenge_window",
                                    .type = ROLLUP_NUMBER,
                                    .is_zero_if_omitted = true},
    [ROLLUP_DA_RESOLVE_WINDOW] = {.path = "alt_da.da_resolve_window",
                                  .type = ROLLUP_NUMBER,
                                  .is_zero_if_omitted = true},
};

const struct rollup_field_info *rollup_field_info(enum rollup_field field)
{
    return &FIELDS[field];
}

size_t rollup_field_bytes(enum rollup_field field)
{
    static const size_t bytes[] = {[ROLLUP_NUMBER] = 8, [ROLLUP_ADDRESS] = 20, [ROLLUP_WORD] = 32, [ROLLUP_TEXT] = 24};
    return bytes[FIELDS[field].type];
}

static size_t find_offset(enum rollup_field field)
{
    size_t offset = 0;
    for (enum rollup_field earlier = 0; earlier < field; earlier++)
        offset += rollup_field_bytes(earlier);
    INVARIANT(offset + rollup_field_bytes(field) <= ROLLUP_VALUES_BYTES, "the values have room for every field");
    return offset;
}

const uint8_t *rollup_rules_get(const struct rollup_rules *r, enum rollup_field field)
{
    return (r->known_fields & UINT64_C(1) << field) != 0 ? r->values + find_offset(field) : NULL;
}

uint64_t rollup_rules_get_number(const struct rollup_rules *r, enum rollup_field field)
{
    const uint8_t *value = rollup_rules_get(r, field);
    uint64_t number = 0;
    for (size_t i = 0; value != NULL && i < sizeof number; i++)
        number = number << 8 | value[i];
    return number;
}

void rollup_rules_set(struct rollup_rules *r, enum rollup_field field, const uint8_t *value)
{
    r->known_fields |= UINT64_C(1) << field;
    memcpy(r->values + find_offset(field), value, rollup_field_bytes(field));
}

uint64_t forks_find_time(const struct hard_fork list[ROLLUP_FORKS_MAX], const char *name)
{
    FOR_EACH_FORK (fork, list)
        if (strcmp(fork->name, name) == 0)
            return fork->time_s;
    return FORK_NEVER;
}

void forks_add(struct hard_fork list[ROLLUP_FORKS_MAX], const struct hard_fork *fork)
{
    struct hard_fork *earliest = list;
    if (forks_find_time(list, fork->name) != FORK_NEVER)
        return;
    for (struct hard_fork *slot = list; slot < list + ROLLUP_FORKS_MAX; slot++) {
        if (slot->name[0] == '\0') {
            *slot = *fork;
            return;
        }
        if (slot->time_s < earliest->time_s)
            earliest = slot;
    }
    if (fork->time_s > earliest->time_s)
        *earliest = *fork;
}

bool forks_may_omit(const struct hard_fork list[ROLLUP_FORKS_MAX], uint64_t time_s)
{
    FOR_EACH_FORK (fork, list)
        if (fork->time_s < time_s)
            return false;
    return list[ROLLUP_FORKS_MAX - 1].name[0] != '\0';
}

enum fork_kind fork_find_kind(const char *name)
{
#define FORK(known, kind)                                                                                              \
    if (strcmp(name, known) == 0)                                                                                      \
        return FORK_OF_##kind;
#define FORK_ALIAS(alias, known)
#include "shared/proto/hard_forks.def"
#undef FORK
#undef FORK_ALIAS
    return FORK_OF_LATER_RELEASE;
}

void fork_resolve_alias(struct hard_fork *fork)
{
#define FORK(known, kind)
#define FORK_ALIAS(alias, known)                                                                                       \
    if (strcmp(fork->name, alias) == 0)                                                                                \
        *fork = (struct hard_fork){known, fork->time_s};
#include "shared/proto/hard_forks.def"
#undef FORK
#undef FORK_ALIAS
}

bool fork_is_known(const char *name)
{
    return fork_find_kind(name) != FORK_OF_LATER_RELEASE;
}

bool fork_concerns_execution(const char *name)
{
    return fork_find_kind(name) != FORK_OF_NODE;
}

bool forks_concern_execution_at(const struct hard_fork list[ROLLUP_FORKS_MAX], uint64_t time_s)
{
    FOR_EACH_FORK (fork, list)
        if (fork->time_s == time_s && fork_concerns_execution(fork->name))
            return true;
    return false;
}

void fork_sanitize_name(struct hard_fork *fork)
{
    fork->name[sizeof fork->name - 1] = '\0';
    for (char *c = fork->name; *c != '\0'; c++)
        if (!isalnum((unsigned char)*c) && strchr("_.-", *c) == NULL)
            *c = '?';
}
