/* Detects changes to a set of files by polling their metadata. Related files, such as a certificate and its key, are
 * replaced one after the other. A change is therefore reported only after two consecutive polls have found the same
 * metadata. */
#ifndef OC_SUPERVISOR_CONFIG_FILE_WATCH_H
#define OC_SUPERVISOR_CONFIG_FILE_WATCH_H

#include <stdbool.h>
#include <stdint.h>

struct file_watch {
    uint64_t read_stamp; /* The hash of the files' metadata when the caller last read the files. */
    uint64_t seen_stamp; /* The hash of the files' metadata at the last poll. */
    uint64_t next_check_ns;
};

/* Returns whether the files have changed since file_watch_note_read, and have been stable for one polling period.
 * `paths` ends with NULL. Only metadata is read, so the call does not wait for a disk. */
bool file_watch_has_changed(struct file_watch *w, const char *const paths[], uint64_t now_ns);
/* Marks the current version of the files as read. Call this just before reading the files. */
void file_watch_note_read(struct file_watch *w, const char *const paths[]);

#endif
