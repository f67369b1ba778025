/* How servers are identified. Operators know a server by its name. Raft knows it by a hash of its name and the UUID of
 * its storage, so a server with an emptied disk counts as a new one. In the configuration, a server's address is
 * "name@host:port". Pure.
 */
#ifndef OC_CONSENSUS_ENTRIES_IDENTITY_H
#define OC_CONSENSUS_ENTRIES_IDENTITY_H

#include "consensus/entries/configuration.h"
#include "shared/base/host_port.h"

#include <stddef.h>
#include <stdint.h>

#define STORAGE_UUID_BYTES 16
/* The first half of a cluster's id is its name, which is public. The second half is a key that members send only to the
 * addresses of members. With this key, a new member can prove that it is one to members that do not know it yet. */
#define CLUSTER_ID_BYTES 16
#define CLUSTER_NAME_BYTES 8

/* FNV-1a over the UUID and the name. Never 0 (which means "nobody"). */
uint64_t identity_raft_id(const char *name, const uint8_t uuid[STORAGE_UUID_BYTES]);
/* The raft id that holds the place of an initial member until it is first seen. */
uint64_t identity_placeholder_id(const char *name);
bool identity_is_placeholder(const struct member *m);

/* A server's name has 1 to SERVER_ID_SIZE-1 printable characters, none of them '@'. Returns 0 or OC_ESYNTAX. */
int identity_check_name(const char *name);

/* Returns 0, or OC_ERANGE if it does not fit. */
int identity_format_address(const char *name, const char *host_port, char *ret_address, size_t size);

/* The parts of "name@host:port"; either result may be NULL. Returns 0 or OC_ESYNTAX. */
int identity_parse_address(const char *address, char ret_name[SERVER_ID_SIZE], char ret_host_port[SERVER_ADDR_SIZE]);

/* Whether a server with this id belongs to a cluster. */
bool identity_has_cluster(const uint8_t cluster_id[CLUSTER_ID_BYTES]);
bool identity_is_same_cluster(const uint8_t a[CLUSTER_ID_BYTES], const uint8_t b[CLUSTER_ID_BYTES]);

/* These return NULL if there is no such member. */
const struct member *identity_find_name(const struct membership *m, const char *name);
const struct member *identity_find_id(const struct membership *m, uint64_t id);
const struct member *identity_find_host_port(const struct membership *m, const char *host_port);

#endif
