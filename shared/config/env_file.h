/* Parses a file of NAME=VALUE lines exactly as systemd 252 parses an EnvironmentFile, so that systemd and op-conductor
 * get the same values from the service's configuration file. A line that later systemd versions parse differently is
 * reported as a mistake. */
#ifndef OC_SHARED_CONFIG_ENV_FILE_H
#define OC_SHARED_CONFIG_ENV_FILE_H

#include <stddef.h>

#define ENV_FILE_MAX_BYTES (256 << 10)
#define ENV_FILE_ENTRIES_MAX 1024

struct env_file {
    char *entries[ENV_FILE_ENTRIES_MAX + 1]; /* The "NAME=VALUE" strings, one for each name, followed by NULL. */
    unsigned lines[ENV_FILE_ENTRIES_MAX];    /* The number of the line on which each entry begins. */
    size_t count;
    /* The number of the first line that certainly contains a mistake, or 0 if there is none. Even if there is such a
     * line, `entries` holds exactly what systemd would read from the file. */
    unsigned bad_line;
    const char *problem; /* A string literal that describes the mistake in bad_line. */
    char *text;          /* The buffer that the entries point into; owned. */
};

/* These two functions parse an environment file into *ret, from memory and from disk respectively. They return 0,
 * OC_ERANGE if the file is too large or has too many entries, or -errno. On failure, *ret is empty. env_file_read
 * returns -EINVAL for anything but a regular file, so that it never blocks on a pipe. */
int env_file_parse(const char *text, size_t len, struct env_file *ret);
int env_file_read(const char *path, struct env_file *ret);
void env_file_free(struct env_file *file); /* Accepts a zeroed struct. */

/* Returns the index of the entry called `name`, or -1 if there is none. `name` ends at its NUL or at '='. */
int env_file_find(const struct env_file *file, const char *name);

#endif
