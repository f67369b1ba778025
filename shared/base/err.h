/* Defines the project's error codes. Functions return 0, a negated errno, or one of the codes below. */
#ifndef OC_SHARED_BASE_ERR_H
#define OC_SHARED_BASE_ERR_H

/* Each entry pairs the name of an error code with the message that operators see. */
#define OC_ERR_LIST(X)                                                                                                 \
    X(OC_EPROTO, "the other side broke the protocol")                                                                  \
    X(OC_ECLOSED, "the channel is closed")                                                                             \
    X(OC_EFULL, "the queue is full")                                                                                   \
    X(OC_ECORRUPT, "the data is corrupt")                                                                              \
    X(OC_ESTALE, "the information is stale")                                                                           \
    X(OC_EVERSION, "the format version is not supported")                                                              \
    X(OC_ESYNTAX, "the input is malformed")                                                                            \
    X(OC_ERANGE, "a value is out of range")                                                                            \
    X(OC_EDEADLINE, "the deadline has passed")                                                                         \
    X(OC_ENOTLEADER, "node is not the leader")                                                                         \
    X(OC_ELOST, "leadership lost while committing log")                                                                \
    X(OC_ETRANSFER, "leadership transfer in progress")                                                                 \
    X(OC_ESHUTDOWN, "raft is already shutdown")                                                                        \
    X(OC_ECHANGING, "a configuration change is already in progress")                                                   \
    X(OC_ECONFVERSION, "configuration changed since the given version")                                                \
    X(OC_EUNKNOWN, "no such server")                                                                                   \
    X(OC_ECONFLICT, "the payload conflicts with the unsafe head")                                                      \
    X(OC_EGAP, "the payload's parent is not the unsafe head")                                                          \
    X(OC_EDISK, "the disk failed")                                                                                     \
    X(OC_ENOTLS, "the connection ended before TLS was set up")                                                         \
    X(OC_ENOTYET, "not possible yet, try again later")                                                                 \
    X(OC_ETERM, "the term is implausibly far ahead of this server's")                                                  \
    X(OC_EHALTED, "an operator has halted the chain")                                                                  \
    X(OC_EUNCONFIRMED, "no quorum has confirmed the request, but it may still take effect")

enum oc_err {
    OC_ERR_BASE = -1000,
#define OC_ERR_ENUM(name, text) name,
    OC_ERR_LIST(OC_ERR_ENUM)
#undef OC_ERR_ENUM
        OC_ERR_LAST
};

/* Returns the message for a negated errno or an OC_E* code. Never returns NULL. */
const char *err_text(int code);

#endif
