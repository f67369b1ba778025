#include "rpcd/status_reader/status_words.h"

#include "rpcd/status_reader/phrase.h"
#include "shared/proto/ready_reason.h"

#include <inttypes.h>
#include <stdio.h>

#define PICK(words, value) pick(words, sizeof(words) / sizeof((words)[0]), value)

static const char *pick(const char *const *words, size_t count, size_t value)
{
    return value < count && words[value] != NULL ? words[value] : "unknown";
}

const char *words_describe_check(enum health_reason check)
{
    static const char *const words[] = {
        [HEALTH_OK] = "healthy",
        [HEALTH_UNKNOWN] = "health unknown",
        [HEALTH_NODE_UNREACHABLE] = "op-node unreachable",
        [HEALTH_UNSAFE_LAG] = "stale unsafe head",
        [HEALTH_SAFE_LAG] = "stale safe head",
        [HEALTH_PEERS] = "too few peers",
        [HEALTH_SUPERVISOR_UNREACHABLE] = "op-supervisor unreachable",
        [HEALTH_EL_PEERS] = "too few execution peers",
        [HEALTH_EL_PEERS_ERROR] = "execution peers unknown",
        [HEALTH_BOOST_UNREACHABLE] = "rollup-boost unreachable",
        [HEALTH_BOOST_PARTIAL] = "builder unhealthy",
        [HEALTH_BOOST_UNHEALTHY] = "rollup-boost unhealthy",
        [HEALTH_EL_GONE] = "execution client down",
        [HEALTH_EL_LOST] = "execution client lost blocks",
        [HEALTH_WEDGED] = "op-node stuck on a block",
        [HEALTH_NODE_HANGS] = "op-node hangs",
    };
    return PICK(words, check);
}

const char *words_describe_eligibility(enum eligibility eligibility)
{
    static const char *const words[] = {
        [ELIGIBILITY_NONE] = "not eligible",
        [ELIGIBILITY_BACKOFF] = "failed to commit as leader",
        [ELIGIBILITY_MAYBE] = "not ready yet",
        [ELIGIBILITY_RECENTLY_FAILED] = "in hold-down",
        [ELIGIBILITY_DEGRADED] = "sequencing but not ready",
        [ELIGIBILITY_FULL] = "eligible",
    };
    return PICK(words, eligibility);
}

const char *words_describe_endpoint(enum l1_endpoint state)
{
    static const char *const words[] = {
        [L1_ENDPOINT_NONE] = "not configured",
        [L1_ENDPOINT_UNREACHABLE] = "unreachable",
        [L1_ENDPOINT_OTHER_CHAIN] = "serves another chain",
        [L1_ENDPOINT_OK] = "answers",
    };
    return PICK(words, state);
}

const char *words_describe_recovery(enum recovery_state state)
{
    static const char *const words[] = {
        [RECOVERY_CATCHING_UP] = "catching up",       [RECOVERY_STUCK] = "not advancing",
        [RECOVERY_LOST] = "blocks are lost",          [RECOVERY_REFUSED] = "the next block is rejected",
        [RECOVERY_UNPROVEN] = "unconfirmed L1 reorg", [RECOVERY_DIVERGED] = "on another branch",
    };
    return PICK(words, state);
}

static const char *describe_readiness(enum ready_reason reason, const char *name, uint32_t failing)
{
    /* Any stall makes the heads stale, so another failing check is more likely to be the cause. */
    const uint32_t causes = failing & ~HEALTH_BITS_OF_PROGRESS, shown = causes != 0 ? causes : failing;
    if (reason == READY_NODE_DOWN && (failing & HEALTH_BIT(HEALTH_NODE_HANGS)) != 0)
        return words_describe_check(HEALTH_NODE_HANGS);
    if (reason == READY_UNHEALTHY && (failing & HEALTH_BIT(HEALTH_EL_GONE)) != 0)
        return words_describe_check(HEALTH_EL_GONE);
    if (reason == READY_UNHEALTHY && shown != 0)
        return words_describe_check((enum health_reason)__builtin_ctz(shown));
    /* A reason from a later release is decoded as READY_UNKNOWN, and its name is all that describes it. */
    return reason == READY_UNKNOWN && name[0] != '\0' ? name : ready_reason_texts(reason)->state;
}

const char *words_describe_member(const struct member_status *m)
{
    return describe_readiness(m->readiness, m->readiness_name, m->failing);
}

const char *words_describe_node(const struct conductor_status *s)
{
    return describe_readiness(s->readiness, s->readiness_name, s->self->failing);
}

const char *words_describe_health(const struct conductor_status *s)
{
    if (s->health_text[0] != '\0')
        return s->health_text;
    return s->health == HEALTH_REASON_COUNT ? s->health_name : words_describe_check(s->health);
}

static void list_members(const struct conductor_status *s, enum fork_readiness state, const char *label, char *buf,
                         size_t size)
{
    const char *separator = label;
    FOR_EACH_MEMBER (m, s) {
        if (m->fork_readiness != state)
            continue;
        phrase_add(buf, size, "%s%s", separator, m->id);
        separator = ", ";
    }
}

void words_describe_next_fork(const struct conductor_status *s, char *buf, size_t size)
{
    const unsigned *counts = s->next_fork.counts;
    phrase_add(buf, size, "%s at ", s->next_fork.name);
    phrase_add_time(buf, size, s->next_fork.time_s);
    phrase_add(buf, size, ", in ");
    phrase_add_duration(buf, size, s->next_fork.left_s);
    phrase_add(buf, size, "; %u of %u members ready", counts[FORK_READY],
               counts[FORK_READY] + counts[FORK_NOT_READY] + counts[FORK_UNCHECKED]);
    list_members(s, FORK_NOT_READY, "; not ready: ", buf, size);
    list_members(s, FORK_UNCHECKED, "; unchecked: ", buf, size);
}

void words_describe_blocks(const struct block_tally *blocks, char ret_text[WORDS_BLOCKS_SIZE])
{
    if (blocks->first == blocks->last)
        snprintf(ret_text, WORDS_BLOCKS_SIZE, "the unsafe block %" PRIu64, blocks->first);
    else if (blocks->count > blocks->last - blocks->first)
        snprintf(ret_text, WORDS_BLOCKS_SIZE, "the unsafe blocks %" PRIu64 " to %" PRIu64, blocks->first, blocks->last);
    else
        snprintf(ret_text, WORDS_BLOCKS_SIZE, "%" PRIu64 " of the unsafe blocks %" PRIu64 " to %" PRIu64, blocks->count,
                 blocks->first, blocks->last);
}

bool words_describe_awaited(const struct conductor_status *s, char ret_text[WORDS_AWAITED_SIZE])
{
    char blocks[WORDS_BLOCKS_SIZE];
    if (s->retained.awaited.count == 0)
        return false;
    words_describe_blocks(&s->retained.awaited, blocks);
    snprintf(ret_text, WORDS_AWAITED_SIZE, "%.64s is still fetching the payloads of %s", s->retained.awaited_member,
             blocks);
    return true;
}
