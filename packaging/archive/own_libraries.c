/* Linked into the programs of the archive and the .rpm, which bring their own C library. */
#include <errno.h>
#include <nss.h>
#include <sys/prctl.h>

__attribute__((constructor)) static void keep_to_own_libraries(void)
{
    /* /etc/nsswitch.conf names modules of this machine's C library, which may crash in ours. These are built in. */
    (void)__nss_configure_lookup("hosts", "files dns");
    (void)__nss_configure_lookup("services", "files");
    (void)__nss_configure_lookup("passwd", "files");
    (void)__nss_configure_lookup("group", "files");
    /* Through launch.c, the process would be called ld.so. */
    (void)prctl(PR_SET_NAME, program_invocation_short_name);
}
