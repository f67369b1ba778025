/* Copies the files of a storage directory, also while its server runs. copy_storage.c says why the copy is consistent.
 * The functions that return an exit code print their own messages. */
#ifndef OC_CONSENSUS_OFFLINE_COPY_STORAGE_H
#define OC_CONSENSUS_OFFLINE_COPY_STORAGE_H

#include <stdbool.h>
#include <stdint.h>

typedef int (*file_fn)(void *ctx, int dir_fd, const char *name);

/* Calls `fn` for each file in the directory, except those whose name begins with a dot. The first error ends the loop,
 * and is printed with the file's name and `what`. Returns an exit code. */
int copy_for_each_file(int dir_fd, file_fn fn, void *ctx, const char *what);

/* Makes the directory to_fd a copy of from_fd, and returns an exit code. Of the files that an earlier call has left in
 * to_fd, it keeps the retained files that have not changed. Only a recovery of the copy shows whether it is usable. */
int copy_storage(int from_fd, int to_fd, bool with_retained_files);

struct storage_extent {
    uint64_t bytes;      /* The disk space that the files occupy. */
    uint64_t changed_ns; /* The time of the last change to any file, or to the directory. */
};
struct storage_extent copy_measure_storage(int dir_fd);

#endif
