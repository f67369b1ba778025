/* A simulated disk: jobs become durable one after the other, a while after they were asked for. A crash loses those
 * that were not, and nothing else: all of them, or all but the first few. Now and then the next one is left torn, and
 * storage cannot tell whether it was ever there (it has not noted an end of the log yet): to the driver the end is
 * lost. Now and then there is no room for an own snapshot. */
#ifndef OC_TESTS_SIMULATION_DISK_H
#define OC_TESTS_SIMULATION_DISK_H

#include "consensus/raft/driver.h"
#include "consensus/raft/log_cache.h"
#include "tests/raft_simulator/dice.h"

struct disk_job {
    struct disk_job *next;
    enum {
        DISK_APPEND,
        DISK_TRUNCATE,
        DISK_SNAPSHOT,
        DISK_INSTALL,
        DISK_SNAPSHOT_FAILED
    } kind;            /* the last: only told */
    bool is_cancelled; /* cut off since: its completion is not told */
    uint64_t index;
    struct entry *entry;       /* DISK_APPEND; the disk takes a reference of its own */
    struct snapshot *snapshot; /* DISK_SNAPSHOT, DISK_INSTALL; likewise */
    uint64_t done_ms;
};

struct sim_disk {
    struct dice *dice;
    unsigned delay_ms_max; /* of one job */
    unsigned slow_ms;      /* each job takes this much longer */
    uint64_t term, voted_for;
    struct logcache log; /* durable */
    struct snapshot *snapshot;
    struct disk_job *jobs, **jobs_end; /* not yet */
    uint64_t busy_until_ms;
    uint64_t lost_term, lost_index;
    bool is_copy; /* It was restored from a copy, which the driver has not adopted yet. */
    /* What the log that it was given says about the members. */
    struct membership of_snapshot; /* of the newest one, own or installed */
    bool is_log_changed, is_installing;
    uint64_t members_index;
};

void sim_disk_init(struct sim_disk *d, struct dice *dice);
void sim_disk_free(struct sim_disk *d);
/* False: it would take back a term or a vote. */
bool sim_disk_save_vote(struct sim_disk *d, uint64_t term, uint64_t voted_for);
void sim_disk_push(struct sim_disk *d, uint64_t now_ms, struct disk_job job);

/* Sets slow_ms to 0, also for the jobs that wait. */
void sim_disk_end_slowness(struct sim_disk *d, uint64_t now_ms);

/* The next completion that the driver is to hear of: its kind is DISK_APPEND (index), DISK_SNAPSHOT or
 * DISK_SNAPSHOT_FAILED (a snapshot with a reference for the caller). False: there is none now. */
bool sim_disk_next_done(struct sim_disk *d, uint64_t now_ms, struct disk_job *ret);

/* Loses nothing that was done by now. */
void sim_disk_crash(struct sim_disk *d, uint64_t now_ms);
/* What a driver starts from; *ret_entries is to be freed after driver_start. */
void sim_disk_recover(struct sim_disk *d, struct driver_recovered *ret, struct entry ***ret_entries);

/* After every step: does the driver that writes here go by the newest configuration in its log, or by that of its
 * snapshot when the log has none? NULL, or what is wrong (a static text). */
const char *sim_disk_check_members(struct sim_disk *d, const struct driver *driver);

/* Whether the entry of that index and term would survive a crash now. */
bool sim_disk_has(const struct sim_disk *d, uint64_t index, uint64_t term);

#endif
