/* Which member a certificate is for. It may list many names, but it is never for more than one member.
 *
 * The first of these that names a member decides. If it names two, the certificate is for nobody.
 *   1. Its common name is the member's name.
 *   2. One of its DNS names is the member's name.
 *   3. One of all these is the member's name, a dot, and a domain. A name that fits `a` and `a.example` is the
 * latter's.
 *
 * In the last case, our own certificate must have our name in the same domain: a company's authority also signs
 * seq-0.other-team.example. Wildcards name nobody. */
#ifndef OC_CONSENSUS_TLS_NAMES_H
#define OC_CONSENSUS_TLS_NAMES_H

#include "shared/proto/message_bodies.h"

#include <openssl/types.h>
#include <stdbool.h>

/* Those of a configuration and of a list, our own, a newcomer's, and the one that is checked. */
#define MEMBER_NAMES_MAX (2 * CLUSTER_SERVERS_MAX + 3)
#define NAMES_REASON_SIZE 200

/* All who are members, or may become one by themselves. */
struct member_names {
    unsigned count;
    char names[MEMBER_NAMES_MAX][SERVER_ID_SIZE];
};

/* Returns false if it was there already. */
bool member_names_add(struct member_names *m, const char *name);

/* Who judges. */
struct names_verifier {
    const X509 *own;
    const char *own_name;
    const struct member_names *members;
};

/* Whether a certificate is for `name`, which need not be among the members. If not, `reason` continues "it is". */
bool names_check(const struct names_verifier *verifier, const X509 *certificate, const char *name,
                 char reason[NAMES_REASON_SIZE]);

#endif
