/* Counts and logs the commits that rpcd answers with an error. Any caller that may commit can cause such failures, so
 * they are not reported to the supervisor and cannot trigger a failover. */
#ifndef OC_RPCD_STATUS_FAILED_COMMITS_H
#define OC_RPCD_STATUS_FAILED_COMMITS_H

#include "rpcd/status/text_buffer.h"
#include "shared/proto/chain_facts.h"
#include "shared/proto/messages_common.h"

struct failed_commits {
    uint64_t count;
    /* Commits that were decoded and commits that were unreadable have separate log rate limits, so that malformed
     * requests cannot crowd out the reasons why the sequencer's blocks fail. */
    struct commit_log_budget {
        uint64_t until_ms, unlogged;
        unsigned left;
    } block_lines, unreadable_lines;
    /* The following fields describe the last commit that could not be decoded (failed_commits_add_unreadable). */
    uint64_t unreadable_ms; /* When that commit arrived on the monotonic clock, or 0 if there was none. */
    char from[64], reason[TEXT_SIZE];
};

/* Counts and logs a commit whose payload was decoded but not committed. */
void failed_commits_add(struct failed_commits *f, const struct block_id *block, const char *reason, uint64_t now_ms);
/* Counts and logs an unreadable commit: one that rpcd could not decode, or whose format needs a higher feature level
 * than the cluster has. `from` is the caller's address. */
void failed_commits_add_unreadable(struct failed_commits *f, const char *from, const char *reason, uint64_t now_ms);
/* Appends "commits_failed" and "unreadable_commit" to the open JSON object of conductor_status. */
void failed_commits_put_json(const struct failed_commits *f, uint64_t now_ms, struct text *out);

#endif
