/* Compares the fork times of the execution client with those of its op-node. This module does no I/O.
 *
 * Only forks after the execution client's head are compared. A fork that stops the client therefore remains a
 * difference after its time has passed.
 *
 * No single method tells which forks a client will apply:
 *
 *   op-geth  debug_chainConfig lists its forks, but also Karst and Lagoon, which it does not implement. eth_config has
 *            only Ethereum's forks.
 *   op-reth  eth_config has the times, but not the names, of its current, next and last fork. debug_chainConfig repeats
 *            the genesis file, including forks that the client is too old to know.
 *
 * If a client does not say which of the two it is, it counts as checked only where both methods agree, or where
 * debug_chainConfig lacks a fork that eth_config does not show either. */
#ifndef OC_HEALTHD_CHECKS_EXECUTION_FORKS_H
#define OC_HEALTHD_CHECKS_EXECUTION_FORKS_H

#include "shared/clients/client_kinds.h"
#include "shared/proto/outlook_report.h"

#include <cJSON.h>

/* What the execution client has told. It is all zero before the first answer, and may have only `kind`. */
struct execution_schedule {
    enum execution_kind kind;
    bool has_list; /* debug_chainConfig has answered with `list`. */
    struct hard_fork list[ROLLUP_FORKS_MAX];
    bool has_times; /* eth_config has answered with these times. The last two are FORK_NEVER if no fork is upcoming. */
    uint64_t current_s, next_s, last_s;
};

/* These store the results of debug_chainConfig and eth_config. They ignore a result of another shape, and NULL. */
void execution_schedule_read_list(struct execution_schedule *s, const cJSON *result);
void execution_schedule_read_times(struct execution_schedule *s, const cJSON *result);
/* Returns whether the answers so far allow any conclusion. */
bool execution_schedule_is_told(const struct execution_schedule *s);

/* `head_s` is the timestamp of the execution client's head. */
struct execution_forks execution_forks_compare(const struct rollup_rules *rules, const struct execution_schedule *s,
                                               uint64_t head_s);

#endif
