/* Renders the output of --help and --version. The functions have no side effects. */
#ifndef OC_SUPERVISOR_CONFIG_HELP_H
#define OC_SUPERVISOR_CONFIG_HELP_H

#define HELP_COLUMNS 80

/* Returns the text of --help, at most HELP_COLUMNS wide except for very long names, or NULL when out of memory. If
 * `first_line` is not NULL, that line and an empty one come first. The caller frees the text. */
char *help_render(const char *first_line);

/* Returns "op-conductor version vX.Y.Z+COMMIT\n", or NULL when out of memory. The caller frees the text. */
char *help_render_version(void);

#endif
