/* Determines which member a certificate is for. A certificate may list many names, but is never for more than one
 * member.
 *
 * The first of these rules that matches any member decides. If that rule matches two members, the certificate is for
 * none.
 *   1. The certificate's common name equals the member's name.
 *   2. One of its DNS names equals the member's name.
 *   3. Its common name or a DNS name is the member's name, followed by a dot and a domain. If that fits both the
 *      members `a` and `a.example`, it matches only the longer name.
 *
 * Under rule 3, the verifying server's certificate must have that server's name in the same domain, because a company's
 * CA also signs names such as seq-0.other-team.example. Wildcard names match no member.
 */
#ifndef OC_CONSENSUS_TLS_NAMES_H
#define OC_CONSENSUS_TLS_NAMES_H

#include "shared/proto/chain_facts.h"
#include "shared/proto/messages_common.h"

#include <openssl/types.h>
#include <stdbool.h>

/* The capacity of struct member_names. It is enough for a full configuration, a full list of initial and optional
 * members, this server, a joining server, and the name being checked. */
#define MEMBER_NAMES_MAX (2 * CLUSTER_SERVERS_MAX + 3)
#define NAMES_REASON_SIZE 200

/* The names of all members, and of the servers that may join without an operator. */
struct member_names {
    unsigned count;
    char names[MEMBER_NAMES_MAX][SERVER_ID_SIZE];
};

/* Adds a name to the set. Returns false if the set already contained it. */
bool member_names_add(struct member_names *m, const char *name);

/* The server from whose point of view a certificate is checked: its own certificate, its name and its set of
 * members. */
struct names_verifier {
    const X509 *own;
    const char *own_name;
    const struct member_names *members;
};

/* Returns whether a certificate is for the server `name`, which need not be a member. If not, `reason` receives a
 * phrase that completes "the certificate is ...". */
bool names_check(const struct names_verifier *verifier, const X509 *certificate, const char *name,
                 char reason[NAMES_REASON_SIZE]);

#endif
