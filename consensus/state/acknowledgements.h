/* Which proposed blocks were never acknowledged to a caller. Only the leader that proposed a block can know this, and
 * only in the same term. All other blocks count as acknowledged.
 */
#ifndef OC_CONSENSUS_STATE_ACKNOWLEDGEMENTS_H
#define OC_CONSENSUS_STATE_ACKNOWLEDGEMENTS_H

#include "shared/proto/message_bodies.h"

#define ACKNOWLEDGEMENTS_MAX 128

enum acknowledgement {
    ACK_YES = 0, /* answered with success, or unknown */
    ACK_PENDING, /* a caller still waits for the answer */
    ACK_NEVER,   /* all callers were told of a failure, or are gone */
};

struct acknowledgements {
    uint64_t term;
    unsigned next;
    struct {
        uint8_t hash[HASH_SIZE];
        enum acknowledgement state;
        unsigned waiting; /* callers without an answer */
    } blocks[ACKNOWLEDGEMENTS_MAX];
};

/* A block was proposed in `term`, and its caller waits. Forgets the blocks of earlier terms. */
void acknowledgements_add(struct acknowledgements *a, uint64_t term, const uint8_t hash[HASH_SIZE]);
/* One more caller waits for a block that was proposed before. */
void acknowledgements_add_caller(struct acknowledgements *a, uint64_t term, const uint8_t hash[HASH_SIZE]);
/* A caller is gone, or will get this answer. Call it before you send the answer. */
void acknowledgements_answer(struct acknowledgements *a, uint64_t term, const uint8_t hash[HASH_SIZE], bool success);
enum acknowledgement acknowledgements_get(const struct acknowledgements *a, uint64_t term,
                                          const uint8_t hash[HASH_SIZE]);

#endif
