/* What a leader does about one server, without being asked. Pure. */
#ifndef OC_CONSENSUS_FORMATION_REPAIR_H
#define OC_CONSENSUS_FORMATION_REPAIR_H

#include "consensus/formation/probe_result.h"
#include "shared/config/member_list.h"

/* An optional member leaves after this silence. To leave too early costs little, because it returns by itself. */
#define REPAIR_LEAVE_MS 30000
/* A server that needs longer to catch up keeps what it has got, and the next repair goes on from there. */
#define REPAIR_TIMEOUT_MS 15000

enum repair {
    REPAIR_NONE,
    REPAIR_JOIN,    /* a listed server becomes a voter */
    REPAIR_REJOIN,  /* a member's new storage takes the place of the lost one */
    REPAIR_PROMOTE, /* the adding of a voter was interrupted */
    REPAIR_LEAVE,   /* an optional member is gone */
};

struct repair_input {
    const struct member_list *list;
    const struct membership *membership;
    const uint8_t *cluster_id;
    bool auto_rejoin;
    bool replaces_voters;              /* --raft.replace-voter-after is set */
    const char *name;                  /* of a member, or a listed server */
    bool is_connected;                 /* as a member */
    bool has_stopped;                  /* that is the last thing it reported */
    uint64_t contact_ms;               /* when the member was last heard, or this leader began */
    const struct probe_result *probed; /* at its address; NULL: there was no reason to ask */
};

/* Whether this member is removed when it is gone. Otherwise a standby may replace it. */
bool repair_may_remove(const struct repair_input *in);
enum repair repair_choose(const struct repair_input *in, uint64_t now_ms);

#endif
