/* What --help and --version print. Pure. */
#ifndef OC_SUPERVISOR_CONFIG_HELP_H
#define OC_SUPERVISOR_CONFIG_HELP_H

#define HELP_COLUMNS 100

/* The text of --help, at most HELP_COLUMNS wide. If `first_line` is not NULL, the text starts with it and an empty
 * line. The caller frees the text. NULL when out of memory. */
char *help_render(const char *first_line);

/* "op-conductor version vX.Y.Z+COMMIT\n"; the caller frees it. NULL when out of memory. */
char *help_render_version(void);

#endif
