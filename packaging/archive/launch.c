/* A launcher that runs the programs of the release archive from wherever the archive was unpacked. Each program has a
 * link to this launcher, and the link's name selects the program.
 *
 * The programs use a bundled dynamic loader, but an executable can name its loader only by a fixed path, which exists
 * only after installation. This launcher is therefore linked statically, and runs the program through the ld.so in its
 * own directory. The supervisor's /proc/self/exe is then that ld.so, so the supervisor looks for its workers in the
 * same directory, where they are links to this launcher too. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EXIT_CANNOT_RUN 127
#define PATH_SIZE (PATH_MAX + NAME_MAX + 64)

int main(int argc, char *argv[])
{
    char here[PATH_MAX] = "", loader[PATH_SIZE], libraries[PATH_SIZE], program[PATH_SIZE];
    const char *name = program_invocation_short_name;
    char *slash = readlink("/proc/self/exe", here, sizeof here - 1) > 0 ? strrchr(here, '/') : NULL;
    if (argc < 1 || slash == NULL) {
        fprintf(stderr, "%s: cannot find its own files, because /proc is not mounted\n", name);
        return EXIT_CANNOT_RUN;
    }
    *slash = '\0';
    snprintf(loader, sizeof loader, "%s/ld.so", here);
    snprintf(libraries, sizeof libraries, "%s/../files/usr/lib/op-conductor", here);
    snprintf(program, sizeof program, "%s/../files/usr/libexec/op-conductor/%s", here, name);
    if (access(program, F_OK) < 0)
        snprintf(program, sizeof program, "%s/../files/usr/bin/%s", here, name);

    /* The program's RPATH is disabled, because it points at the libraries of an installed release. */
    char *const first[] = {loader, "--inhibit-rpath", "", "--library-path", libraries, "--argv0", argv[0], program};
    const size_t first_count = sizeof first / sizeof *first;
    char **words = calloc(first_count + (size_t)argc, sizeof *words);
    if (words != NULL && access(program, F_OK) == 0) {
        memcpy(words, first, sizeof first);
        memcpy(words + first_count, argv + 1, (size_t)argc * sizeof *words);
        (void)execv(loader, words);
    }
    fprintf(stderr, "%s: cannot run %s: %s. It needs the whole archive, and its own name\n", name, program,
            strerror(errno));
    free(words);
    return EXIT_CANNOT_RUN;
}
