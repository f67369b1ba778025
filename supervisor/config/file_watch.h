/* Notices that files have changed. Several files change one after the other, so they count as new when they have stayed
 * the same for one period. */
#ifndef OC_SUPERVISOR_CONFIG_FILE_WATCH_H
#define OC_SUPERVISOR_CONFIG_FILE_WATCH_H

#include <stdbool.h>
#include <stdint.h>

struct file_watch {
    uint64_t read_stamp; /* of the files that were read last */
    uint64_t seen_stamp; /* of the files at the last check */
    uint64_t next_check_ns;
};

/* `paths` ends with NULL. Neither reads the files, so neither waits for a disk. */
bool file_watch_has_changed(struct file_watch *w, const char *const paths[], uint64_t now_ns);
/* Call it just before reading them. */
void file_watch_note_read(struct file_watch *w, const char *const paths[]);

#endif
