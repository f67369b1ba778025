/* The storage directory of one server: its identity, term and vote, log and snapshots. A disk thread writes the log and
 * the snapshots. It reports to the loop through an eventfd and storage_poll.
 *
 *   storage_open → [storage_bootstrap] → storage_recover → storage_start → loop
 *
 * docs/formats.md describes the files. Those of an earlier release are migrated. Those of a later one are refused with
 * OC_EVERSION, and nothing is written or removed.
 *
 * Recovery drops the records that were being written when the machine stopped. If the log is shorter than it was,
 * recovery remembers that its end is lost. Any other damage is an error that names file and entry. `end` is written
 * about 10 ms after the last entry, but up to 10 s later on a slow disk. If the process dies earlier and zeros
 * overwrite the newest entries, the loss goes unnoticed. */
#ifndef OC_CONSENSUS_DISK_STORAGE_H
#define OC_CONSENSUS_DISK_STORAGE_H

#include "consensus/entries/identity.h"
#include "consensus/raft/driver.h"

#include <stdbool.h>
#include <stdint.h>

#define STORAGE_TEXT_SIZE 512 /* an error text for people, with paths */

#define STORAGE_LOCK_FILE "lock"

struct storage;
struct retention_hooks;

/* Whether only a later release understands this entry or part of a snapshot. If so, ret_text names the version. */
typedef bool (*storage_too_new_fn)(struct entry *e, char ret_text[TEXT_SIZE]);

/* Whether a COMMAND entry that begins with these bytes holds a block, and which. Any thread may call it. */
typedef bool (*storage_peek_fn)(const uint8_t *start, size_t len, struct block_id *ret_block);

/* Starts payload retention on the recovered log, and fills in its callbacks. Retention wakes the event loop by writing
 * to the eventfd wake_fd. Returns 0 or -errno. */
typedef int (*storage_retention_fn)(const struct storage *s, int wake_fd, struct retention_hooks *ret_hooks);

struct storage_options {
    const char *dir;                      /* created with its parents if missing */
    const char *name;                     /* another server's directory is refused; NULL: any, but it must exist */
    uint64_t segment_bytes;               /* 0: 64 MiB. At least 64 KiB. A larger entry gets its own segment */
    storage_too_new_fn is_too_new;        /* NULL: recovery does not look into entries */
    storage_retention_fn start_retention; /* Called by storage_start. With NULL, no payloads are retained. */
    storage_peek_fn peek;                 /* Required if start_retention is set. */
};

struct storage_identity {
    uint8_t uuid[STORAGE_UUID_BYTES];     /* random, created with the directory */
    uint8_t cluster_id[CLUSTER_ID_BYTES]; /* all zero: not in a cluster yet */
    char name[SERVER_ID_SIZE];
    bool fresh_bootstrap;   /* this server formed the cluster, and no operator has resumed it yet */
    bool is_forced;         /* an operator made it the only member by force; the others may come back */
    bool discarded_cluster; /* it formed a cluster, but another one was adding this server */
};

/* Creates the directory and its parents, as the Go op-conductor does. storage_open does the same. Returns 0 or -errno.
 */
int storage_make_directory(const char *dir);

/* Locks the directory and reads its identity. An empty directory gets a new identity. Returns 0, or a negative code
 * with the problem and its solution in ret_text. -EWOULDBLOCK: another process uses the directory. OC_ECONFLICT: it
 * belongs to another server or contains foreign files. */
int storage_open(const struct storage_options *options, struct storage **ret_storage, char ret_text[STORAGE_TEXT_SIZE]);
/* Writes what is queued (unless the disk has failed), ends the disk thread and unlocks the directory. Accepts NULL. */
void storage_close(struct storage *s);
/* Whether somebody has deleted the files. Writes to them still succeed then, but nothing is stored. */
bool storage_is_deleted(const struct storage *s);
/* Renames the directory, so that the next storage_open makes a new one. If the name is taken, a number comes before
 * the suffix. Returns 0 or -errno. */
