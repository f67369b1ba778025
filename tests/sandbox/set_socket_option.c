/* Usage: set-socket-option FD LEVEL OPTION < VALUE
 *
 * Enters the sandbox, sets an option of the inherited socket FD, and exits with the resulting errno. It makes the
 * system call directly, because the C library's wrapper would drop the upper 32 bits of LEVEL and OPTION. */
#include "shared/sandbox/sandbox.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#define EXIT_USAGE 255 /* No errno has this value. */

int main(int argc, char *argv[])
{
    char value[64];
    const ssize_t len = read(STDIN_FILENO, value, sizeof value);
    if (argc != 4 || len <= 0)
        return EXIT_USAGE;
    const unsigned long fd = strtoul(argv[1], NULL, 0), level = strtoul(argv[2], NULL, 0);
    const unsigned long option = strtoul(argv[3], NULL, 0);
    sandbox_enter(&(struct sandbox_needs){.connects_anywhere = true});
    return syscall(SYS_setsockopt, fd, level, option, value, len) == 0 ? 0 : errno;
}
