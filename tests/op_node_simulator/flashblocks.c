#include "tests/op_node_simulator/flashblocks.h"

#include "shared/base/clock.h"
#include "shared/websocket/server.h"
#include "tests/listen.h"
#include "tests/op_node_simulator/sequencer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define INTERVAL_MS 250
#define BEGIN_MAX_MS 50
#define CLIENTS_MAX 16
#define TRANSACTION_MAX_BYTES 1000000

struct flashblocks {
    struct sim *s;
    struct websocket_server *server;
    uv_timer_t timer;
    struct block_ref block; /* that is being built */
    uint64_t stray_id;
    unsigned index;
};

static void write_flashblock(const struct flashblocks *f, FILE *out)
{
    const struct sim *s = f->s;
    const uint64_t share_bytes = (uint64_t)s->cfg.payload_bytes * INTERVAL_MS / s->cfg.block_time_ms + 1;
    char hash[HASH_TEXT_BYTES], parent[HASH_TEXT_BYTES];
    hash_to_text(f->block.hash, hash);
    hash_to_text(f->block.parent, parent);
    fprintf(out, "{\"payload_id\":\"%.18s\",\"index\":%u,", hash, f->index);
    if (f->index == 0)
        fprintf(out, "\"base\":{\"parent_hash\":\"%s\",\"block_number\":\"0x%" PRIx64 "\"},", parent, f->block.number);
    fprintf(out, "\"diff\":{\"block_hash\":\"%s\",\"transactions\":[\"0x%0*d\"]},", hash,
            2 * (int)(share_bytes < TRANSACTION_MAX_BYTES ? share_bytes : TRANSACTION_MAX_BYTES), 0);
    fprintf(out,
            "\"metadata\":{\"block_number\":%" PRIu64 ",\"node\":\"%s\",\"sent_ms\":%" PRIu64 ",\"sequencing\":%s}}",
            f->block.number, s->cfg.name, clock_wall_ms(), sequencer_is_active(s->sequencer) ? "true" : "false");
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

static void begin(struct flashblocks *f, const struct block_ref *block, uint64_t delay_ms)
{
    f->block = *block;
    f->index = 0;
    uv_update_time(f->s->loop);
    uv_timer_start(&f->timer, publish, delay_ms > 0 ? delay_ms : INTERVAL_MS, INTERVAL_MS);
    if (delay_ms == 0)
        publish(&f->timer);
}

void flashblocks_begin_block(struct flashblocks *f, const struct block_ref *block)
{
    if (f == NULL)
        return;
    /* The hash serves as dice. A block that is due has no time to lose. */
    bool is_prompt = block->hash[30] % 2 == 0 || block->slot_ms <= clock_wall_ms() + BEGIN_MAX_MS;
    begin(f, block, is_prompt ? 0 : block->hash[31] % (BEGIN_MAX_MS + 1));
}

void flashblocks_end_block(struct flashblocks *f)
{
    if (f != NULL)
        uv_timer_stop(&f->timer);
}

void flashblocks_stray(struct flashblocks *f)
{
    if (f == NULL || sequencer_is_active(f->s->sequencer))
        return;
    const struct block_ref *head = chain_head(f->s->chain);
    struct block_ref never_built = {.number = head->number + 1};
    memcpy(never_built.parent, head->hash, sizeof never_built.parent);
    f->stray_id++;
    memcpy(never_built.hash, &f->stray_id, sizeof f->stray_id);
    if (f->s->mis.value[SW_stray_flashblocks] != 0)
        begin(f, &never_built, 0);
    else
        flashblocks_end_block(f);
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
    f.stray_id = s->seed;
    f.server = websocket_server_new(s->loop, &(struct websocket_server_options){.clients_max = CLIENTS_MAX});
    if (f.server == NULL)
        abort();
    uv_timer_init(s->loop, &f.timer);
    f.timer.data = s->flashblocks = &f;
    return websocket_server_add_listener(f.server, fd);
}
