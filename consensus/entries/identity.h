/* How servers are identified. Operators identify a server by its name. Raft identifies it by a hash of its name and its
 * storage ID. A server whose disk was emptied has forgotten its votes and its log, so it must rejoin as a new server
 * (section 3.8 of the Raft dissertation), and its new storage ID enforces that. In the configuration, a server's
 * address is "name@host:port". */
#ifndef OC_CONSENSUS_ENTRIES_IDENTITY_H
#define OC_CONSENSUS_ENTRIES_IDENTITY_H

#include "consensus/entries/configuration.h"
#include "shared/base/host_port.h"

#include <stddef.h>
#include <stdint.h>

#define STORAGE_UUID_BYTES 16
/* The first half of a cluster ID is public, and names the cluster. The second half is a secret key, which members send
 * only to the addresses of members. A new member uses the key to prove its membership to peers whose configuration is
 * older. */
#define CLUSTER_ID_BYTES 16
#define CLUSTER_NAME_BYTES 8

/* Returns the FNV-1a hash of the storage ID and the name. The result is never 0, which stands for no server. */
uint64_t identity_raft_id(const char *name, const uint8_t uuid[STORAGE_UUID_BYTES]);
/* Returns the Raft ID that represents an initial member in the configuration until its storage ID is known. */
uint64_t identity_placeholder_id(const char *name);
bool identity_is_placeholder(const struct member *m);

/* Checks that a name has 1 to SERVER_ID_SIZE - 1 printable characters, none of them '@'. Returns 0 or OC_ESYNTAX. */
int identity_check_name(const char *name);

/* Writes "name@host:port". Returns 0, or OC_ERANGE if the result exceeds `size`. */
int identity_format_address(const char *name, const char *host_port, char *ret_address, size_t size);

/* Splits "name@host:port". Either result pointer may be NULL. Returns 0 or OC_ESYNTAX. */
int identity_parse_address(const char *address, char ret_name[SERVER_ID_SIZE], char ret_host_port[SERVER_ADDR_SIZE]);

/* Returns whether the cluster ID is set, which means that the server belongs to a cluster. */
bool identity_has_cluster(const uint8_t cluster_id[CLUSTER_ID_BYTES]);
bool identity_is_same_cluster(const uint8_t a[CLUSTER_ID_BYTES], const uint8_t b[CLUSTER_ID_BYTES]);

/* These three functions return NULL if there is no such member. */
const struct member *identity_find_name(const struct membership *m, const char *name);
const struct member *identity_find_id(const struct membership *m, uint64_t id);
const struct member *identity_find_host_port(const struct membership *m, const char *host_port);

#endif
