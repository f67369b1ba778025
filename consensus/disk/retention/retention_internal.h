/* Shared by retention.c, retention_thread.c and keeper_scrub.c. */
#ifndef OC_CONSENSUS_DISK_RETENTION_RETENTION_INTERNAL_H
#define OC_CONSENSUS_DISK_RETENTION_RETENTION_INTERNAL_H

#include "consensus/disk/disk_thread.h"
#include "consensus/disk/retention/retained_index.h"
#include "consensus/disk/retention/retention.h"
#include "consensus/disk/segment.h"

enum { RETENTION_READS_MAX = 64, RETENTION_WRITES_MAX = 16 };

struct retention {
    int dir_fd, wake_fd;
    uint64_t salt, segment_bytes;
    storage_peek_fn peek;
    _Atomic bool is_enabled;
    pthread_t thread;
    pthread_cond_t wake;
    pthread_mutex_t mutex; /* the loop takes it, so nobody holds it while waiting for the disk */
    /* guarded by mutex: */
    struct retained_index index;
    struct retention_policy policy;
    bool has_policy, is_stopping;
    uint64_t free_bytes;
    uint64_t lost_number, evicted_number, changes, damaged_total; /* see struct retention_status */
    struct retention_read reads[RETENTION_READS_MAX];             /* the first reads_done have their answer */
    unsigned read_count, reads_done;
    struct entry *writes[RETENTION_WRITES_MAX];
    unsigned write_count;
    /* used by the thread: */
    uint64_t scan_serial, scan_at; /* how far that file is read */
    uint64_t write_serial;         /* the file for fetched blocks; 0: none */
    int old_fd;                    /* a deleted file whose space is freed in pieces; -1: none */
    uint64_t old_bytes;
    uint64_t measured_ms;       /* when free_bytes was */
    uint64_t scrubbed_ms;       /* when the last round of verification began … */
    uint64_t scrub_spent_bytes; /* … and how much of its budget is spent */
};

void *retention_run(void *retention);
/* Returns a descriptor or -errno. */
int retention_open_file(const struct retention *r, const struct retained_file *f);
/* Of a kept file; UINT64_MAX: it is gone. */
uint64_t retention_read_ctime(const struct retention *r, uint64_t serial);

/* With the mutex held: */
uint64_t retention_current_cap(const struct retention *r);
/* The next file to delete; NULL: none. */
struct retained_file *retention_next_to_delete(const struct retention *r);
/* Takes a kept file out of the index, and gets its name. */
void retention_forget_file(struct retention *r, struct retained_file *f, char ret_name[NUMBERED_NAME_SIZE]);
/* Tells the loop that blocks up to this number may be gone. */
void retention_note_loss(struct retention *r, uint64_t number);
/* Forgets an item that could not be read. Returns false if rc shows no damage. */
bool retention_note_damage(struct retention *r, uint64_t serial, const struct retained_item *item, int rc);
/* One step of the background verification. It releases the mutex meanwhile. Returns false if none is due. */
bool retention_scrub(struct retention *r);

#endif
