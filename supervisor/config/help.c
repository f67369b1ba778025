/* Renders --help from the flag table. */
#include "supervisor/config/help.h"

#include "shared/base/wrap.h"
#include "shared/proto/messages_common.h"
#include "supervisor/config/env.h"
#include "supervisor/config/flags_and_defaults.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *options_version(void)
{
    _Static_assert(sizeof OC_VERSION <= VERSION_SIZE, "the version must fit into the hello of a peer");
    return OC_VERSION;
}

/* Returns the note in --help that says whether the flag can be reloaded and whether it should match on all members.
 * Returns NULL if neither applies. */
static const char *describe_traits(const struct flag *flag)
{
    const bool reloads = (flag->traits & FLAG_RELOADS) != 0, should_match = (flag->traits & FLAG_MATCHES) != 0;
    if (reloads && should_match)
        return "Reloads. Should match.";
    if (reloads)
        return "Reloads.";
    return should_match ? "Should match." : NULL;
}

static void print_flag(FILE *out, const struct flag *flag)
{
    bool has_default = *flag->default_text != '\0' && flag->group != GROUP_INERT;
    char env[ENV_NAME_SIZE];
    int used = 0;
    env_name_from_flag(flag->name, env);
    fprintf(out, "  --%s%s%s\n", flag->name, flag->value_name != NULL ? " " : "",
            flag->value_name != NULL ? flag->value_name : "");
    wrap_print(out, flag->help, 6, HELP_COLUMNS);
    fprintf(out, "      ");
    const char *traits = describe_traits(flag);
    if (traits != NULL)
        fprintf(out, "%s\n      ", traits);
    if (flag->need != NEED_NO)
        used = fprintf(out, "(required) ");
    else if (has_default)
        used = fprintf(out, "(default: %s) ", flag->default_text);
    fprintf(out, "%s[$%s]\n", (size_t)used + strlen(env) > HELP_COLUMNS - 10 ? "\n      " : "", env);
}

static void print_all(FILE *out)
{
    fprintf(out,
            "NAME:\n   op-conductor - high availability for an OP Stack sequencer\n\n"
            "USAGE:\n   op-conductor [flags]                    use an op-node that runs separately\n"
            "   op-conductor [flags] -- op-node ARGS…   run op-node as a managed child\n\n"
            "VERSION:\n   %s\n\nDESCRIPTION:\n",
            OC_VERSION);
    wrap_print(out,
               "The conductors form a Raft cluster, monitor op-node and the execution client, and let only the "
               "leader's op-node sequence. This is an independent implementation that can replace Optimism's Go "
               "op-conductor.\n\n"
               "Precedence: flag, environment variable (in brackets), --config file, default.\n"
               "\"Reloads\" marks a setting that conductorctl reload applies without a restart.\n"
               "\"Should match\" marks a setting that should be the same on all members.",
               3, HELP_COLUMNS);
    for (unsigned g = 0; g < GROUP_COUNT; g++) {
        fprintf(out, "\n%s:\n", flag_group_title((enum flag_group)g));
        for (unsigned i = 0; i < flag_count; i++) {
            if (flag_table[i].group == (enum flag_group)g)
                print_flag(out, &flag_table[i]);
        }
    }
    fprintf(out, "\nOTHER:\n  --check\n      Validate the settings and their files without starting; exit with 0 if\n"
                 "      they are valid.\n"
                 "  --help, -h\n      Show this help and exit.\n  --version, -v\n      Show the version and exit.\n");
}

char *help_render(const char *first_line)
{
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    if (out == NULL)
        return NULL;
    if (first_line != NULL)
        fprintf(out, "%s\n\n", first_line);
    print_all(out);
    if (fclose(out) != 0) {
        free(text);
        return NULL;
    }
    return text;
}

char *help_render_version(void)
{
    return strdup("op-conductor version " OC_VERSION "\n");
}
