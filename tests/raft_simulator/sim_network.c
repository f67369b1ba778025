/* The simulated network, see sim_network.h. */
#include "tests/raft_simulator/sim_network.h"

#include <stdlib.h>
#include <string.h>

#define LATE_MS_MAX 5000

/* A copy, as over a real wire. */
static struct entry *copy_entry(struct entry *e)
{
    struct entry *copy = entry_new(entry_type(e), entry_term(e), entry_len(e));
    if (copy == NULL)
        abort();
    memcpy(entry_payload(copy), entry_payload(e), entry_len(e));
    return copy;
}

static void count(struct network *n, uint64_t now_ms, unsigned from, unsigned to)
{
    if (n->second != now_ms / 1000) {
        n->second = now_ms / 1000;
        memset(n->sent, 0, sizeof n->sent);
        n->most_sent = 0;
    }
    if (++n->sent[from][to] > n->most_sent)
        n->most_sent = n->sent[from][to];
}

unsigned network_rate(const struct network *n, uint64_t now_ms)
{
    return n->second == now_ms / 1000 ? n->most_sent : 0;
}

/* An old order to take over leadership does the most harm. */
static unsigned late_permille(const struct network *n, const struct wire_msg *msg)
{
    return n->late_permille * (msg->kind == WIRE_TIMEOUT_NOW ? 50 : 1);
}

static bool is_large(const struct wire_msg *msg)
{
    return (msg->kind == WIRE_APPEND && msg->append.entry != NULL) || msg->kind == WIRE_INSTALL_SNAPSHOT;
}

/* When it arrives: not before what was sent earlier on the same connection. */
static uint64_t arrival_ms(struct network *n, uint64_t now_ms, unsigned from, unsigned to, const struct wire_msg *msg)
{
    uint64_t *newest_ms = &n->newest_ms[from][to][is_large(msg)],
             at_ms = now_ms + n->delay_ms + n->queue_ms[to] + 1 + dice_below(n->dice, 3);
    if (dice_chance(n->dice, n->slow_percent))
        at_ms += dice_below(n->dice, 150);
    if (dice_below(n->dice, 1000) < late_permille(n, msg))
        return at_ms + dice_below(n->dice, LATE_MS_MAX);
    if (!n->reorders && at_ms < *newest_ms)
        at_ms = *newest_ms;
    *newest_ms = at_ms;
    return at_ms;
}

static void enqueue(struct network *n, uint64_t now_ms, unsigned from, unsigned to, const struct wire_msg *msg)
{
    count(n, now_ms, from, to);
    if (n->cut[from][to] || (n->loses_large[from] && is_large(msg)) || dice_chance(n->dice, n->loss_percent))
        return;
    for (unsigned copies = dice_chance(n->dice, n->duplicate_percent) ? 2 : 1; copies > 0; copies--) {
        struct packet *p = malloc(sizeof *p);
        if (p == NULL)
            abort();
        *p = (struct packet){.at_ms = arrival_ms(n, now_ms, from, to, msg), .from = from, .to = to, .msg = *msg};
        if (msg->kind == WIRE_APPEND && msg->append.entry != NULL)
            p->msg.append.entry = copy_entry(msg->append.entry);
        if (msg->kind == WIRE_INSTALL_SNAPSHOT)
            snapshot_ref(msg->install.snapshot);
        struct packet **end = &n->packets;
        while (*end != NULL)
            end = &(*end)->next;
        *end = p;
    }
}

/* A lease message usually travels with the next message and shares its fate, so both get the same random numbers.
 */
void network_send(struct network *n, uint64_t now_ms, unsigned from, unsigned to, const struct wire_msg *msg)
{
    const struct dice before = *n->dice;
    enqueue(n, now_ms, from, to, msg);
    if (wire_msg_is_lease(msg))
        *n->dice = before;
}

struct packet *network_next_arrived(struct network *n, uint64_t now_ms)
{
    for (struct packet **at = &n->packets; *at != NULL;) {
        struct packet *p = *at;
        if (p->at_ms > now_ms || n->frozen_until_ms[p->to] > now_ms) {
            at = &p->next;
            continue;
        }
        *at = p->next;
        if (!n->cut[p->from][p->to])
            return p;
        packet_free(p);
    }
    return NULL;
}

void packet_free(struct packet *p)
{
    wire_msg_clear(&p->msg);
    free(p);
}

void network_drop_of(struct network *n, unsigned node)
{
    for (struct packet **at = &n->packets; *at != NULL;) {
        struct packet *p = *at;
        if (p->from != node && p->to != node) {
            at = &p->next;
            continue;
        }
        *at = p->next;
        packet_free(p);
    }
}

void network_drop_all(struct network *n)
{
    while (n->packets != NULL) {
        struct packet *p = n->packets;
        n->packets = p->next;
        packet_free(p);
    }
}
