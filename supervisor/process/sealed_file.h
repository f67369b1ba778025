/* Creates sealed memory files, which pass data that is too large for a message to a worker. */
#ifndef OC_SUPERVISOR_PROCESS_SEALED_FILE_H
#define OC_SUPERVISOR_PROCESS_SEALED_FILE_H

#include <stddef.h>

/* Returns the fd of a memfd that holds a copy of `data` and that no process can modify, or a negative code. */
int sealed_file_make(const char *name, const void *data, size_t bytes);

#endif
