/* Runs a program of the unpacked archive, wherever that lies: the one that has the name of the link to this file.
 *
 * A program can name its loader only by a fixed path, which exists once it is installed. So this one is static, and
 * runs the loader beside it. The supervisor then takes the loader's directory for its own, and looks there for its
 * workers: they are links to this file, too. */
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

    /* Without the RPATH, which leads to the libraries of an installed release. */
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
