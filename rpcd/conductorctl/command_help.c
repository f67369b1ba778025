/* packaging/generate and tests/upgrade/surface.py parse the help that this file prints, so they depend on its
 * headings and indentation. */
#include "rpcd/conductorctl/command_help.h"

#include "rpcd/conductorctl/command_lookup.h"
#include "rpcd/conductorctl/option_table.h"
#include "shared/base/manual_path.h"
#include "shared/base/wrap.h"

#include <string.h>

#define LABEL_SIZE 64

static const char *const task_headings[TASK_COUNT] = {
    [TASK_INSPECTION] = "Inspection",
    [TASK_MAINTENANCE] = "Maintenance",
    [TASK_MEMBERSHIP] = "Membership",
    [TASK_SETUP] = "Setup and migration",
    [TASK_EMERGENCY] = "Emergencies (these can stop the chain or lose blocks)",
};

const char *command_format_usage(const struct command *form, char ret[COMMAND_USAGE_SIZE])
{
    snprintf(ret, COMMAND_USAGE_SIZE, "conductorctl %s%s%s%s", form->name, form->args[0] != '\0' ? " " : "", form->args,
             option_node_can_be_last_argument(form) ? " [NAME]" : "");
    return ret;
}

static void print_section(FILE *out, const char *heading, const char *text)
{
    fprintf(out, "\n%s:\n", heading);
    wrap_print(out, text, 2, COMMAND_HELP_COLUMNS);
}

static void print_row(FILE *out, int width, const char *name, const char *text)
{
    char label[LABEL_SIZE + 4];
    snprintf(label, sizeof label, "  %-*s  ", width, name);
    wrap_print_labelled(out, label, text, COMMAND_HELP_COLUMNS);
}

static void print_summary(FILE *out, const struct command *c)
{
    const bool is_first_form = c->description != NULL;
    if (is_first_form)
        print_row(out, 19, c->name, c->summary);
}

static void print_option(FILE *out, const struct ctl_option *o)
{
    char name[LABEL_SIZE];
    snprintf(name, sizeof name, "%s%s%s", o->name, o->value != NULL ? " " : "", o->value != NULL ? o->value : "");
    print_row(out, o->commands == NULL ? 9 : 17, name, o->help);
}

static void print_general_help(FILE *out)
{
    fprintf(out, "conductorctl - inspect and operate an op-conductor cluster\n\n"
                 "Usage: conductorctl [OPTIONS] COMMAND [ARGUMENTS]\n");
    for (unsigned task = 0; task < TASK_COUNT; task++) {
        fprintf(out, "\n%s:\n", task_headings[task]);
        for (const struct command *c = command_table; c < command_table + command_count; c++)
            if (c->task == task)
                print_summary(out, c);
    }
    fprintf(out, "\nRun 'conductorctl help COMMAND' for a command's arguments, options and risks.\n"
                 "Run 'conductorctl help " COMMAND_HELP_OPTIONS "' for --rpc, --json and the exit codes.\n");
}

static void print_options_help(FILE *out)
{
    fprintf(out, "conductorctl - what all commands have in common\n\nOptions:\n");
    for (const struct ctl_option *o = option_table; o < option_table + option_count; o++)
        if (o->commands == NULL)
            print_option(out, o);
    print_section(
        out, "Connection",
        "Without `--rpc`, conductorctl uses `$CONDUCTORCTL_RPC`. If that is not set, it uses the admin socket "
        "(`$OP_CONDUCTOR_RPC_ADMIN_SOCKET` or `" CTL_ADMIN_SOCKET
        "`) if you have access to it, and otherwise `127.0.0.1` with the port `$OP_CONDUCTOR_RPC_PORT` or 8545. "
        "A relative socket path must begin with `.` or end in `.sock`.\n\n"
        "You can connect to any member. It forwards commands to the leader, or to the members that you select. "
        "A command that acts on one member takes its name as an argument or with `--node`: `pause seq-2` and "
        "`pause --node seq-2` are the same.");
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
                  "4  wait-ready or batcher timed out, or doctor or bench-disk found an error\n"
                  "5  doctor or bench-disk found a warning and no error");
}

static void print_group_help(FILE *out, const char *group)
{
    fprintf(out, "Usage: conductorctl %s COMMAND [ARGUMENTS] [OPTIONS]\n\nCommands:\n", group);
    for (const struct command *c = command_table; c < command_table + command_count; c++)
        if (command_is_in_group(c, group))
            print_summary(out, c);
    fprintf(out, "\nRun 'conductorctl help %s COMMAND' for its arguments, options and risks.\n", group);
}

static void print_command_options(FILE *out, const struct command *c, bool is_global)
{
    const char *heading = is_global ? "\nGlobal options:\n" : "\nOptions:\n";
    for (const struct ctl_option *o = option_table; o < option_table + option_count; o++) {
        if ((o->commands == NULL) != is_global || !option_applies(o, c))
            continue;
        fprintf(out, "%s", heading);
        print_option(out, o);
        heading = "";
    }
}

static void print_command_help(FILE *out, const struct command *c)
{
    char usage[COMMAND_USAGE_SIZE];
    fprintf(out, "conductorctl %s - %s\n\nUsage:\n", c->name, c->summary);
    for (const struct command *form = c; form != NULL; form = command_next_form(form))
        fprintf(out, "  %s\n", command_format_usage(form, usage));
    print_section(out, "Description", c->description);
    print_section(out, "Risks", c->risks != NULL ? c->risks : "None. The command is read-only.");
    print_command_options(out, c, false);
    print_command_options(out, c, true);
    print_section(out, "Examples", c->examples);
    fprintf(out, "\nManual:\n  %s%s\n", MANUAL_TEXT(MANUAL_DIR), c->manual);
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
    if (strcmp(topic, COMMAND_HELP_OPTIONS) == 0)
        print_options_help(out);
    else
        print_group_help(out, topic);
}
