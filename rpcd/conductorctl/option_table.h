/* The options of conductorctl, and the commands that they belong to. */
#ifndef OC_RPCD_CONDUCTORCTL_OPTION_TABLE_H
#define OC_RPCD_CONDUCTORCTL_OPTION_TABLE_H

#include "rpcd/conductorctl/command_table.h"

#define CTL_OPTIONS_MAX 64

/* An option whose meaning depends on the command has several rows, which differ only in `commands` and `help`. */
struct ctl_option {
    const char *name, *short_name, *value;
    bool is_text; /* Whether the value is free text. Otherwise it must be a number. */
    size_t field; /* The offset in struct ctl_request of a const char *, or of a bool if the option has no value. */
    const char *commands; /* The commands that accept the option, as "a, b", or NULL if all do. */
    const char *help;
};

extern const struct ctl_option option_table[];
extern const size_t option_count;

/* Returns the first row whose long or short name equals the first `len` bytes of `word`, or NULL. */
const struct ctl_option *option_find(const char *word, size_t len);
bool option_is_accepted(const char *name, const char *command);
/* Returns whether the command's help lists the option. A global option is listed only if it affects the command. */
bool option_applies(const struct ctl_option *o, const struct command *c);
/* Returns whether a further argument of the command stands for --node, as in "pause NAME". */
bool option_node_can_be_last_argument(const struct command *c);
void option_list_commands(const char *name, char *ret, size_t size);

#endif
