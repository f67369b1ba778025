/* Describes changes of the membership for the history. The functions change only struct member_changes.
 *
 * The leader describes a change, because only its rpcd knows the caller. The change shows on the consensus page before
 * rpcd reports that caller, so the description waits a moment for the report. If the leader itself is removed, its
 * records may leave with it, so the other members describe that change too. */
#ifndef OC_SUPERVISOR_CONDUCTOR_INCIDENT_MEMBER_CHANGES_H
#define OC_SUPERVISOR_CONDUCTOR_INCIDENT_MEMBER_CHANGES_H

#include "shared/shm/page_contents.h"

struct member_changes {
    /* The membership that the next change is compared with. */
    struct known_member {
        char id[SERVER_ID_SIZE], addr[SERVER_ADDR_SIZE];
        bool is_voter;
    } members[CLUSTER_SERVERS_MAX];
    unsigned count;
    uint64_t version;
    char leader_id[SERVER_ID_SIZE]; /* The last leader that was known under that membership. */
    uint64_t changed_ns;            /* Since when the page has had another membership, or 0. */
    uint64_t asked_version;         /* The membership in which the last successful request has resulted. */
    char asker[WHO_SIZE];
};

struct member_change {
    char text[TEXT_SIZE];
    const char *by; /* It points into struct member_changes, or is "". */
    uint64_t age_ms;
};

void member_changes_note_request(struct member_changes *m, uint64_t version, const char *by);
/* Returns whether this node has a change to record. */
bool member_changes_observe(struct member_changes *m, const struct page_consensus *view, const char *self_id,
                            uint64_t now_ns, struct member_change *ret);

#endif
