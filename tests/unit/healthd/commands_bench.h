/* The commands of healthd on a fake op-node. Keeps their results. */
#ifndef TEST_COMMANDS_BENCH_H
#define TEST_COMMANDS_BENCH_H

#include "fake_node.h"
#include "healthd/commands/op_node_commands.h"
#include "shared/clients/client_kinds.h"

#define RESULTS_MAX 16

struct outcome {
    uint64_t request_id;
    struct msg_node_result result;
};

struct bench {
    struct fake_node *node;
    struct config_healthd config;
    struct outbound *http;
    struct commands *commands;
    struct outcome outcomes[RESULTS_MAX];
    size_t count;
    unsigned statuses;
    /* For the next commands: */
    uint64_t left_count;
    enum client_kind kind;
    bool needs_blocks;
};

int bench_open(void **state);
int bench_close(void **state);

/* One turn of the loop; or as many as it takes until there are so many results. */
void turn(struct bench *b);
void run_until(struct bench *b, size_t results);
/* Gives the command; head NULL: none. */
void submit(struct bench *b, uint64_t id, enum node_verb verb, const struct block_id *head, int fd, uint64_t records,
            uint64_t timeout_ms);
const struct msg_node_result *last(const struct bench *b);

#define COMMANDS_TEST(f) cmocka_unit_test_setup_teardown(f, bench_open, bench_close)

#endif
