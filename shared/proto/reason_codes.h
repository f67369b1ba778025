/* Stable codes that accompany error messages and explanations. Programs branch on the code, so that the wording can
 * change. */
#ifndef OC_SHARED_PROTO_REASON_CODES_H
#define OC_SHARED_PROTO_REASON_CODES_H

#include "shared/proto/messages_common.h"

/* Each row is X(suffix of the enum constant, public name). docs/reference/rpc.md explains each name. */
#define REASON_LIST(X)                                                                                                 \
    X(NONE, "")                                                                                                        \
    X(OTHER, "other")                                                                                                  \
    /* Why a JSON-RPC call failed. */                                                                                  \
    X(NOT_LEADER, "not_leader")                                                                                        \
    X(LEADERSHIP_LOST, "leadership_lost")                                                                              \
    X(UNCONFIRMED, "unconfirmed")                                                                                      \
    X(IN_PROGRESS, "in_progress")                                                                                      \
    X(TIMEOUT, "timeout")                                                                                              \
    X(CANCELLED, "cancelled")                                                                                          \
    X(NOT_FOUND, "not_found")                                                                                          \
    X(UNSUPPORTED, "unsupported")                                                                                      \
    X(FORBIDDEN, "forbidden")                                                                                          \
    X(SECRET_MISMATCH, "secret_mismatch")                                                                              \
    X(UNREACHABLE, "unreachable")                                                                                      \
    X(CANNOT_FORWARD, "cannot_forward")                                                                                \
    /* Why a node is not a member, or why a peer rejects its connections. */                                           \
    X(STORAGE_LOST, "storage_lost")                                                                                    \
    X(AWAITING_REJOIN, "awaiting_rejoin")                                                                              \
    X(CLUSTER_LOST, "cluster_lost")                                                                                    \
    X(NOT_LISTED, "not_listed")                                                                                        \
    X(DISCOVERING, "discovering")                                                                                      \
    X(TOO_FEW_MEMBERS, "too_few_members")                                                                              \
    X(AWAITING_BOOTSTRAP, "awaiting_bootstrap")                                                                        \
    X(AWAITING_JOIN, "awaiting_join")                                                                                  \
    X(CATCHING_UP, "catching_up")                                                                                      \
    X(REMOVED, "removed")                                                                                              \
    X(INCOMPATIBLE_RELEASE, "incompatible_release")                                                                    \
    X(OTHER_CLUSTER, "other_cluster")

enum reason_code {
#define X(id, name) REASON_##id,
    REASON_LIST(X)
#undef X
        REASON_COUNT
};

/* The end of an error message with the code REASON_UNCONFIRMED, by which reason_from_text() recognizes it. */
#define UNCONFIRMED_TEXT "It may still take effect: repeat it"

struct reason {
    enum reason_code code;
    char text[TEXT_SIZE];
};

__attribute__((format(printf, 3, 4))) void reason_set(struct reason *r, enum reason_code code, const char *format, ...);
const char *reason_name(uint64_t code);
/* Returns the code with this public name, or REASON_OTHER for an unknown name, such as one from a later release. */
enum reason_code reason_from_name(const char *name);
/* Returns the code for `rc`, a negative error code of shared/base/err.h. */
enum reason_code reason_from_rc(int rc);

/* reason_from_text() infers the code of a message that arrived without one: an error of one of the Go
 * op-conductor's methods, or a refusal in the peer protocol. No other function may match the wording of messages.
 * `source` says which of the two the text is. */
enum reason_source { REASON_OF_ERROR, REASON_OF_MEMBERSHIP };
enum reason_code reason_from_text(enum reason_source source, const char *text);

#endif
