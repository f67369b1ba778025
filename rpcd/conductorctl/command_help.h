/* Renders conductorctl's help from the command and option tables. */
#ifndef OC_RPCD_CONDUCTORCTL_COMMAND_HELP_H
#define OC_RPCD_CONDUCTORCTL_COMMAND_HELP_H

#include <stdio.h>

#define COMMAND_HELP_COLUMNS 100

/* Prints the help for `topic`, which is a command, a group such as "node", or NULL for the general help. When ctl_parse
 * sets `is_help`, it stores the topic in the request's `command`. */
void command_print_help(FILE *out, const char *topic);

#endif
