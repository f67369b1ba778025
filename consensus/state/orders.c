#include "consensus/state/orders.h"

#include <endian.h>
#include <string.h>

_Static_assert(offsetof(struct orders, control) == 2984 && sizeof(struct control) == 152, "layout of the orders");

/* Returns the slot of `name` among the drained members, or CLUSTER_SERVERS_MAX if there is none. */
static unsigned find_drained_slot(const struct orders *o, const char *name)
{
    unsigned i = 0;
    while (i < CLUSTER_SERVERS_MAX && strcmp(o->drained[i], name) != 0)
        i++;
    return i;
}

bool orders_is_drained(const struct orders *o, const char *name)
{
    return name[0] != '\0' && find_drained_slot(o, name) < CLUSTER_SERVERS_MAX;
}

/* Begins or strengthens a halt, or ends it if `kind` is HALT_NONE. Only a stronger kind (a higher enum halt_kind)
 * replaces an existing halt, so that a repeated command cannot overwrite the original author and reason. */
static enum order_effect set_halt(struct orders *o, enum halt_kind kind, const struct order_command *order,
                                  uint64_t wall_ms)
{
    if (kind == HALT_NONE && o->halt.kind == HALT_NONE)
        return ORDER_REDUNDANT;
    if (kind != HALT_NONE && o->halt.kind >= kind)
        return ORDER_REDUNDANT;
    /* A halt by pausing begins as HALT_PREPARED, and becomes HALT_PAUSED once the sequencer has stopped. It keeps its
     * serial number in that step. A member that an operator has resumed names the halt to end by that number, and its
     * status report may still be on its way to the leader. */
    const bool completes_prepared = o->halt.kind == HALT_PREPARED && kind == HALT_PAUSED;
    if (!completes_prepared) {
        memset(&o->halt, 0, sizeof o->halt);
        memset(o->unresumed_ids, 0, sizeof o->unresumed_ids);
    }
    if (kind == HALT_NONE)
        return ORDER_APPLIED;
    o->halt.kind = kind;
    if (o->halt.serial == 0)
        o->halt.serial = o->serial + 1;
    o->halt.wall_ms = wall_ms;
    memcpy(o->halt.by, order->by, sizeof o->halt.by);
    memcpy(o->halt.reason, order->text, sizeof o->halt.reason);
    return ORDER_APPLIED;
}

static enum order_effect set_drained(struct orders *o, const char *name, bool is_drained)
{
    const size_t len = strlen(name);
    if (orders_is_drained(o, name) == is_drained)
        return ORDER_REDUNDANT;
    const unsigned slot = find_drained_slot(o, is_drained ? "" : name);
    if (slot == CLUSTER_SERVERS_MAX || len == 0 || len >= SERVER_ID_SIZE)
        return ORDER_INVALID;
    memset(o->drained[slot], 0, SERVER_ID_SIZE);
    if (is_drained)
        memcpy(o->drained[slot], name, len);
    return ORDER_APPLIED;
}

static enum order_effect apply_verb(struct orders *o, const struct order_command *order, uint64_t wall_ms)
{
    switch (order->verb) {
    case ORDER_VERB_NOOP:
        return o->serial == 0 ? ORDER_APPLIED : ORDER_REDUNDANT;
    case ORDER_VERB_HALT:
        return set_halt(o, HALT_ORDERED, order, wall_ms);
    case ORDER_VERB_PREPARE_HALT:
        return set_halt(o, HALT_PREPARED, order, wall_ms);
    case ORDER_VERB_HALT_BY_PAUSING:
        return set_halt(o, HALT_PAUSED, order, wall_ms);
    case ORDER_VERB_END_HALT:
        return set_halt(o, HALT_NONE, order, wall_ms);
    case ORDER_VERB_DRAIN:
    case ORDER_VERB_UNDRAIN:
        return set_drained(o, order->text, order->verb == ORDER_VERB_DRAIN);
    default:
        return ORDER_INVALID;
    }
}

enum order_effect orders_apply(struct orders *o, const struct order_command *order, uint64_t wall_ms)
{
    const enum order_effect effect = apply_verb(o, order, wall_ms);
    if (effect == ORDER_APPLIED) {
        o->serial++;
        o->last = *order;
    }
    return effect;
}

void orders_enter_phase(struct orders *o, enum control_phase phase, const struct order_command *command)
{
    o->serial++;
    o->last = *command;
    o->control = (struct control){.phase = phase, .serial = o->serial, .go_number = o->control.go_number};
}

/* Overwrites a field of `o` that no operator's command sets, and returns whether that has changed it. */
static bool set_field(struct orders *o, void *field, const void *value, size_t size)
{
    if (memcmp(field, value, size) == 0)
        return false;
    memcpy(field, value, size);
    o->serial++;
    o->last = (struct order_command){.verb = ORDER_VERB_NOOP};
    return true;
}

bool orders_set_paused_go(struct orders *o, const uint64_t ids[CLUSTER_SERVERS_MAX])
{
    return set_field(o, o->control.paused_go_ids, ids, sizeof o->control.paused_go_ids);
}

