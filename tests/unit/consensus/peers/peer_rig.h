/* Two tables of peers on one loop, over loopback TCP. */
#ifndef OC_TESTS_PEER_RIG_H
#define OC_TESTS_PEER_RIG_H

#include "consensus/peers/peers.h"
#include "shared/base/time_limits.h"

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#define WAIT_MS 10000

/* One conductor as far as its peers go. */
struct side {
    struct peers *peers;
    struct frame_hello self;
    char host_port[SERVER_ADDR_SIZE];
    unsigned connected, gone, progress, added_elsewhere;
    unsigned received[8]; /* by wire kind */
    unsigned block_requests, blocks, calls;
    struct block_id block; /* of the last of those */
    size_t block_bytes;
    struct run_request run;
    uint64_t from;
    struct wire_msg last; /* entry or snapshot taken over */
};

extern uv_loop_t loop;
extern uint64_t starts;        /* the next process's nonce is one more */
extern uint32_t side_features; /* of the sides that are opened from now on */
extern struct side a, b;

int rig_setup(void **state);
int rig_teardown(void **state);
/* It listens; port 0: any. Uses TLS if the environment has PEERS_TLS. */
void side_open(struct side *s, const char *name, uint8_t storage, uint8_t cluster, uint16_t port);
void side_close(struct side *s);
uint16_t port_of(const struct side *s);
/* The configuration of a and b. */
struct membership both(void);
/* Opens both, as members of one cluster that have found each other. */
void connect_both(void);
/* Runs the loop until *counter >= wanted; false after timeout_ms. */
bool run_until(const unsigned *counter, unsigned wanted, unsigned timeout_ms);
/* Takes longer on a busy machine, where the loop could else get no turn in that time. */
void run_for(unsigned ms);

#endif
