/* Shared by keeper.c, keeper_thread.c and keeper_scrub.c. */
#ifndef OC_CONSENSUS_DISK_KEEPER_INTERNAL_H
#define OC_CONSENSUS_DISK_KEEPER_INTERNAL_H

#include "consensus/disk/disk_thread.h"
#include "consensus/disk/keeper.h"
#include "consensus/disk/kept_index.h"
#include "consensus/disk/segment.h"

enum { KEEPER_READS_MAX = 64, KEEPER_WRITES_MAX = 16 };

struct keeper {
    int dir_fd, wake_fd;
    uint64_t salt, segment_bytes;
    storage_peek_fn peek;
    _Atomic bool is_on;
    pthread_t thread;
    pthread_cond_t wake;
    pthread_mutex_t mutex; /* the loop takes it, so nobody holds it while waiting for the disk */
    /* guarded by mutex: */
    struct kept_index index;
    struct keep_rule rule;
    bool has_rule, is_stopping;
    uint64_t free_bytes;
    uint64_t lost_number, capped_number, changes, damaged_total; /* see struct kept_state */
    struct storage_block reads[KEEPER_READS_MAX];                /* the first reads_done have their answer */
    unsigned read_count, reads_done;
    struct entry *writes[KEEPER_WRITES_MAX];
    unsigned write_count;
    /* used by the thread: */
    uint64_t scan_serial, scan_at; /* how far that file is read */
    uint64_t write_serial;         /* the file for fetched blocks; 0: none */
    int old_fd;                    /* a deleted file whose space is freed in pieces; -1: none */
    uint64_t old_bytes;
    uint64_t measured_ms; /* when free_bytes was */
    uint64_t scrubbed_ms; /* when the last round of verification began … */
    uint64_t scrub_debt;  /* … and how much of its budget is spent */
};

void *keeper_run(void *keeper);
/* Returns a descriptor or -errno. */
int keeper_open_file(const struct keeper *k, const struct kept_file *f);
/* Of a kept file; UINT64_MAX: it is gone. */
uint64_t keeper_read_ctime(const struct keeper *k, uint64_t serial);

/* With the mutex held: */
uint64_t keeper_limit(const struct keeper *k);
/* The next file to delete; NULL: none. */
struct kept_file *keeper_choose(const struct keeper *k);
/* Takes a kept file out of the index, and gets its name. */
void keeper_forget_file(struct keeper *k, struct kept_file *f, char ret_name[NUMBERED_NAME_SIZE]);
/* Tells the loop that blocks up to this number may be gone. */
void keeper_note_loss(struct keeper *k, uint64_t number);
/* Forgets an item that could not be read. Returns false if rc shows no damage. */
bool keeper_note_damage(struct keeper *k, uint64_t serial, const struct kept_item *item, int rc);
/* One step of the background verification. It releases the mutex meanwhile. Returns false if none is due. */
bool keeper_scrub(struct keeper *k);

#endif