bool orders_set_replicas(struct orders *o, const struct orders *wanted)
{
    return set_field(o, o->replicas, wanted->replicas, sizeof o->replicas);
}

#define HALT_MARK(o) ((o)->unresumed_ids[CLUSTER_SERVERS_MAX - 1])

bool orders_post_blocks(const struct orders *o)
{
    return HALT_MARK(o) == ORDERS_POST_BLOCKS;
}

void orders_begin_posting(struct orders *o)
{
    HALT_MARK(o) = ORDERS_POST_BLOCKS;
}

bool orders_set_posting(struct orders *o, bool is_posting)
{
    const uint64_t mark = is_posting ? ORDERS_POST_BLOCKS : 0;
    return set_field(o, &HALT_MARK(o), &mark, sizeof mark);
}

bool orders_name_successor(const struct orders *o)
{
    return HALT_MARK(o) == ORDERS_HAVE_SUCCESSOR;
}

bool orders_set_successor(struct orders *o)
{
    return set_field(o, &HALT_MARK(o), &(uint64_t){ORDERS_HAVE_SUCCESSOR}, sizeof(uint64_t));
}

bool orders_list_replica(const struct orders *o, const char *name)
{
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX && o->replicas[i][0] != '\0'; i++)
        if (strcmp(o->replicas[i], name) == 0)
            return true;
    return false;
}

struct halt_drain_state orders_for_member(const struct orders *o, uint64_t raft_id, const char *name)
{
    struct halt_drain_state state = {
        .halt = (uint32_t)o->halt.kind, .halt_serial = o->halt.serial, .is_drained = orders_is_drained(o, name)};
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++)
        if (o->unresumed_ids[i] == raft_id)
            state.was_unresumed = 1;
    return state;
}

/* Converts between host order and little-endian, in either direction. */
static void convert_byte_order(struct orders *o)
{
    o->serial = htole64(o->serial);
    o->halt.kind = htole64(o->halt.kind);
    o->halt.serial = htole64(o->halt.serial);
    o->halt.wall_ms = htole64(o->halt.wall_ms);
    o->last.verb = htole64(o->last.verb);
    o->control.phase = htole64(o->control.phase);
    o->control.serial = htole64(o->control.serial);
    o->control.go_number = htole64(o->control.go_number);
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++) {
        o->unresumed_ids[i] = htole64(o->unresumed_ids[i]);
        o->control.paused_go_ids[i] = htole64(o->control.paused_go_ids[i]);
    }
}

enum orders_layout orders_find_layout(const struct orders *o)
{
    if (o->replicas[0][0] != '\0')
        return ORDERS_WITH_REPLICAS;
    return o->control.phase != CONTROL_UNSET ? ORDERS_WITH_CONTROL : ORDERS_PLAIN;
}

size_t orders_bytes(enum orders_layout layout)
{
    static const size_t bytes[] = {[ORDERS_PLAIN] = offsetof(struct orders, control),
                                   [ORDERS_WITH_CONTROL] = offsetof(struct orders, replicas),
                                   [ORDERS_WITH_REPLICAS] = sizeof(struct orders)};
    return bytes[layout];
}

void orders_write(const struct orders *o, uint8_t *to)
{
    struct orders stored = *o;
    convert_byte_order(&stored);
    memcpy(to, &stored, orders_bytes(orders_find_layout(o)));
}

#define IS_TERMINATED(text) ((text)[sizeof(text) - 1] == '\0')

static bool is_valid_halt(const struct halt *halt, uint64_t orders_serial)
{
    if (halt->kind >= HALT_KIND_COUNT || !IS_TERMINATED(halt->by) || !IS_TERMINATED(halt->reason))
        return false;
    if (halt->kind == HALT_NONE)
        return halt->serial == 0;
    return halt->serial != 0 && halt->serial <= orders_serial;
}

static bool is_valid_command(const struct order_command *command)
{
    return command->verb < ORDER_VERB_COUNT && IS_TERMINATED(command->by) && IS_TERMINATED(command->text);
}

static bool has_valid_control(const struct orders *o)
{
    static const struct control UNSET;
    const struct control *control = &o->control;
    if (control->phase == CONTROL_UNSET)
        return memcmp(control, &UNSET, sizeof UNSET) == 0 && o->last.verb < ORDER_VERB_TAKE_OVER;
    return control->phase < CONTROL_PHASE_COUNT && control->serial != 0 && control->serial <= o->serial;
}

bool orders_read(const uint8_t *from, enum orders_layout layout, struct orders *ret)
{
    memset(ret, 0, sizeof *ret);
    memcpy(ret, from, orders_bytes(layout));
    convert_byte_order(ret);
    if (orders_find_layout(ret) != layout || !has_valid_control(ret))
        return false;
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++)
        if (!IS_TERMINATED(ret->drained[i]) || !IS_TERMINATED(ret->replicas[i]))
            return false;
    if (ret->serial == 0 || ret->serial == UINT64_MAX)
        return false;
    return is_valid_halt(&ret->halt, ret->serial) && is_valid_command(&ret->last);
}
