/* Reads a file of NAME=VALUE lines as systemd 252 reads an EnvironmentFile, so that all who read the file of the
 * service see the same values. A line that later versions read differently counts as a mistake. */
#ifndef OC_SHARED_CONFIG_ENV_FILE_H
#define OC_SHARED_CONFIG_ENV_FILE_H

#include <stddef.h>

#define ENV_FILE_MAX_BYTES (256 << 10)
#define ENV_FILE_ENTRIES_MAX 1024

struct env_file {
    char *entries[ENV_FILE_ENTRIES_MAX + 1]; /* "NAME=VALUE", each name once, then NULL */
    unsigned lines[ENV_FILE_ENTRIES_MAX];    /* where each of them begins */
    size_t count;
    /* The first line that is surely a mistake; 0: none. The entries are still what systemd makes of the file. */
    unsigned bad_line;
    const char *problem; /* what is wrong with that line; a literal */
    char *text;          /* of the entries; owned */
};

/* Both return 0, OC_ERANGE above a limit, or -errno. *ret is then empty. Reading never waits for the writer of a pipe:
 * what is no regular file gives -EINVAL. */
int env_file_parse(const char *text, size_t len, struct env_file *ret);
int env_file_read(const char *path, struct env_file *ret);
void env_file_free(struct env_file *file); /* accepts a zeroed struct */

/* The index of the entry for a name, which ends at its NUL or at '='. -1: none. */
int env_file_find(const struct env_file *file, const char *name);

#endif
