/* Asks the operator to confirm a dangerous command. */
#include "rpcd/conductorctl/conductorctl.h"
#include "shared/base/prompt.h"

#include <stdio.h>
#include <unistd.h>

bool ctl_confirm(const char *what, const char *warning, bool is_twice)
{
    bool has_terminal = isatty(STDIN_FILENO) != 0;
    fprintf(stderr, "%s\n", warning);
    if (has_terminal && prompt_for_yes("Continue? (yes/no)")) {
        char question[96];
        snprintf(question, sizeof question, "Type '%.32s' to confirm:", what);
        if (!is_twice || prompt_for_word(question, what))
            return true;
    }
    fprintf(stderr, "conductorctl: nothing was done%s\n",
            has_terminal && !feof(stdin) ? "" : ": to confirm without a terminal, add --yes");
    return false;
}
