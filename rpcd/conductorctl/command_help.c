/* packaging/generate and tests/upgrade/surface.py parse the help that this file prints, so they depend on its
 * headings and indentation. */
#include "rpcd/conductorctl/command_help.h"

#include "rpcd/conductorctl/command_lookup.h"
#include "rpcd/conductorctl/option_table.h"
#include "shared/base/manual.h"
#include "shared/base/wrap.h"

#include <string.h>

#define LABEL_SIZE 64

/* Joins a command and its arguments, or an option and its value, into one label. Returns `ret`. */
static const char *make_label(const char *name, const char *rest, char ret[LABEL_SIZE])
{
    const bool has_rest = rest != NULL && rest[0] != '\0';
    snprintf(ret, LABEL_SIZE, "%s%s%s", name, has_rest ? " " : "", has_rest ? rest : "");
    return ret;
}

static void print_section(FILE *out, const char *heading, const char *text)
{
    fprintf(out, "\n%s:\n", heading);
    wrap_print(out, text, 2, COMMAND_HELP_COLUMNS);
}

/* Lists the commands of a group such as "node", or all commands if `group` is NULL. */
static void list_commands(FILE *out, const char *group)
{
    char label[LABEL_SIZE];
    fprintf(out, "\nCommands:\n");
    for (const struct command *c = command_table; c < command_table + command_count; c++)
        if (group == NULL || command_is_in_group(c, group))
            fprintf(out, "  %-39s  %s\n", make_label(c->name, c->args, label), c->summary);
}

static void list_options(FILE *out, bool is_global)
{
    char label[LABEL_SIZE];
    fprintf(out, "\n%s:\n", is_global ? "Options" : "Options of some commands");
    for (const struct ctl_option *o = option_table; o < option_table + option_count; o++) {
        if (is_global && o->commands == NULL)
            fprintf(out, "  %-9s  %s\n", make_label(o->name, o->value, label), o->help);
        else if (!is_global && o->commands != NULL)
            fprintf(out, "  %-17s  %s: %s\n", make_label(o->name, o->value, label), o->commands, o->help);
    }
}

static void print_general_help(FILE *out)
{
    fprintf(out, "conductorctl - inspect and operate an op-conductor cluster\n\n"
                 "Usage: conductorctl [OPTIONS] COMMAND [ARGUMENTS]\n");
    list_commands(out, NULL);
    list_options(out, true);
    list_options(out, false);
    print_section(
        out, "Connection",
        "Without `--rpc`, conductorctl uses `$CONDUCTORCTL_RPC`. If that is not set, it uses the admin socket "
        "(`$OP_CONDUCTOR_RPC_ADMIN_SOCKET` or `" CTL_ADMIN_SOCKET
        "`) if you have access to it, and otherwise `127.0.0.1` with the port `$OP_CONDUCTOR_RPC_PORT` or 8545. "
        "A relative socket path must begin with `.` or end in `.sock`.\n\n"
        "You can connect to any member. It forwards commands to the leader, or to the members that `--node` or `--all` "
        "selects.");
    print_section(
        out, "Input and output",
        "Disruptive commands such as `halt` and `remove` describe their impact and ask for confirmation, twice if "
        "they can discard committed blocks. Arguments after `--` are never treated as options. Control "
        "characters in text from other machines are replaced or escaped.\n\n"
        "An argument that looks like a mistake, such as an unexpanded `$NAME` or one with stray quotes, is used "
        "literally and causes a warning. If the command then fails, it exits with 2.");
    print_section(out, "Exit codes",
                  "0  success\n"
                  "1  the command was rejected, failed, or did not succeed on all members\n"
                  "2  invalid usage, or the command was not confirmed\n"
                  "3  the conductor is unreachable\n"
                  "4  wait-ready timed out, or doctor or bench-disk found an error\n"
                  "5  doctor or bench-disk found a warning and no error");
    fprintf(out, "\nRun 'conductorctl help COMMAND' for the details, risks and examples of a command.\n");
}

static void print_group_help(FILE *out, const char *group)
{
    fprintf(out, "Usage: conductorctl %s COMMAND [ARGUMENTS] [OPTIONS]\n", group);
    list_commands(out, group);
    fprintf(out, "\nRun 'conductorctl help %s COMMAND' for the details, risks and examples of a command.\n", group);
}

static void print_command_options(FILE *out, const struct command *c, bool is_global)
{
    const char *heading = is_global ? "\nGlobal options:\n" : "\nOptions:\n";
    char label[LABEL_SIZE];
    for (const struct ctl_option *o = option_table; o < option_table + option_count; o++) {
        if ((o->commands == NULL) != is_global || !option_applies(o, c))
            continue;
        fprintf(out, "%s  %-*s  %s\n", heading, is_global ? 9 : 17, make_label(o->name, o->value, label), o->help);
        heading = "";
    }
}

static void print_command_help(FILE *out, const struct command *c)
{
    char label[LABEL_SIZE];
    fprintf(out, "conductorctl %s - %s\n\nUsage:\n", c->name, c->summary);
    for (const struct command *form = c; form != NULL; form = command_next_form(form))
        fprintf(out, "  conductorctl %s\n", make_label(form->name, form->args, label));
    print_section(out, "Description", c->description);
    print_section(out, "Risks", c->risks != NULL ? c->risks : "None. The command is read-only.");
    print_command_options(out, c, false);
    print_command_options(out, c, true);
    print_section(out, "Examples", c->examples);
    fprintf(out, "\nManual:\n  " MANUAL_DIR "%s\n", c->manual);
}

void command_print_help(FILE *out, const char *topic)
{
    if (topic == NULL) {
        print_general_help(out);
        return;
    }
    for (size_t i = 0; i < command_count; i++) {
        if (strcmp(command_table[i].name, topic) == 0) {
            print_command_help(out, &command_table[i]);
            return;
        }
    }
    print_group_help(out, topic);
}
