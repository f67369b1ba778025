/* The options of conductorctl, and the commands that they belong to. */
#ifndef OC_RPCD_CTL_OPTION_TABLE_H
#define OC_RPCD_CTL_OPTION_TABLE_H

#include "rpcd/ctl/command_table.h"

#define CTL_OPTIONS_MAX 64

/* An option whose meaning depends on the command has several rows, which differ only in `commands` and `help`. */
struct ctl_option {
    const char *name, *short_name, *value;
    bool is_text;         /* otherwise the value is a number */
    size_t field;         /* in ctl_request: a const char * if there is a value, otherwise a bool */
    const char *commands; /* as "a, b"; NULL: a global option, which every command accepts */
    const char *help;
};

extern const struct ctl_option option_table[];
extern const size_t option_count;

/* The first row whose long or short name is the first `len` bytes of `word`, or NULL. */
const struct ctl_option *option_find(const char *word, size_t len);
bool option_is_accepted(const char *name, const char *command);
/* Whether the row belongs in the command's help. A global option does only if it has an effect on the command. */
bool option_applies(const struct ctl_option *o, const struct command *c);
void option_list_commands(const char *name, char *ret, size_t size);

#endif
