/* Runs the commands for a conductor's storage by executing op-conductor-consensus, which is the only program
 * that implements the storage format. */
#include "rpcd/conductorctl/conductorctl.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int ctl_run_offline_tool(const struct ctl_request *req)
{
    static const char *const directories[] = {"", "/../libexec/op-conductor"};
    char self[PATH_MAX], path[PATH_MAX + 64], option[64];
    ssize_t n = readlink("/proc/self/exe", self, sizeof self - 1);
    char *slash = n > 0 ? memrchr(self, '/', (size_t)n) : NULL;
    /* The command has one or two arguments, and at most two options follow them. */
    const char *arguments[7] = {path, option, req->words[0]};
    size_t count = 3;
    if (req->word_count == 2)
        arguments[count++] = req->words[1];
    if (req->is_dry_run)
        arguments[count++] = "--dry-run";
    else if (req->is_yes)
        arguments[count++] = "--yes";
    if (req->is_forced)
        arguments[count] = "--force";
    snprintf(option, sizeof option, "--%s", req->command);
    if (slash != NULL) {
        *slash = '\0';
        for (size_t i = 0; i < sizeof directories / sizeof directories[0]; i++) {
            snprintf(path, sizeof path, "%s%s/op-conductor-consensus", self, directories[i]);
            (void)execv(path, (char *const *)arguments);
        }
    }
    fprintf(stderr, "conductorctl: cannot run op-conductor-consensus: it is neither beside conductorctl nor in "
                    "../libexec/op-conductor\n");
    return CTL_USAGE;
}
