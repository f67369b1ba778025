/* Part of every unit test. Linux shares the processors between sessions, and each node of a cluster test has its own.
 * In ctest's session, all unit tests together would get the share of one node, and miss their deadlines on a busy
 * machine. tests/run sets the variable and forwards Ctrl-C. */
#include <stdlib.h>
#include <unistd.h>

__attribute__((constructor)) static void enter_own_session(void)
{
    if (getenv("OC_OWN_SESSION") == NULL)
        return;
    (void)unsetenv("OC_OWN_SESSION");
    (void)setsid();
}
