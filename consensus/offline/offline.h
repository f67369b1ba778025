/* What the tools for the storage of a stopped server share. They print their own messages and return an exit code. */
#ifndef OC_CONSENSUS_OFFLINE_OFFLINE_H
#define OC_CONSENSUS_OFFLINE_OFFLINE_H

#include "consensus/disk/storage.h"
#include "consensus/state/state_machine.h"

enum { EXIT_DONE = 0, EXIT_NOT_DONE = 1, EXIT_USAGE = 2 };

enum offline_mode { OFFLINE_ASK, OFFLINE_YES, OFFLINE_DRY_RUN };

struct offline_storage {
    struct storage *storage;
    struct driver_recovered found;
    uint64_t last_index, last_term;
    struct state_machine *state; /* the state at the end of the log, committed or not */
};

/* Prints "PATH: WHAT: the text of rc". Returns EXIT_NOT_DONE. */
int offline_fail(const char *path, const char *what, int rc);
/* Refuses a directory that has no identity file. */
int offline_check_directory(const char *dir);
/* Locks the storage and reads it as a server does at its start. Call offline_close in any case. */
int offline_open(const char *dir, struct offline_storage *ret);
void offline_close(struct offline_storage *s);
/* Prints what it costs to continue the chain from this log, and a halt that would stay in force. */
void offline_print_cost(const struct offline_storage *s);

#endif
