/* Sets the callbacks through which struct core reaches the channels and the event loop. It also gives each part of the
 * consensus worker (commits, rewinds, membership changes and so on) its pointers to the other parts that it uses. */
#include "consensus/wiring/node.h"

static void write_page(void *ctx)
{
    publish_page(ctx);
}

static void restart_raft(void *ctx, const struct membership *m)
{
    node_form_cluster(ctx, m);
}

void node_wire(struct node *n, struct core_io io)
{
    io.ctx = n;
    io.publish_page = write_page;
    n->core.io = io;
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
