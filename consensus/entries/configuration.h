/* The members of a cluster, and their encoding in the payload of a CHANGE entry. The format is the Raft library's,
 * whose own decoder does not check the bytes. So decode them here before the library gets them. Pure.
 *
 *   format u8 = 1 | server count u64 | {id u64 | address, NUL-terminated | role u8}… | zeros up to a
 *   multiple of 8 bytes; integers little-endian
 */
#ifndef OC_CONSENSUS_ENTRIES_CONFIGURATION_H
#define OC_CONSENSUS_ENTRIES_CONFIGURATION_H

#include "consensus/entries/entry.h"
#include "shared/proto/message_bodies.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum member_role { MEMBER_NON_VOTER = 0, MEMBER_VOTER = 1, MEMBER_SPARE = 2 }; /* the library's numbers */

#define MEMBER_ADDRESS_SIZE (SERVER_ID_SIZE + SERVER_ADDR_SIZE + 4)

struct member {
    uint64_t id; /* identity_raft_id */
    enum member_role role;
    char address[MEMBER_ADDRESS_SIZE]; /* "name@host:port" */
};

struct membership {
    uint64_t index; /* of its log entry; operators see it as the "version" */
    unsigned count;
    struct member members[CLUSTER_SERVERS_MAX];
};

/* Checks all bytes, and that no id or address occurs twice. Sets the index to 0. Returns 0 or OC_EPROTO. */
int configuration_decode(const uint8_t *data, size_t len, struct membership *ret_membership);
size_t configuration_len(const struct membership *m);
/* dst has configuration_len(m) bytes. */
void configuration_encode(const struct membership *m, uint8_t *dst);

/* The same for a whole CHANGE entry. */
int configuration_from_entry(struct entry *e, struct membership *ret_membership);
struct entry *configuration_to_entry(const struct membership *m, uint64_t term); /* NULL: out of memory */

bool configuration_has_voter(const struct membership *m, uint64_t id);
bool configuration_has_sole_voter(const struct membership *m, uint64_t id);
unsigned configuration_count_voters(const struct membership *m);

#endif
