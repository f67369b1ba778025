/* Decides whether one server needs a repair, which is a membership change that the leader makes on its own. The
 * functions are pure.
 *
 * A server that has lost its storage has forgotten its votes and its log (section 3.8 of the Raft dissertation). It is
 * therefore never taken back under its old Raft ID. With --raft.auto-rejoin, it rejoins under a new ID, and becomes a
 * voter only after it has caught up. An initial member that an operator removed is not added again while it still has
 * its log, but an optional member is.
 */
#ifndef OC_CONSENSUS_FORMATION_REPAIR_H
#define OC_CONSENSUS_FORMATION_REPAIR_H

#include "consensus/formation/probe_result.h"
#include "shared/config/member_list.h"

/* An optional member is removed after this long without contact. Removing it too early is cheap, because it rejoins
 * automatically. */
#define REPAIR_LEAVE_MS 30000
/* The time limit of one automatic membership change. A server that needs longer to catch up keeps the entries that it
 * has received, and the next attempt continues from there. */
#define REPAIR_TIMEOUT_MS 15000

enum repair {
    REPAIR_NONE,
    REPAIR_JOIN,         /* Add an initial or optional member that the configuration lacks, or that has never joined. */
    REPAIR_REJOIN,       /* Replace a member's old Raft ID with that of its new storage. */
    REPAIR_PROMOTE,      /* Finish an interrupted addition of a voter, which left the server as a MEMBER_SPARE. */
    REPAIR_KEEP_REPLICA, /* Make such a server a non-voter instead, because it is a replica. */
    REPAIR_LEAVE,        /* Remove an optional member that has stopped or is unreachable. */
};

struct repair_input {
    const struct member_list *list;
    const struct membership *membership;
    const uint8_t *cluster_id;
    bool auto_rejoin;
    bool replaces_voters; /* Whether --raft.replace-voter-after is set. */
    const char *name;     /* The name of the server to examine. */
    bool is_connected;    /* The server is connected under the Raft ID that the configuration has. */
    bool is_replica;
    bool has_stopped;                  /* The server's last status report said that it was stopped. */
    uint64_t contact_ms;               /* The later of the last contact and the start of this node's leadership. */
    const struct probe_result *probed; /* The result of probing the server's address, or NULL if it was not probed. */
};

/* Whether the member in->name should be removed when it is unreachable. That applies to an optional member, unless the
 * cluster needs it to keep its initial size and --raft.replace-voter-after could promote a non-voter in its place. */
bool repair_may_remove(const struct repair_input *in);
enum repair repair_choose(const struct repair_input *in, uint64_t now_ms);

#endif
