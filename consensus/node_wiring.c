/* Sets the callbacks through which struct core reaches the channels and the event loop. It also gives each part of the
 * consensus worker (commits, rewinds, membership changes and so on) its pointers to the other parts that it uses. */
#include "consensus/dispatch_messages.h"
#include "consensus/node.h"

static void send_supervisor(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    struct node *n = ctx;
    channels_send_supervisor(n->channels, type, request_id, body, fd);
}

static void send_rpcd(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    struct node *n = ctx;
    channels_send_rpcd(n->channels, type, request_id, body, fd);
}

static void write_page(void *ctx)
{
    publish_page(ctx);
}

static void exit_worker(void *ctx, int code)
{
    node_exit(ctx, code);
}

static void restart_raft(void *ctx, const struct membership *m)
{
    node_form_cluster(ctx, m);
}

void node_wire(struct node *n)
{
    n->core.io = (struct core_io){.ctx = n,
                                  .send_supervisor = send_supervisor,
                                  .send_rpcd = send_rpcd,
                                  .publish_page = write_page,
                                  .exit = exit_worker};
    n->commits.rewind = &n->rewind;
    n->commits.last_blocks = &n->last_blocks;
    n->halts.outside.shadow = n->commits.shadow = n->halts.shadow = &n->shadow;
    n->halts.outside.rewind = &n->rewind;
    n->halts.superseded = &n->superseded;
    n->rewind.acknowledgements = &n->commits.acknowledgements;
    n->member_changes.last_blocks = &n->last_blocks;
    n->backfill.rewind = &n->rewind;
    n->member_changes.backfill = n->exports.backfill = &n->backfill;
    n->formation.changes = &n->member_changes;
    n->formation.restart_raft = restart_raft;
    n->formation.ctx = n;
}
