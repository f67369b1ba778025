/* Makes messages name the manual where it really is, under any prefix. A text with MANUAL_DIR passes through
 * MANUAL_TEXT before it is shown. Texts in the Raft log keep MANUAL_DIR, because members may differ in their prefix.
 */
#ifndef OC_SHARED_BASE_MANUAL_PATH_H
#define OC_SHARED_BASE_MANUAL_PATH_H

#include "shared/base/manual.h"

#include <stddef.h>

#define MANUAL_DIR_SIZE 256
#define MANUAL_TEXT_SIZE 1024

/* Finds the manual relative to the executable. The prefix is not compiled in, because it can be chosen after the build.
 * Call this before the process enters its sandbox or starts a thread. If there is no manual, MANUAL_DIR stays. */
void manual_locate(void);

/* Copies `text` to `ret`, with the manual's real directory in place of MANUAL_DIR, and returns `ret`. */
const char *manual_resolve(const char *text, char *ret, size_t size);
/* The result is valid until the end of the enclosing block. */
#define MANUAL_TEXT(text) manual_resolve(text, (char[MANUAL_TEXT_SIZE]){""}, MANUAL_TEXT_SIZE)

#endif
