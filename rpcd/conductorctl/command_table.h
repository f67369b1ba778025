/* The commands of conductorctl. The parser, the help, the man page and the completions all derive from this table. */
#ifndef OC_RPCD_CONDUCTORCTL_COMMAND_TABLE_H
#define OC_RPCD_CONDUCTORCTL_COMMAND_TABLE_H

#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/rpc/method_table.h"

enum command_trait {
    COMMAND_CONFIRMS = 1,        /* conductorctl asks for confirmation before it runs the command. */
    COMMAND_CONFIRMS_TWICE = 2,  /* With COMMAND_CONFIRMS, conductorctl asks twice: the command can discard blocks. */
    COMMAND_CONFIRMS_ITSELF = 4, /* The command's `run` function asks for confirmation. */
    COMMAND_FOR_LEADER = 8,      /* The command is forwarded to the leader. */
    COMMAND_LOCAL = 16,          /* The command contacts no conductor. */
    COMMAND_ONE_FORMAT = 32,     /* --json does not change the command's output. */
    COMMAND_NAME_FIRST = 64,     /* The first argument is a member's name, which --node can give instead. */
};

/* The sections of the help, in their order. */
enum command_task {
    TASK_INSPECTION,
    TASK_MAINTENANCE,
    TASK_MEMBERSHIP,
    TASK_SETUP,
    TASK_EMERGENCY,
    TASK_COUNT,
};

/* One form of a command. The forms of a command are adjacent rows that differ in their number of arguments. Only the
 * first form sets `task`, COMMAND_NAME_FIRST, and `description` and the fields after it. */
struct command {
    const char *name; /* One word, or a group and a subcommand such as "node stop". */
    const char *args;
    unsigned args_min, args_max;
    unsigned traits;
    enum method_id method; /* The RPC method to call, or METHOD_COUNT if there is no single fixed one. */
    ctl_run_fn run;        /* The command's implementation, or NULL if the command is a single RPC call. */
    enum command_task task;
    const char *summary;
    const char *description;
    const char *risks;    /* The text of the help's "Risks" section, or NULL if the command is read-only. */
    const char *examples; /* Example command lines, separated by newlines. */
    const char *manual;   /* A page in docs/, with an optional anchor. */
};

extern const struct command command_table[];
extern const size_t command_count;

#endif
