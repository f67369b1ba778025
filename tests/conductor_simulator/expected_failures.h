/* The seeds that are known to fail, by client. */
#ifndef OC_TESTS_SIMULATION_EXPECTED_FAILURES_H
#define OC_TESTS_SIMULATION_EXPECTED_FAILURES_H

#include <stdint.h>

struct expected_failure {
    const char *client; /* The value of --like. */
    uint64_t seed;
    const char *message; /* A part of the message with which the seed must fail. */
};

/* The list ends with an entry whose client is NULL. */
extern const struct expected_failure EXPECTED_FAILURES[];

/* Returns a part of the message with which the seed must fail, or NULL if it must pass. */
const char *expected_failures_find(const char *client, uint64_t seed);

#endif
