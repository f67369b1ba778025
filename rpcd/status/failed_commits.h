/* Counts and logs the commits that rpcd answers with an error. Anyone who may commit can cause these, so the supervisor
 * never sees them, and they have no part in a failover. */
#ifndef OC_RPCD_STATUS_FAILED_COMMITS_H
#define OC_RPCD_STATUS_FAILED_COMMITS_H

#include "rpcd/status/text_buffer.h"
#include "shared/proto/message_bodies.h"

struct failed_commits {
    uint64_t count;
    /* Separate budgets, so that malformed requests cannot hide why the sequencer's blocks fail. */
    struct commit_log_budget {
        uint64_t until_ms, unlogged;
        unsigned left;
    } block_lines, unreadable_lines;
    /* The last unreadable commit. */
    uint64_t unreadable_ms; /* monotonic; 0: none */
    char from[64], reason[TEXT_SIZE];
};

/* A valid block was not committed. */
void failed_commits_add(struct failed_commits *f, const struct block_id *block, const char *reason, uint64_t now_ms);
/* rpcd could not read a commit, or a member would be unable to. from: the caller's address. */
void failed_commits_add_unreadable(struct failed_commits *f, const char *from, const char *reason, uint64_t now_ms);
/* Writes its fields of conductor_status, each after a comma. */
void failed_commits_put_json(const struct failed_commits *f, uint64_t now_ms, struct text *out);

#endif
