/* The storage directory of one server, which holds its identity, term and vote, log and snapshots (the persistent state
 * of the Raft dissertation, section 3.8). A disk thread writes the log and the snapshots, and reports to the event loop
 * through storage_fd and storage_poll. The order of calls is:
 *
 *   storage_open → [storage_bootstrap] → storage_recover → storage_start → event loop
 *
 * docs/internals/formats.md describes the files. An earlier release's files are migrated. A later release's files are
 * refused with OC_EVERSION, and nothing is written or removed. storage_recover.c explains which damage is tolerated.
 */
#ifndef OC_CONSENSUS_DISK_STORAGE_H
#define OC_CONSENSUS_DISK_STORAGE_H

#include "consensus/disk/cluster_note.h"
#include "consensus/entries/identity.h"
#include "consensus/raft/driver.h"

#include <stdbool.h>
#include <stdint.h>

#define STORAGE_TEXT_SIZE 512 /* The buffer size for an error message, which may contain paths. */

#define STORAGE_LOCK_FILE "lock"

struct storage;
struct retention_hooks;

/* Returns true if only a later release understands this entry or snapshot part. If so, ret_text names the version. */
typedef bool (*storage_too_new_fn)(struct entry *e, char ret_text[TEXT_SIZE]);

/* Returns true if the ENTRY_COMMAND that begins with these bytes holds a block, and gets the block's number and hash.
 * Must be safe to call from any thread. */
typedef bool (*storage_peek_fn)(const uint8_t *start, size_t len, struct block_id *ret_block);

/* Starts payload retention on the recovered log, and fills in its callbacks. Retention wakes the event loop by writing
 * to the eventfd wake_fd. Returns 0 or -errno. */
typedef int (*storage_retention_fn)(const struct storage *s, int wake_fd, struct retention_hooks *ret_hooks);

struct storage_options {
    const char *dir;  /* The directory, which is created with its parents if missing. */
    const char *name; /* The server ID that the directory must have. NULL accepts any existing identity. */
    /* The segment size, at least 64 KiB, or 0 for 64 MiB. A larger entry gets its own segment. */
    uint64_t segment_bytes;
    storage_too_new_fn is_too_new;        /* With NULL, recovery does not check the entries' versions. */
    storage_retention_fn start_retention; /* Called by storage_start. With NULL, no payloads are retained. */
    storage_peek_fn peek;                 /* Required if start_retention is set. */
};

struct storage_identity {
    uint8_t uuid[STORAGE_UUID_BYTES];     /* The storage ID, chosen at random when the directory is created. */
    uint8_t cluster_id[CLUSTER_ID_BYTES]; /* All zero until the server has joined or formed a cluster. */
    char name[SERVER_ID_SIZE];
    bool fresh_bootstrap; /* This server formed the cluster, and no operator has resumed the cluster yet. */
    bool is_forced;       /* force-new-cluster made this server the only member. The former members may return. */
    /* This server has discarded its empty cluster, normally because another cluster was adding the server. While this
     * is set, --raft.bootstrap waits before it forms a cluster again. */
    bool discarded_cluster;
};

/* Creates the directory and its parents, as the Go op-conductor does. storage_open calls this too. Returns 0 or
 * -errno. */
int storage_make_directory(const char *dir);

/* Locks the directory and reads its identity. An empty directory gets a new identity. Returns 0, or a negative code
 * with the problem and its remedy in ret_text. The code is -EWOULDBLOCK if another process uses the directory, and
 * OC_ECONFLICT if the directory belongs to another server or contains foreign files. */
int storage_open(const struct storage_options *options, struct storage **ret_storage, char ret_text[STORAGE_TEXT_SIZE]);
/* Finishes the queued writes (unless the disk has failed), ends the threads and unlocks the directory. Accepts NULL. */
void storage_close(struct storage *s);
/* Returns true if the open storage files have been deleted. Writes to deleted files still succeed, but are lost at the
 * next start. */
bool storage_is_deleted(const struct storage *s);
/* Renames the storage directory DIR to DIR.former, so that the next storage_open creates a new one. If DIR.former is
 * taken, uses DIR.2.former, and so on. Returns 0 or -errno. */
#define STORAGE_ASIDE_SUFFIX ".former"
int storage_set_aside(const struct storage *s);

/* Returns a pointer into `s`, which reflects later changes to the identity. */
const struct storage_identity *storage_identity(const struct storage *s);
/* Stores the cluster ID, and blocks until the change is durable. Returns 0 or a negative code. */
int storage_set_cluster_id(struct storage *s, const uint8_t cluster_id[CLUSTER_ID_BYTES]);
/* Durably clears storage_identity.fresh_bootstrap. Returns 0 or a negative code. */
int storage_note_resumed(struct storage *s);

