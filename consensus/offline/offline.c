#include "consensus/offline/offline.h"

#include "consensus/disk/identity_file.h"
#include "consensus/recovery/discard_cost.h"
#include "consensus/state/state_snapshot.h"
#include "shared/base/control_char.h"
#include "shared/base/err.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int offline_fail(const char *path, const char *what, int rc)
{
    fprintf(stderr, "%s: %s: %s\n", path, what, err_text(rc));
    return EXIT_NOT_DONE;
}

void offline_describe_caller(char ret[WHO_SIZE])
{
    char name[33] = "";
    const char *claim = getenv("SUDO_USER");
    if (claim == NULL || claim[0] == '\0')
        claim = getenv("LOGNAME");
    for (size_t i = 0; claim != NULL && claim[i] != '\0' && i < sizeof name - 1; i++)
        name[i] = isalnum((unsigned char)claim[i]) || strchr("._-@", claim[i]) != NULL ? claim[i] : '_';
    if (name[0] != '\0')
        snprintf(ret, WHO_SIZE, "%s (uid %u)", name, (unsigned)getuid());
    else
        snprintf(ret, WHO_SIZE, "uid %u", (unsigned)getuid());
}

int offline_check_directory(const char *dir)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/" IDENTITY_FILE, dir);
    if (access(path, F_OK) == 0)
        return EXIT_DONE;
    fprintf(stderr,
            "%s is not the storage directory of a server (%s: %s): use the one below --raft.storage.dir that has "
            "the server's name\n",
            dir, IDENTITY_FILE, err_text(-errno));
    return EXIT_USAGE;
}

static int replay(struct offline_storage *s)
{
    const struct driver_recovered *r = &s->found;
    s->state = state_new(WINDOW_PAYLOADS_DEFAULT, WINDOW_BYTES_DEFAULT);
    int rc = 0;
    if (s->state == NULL)
        rc = -ENOMEM;
    else if (r->snapshot != NULL)
        rc = state_snapshot_restore(s->state, r->snapshot);
    if (rc != 0)
        return rc;
    for (unsigned i = 0; i < r->entry_count; i++) {
        const uint64_t index = r->first_index + i;
        const bool is_in_snapshot = r->snapshot != NULL && index <= r->snapshot->index;
        if (entry_type(r->entries[i]) == ENTRY_COMMAND && !is_in_snapshot)
            (void)state_apply(s->state, index, r->entries[i]);
    }
    return 0;
}

int offline_load(const char *dir, struct offline_storage *ret, char ret_text[STORAGE_TEXT_SIZE])
{
    const struct storage_options options = {.dir = dir, .is_too_new = state_is_too_new};
    const struct driver_recovered *found = &ret->found;
    *ret = (struct offline_storage){0};
    int rc = storage_open(&options, &ret->storage, ret_text);
    if (rc == 0)
        rc = storage_recover(ret->storage, &ret->found, ret_text);
    if (rc != 0 && *ret_text == '\0')
        snprintf(ret_text, STORAGE_TEXT_SIZE, "%s", err_text(rc));
    if (rc != 0)
        return rc;
    if (found->entry_count > 0) {
        ret->last_index = found->first_index + found->entry_count - 1;
        ret->last_term = entry_term(found->entries[found->entry_count - 1]);
    } else if (found->snapshot != NULL) {
        ret->last_index = found->snapshot->index;
        ret->last_term = found->snapshot->term;
    }
    rc = replay(ret);
    if (rc != 0)
        snprintf(ret_text, STORAGE_TEXT_SIZE, "%s: cannot load the snapshot: %s", dir, err_text(rc));
    return rc;
}

int offline_open(const char *dir, struct offline_storage *ret)
{
    char text[STORAGE_TEXT_SIZE];
    *ret = (struct offline_storage){0};
    const int code = offline_check_directory(dir);
    if (code != EXIT_DONE)
        return code;
    const int rc = offline_load(dir, ret, text);
    if (*text != '\0')
        fprintf(stderr, "%s\n", text);
    return rc == 0 ? EXIT_DONE : EXIT_NOT_DONE;
}

void offline_close(struct offline_storage *s)
{
    for (unsigned i = 0; i < s->found.entry_count; i++)
        entry_unref(s->found.entries[i]);
    state_free(s->state);
    snapshot_unref(s->found.snapshot);
    storage_close(s->storage);
}

void offline_print_cost(const struct offline_storage *s)
{
    const struct halt *halt = &state_orders(s->state)->halt;
    struct discard_input c = {
        .operation = DISCARD_LOG_TAIL, .block_index = state_block_index(s->state), .lost_entries = UINT64_MAX};
    const struct safe_marks marks = block_index_marks(c.block_index);
    struct discard_cost cost;
    if (state_head(s->state) != NULL)
        c.head = *state_head(s->state);
    discard_cost_find(&c, &cost);
    printf("%s\n", cost.text);
    if (marks.safe != 0)
        printf("At the last entry of this log, block %" PRIu64 " was safe and block %" PRIu64 " finalized.\n",
               marks.safe, marks.finalized);
    if (halt->kind == HALT_NONE)
        return;
    char reason[sizeof halt->reason];
    snprintf(reason, sizeof reason, "%s", halt->reason[0] != '\0' ? halt->reason : "none was given");
    reason[control_char_replace(reason, strlen(reason), '?')] = '\0';
    printf("The chain is halted in this log, and a new cluster inherits the halt. Reason: %s\n", reason);
}
