/* Judges a period by its lines, and finds the members whose records of that period are missing. Only the member that
 * leads records a stall or a hole, so a period without lines proves nothing unless all records are there. */
#ifndef OC_RPCD_CONDUCTORCTL_HISTORY_REVIEW_H
#define OC_RPCD_CONDUCTORCTL_HISTORY_REVIEW_H

#include "rpcd/conductorctl/history/lines.h"

#define REVIEW_TEXT_SIZE 1024
/* The members, the node at --rpc, and as many former members. */
#define REVIEW_MISSING_MAX (2 * CLUSTER_SERVERS_MAX + 1)

/* How far the records of one member reach. */
struct member_records {
    const char *node;
    const char *problem; /* Why they could not be read, or NULL. */
    uint64_t begin_ms;   /* The time of the oldest record. */
    bool is_first_start; /* That record is the member's first start, so nothing was pushed out. */
    bool is_replica;
};

struct missing_records {
    const char *node;
    const char *why;    /* The rest of a sentence that begins with the member's name. */
    uint64_t before_ms; /* The records are missing only before this time, or 0. */
};

enum review_verdict {
    REVIEW_HARMLESS,
    REVIEW_UNKNOWN,     /* No harm is recorded, but the records do not show everything. */
    REVIEW_INTERRUPTED, /* There was a stall, a halt or a hole. */
    REVIEW_BLOCKS_LOST, /* Acknowledged blocks were discarded. */
};

struct review {
    enum review_verdict verdict;
    char text[REVIEW_TEXT_SIZE];
    uint64_t begin_ms; /* The beginning of the period, or of the oldest records if that is later. */
    bool is_complete;  /* The records show everything that has happened in the period. */
    struct missing_records missing[REVIEW_MISSING_MAX];
    unsigned missing_count;
};

struct review_input {
    const struct history_lines *lines; /* All lines, including those before the period. */
    const struct member_records *members;
    unsigned member_count;
    uint64_t since_ms;
    bool knows_members; /* The node at --rpc could say who the members are. */
    bool is_shadowing;
};

void review_make(const struct review_input *in, struct review *ret);
const char *review_verdict_name(enum review_verdict verdict);

#endif