/* Returns true if this server has never taken part in a cluster, and so has no term, log or snapshot. */
bool storage_is_pristine(const struct storage *s);
/* Forms a new cluster with this server as the only voter. Stores a random cluster ID, sets fresh_bootstrap, and writes
 * the configuration as entry 1 of term 1. After an interruption, the next storage_open finds the directory pristine
 * again. Returns -EEXIST if the directory is not pristine. Call this between storage_open and storage_recover. */
int storage_bootstrap(struct storage *s, uint64_t self_id, const char *self_address);
/* Forms a new cluster with the members `m`. It writes the same files as storage_bootstrap and has the same
 * preconditions, but does not set fresh_bootstrap. */
int storage_form_cluster(struct storage *s, const struct membership *m);
/* Makes this server the only voter of a new cluster that continues the existing log. The new cluster ID is written
 * first. If the call is interrupted after that, the old members already reject this server, and the call can be
 * repeated. `old` is the newest configuration. Call this between storage_recover and storage_start. */
int storage_force_new_cluster(struct storage *s, const struct membership *old, uint64_t self_id,
                              const char *self_address, uint64_t last_index);
/* Returns the members that force-new-cluster has dropped, or NULL if it has not run or they were forgotten since. */
const struct former_members *storage_former_members(const struct storage *s);
void storage_forget_former_members(struct storage *s);
/* Durably marks this server's log, snapshots and cluster membership as discarded. The next storage_open removes them,
 * which leaves a pristine directory (storage_is_pristine) with the same storage ID. */
int storage_discard_cluster(struct storage *s);
/* Clears storage_identity.discarded_cluster, so that --raft.bootstrap forms a cluster at the next start. */
int storage_allow_bootstrap(struct storage *s);

/* Reads and checks the log and the newest snapshot. The caller owns the references to the entries and the snapshot, but
 * the array of entries belongs to `s`. Returns 0, possibly with a warning in ret_text. After a negative code, ret_text
 * has the reason, and the server must not run. */
int storage_recover(struct storage *s, struct driver_recovered *ret_recovered, char ret_text[STORAGE_TEXT_SIZE]);

/* Erases the stored note that the log has lost its tail, so that the next start does not wait for the lost entries.
 * Blocks until the change is durable. */
int storage_accept_lost_tail(struct storage *s);

/* Durably records the recovered log's last entry in the `end` file, as the disk thread would. Call this after
 * storage_recover, and only if storage_start will not be called. Returns 0 or -errno. */
int storage_save_end(struct storage *s);

/* Records that storage which was a file copy (inode_file.h) is the original from now on. Blocks until that is
 * durable. */
void storage_adopt_copy(struct storage *s);

/* Raises the storage format to a feature level. Call this before storing any entry or snapshot of that level. Levels
 * below 3 change nothing. From level 3 on, payloads are retained, and releases that lack the level refuse the
 * directory. The first call for each level blocks until the change is durable. Returns 0 or -errno. */
int storage_enter_level(struct storage *s, unsigned level);

/* Starts the disk thread, and the thread that stores retained payloads. Returns 0 or a negative code. */
int storage_start(struct storage *s);

/* ---- writes for the Raft driver (struct driver_io) ---- */

int storage_save_term_vote(struct storage *s, uint64_t term, uint64_t voted_for);
void storage_append(struct storage *s, uint64_t index, struct entry *e);
void storage_truncate(struct storage *s, uint64_t from_index);
void storage_save_snapshot(struct storage *s, struct snapshot *snapshot, uint64_t keep_from, bool install);

/* ---- completion of writes ---- */

/* Returns a descriptor that is readable when storage_poll or retention_poll_read has a result. storage_close closes
 * it. */
int storage_fd(const struct storage *s);

enum storage_event_kind {
    STORAGE_ENTRIES_DURABLE = 1,
    STORAGE_SNAPSHOT_DURABLE,
    STORAGE_SNAPSHOT_FAILED, /* The snapshot could not be written, but the log still works. */
    STORAGE_DISK_FAILED,     /* A write has failed, and no further write will be attempted. */
};

struct storage_event {
    enum storage_event_kind kind;
    uint64_t index;            /* For STORAGE_ENTRIES_DURABLE, the index of the last durable entry. */
    struct snapshot *snapshot; /* Set for STORAGE_SNAPSHOT_*. The receiver owns the reference. */
    int rc;                    /* The error code for STORAGE_SNAPSHOT_FAILED and STORAGE_DISK_FAILED. */
    char text[STORAGE_TEXT_SIZE];
};

/* Gets the next completed write or failure, in order. Returns 1, or 0 if there is none. */
int storage_poll(struct storage *s, struct storage_event *ret_event);

/* Returns the disk space allocated for the log, the snapshots and the retained payloads. */
uint64_t storage_disk_bytes(const struct storage *s);

#endif
