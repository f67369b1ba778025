/* Startup code for the programs in the release archive and the .rpm, which bundle their own C library. */
#include <errno.h>
#include <nss.h>
#include <sys/prctl.h>

__attribute__((constructor)) static void keep_to_own_libraries(void)
{
    /* Use only the name services that are built into glibc. /etc/nsswitch.conf may name modules of the host's C
     * library, which could crash in the bundled one. */
    (void)__nss_configure_lookup("hosts", "files dns");
    (void)__nss_configure_lookup("services", "files");
    (void)__nss_configure_lookup("passwd", "files");
    (void)__nss_configure_lookup("group", "files");
    /* Set the process name, which would otherwise be "ld.so" when launch.c starts the program. */
    (void)prctl(PR_SET_NAME, program_invocation_short_name);
}
