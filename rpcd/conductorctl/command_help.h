/* Renders conductorctl's help from the command and option tables. */
#ifndef OC_RPCD_CONDUCTORCTL_COMMAND_HELP_H
#define OC_RPCD_CONDUCTORCTL_COMMAND_HELP_H

#include "rpcd/conductorctl/command_table.h"

#include <stdio.h>

#define COMMAND_HELP_COLUMNS 80
/* The topic that explains what all commands share. */
#define COMMAND_HELP_OPTIONS "options"
#define COMMAND_USAGE_SIZE 96

/* Writes one form of a command, such as "conductorctl pause [NAME]". Returns `ret`. */
const char *command_format_usage(const struct command *form, char ret[COMMAND_USAGE_SIZE]);

/* Prints the help for `topic`, which is a command, a group such as "node", COMMAND_HELP_OPTIONS, or NULL for the
 * general help. When ctl_parse sets `is_help`, it stores the topic in the request's `command`. */
void command_print_help(FILE *out, const char *topic);

#endif
