/* When the system's CA certificates are read. That takes too long for a running event loop. */
#include "shared/curl/authorities.h"

#include <dirent.h>
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static unsigned directory_reads;

DIR *opendir(const char *name)
{
    (void)name;
    directory_reads++;
    errno = ENOENT;
    return NULL;
}

static void a_worker_reads_them_at_startup_only_if_it_has_a_tls_url(void **state)
{
    const char *const urls[] = {"http://127.0.0.1:9545", NULL, "https://127.0.0.1:8545"};
    (void)state;
    assert_int_equal(unsetenv("SSL_CERT_DIR"), 0);
    authorities_load_for(urls, 2);
    assert_int_equal(directory_reads, 0);
    authorities_load_for(urls, 3);
    assert_int_not_equal(directory_reads, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_worker_reads_them_at_startup_only_if_it_has_a_tls_url)};
    return cmocka_run_group_tests_name("authorities", tests, NULL, NULL);
}
