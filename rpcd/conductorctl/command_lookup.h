/* Finds rows of the command table by what the operator typed. */
#ifndef OC_RPCD_CONDUCTORCTL_COMMAND_LOOKUP_H
#define OC_RPCD_CONDUCTORCTL_COMMAND_LOOKUP_H

#include "rpcd/conductorctl/command_table.h"

/* Finds the command that the first one or two of `words` name, and returns its first row in the command table, or NULL.
 * A two-word command takes precedence over a one-word command. */
const struct command *command_find(char *const *words, unsigned count);
/* A command has one row for each number of arguments that it accepts. Returns the command's next row, or NULL. */
const struct command *command_next_form(const struct command *c);

/* A group is the first word of two-word commands, such as "node". */
bool command_is_group(const char *word);
bool command_is_in_group(const struct command *c, const char *group);

/* Lists the commands that resemble an unknown word, as "a, b". Writes "" if there is none. */
void command_suggest(const char *typed, char *ret, size_t size);

/* Returns whether the words differ by at most one inserted, deleted or replaced letter, or by one swap of adjacent
 * letters. */
bool command_is_typo(const char *a, const char *b);

#endif