#define STORAGE_ASIDE_SUFFIX ".former"
int storage_set_aside(const struct storage *s);

/* Borrowed. The setters below change it. */
const struct storage_identity *storage_identity(const struct storage *s);
/* These block until the change is durable. They return 0 or a negative code. */
int storage_set_cluster_id(struct storage *s, const uint8_t cluster_id[CLUSTER_ID_BYTES]);
int storage_note_resumed(struct storage *s); /* clears fresh_bootstrap */

/* Whether this server has never taken part in a cluster: it has no term, log or snapshot. */
bool storage_is_pristine(const struct storage *s);
/* Forms a new cluster with this server as the only voter: a random cluster id, fresh_bootstrap, and a configuration as
 * entry 1 of term 1. If this is interrupted, the next storage_open finds the directory pristine again. Returns -EEXIST
 * if it is not pristine. Call it between storage_open and storage_recover. */
int storage_bootstrap(struct storage *s, uint64_t self_id, const char *self_address);
/* The same with these members, and without fresh_bootstrap. */
int storage_form_cluster(struct storage *s, const struct membership *m);
/* Makes this server the only voter of a new cluster that continues its log. The new cluster id is written first. If
 * this is interrupted after that, the server cannot reach the old members, and the call can be repeated. Call it
 * between storage_recover and storage_start. */
int storage_force_new_cluster(struct storage *s, uint64_t self_id, const char *self_address, uint64_t last_index);
/* Discards the cluster durably: the next storage_open finds a pristine directory with the same UUID. */
int storage_discard_cluster(struct storage *s);
int storage_allow_bootstrap(struct storage *s); /* clears discarded_cluster */

/* Reads and checks the log and the newest snapshot. The caller gets their references, but not the array. Returns 0,
 * maybe with a warning in ret_text, or a negative code with the reason there: then the server must not run. */
int storage_recover(struct storage *s, struct driver_recovered *ret_recovered, char ret_text[STORAGE_TEXT_SIZE]);

/* Forgets that the log has lost its end. Blocks until that is durable. */
int storage_accept_lost_tail(struct storage *s);

/* Call it before anything of this level is stored. From level 3 on, blocks are kept, and no release that lacks the
 * level opens the directory. The first call for such a level blocks until that is durable. Returns 0 or -errno. */
int storage_enter_level(struct storage *s, unsigned level);

/* Starts the disk thread. Returns 0 or a negative code. */
int storage_start(struct storage *s);

/* ---- for struct driver_io ---- */

int storage_save_term_vote(struct storage *s, uint64_t term, uint64_t voted_for);
void storage_append(struct storage *s, uint64_t index, struct entry *e);
void storage_truncate(struct storage *s, uint64_t from_index);
void storage_save_snapshot(struct storage *s, struct snapshot *snapshot, uint64_t keep_from, bool install);

/* ---- events for the driver ---- */

/* Readable when storage_poll has an event. Storage closes it. */
int storage_fd(const struct storage *s);

enum storage_event_kind {
    STORAGE_ENTRIES_DURABLE = 1,
    STORAGE_SNAPSHOT_DURABLE,
    STORAGE_SNAPSHOT_FAILED, /* this snapshot could not be written; the log still works */
    STORAGE_DISK_FAILED,     /* nothing will be written any more */
};

struct storage_event {
    enum storage_event_kind kind;
    uint64_t index;            /* ENTRIES_DURABLE: the last durable entry */
    struct snapshot *snapshot; /* SNAPSHOT_*: the receiver owns the reference */
    int rc;                    /* PUT_OFF, FAILED */
    char text[STORAGE_TEXT_SIZE];
};

/* Takes the next event, in order. Returns 1, or 0 when there is none. */
int storage_poll(struct storage *s, struct storage_event *ret_event);

/* The disk space that is allocated for the log, the snapshots and the kept blocks. */
uint64_t storage_disk_bytes(const struct storage *s);

#endif
