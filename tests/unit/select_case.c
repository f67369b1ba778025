/* Part of every unit test. If OC_TEST_CASE is set, only the case with that name runs. tests/run sets the variable,
 * because cmocka 1.1 reads none of its own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

__attribute__((constructor)) static void select_case(void)
{
    const char *name = getenv("OC_TEST_CASE");
    if (name != NULL)
        cmocka_set_test_filter(name);
}
