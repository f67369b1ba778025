#include "consensus/offline/force_new_cluster.h"

#include "consensus/disk/event_file.h"
#include "consensus/disk/identity_file.h"
#include "consensus/entries/configuration.h"
#include "consensus/entries/identity.h"
#include "consensus/offline/backup.h"
#include "consensus/offline/check_payloads.h"
#include "shared/base/fd.h"
#include "shared/base/manual_path.h"
#include "shared/base/prompt.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct force {
    const char *dir;
    struct offline_storage log;
    const struct storage_identity *identity;
    struct membership members; /* The newest configuration in the log. */
    /* This server's entry in `members`. It has an outdated Raft ID if the storage ID has changed since that
     * configuration. */
    const struct member *self;
    uint64_t raft_id;
};

static char caller[WHO_SIZE]; /* Who runs the command, from before become_owner(). */

/* Switches from root to the owner of `dir`, so that the service's user can read the files that this command writes. */
static int become_owner(const char *dir)
{
    struct stat owner;
    if (caller[0] == '\0')
        offline_describe_caller(caller);
    if (geteuid() == 0 && stat(dir, &owner) == 0 && (setgid(owner.st_gid) != 0 || setuid(owner.st_uid) != 0))
        return offline_fail(dir, "cannot switch to the owner of the directory", -errno);
    return EXIT_DONE;
}

static int find_members(struct force *f)
{
    const struct driver_recovered *r = &f->log.found;
    f->identity = storage_identity(f->log.storage);
    f->raft_id = identity_raft_id(f->identity->name, f->identity->uuid);
    if (r->snapshot != NULL)
        f->members = r->snapshot->membership;
    for (unsigned i = 0; i < r->entry_count; i++) {
        struct entry *e = r->entries[i];
        struct membership m;
        if (entry_type(e) == ENTRY_CHANGE && configuration_from_entry(e, &m) == 0)
            f->members = m;
    }
    f->self = identity_find_id(&f->members, f->raft_id);
    if (f->self == NULL)
        f->self = identity_find_name(&f->members, f->identity->name);
    if (f->self != NULL)
        return EXIT_DONE;
    fprintf(stderr,
            "%s: server %s is not a member of the cluster in its log: use another server. Only if no member's storage "
            "or backup is left, move this directory aside and form a new cluster with --raft.bootstrap, which starts "
            "without the blocks in this log\n",
            f->dir, f->identity->name);
    return EXIT_NOT_DONE;
}

static void print_head(const struct force *f)
{
    const struct block_id *head = state_head(f->log.state);
    if (head != NULL)
        printf("  unsafe head %" PRIu64 "\n", head->number);
    else
        printf("  no unsafe head\n");
}

static void print_storage(const struct force *f)
{
    printf("Server %s, log up to entry %" PRIu64 " of term %" PRIu64 "\n", f->identity->name, f->log.last_index,
           f->log.last_term);
    print_head(f);
    for (unsigned i = 0; i < f->members.count; i++)
        printf("  member %s%s\n", f->members.members[i].address,
               f->members.members[i].role == MEMBER_VOTER ? "" : " (non-voter)");
}

static bool ask_confirmation(const struct force *f)
{
    fprintf(
        stderr,
        "This makes %s the only member of a new cluster. Blocks that only the other members have are lost. Those "
        "members can only come back without their storage, but keep it until the new cluster has the newest "
        "blocks. Choose the server with the newest log.\n"
        "The other machines may have op-batcher and its key, and the first branch on L1 wins. The new cluster "
        "therefore flushes a managed op-batcher after its first block. To revoke that key, the owner of the chain's "
        "SystemConfig calls setBatcherHash: see %s\n",
        f->identity->name, MANUAL_TEXT(MANUAL_DIR "emergencies.md#revoke-the-batcher-key"));
    if (!isatty(STDIN_FILENO)) {
        fprintf(stderr, "Cannot ask for confirmation without a terminal: add --yes to confirm.\n");
        return false;
    }
    if (prompt_for_yes("Are all other members permanently lost or stopped? (yes/no)") &&
        prompt_for_word("Type the name of this server to confirm:", f->identity->name))
        return true;
    fprintf(stderr, "Nothing was done.\n");
    return false;
}

