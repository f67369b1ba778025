/* The state of the cluster in one sentence, as this node sees it. */
#ifndef OC_RPCD_STATUS_PAGE_SUMMARY_LINE_H
#define OC_RPCD_STATUS_PAGE_SUMMARY_LINE_H

#include "rpcd/status/status.h"

#define VERDICT_TEXT_SIZE 1024

enum verdict_level {
    VERDICT_GOOD,
    VERDICT_WARN, /* the next failure may stop the chain, or an operator has to do something */
    VERDICT_BAD,  /* no block can be committed, or this node does not know */
};

struct verdict {
    enum verdict_level level;
    char text[VERDICT_TEXT_SIZE]; /* contains server names, so it must be escaped */
};

/* After this time without a message from a member, contact with it counts as lost. */
#define VERDICT_CONTACT_MS 2000
/* How far the head of the leader's op-node may be above the consensus head. A follower learns of the commit a little
 * later than of the leader's head, but if the difference is larger, the leader's blocks are not committed. */
#define VERDICT_AHEAD_BLOCKS 5

/* Pure. consensus and supervisor are NULL if the page is missing or stale. */
void summary_judge(const struct page_consensus *consensus, const struct page_supervisor *supervisor,
                   struct verdict *ret);
/* "good", "warn" or "bad". */
const char *verdict_level_name(enum verdict_level level);
/* The state of a member in a few words: "ready", "no contact", "paused", … Nobody is "ready" in a cluster that
 * cannot commit. */
const char *summary_member_state(const struct page_consensus *c, const struct page_server *s);

#endif
