/* A certificate that is skipped in a file of CAs is reported. */
#include "shared/base/fd.h"
#include "shared/curl/authorities.h"
#include "tests/unit/testing.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void an_indented_certificate_is_named(void **state)
{
    static const char text[] = "  -----BEGIN CERTIFICATE-----\n  MIIB\n  -----END CERTIFICATE-----\n";
    char path[] = "/tmp/authorities-XXXXXX";
    int fd = mkostemp(path, O_CLOEXEC);
    (void)state;
    assert_int_equal(fd_write_all(fd, text, strlen(text)), 0);
    fd_close(&fd);
    assert_int_equal(setenv("SSL_CERT_FILE", path, 1), 0);
    const char *problem = authorities_load();
    assert_int_equal(unlink(path), 0);
    assert_non_null(problem);
    assert_non_null(strstr(problem, "from SSL_CERT_FILE has a PEM block that is not read"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(an_indented_certificate_is_named)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
