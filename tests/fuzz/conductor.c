/* What workers tell the supervisor, if somebody else has captured them: any legal message with any contents, and any
 * shared page of consensus. The supervisor must go on. */
#include "supervisor/conductor/conductor.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/time_limits.h"
#include "tests/fuzz/conductor_input.h"
#include "tests/fuzz/target.h"

enum { STEPS_MAX = 200 };

static struct {
    struct conductor *conductor;
    uint64_t now_ns;
    uint64_t asked; /* the newest request to a worker */
    bool up[ROLE_RPCD + 1];
    bool has_batcher, is_batcher_killed;
    struct page_consensus page;
} world;

/* Stands in for shared/shm/page.c, which would take most of the time. */
int page_read(const struct page_reader *r, void *ret_body, size_t len)
{
    (void)r;
    memcpy(ret_body, &world.page, len);
    return 0;
}

static int on_send(void *ctx, enum proc_role to, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    const struct msg_spec *spec = msg_spec_get(type);
    (void)ctx;
    (void)fd;
    if ((spec->to_roles & to) == 0)
        fail("a message to the wrong worker", type, to);
    if (!world.up[to])
        return OC_ECLOSED;
    free(copy_exact(body, spec->body_bytes));
    if (spec->answer != MSG_INVALID)
        world.asked = request_id;
    return 0;
}

static int on_node(void *ctx)
{
    (void)ctx;
    return 0;
}

static void on_kill(void *ctx, const char *why, bool disables_el_sync, bool wants_dump)
{
    (void)ctx;
    (void)wants_dump;
    (void)disables_el_sync;
    if (why == NULL)
        fail("op-node is killed without a reason", 0, 0);
}

static void on_batcher_start(void *ctx, uint64_t channel_duration)
{
    (void)ctx;
    if (world.has_batcher || channel_duration == 0)
        fail("op-batcher is started twice, or without a channel duration", world.has_batcher, channel_duration);
    world.has_batcher = true;
}

static void on_batcher_stop(void *ctx, const char *why)
{
    (void)ctx;
    if (!world.has_batcher || why == NULL)
        fail("op-batcher is killed without a process or a reason", world.has_batcher, 0);
    world.is_batcher_killed = true;
}

static int on_worker_restart(void *ctx, enum proc_role role)
{
    (void)ctx;
    return role == ROLE_CONSENSUS || role == ROLE_HEALTHD || role == ROLE_RPCD ? 0 : OC_EUNKNOWN;
}

static void on_publish(void *ctx, const struct page_supervisor *page)
{
    (void)ctx;
    free(copy_exact(page, sizeof *page));
}

static void on_stop_finished(void *ctx)
{
    (void)ctx;
}

static uint64_t on_wall_ms(void *ctx)
{
    (void)ctx;
    return world.now_ns / MS_NS + UINT64_C(1700000000000);
}

static void on_record(void *ctx, uint64_t now_ns, struct event_record *record)
{
    (void)ctx;
    record->mono_ns = now_ns;
    record->sequence = 1;
    event_record_seal(record);
    if (!event_record_is_valid(record))
        fail("an event cannot be recorded", record->kind, 0);
}

static void discard_line(void *ctx, const char *line, size_t len)
{
    (void)ctx;
    free(copy_exact(line, len));
}

static void take_message(struct input *in)
{
    struct chan_msg msg = {.type = (enum msg_type)(take_byte(in) % MSG_COUNT), .incarnation = 1, .fd = -1};
    const struct msg_spec *spec = msg_spec_get(msg.type);
    if (spec == NULL || (spec->to_roles & ROLE_SUPERVISOR) == 0 || (spec->phases & PHASE_RUNNING) == 0)
        return;
    void *body = malloc(spec->body_bytes);
    take_struct(in, body, spec->body_bytes);
    msg.request_id = world.asked + take_byte(in) % 3;
    msg.body = body;
    msg.body_len = spec->body_bytes;
    (void)conductor_on_message(world.conductor, world.now_ns, &msg);
    free(body);
}

static void set_worker(enum proc_role role, bool up)
{
    world.up[role] = up;
    if (role == ROLE_CONSENSUS)
        conductor_set_page(world.conductor, role, up ? (const struct page_reader *)&world.page : NULL);
    conductor_on_worker(world.conductor, world.now_ns, role, up);
}

static void pass_time(uint64_t ms)
{
    const uint64_t until = world.now_ns + ms * MS_NS;
    unsigned turns = 0;
    while (world.now_ns < until) {
        uint64_t next = conductor_tick(world.conductor, world.now_ns);
        if (next <= world.now_ns || ++turns > 100 + ms)
            fail("the conductor spins", next, world.now_ns);
        world.now_ns = next < until ? next : until;
    }
}

static void step(struct input *in)
{
    static const enum proc_role ROLES[] = {ROLE_CONSENSUS, ROLE_HEALTHD, ROLE_RPCD};
    const uint8_t what = take_byte(in);
    if (world.is_batcher_killed) {
        world.has_batcher = world.is_batcher_killed = false;
        conductor_on_batcher_exit(world.conductor, world.now_ns, "killed");
    }
    switch (what % CONDUCTOR_STEPS) {
    case CONDUCTOR_MILLISECONDS:
        pass_time(what);
        break;
    case CONDUCTOR_SECONDS:
        pass_time(100 * (uint64_t)what);
        break;
    case CONDUCTOR_PAGE:
        take_struct(in, &world.page, sizeof world.page);
        break;
    case CONDUCTOR_WORKER:
        set_worker(ROLES[what / 16 % 3], (what & 8) != 0);
        break;
    default:
        take_message(in);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct conductor_io IO = {NULL,
                                           on_send,
                                           on_node,
                                           on_node,
                                           on_node,
                                           on_kill,
                                           on_batcher_start,
                                           on_batcher_stop,
                                           on_worker_restart,
                                           on_publish,
                                           on_stop_finished,
                                           on_wall_ms,
                                           on_record,
                                           NULL};
    static char *argv[] = {(char *)"op-node", NULL};
    struct options options = {.server_id = "a",
                              .election_timeout_ms = 300,
                              .health_interval_ms = 1000,
                              .max_safe_lag = 40,
                              .window_payloads = 64};
    struct input in = {data, data + size};
    log_set_sink(discard_line, NULL);
    options.node_argv = (take_byte(&in) & 1) != 0 ? argv : NULL;
    options.batcher_argv = options.node_argv;
    world.has_batcher = world.is_batcher_killed = false;
    world.now_ns = 1000 * MS_NS;
    world.asked = 0;
    memset(&world.page, 0, sizeof world.page);
    world.conductor = conductor_new(&options, &IO, world.now_ns);
    set_worker(ROLE_CONSENSUS, true);
    set_worker(ROLE_HEALTHD, true);
    set_worker(ROLE_RPCD, true);
    if (options.node_argv != NULL)
        conductor_on_node(world.conductor, world.now_ns, true, 1);
    for (unsigned steps = 0; in.at < in.end && steps < STEPS_MAX; steps++)
        step(&in);
    conductor_free(world.conductor);
    return 0;
}
