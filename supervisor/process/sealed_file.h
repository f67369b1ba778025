/* Passes data that is too large for a message. */
#ifndef OC_SUPERVISOR_PROCESS_SEALED_FILE_H
#define OC_SUPERVISOR_PROCESS_SEALED_FILE_H

#include <stddef.h>

/* Returns a memfd with these bytes, which nobody can change, or a negative code. */
int sealed_file_make(const char *name, const void *data, size_t bytes);

#endif
