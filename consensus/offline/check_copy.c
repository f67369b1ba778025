#include "consensus/offline/check_copy.h"

#include "consensus/offline/salvage.h"
#include "shared/base/err.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

int copy_check_run(struct copy_check *check)
{
    char text[STORAGE_TEXT_SIZE];
    struct identity_file identity;
    check->log = (struct offline_storage){0};
    check->is_usable = false;
    check->damage[0] = '\0';
    check->payloads = (struct payload_report){0};
    int rc = identity_file_read(&identity, check->dir_fd);
    if (rc != 0)
        return offline_fail(check->path, IDENTITY_FILE, rc);
    rc = offline_load(check->path, &check->log, text);
    if (rc == OC_ECORRUPT)
        memcpy(check->damage, text, sizeof check->damage);
    if (rc == OC_ECORRUPT && check->may_salvage && salvage_copy(check->dir_fd, &identity) == 0) {
        offline_close(&check->log);
        rc = offline_load(check->path, &check->log, text);
    }
    if (rc == OC_ECORRUPT)
        return EXIT_DONE;
    if (rc != 0) {
        fprintf(stderr, "%s\n", text);
        return EXIT_NOT_DONE;
    }
    check->is_usable = true;
    /* The original's `end` lags behind its log. Later damage to the copy's newest entries would look like a torn
     * write. */
    rc = storage_save_end(check->log.storage);
    if (rc != 0)
        return offline_fail(check->path, "cannot record where the log ends", rc);
    return payloads_check(&check->log, identity.salt, check->dir_fd, check->retained_fd, &check->payloads);
}

void copy_check_close(struct copy_check *check)
{
    offline_close(&check->log);
    check->log = (struct offline_storage){0};
}

static bool has_whole_log(const struct copy_check *check)
{
    return check->is_usable && check->damage[0] == '\0' && check->log.found.lost_tail_index == 0 &&
           check->log.last_index > 0;
}

bool copy_check_is_whole(const struct copy_check *check)
{
    return has_whole_log(check) && check->payloads.lacking == 0;
}

static void print_contents(const struct copy_check *check)
{
    const struct offline_storage *log = &check->log;
    const struct payload_report *p = &check->payloads;
    printf("server %s, term %" PRIu64 ", log up to entry %" PRIu64 ": %s\n", storage_identity(log->storage)->name,
           log->found.term, log->last_index, copy_check_is_whole(check) ? "checked" : "not whole");
    if (p->verified > 0)
        printf("The copy ends at block %" PRIu64 ". The payloads of %" PRIu64 " unsafe blocks were verified.\n",
               state_head(log->state)->number, p->verified);
    if (p->evicted_up_to != 0 && p->is_eviction_known)
        printf("The retention cap has evicted payloads up to block %" PRIu64 ".\n", p->evicted_up_to);
    else if (p->evicted_up_to != 0)
        printf("The copy has no payloads up to block %" PRIu64 ". Storage of an earlier release or feature level does "
               "not say whether the conductor has deleted them itself.\n",
               p->evicted_up_to);
    if (p->damaged_safe > 0)
        printf("Safe blocks with a damaged payload: %" PRIu64 ". L1 has those blocks, but check the disk.\n",
               p->damaged_safe);
}

static void print_lost_log(const struct copy_check *check)
{
    const struct block_id *head = state_head(check->log.state);
    if (check->log.last_index == 0) {
        fprintf(stderr, "  The log is empty, so it lacks all blocks.\n");
        return;
    }
    fprintf(stderr, "  The log tail is lost after entry %" PRIu64 ", and with it ", check->log.last_index);
    if (head != NULL)
        fprintf(stderr, "any blocks from %" PRIu64 " on.\n", head->number + 1);
    else
        fprintf(stderr, "all blocks.\n");
}

void copy_check_print(const struct copy_check *check, const char *original)
{
    if (check->is_usable)
        print_contents(check);
    if (copy_check_is_whole(check))
        return;
    (void)fflush(stdout);
    fprintf(stderr, "The copy of %s is not whole:\n", original);
    if (check->damage[0] != '\0')
        fprintf(stderr, "  The storage is damaged: %s\n", check->damage);
    if (check->is_usable && !has_whole_log(check))
        print_lost_log(check);
    if (check->payloads.lacking > 0)
        payloads_print_lacking(&check->payloads);
}
