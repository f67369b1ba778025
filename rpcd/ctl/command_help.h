/* Renders conductorctl's help from the command and option tables. */
#ifndef OC_RPCD_CTL_COMMAND_HELP_H
#define OC_RPCD_CTL_COMMAND_HELP_H

#include <stdio.h>

#define COMMAND_HELP_COLUMNS 100

/* `topic` is a command, a group such as "node", or NULL for the general help. For a request with `is_help`, ctl_parse
 * leaves the topic in `command`. */
void command_print_help(FILE *out, const char *topic);

#endif
