/* The commands of conductorctl. The parser, the help, the man page and the completions all derive from this table. */
#ifndef OC_RPCD_CTL_COMMAND_TABLE_H
#define OC_RPCD_CTL_COMMAND_TABLE_H

#include "rpcd/ctl/conductorctl.h"
#include "rpcd/rpc/method_table.h"

enum command_trait {
    COMMAND_CONFIRMS = 1,        /* asks for confirmation before it runs */
    COMMAND_CONFIRMS_TWICE = 2,  /* with COMMAND_CONFIRMS: it can discard committed blocks */
    COMMAND_CONFIRMS_ITSELF = 4, /* its `run` function asks */
    COMMAND_FOR_LEADER = 8,      /* is forwarded to the leader */
    COMMAND_LOCAL = 16,          /* contacts no conductor */
    COMMAND_ONE_FORMAT = 32,     /* --json does not change its output */
};

/* Rows with the same name are adjacent and differ in their number of arguments. Only the first of them has the fields
 * from `description` on. */
struct command {
    const char *name; /* one word, or a group and a subcommand */
    const char *args;
    unsigned args_min, args_max;
    unsigned traits;
    enum method_id method; /* METHOD_COUNT: not a single fixed method */
    ctl_run_fn run;        /* NULL: the command is one call */
    const char *summary;
    const char *description;
    const char *risks;    /* NULL: the command changes nothing */
    const char *examples; /* one command line per line */
    const char *manual;   /* a page in docs/, with an optional anchor */
};

extern const struct command command_table[];
extern const size_t command_count;

#endif
