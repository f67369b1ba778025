/* Asks the operator to confirm a dangerous command. */
#include "rpcd/ctl/conductorctl.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static bool ask(const char *question, const char *wanted)
{
    char line[64];
    fprintf(stderr, "%s ", question);
    if (fgets(line, sizeof line, stdin) == NULL)
        return false;
    line[strcspn(line, "\n")] = '\0';
    return strcmp(line, wanted) == 0;
}

bool ctl_confirm(const char *what, const char *warning, bool is_twice)
{
    bool has_terminal = isatty(STDIN_FILENO) != 0;
    fprintf(stderr, "%s\n", warning);
    if (has_terminal && ask("Continue? (yes/no)", "yes")) {
        char question[96];
        snprintf(question, sizeof question, "Type '%.32s' to confirm:", what);
        if (!is_twice || ask(question, what))
            return true;
    }
    fprintf(stderr, "conductorctl: nothing was done%s\n",
            has_terminal && !feof(stdin) ? "" : ": to confirm without a terminal, add --yes");
    return false;
}
