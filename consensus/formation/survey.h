/* Asks addresses again and again which server is there, for as long as somebody looks at the answers. */
#ifndef OC_CONSENSUS_FORMATION_SURVEY_H
#define OC_CONSENSUS_FORMATION_SURVEY_H

#include "consensus/formation/sighting.h"
#include "consensus/peers/peers.h"
#include "shared/config/member_list.h"

struct survey_slot {
    struct listed_member who;
    struct sighting sighting;
    struct peer_probe *probe;
    uint64_t looked_ms, answered_ms;
};

/* Starts as all zero. Has room for the listed servers and the members. */
struct survey {
    struct survey_slot slots[2 * CLUSTER_SERVERS_MAX];
};

/* Returns what is known of that server, and asks again when that is due. Borrowed. */
const struct sighting *survey_look(struct survey *s, struct peers *p, const struct listed_member *who, uint64_t now_ms);
void survey_close(struct survey *s);

#endif