static void record_event(const struct force *f)
{
    struct event_record r;
    memset(&r, 0, sizeof r);
    r.kind = RECORDED_OPERATOR;
    r.term = f->log.last_term;
    snprintf(r.subject, sizeof r.subject, EVENT_FORCE_NEW_CLUSTER);
    snprintf(r.text, sizeof r.text, "(the previous cluster had %u members)", f->members.count);
    event_set_by(&r, caller);
    event_file_append(f->dir, &r);
}

/* The members of the old cluster cannot give the new one any payload, so this is the last moment to get them. A dry run
 * works on a copy inside the storage, which leaves the retained files where they are. */
static void print_lacking_payloads(const struct force *f, enum offline_mode mode)
{
    struct identity_file identity;
    struct payload_report report;
    int dir_fd = open(f->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int other_fd = mode == OFFLINE_DRY_RUN ? openat(dir_fd, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    (void)fflush(stdout);
    if (identity_file_read(&identity, dir_fd) == 0 &&
        payloads_check(&f->log, identity.salt, dir_fd, other_fd, &report) == EXIT_DONE && report.lacking > 0) {
        fprintf(stderr, "A new cluster from this server could not replay all unsafe blocks:\n");
        payloads_print_lacking(&report);
        fprintf(stderr, "If another survivor has them, first start both conductors, which fetch payloads even without "
                        "a quorum. Stop them when conductorctl status --verbose no longer shows a fetch.\n");
    }
    fd_close(&dir_fd);
    fd_close(&other_fd);
}

static int run(struct force *f, enum offline_mode mode)
{
    int code = find_members(f);
    if (code)
        return code;
    print_storage(f);
    if (f->members.count == 1 && f->self->role == MEMBER_VOTER && f->self->id == f->raft_id) {
        printf("It is the only member already: nothing to do.\n");
        return EXIT_DONE;
    }
    offline_print_cost(&f->log);
    print_lacking_payloads(f, mode);
    if (mode == OFFLINE_DRY_RUN) {
        printf("This was a dry run: nothing was changed.\n");
        return EXIT_DONE;
    }
    (void)fflush(stdout);
    if (mode == OFFLINE_ASK && !ask_confirmation(f))
        return EXIT_USAGE;
    int rc = storage_force_new_cluster(f->log.storage, &f->members, f->raft_id, f->self->address, f->log.last_index);
    if (rc != 0)
        return offline_fail(f->dir, "cannot write the new configuration", rc);
    record_event(f);
    printf(
        "%s is the only member of a new cluster, which is paused. Start it. Once it leads and its op-node has the "
        "newest blocks, stop the other members and move their storage aside.\n%s\n"
        "Then start the other members. Unless they are in --raft.initial-members, add them (conductorctl add-voter).\n",
        f->identity->name,
        state_orders(f->log.state)->halt.kind != HALT_NONE
            ? "The halt stays in force. conductorctl resume would end it: run that only when the chain may continue."
            : "When op-node has the newest blocks, run conductorctl unpause.");
    return EXIT_DONE;
}

static int open_and_run(const char *dir, enum offline_mode mode)
{
    struct force f = {.dir = dir};
    int code = offline_open(dir, &f.log);
    if (code == EXIT_DONE)
        code = run(&f, mode);
    offline_close(&f.log);
    return code;
}

static int dry_run(const char *copy)
{
    return open_and_run(copy, OFFLINE_DRY_RUN);
}

int force_new_cluster(const char *dir, enum offline_mode mode)
{
    const int code = become_owner(dir);
    if (code != EXIT_DONE)
        return code;
    return mode == OFFLINE_DRY_RUN ? backup_inspect(dir, dry_run) : open_and_run(dir, mode);
}
