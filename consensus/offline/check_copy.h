/* Decides whether the copy of a storage directory is whole: a server can start from it, its log is not empty and has
 * lost no entry, and it has every payload that is still needed (check_payloads.h). */
#ifndef OC_CONSENSUS_OFFLINE_CHECK_COPY_H
#define OC_CONSENSUS_OFFLINE_CHECK_COPY_H

#include "consensus/offline/check_payloads.h"

struct copy_check {
    const char *path; /* The copy. Recovery repairs it as at a server's start. */
    int dir_fd;
    int retained_fd;  /* The original, if its retained files were not copied. Otherwise -1. */
    bool may_salvage; /* A copy that recovery refuses as damaged may be cut at the damage (salvage.h). */
    /* copy_check_run sets the fields below. */
    struct offline_storage log;
    bool is_usable;                 /* A server can start from the copy, so `log` and `payloads` describe it. */
    char damage[STORAGE_TEXT_SIZE]; /* Why recovery has refused the copy, before any salvage, or "". */
    struct payload_report payloads;
};

/* Returns an exit code, which is EXIT_DONE also for a copy that is not whole. Call copy_check_close in any case. */
int copy_check_run(struct copy_check *check);
void copy_check_close(struct copy_check *check);
bool copy_check_is_whole(const struct copy_check *check);
/* Prints what the copy of the directory `original` holds, and what it lacks. */
void copy_check_print(const struct copy_check *check, const char *original);

#endif
