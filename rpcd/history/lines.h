/* Turns the merged records into the lines of the history, one for each incident. Several records can describe one
 * incident: a failover is also a stall, and a halt or a hole has a record for its beginning and one for its end. */
#ifndef OC_RPCD_HISTORY_LINES_H
#define OC_RPCD_HISTORY_LINES_H

#include "rpcd/history/merge.h"
#include "rpcd/history/present.h"

enum line_kind {
    LINE_CHANGE, /* Another member sequences. */
    LINE_STALL,
    LINE_HOLE,
    LINE_REWIND,
    LINE_HALT,
    LINE_MANUAL,  /* Blocks may have been built or lost outside the Raft log. */
    LINE_CONTROL, /* This cluster has taken over from the Go op-conductor, or handed back to it. */
    LINE_SAFE_STALL,
    LINE_MILESTONE,
    LINE_KIND_COUNT
};

/* The strings belong to the records or the present from which the line was made. They are "" if unknown. */
struct history_line {
    enum line_kind kind;
    size_t position; /* Its place in the order of the records. */
    uint64_t begin_ms, end_ms;
    const char *node;      /* The member that has recorded it. For a change, this is the new sequencer. */
    const char *from;      /* The previous sequencer. */
    const char *why, *by;  /* The cause for people, and the operator who was responsible. */
    const char *reason;    /* What that operator has given as the reason for a transfer. */
    const char *ended_by;  /* The operator who has ended a halt. */
    const char *cause;     /* The name of the cause for programs, or the subject of a milestone. */
    uint64_t gap_ms;       /* The time without a block, or 0 if it is unknown. */
    uint64_t first, last;  /* The blocks of a hole or rewind, or the first block after a gap. `last` may be 0. */
    uint64_t stall_count;  /* How many stalls the line stands for. `gap_ms` is the longest of them. */
    bool is_estimated;     /* `gap_ms` comes from a block's timestamp, or from before the end. */
    bool may_have_more;    /* More stalls like this one may have followed, and are not recorded yet. */
    bool is_upper_bound;   /* The rewind may have discarded fewer blocks. */
    bool is_ongoing;       /* The stall or halt has not ended. */
    bool was_acknowledged; /* Users may have seen the blocks of this rewind. */
};

struct history_lines {
    struct history_line *at; /* Sorted by `begin_ms`. */
    size_t count;
};

/* Returns false when out of memory. The caller frees ret->at. */
bool history_make_lines(const struct merged_history *h, const struct history_present *present,
                        struct history_lines *ret);

#endif
