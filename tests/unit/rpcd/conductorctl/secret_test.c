/* What conductorctl shows of passwords and tokens, and to whom. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rpcd/conductorctl/conductorctl.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Messages end up in logs. */
/* Another program may listen at the URL, and would get whatever is sent. */
static void tokens_allow_no_more_than_the_call(void **state)
{
    char path[] = "/tmp/op-conductor-secret.XXXXXX", header[256];
    int fd = mkstemp(path);
    (void)state;
    for (unsigned i = 0; i < 32; i++)
        assert_int_equal(write(fd, "ab", 2), 2);
    close(fd);
    assert_int_equal(setenv("OP_CONDUCTOR_RPC_JWT_SECRET", path, 1), 0);
    assert_false(ctl_authorize("admin_stopSequencer", 0, header, sizeof header));
    assert_true(ctl_authorize("conductor_status", 0, header, sizeof header));
    assert_null(strchr(header, '.')); /* the one for reading */
    assert_true(ctl_authorize("conductor_pause", 0, header, sizeof header));
    assert_non_null(strchr(header, '.'));                                      /* one that expires */
    assert_false(ctl_authorize("conductor_status", 1, header, sizeof header)); /* there is no second secret */
    assert_int_equal(unsetenv("OP_CONDUCTOR_RPC_JWT_SECRET"), 0);
    assert_int_equal(unlink(path), 0);
}

static void the_user_is_named_in_one_header(void **state)
{
    char header[128];
    (void)state;
    assert_int_equal(setenv("SUDO_USER", "alice\r\nX: y", 1), 0);
    ctl_format_user_header(header, sizeof header);
    assert_string_equal(header, "X-Conductor-User: alice??X: y");
    assert_int_equal(setenv("SUDO_USER", "", 1), 0);
    ctl_format_user_header(header, sizeof header);
    assert_true(strlen(header) > strlen("X-Conductor-User: "));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_user_is_named_in_one_header),
        cmocka_unit_test(tokens_allow_no_more_than_the_call),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
