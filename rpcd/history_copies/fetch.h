/* The request with which a member fetches history records from another, and its answer. They travel like a forwarded
 * call, whose request is always longer. The other member sends its own records first and then its copies, so a new
 * member also learns of members that are gone. */
#ifndef OC_RPCD_HISTORY_COPIES_FETCH_H
#define OC_RPCD_HISTORY_COPIES_FETCH_H

#include "rpcd/status/status.h"
#include "shared/events/history_record.h"

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "members exchange these structs as they are");

/* The last record that was fetched from a ring, or all zero. If the ring has another record there, because the member
 * has lost its files, the fetch begins with the oldest. */
struct fetch_cursor {
    uint64_t sequence, key;
};

/* This is the whole request. */
struct fetch_position {
    struct fetch_cursor history, copies;
};

struct fetch_answer {
    struct fetch_position next;
    uint64_t has_more;
    struct event_record records[]; /* At most HISTORY_RECORDS_PER_FETCH. */
};

/* Answers a request, which may be unaligned. Returns NULL if that is not possible yet. The caller frees the answer. */
struct fetch_answer *fetch_serve(const struct status *s, const uint8_t *request, size_t *ret_bytes);

#endif
