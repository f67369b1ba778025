/* Usage: set-io-priority DIRECTORY WHICH WHO PRIORITY
 *
 * Enters the sandbox of a worker that stores files in DIRECTORY, calls ioprio_set with the other arguments, and exits
 * with the resulting errno. */
#include "shared/sandbox/sandbox.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#define EXIT_USAGE 255 /* No errno has this value. */

int main(int argc, char *argv[])
{
    if (argc != 5)
        return EXIT_USAGE;
    const long which = strtol(argv[2], NULL, 0), who = strtol(argv[3], NULL, 0), priority = strtol(argv[4], NULL, 0);
    sandbox_enter(&(struct sandbox_needs){.directory = argv[1]});
    return syscall(SYS_ioprio_set, which, who, priority) == 0 ? 0 : errno;
}
