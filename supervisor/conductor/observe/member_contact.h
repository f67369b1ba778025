/* Detects when another member becomes unreachable or reachable again, for events and log lines. The functions change
 * only struct contacts. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_MEMBER_CONTACT_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_MEMBER_CONTACT_H

#include "supervisor/conductor/observe/cluster.h"

struct contacts {
    struct member_contact {
        char id[SERVER_ID_SIZE];
        uint64_t last_contact_ns;
        bool is_unreachable;
    } of[CLUSTER_SERVERS_MAX]; /* The members have the same indexes as on the consensus worker's page. */
};

struct contact_change {
    const struct page_server *member;
    bool is_unreachable;
    uint64_t silence_ns;
};

/* Writes to `ret` the members whose reachability has changed since the last call, and returns their number. */
unsigned contacts_check(struct contacts *contacts, const struct known_cluster *k, uint64_t now_ns,
                        struct contact_change ret[CLUSTER_SERVERS_MAX]);
/* Notes that the supervisor was suspended for `passed_ns`, which does not count as silence of the other members. */
void contacts_note_suspension(struct contacts *contacts, uint64_t passed_ns);

#endif
