/* A change in the behaviour of the product or the simulator changes what a seed does. Update this list from a run with
 * --keep-going. Each entry names its message, so that it cannot hide a different failure. */
#include "tests/conductor_simulator/expected_failures.h"

#include <string.h>

const struct expected_failure EXPECTED_FAILURES[] = {
    {"kona", 63, "after the last fault: the head is good"},  {"base", 38, "op-node builds blocks that are refused"},
    {"base", 148, "an op-node holds on to a refused block"}, {"base", 154, "an op-node holds on to a refused block"},
    {"base", 211, "an op-node holds on to a refused block"}, {NULL, 0, NULL},
};

const char *expected_failures_find(const char *client, uint64_t seed)
{
    for (const struct expected_failure *e = EXPECTED_FAILURES; e->client != NULL; e++)
        if (e->seed == seed && strcmp(e->client, client) == 0)
            return e->message;
    return NULL;
}
