/* What a server has found at the address of another one. */
#ifndef OC_CONSENSUS_FORMATION_SIGHTING_H
#define OC_CONSENSUS_FORMATION_SIGHTING_H

#include "consensus/peers/frame.h"

enum sighting_kind {
    SIGHTING_UNASKED, /* no answer or failure yet, or only an old one */
    SIGHTING_ABSENT,  /* nobody answers, or another server */
    SIGHTING_EMPTY,   /* it has no log */
    SIGHTING_ALONE,   /* in a cluster without blocks or other members, which it gives up when it is added */
    SIGHTING_MEMBER,  /* of a cluster */
};

struct sighting {
    enum sighting_kind kind;
    /* From its last answer, also when it is absent now: */
    uint64_t raft_id;
    uint8_t cluster_id[CLUSTER_ID_BYTES];
    struct frame_formation told;
    char problem[TEXT_SIZE]; /* why it is absent */
};

#endif
