/* Finds rows of the command table by what the operator typed. */
#ifndef OC_RPCD_CTL_COMMAND_LOOKUP_H
#define OC_RPCD_CTL_COMMAND_LOOKUP_H

#include "rpcd/ctl/command_table.h"

/* Returns the first row of the command with which `words` begin, or NULL. A two-word command takes precedence over a
 * one-word command. */
const struct command *command_find(char *const *words, unsigned count);
/* Returns the next row of the same command, which takes other arguments, or NULL. */
const struct command *command_next_form(const struct command *c);

/* A group is the first word of two-word commands, such as "node". */
bool command_is_group(const char *word);
bool command_is_in_group(const struct command *c, const char *group);

/* Lists the commands that resemble an unknown word, as "a, b". Writes "" if there is none. */
void command_suggest(const char *word, char *ret, size_t size);

#endif
