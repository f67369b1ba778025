/* Helpers for the commands that work on the storage of a stopped server. Those that can fail print their own messages
 * and return an exit code. */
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
    struct state_machine *state; /* The state after applying every entry of the log, committed or not. */
};

/* Prints "PATH: WHAT: ERROR", where ERROR is the text of `rc`. Returns EXIT_NOT_DONE. */
int offline_fail(const char *path, const char *what, int rc);
/* Names who runs this command, as rpcd names a user of the admin socket. The name is only that user's claim. */
void offline_describe_caller(char ret[WHO_SIZE]);
/* Returns EXIT_USAGE if the directory has no identity file, otherwise EXIT_DONE. */
int offline_check_directory(const char *dir);
/* Locks and recovers the storage, as a server does at startup. Call offline_close() even if this function fails. */
int offline_open(const char *dir, struct offline_storage *ret);
/* Does the same without printing. Returns 0, possibly with a warning in ret_text, or a negative code with its reason.
 */
int offline_load(const char *dir, struct offline_storage *ret, char ret_text[STORAGE_TEXT_SIZE]);
void offline_close(struct offline_storage *s);
/* Prints which blocks could be lost if a new cluster continued the chain from this log, and any halt that would stay in
 * force. */
void offline_print_cost(const struct offline_storage *s);

#endif
