/* The members of a cluster, and their encoding in an ENTRY_CHANGE log entry. The format is libraft's, but libraft's
 * decoder does not validate its input, so every configuration must pass configuration_decode() first. Integers are
 * little-endian, and the whole is padded with zeros to a multiple of 8 bytes:
 *
 *   format u8 = 1 | server count u64 | {id u64 | address, NUL-terminated | role u8}…
 */
#ifndef OC_CONSENSUS_ENTRIES_CONFIGURATION_H
#define OC_CONSENSUS_ENTRIES_CONFIGURATION_H

#include "consensus/entries/entry.h"
#include "shared/proto/chain_facts.h"
#include "shared/proto/messages_common.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The values are libraft's. A MEMBER_NON_VOTER always receives the log. A MEMBER_SPARE has no vote either, and receives
 * the log only while it catches up for its promotion. */
enum member_role { MEMBER_NON_VOTER = 0, MEMBER_VOTER = 1, MEMBER_SPARE = 2 };

#define MEMBER_ADDRESS_SIZE (SERVER_ID_SIZE + SERVER_ADDR_SIZE + 4)

struct member {
    uint64_t id; /* The Raft ID, from identity_raft_id(). */
    enum member_role role;
    char address[MEMBER_ADDRESS_SIZE]; /* In the form "name@host:port". */
};

struct membership {
    uint64_t index; /* The index of the configuration's log entry, which operators see as its "version". */
    unsigned count;
    struct member members[CLUSTER_SERVERS_MAX];
};

/* Decodes and validates a configuration, in which no ID or address may occur twice. The result's `index` is 0. Returns
 * 0 or OC_EPROTO. */
int configuration_decode(const uint8_t *data, size_t len, struct membership *ret_membership);
size_t configuration_len(const struct membership *m);
/* `dst` must have room for configuration_len(m) bytes. */
void configuration_encode(const struct membership *m, uint8_t *dst);

/* These two functions decode and encode a configuration as a log entry of type ENTRY_CHANGE. */
int configuration_from_entry(struct entry *e, struct membership *ret_membership);
struct entry *configuration_to_entry(const struct membership *m, uint64_t term); /* NULL if out of memory. */

bool configuration_has_voter(const struct membership *m, uint64_t id);
bool configuration_has_sole_voter(const struct membership *m, uint64_t id);
unsigned configuration_count_voters(const struct membership *m);

#endif
