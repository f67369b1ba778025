#include "consensus/formation/prober.h"

#include "shared/base/clock.h"

#include <stdio.h>

#define PROBE_TIMEOUT_MS 2000
/* A server with empty storage is probed often, because its choice of who should form the cluster may change. */
#define PROBE_EMPTY_PERIOD_MS 200
#define PROBE_PERIOD_MS 1000
#define RESULT_MAX_AGE_MS (PROBE_PERIOD_MS + PROBE_TIMEOUT_MS + 1000)

/* Whether the hello comes from the expected server. The name alone is not enough, because a stale address may lead to a
 * server of the same name in another installation. If the sender has --raft.initial-members (list_id is not 0), the
 * address that it advertises must therefore match too. */
static bool is_expected_server(const struct listed_member *server, const struct frame_hello *h)
{
    return strcmp(h->name, server->name) == 0 &&
           (h->formation.list_id == 0 || strcmp(h->address, server->address) == 0);
}

static void store_hello(struct probe_result *s, const struct frame_hello *h)
{
    if (identity_has_cluster(h->cluster_id))
        s->kind = PROBED_MEMBER;
    else if (h->membership_index > 0)
        s->kind = PROBED_ALONE;
    else
        s->kind = PROBED_EMPTY;
    s->raft_id = h->raft_id;
    s->announced = h->formation;
    memcpy(s->cluster_id, h->cluster_id, sizeof s->cluster_id);
}

static void on_probe(void *ctx, int rc, const struct frame_hello *hello, const char *text)
{
    struct prober_slot *slot = ctx;
    struct probe_result *s = &slot->result;
    slot->probe = NULL;
    slot->answered_ms = clock_mono_ms();
    s->kind = PROBED_ABSENT;
    if (rc != 0)
        snprintf(s->problem, sizeof s->problem, "%s", text);
    else if (!is_expected_server(&slot->server, hello))
        snprintf(s->problem, sizeof s->problem, "the server at its address calls itself %.60s=%.120s", hello->name,
                 hello->address);
    else
        store_hello(s, hello);
}

static struct prober_slot *find_slot(struct prober *s, const struct listed_member *server)
{
    struct prober_slot *oldest = s->slots;
    for (size_t i = 0; i < sizeof s->slots / sizeof *s->slots; i++) {
        struct prober_slot *slot = &s->slots[i];
        if (strcmp(slot->server.name, server->name) == 0 && strcmp(slot->server.address, server->address) == 0)
            return slot;
        if (slot->used_ms < oldest->used_ms)
            oldest = slot;
    }
    peer_probe_cancel(oldest->probe);
    *oldest = (struct prober_slot){.server = *server};
    return oldest;
}

const struct probe_result *prober_poll(struct prober *s, struct peers *p, const struct listed_member *server,
                                       uint64_t now_ms)
{
    struct prober_slot *slot = find_slot(s, server);
    slot->used_ms = now_ms;
    if (now_ms > slot->answered_ms + RESULT_MAX_AGE_MS)
        slot->result.kind = PROBED_UNKNOWN;
    /* A probe retries a closed port for longer than the period, so a server that starts is found without a pause. */
    const uint64_t period_ms = slot->result.kind == PROBED_EMPTY ? PROBE_EMPTY_PERIOD_MS : PROBE_PERIOD_MS;
    if (slot->probe == NULL && now_ms >= slot->begun_ms + period_ms) {
        slot->begun_ms = now_ms;
        slot->probe = peer_probe_start(p, server->address, PROBE_TIMEOUT_MS, on_probe, slot);
    }
    return &slot->result;
}

void prober_close(struct prober *s)
{
    for (size_t i = 0; i < sizeof s->slots / sizeof *s->slots; i++)
        peer_probe_cancel(s->slots[i].probe);
}
