/* The table of quirks. What a row leaves out is as with op-node in its default mode. */
#include "tests/op_node_simulator/quirks.h"

#include <stddef.h>
#include <string.h>

#define OP_NODE .user_agent = "", .version = "v0.0.0-sim", .variable_prefix = "OP_NODE_", .request_max_bytes = 5 << 20

/* base-consensus began as a copy of kona-node. */
#define RUST                                                                                                           \
    .request_max_bytes = 10 << 20, .url_enables_conductor = true, .starts_at_once = true, .repeats_are_fine = true,    \
    .hides_reasons = true, .override_asks = true, .accepts_wrong_hash = true, .resets_at_once = true,                  \
    .chokes_on_invalid = true, .keeps_lost_origins = true, .ignores_max_safe_lag = true

static const struct quirks QUIRKS[] = {
    {.name = "op-node", OP_NODE},
    {.name = "follow", OP_NODE, .follows = true},
    {.name = "elsync", OP_NODE, .first_head = FIRST_HEAD_FROM_PAYLOAD, .takes = TAKES_HIGHER},
    {
        .name = "kona",
        RUST,
        .user_agent = "kona",
        .version = "0.3.2",
        .variable_prefix = "KONA_NODE_",
        .request_max_ms = 2000,
        .after_failed_commit = FAILED_GOES_ON,
        .admin_in_commit = ADMIN_WAITS,
        .first_head = FIRST_HEAD_AFTER_WORK,
        .takes = TAKES_ANY,
        .status_l1_trips = 3,
        .status_takes_turns = true,
        .waits_without_limit = true,
        .starts_unchecked = true,
    },
    {
        .name = "base",
        RUST,
        .user_agent = "base",
        .version = "0.0.0",
        .variable_prefix = "BASE_NODE_",
        .request_max_ms = 60000,
        .after_failed_commit = FAILED_REPEATS,
        .admin_in_commit = ADMIN_INTERRUPTS,
        .status_l1_trips = 1,
        .answers_timeout = true,
        .has_not_leader_code = true,
        .restarts_first_reset = true,
        .rejects_max_safe_lag = true,
        .forgets_early_blocks = true,
    },
};

const struct quirks *quirks_find(const char *name)
{
    for (size_t i = 0; i < sizeof QUIRKS / sizeof QUIRKS[0]; i++)
        if (strcmp(QUIRKS[i].name, name) == 0)
            return &QUIRKS[i];
    return NULL;
}
