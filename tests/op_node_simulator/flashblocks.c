#include "tests/op_node_simulator/flashblocks.h"

#include "shared/base/clock.h"
#include "shared/websocket/server.h"
#include "tests/listen.h"
#include "tests/op_node_simulator/sequencer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define INTERVAL_MS 250
#define CLIENTS_MAX 16
#define TRANSACTION_MAX_BYTES 1000000

struct flashblocks {
    struct sim *s;
    struct websocket_server *server;
    uv_timer_t timer;
    uint64_t payload_id;
    unsigned index;
};

static void write_flashblock(const struct flashblocks *f, FILE *out)
{
    const struct sim *s = f->s;
    const struct block_ref *head = chain_head(s->chain);
    const uint64_t share_bytes = (uint64_t)s->cfg.payload_bytes * INTERVAL_MS / s->cfg.block_time_ms + 1;
    char parent[HASH_TEXT_BYTES];
    hash_to_text(head->hash, parent);
    fprintf(out, "{\"payload_id\":\"0x%016" PRIx64 "\",\"index\":%u,", f->payload_id, f->index);
    if (f->index == 0)
        fprintf(out, "\"base\":{\"parent_hash\":\"%s\",\"block_number\":\"0x%" PRIx64 "\"},", parent, head->number + 1);
    fprintf(out, "\"diff\":{\"transactions\":[\"0x%0*d\"]},",
            2 * (int)(share_bytes < TRANSACTION_MAX_BYTES ? share_bytes : TRANSACTION_MAX_BYTES), 0);
    fprintf(out,
            "\"metadata\":{\"block_number\":%" PRIu64 ",\"node\":\"%s\",\"sent_ms\":%" PRIu64 ",\"sequencing\":%s}}",
            head->number + 1, s->cfg.name, clock_wall_ms(), sequencer_is_active(s->sequencer) ? "true" : "false");
}

static void publish(uv_timer_t *timer)
{
    struct flashblocks *f = timer->data;
    char *json = NULL;
    size_t len = 0;
    if (!sim_is_moving(f->s))
        return;
    FILE *out = open_memstream(&json, &len);
    if (out == NULL)
        abort();
    write_flashblock(f, out);
    if (fclose(out) != 0 || websocket_server_broadcast(f->server, (const uint8_t *)json, len, 0) < 0)
        abort();
    free(json);
    f->index++;
}

void flashblocks_begin_block(struct flashblocks *f)
{
    if (f == NULL)
        return;
    f->payload_id++;
    f->index = 0;
    uv_timer_start(&f->timer, publish, 0, INTERVAL_MS);
}

int flashblocks_open(struct sim *s)
{
    static struct flashblocks f;
    uint16_t port;
    if (s->cfg.flashblocks_port == 0)
        return 0;
    int fd = listen_on_ipv4(s->cfg.rpc_addr, s->cfg.flashblocks_port, &port);
    if (fd < 0)
        return fd;
    f.s = s;
    f.payload_id = s->seed;
    f.server = websocket_server_new(s->loop, &(struct websocket_server_options){.clients_max = CLIENTS_MAX});
    if (f.server == NULL)
        abort();
    uv_timer_init(s->loop, &f.timer);
    f.timer.data = s->flashblocks = &f;
    return websocket_server_add_listener(f.server, fd);
}
