/* When the supervisor reads the certificate files again, and which ones consensus starts with. */
#include "supervisor/process/certificate_files.h"

#include "shared/base/fd.h"
#include "shared/base/log.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define PERIOD_NS (UINT64_C(2) * 1000000000)

static struct options opts;
static struct certificate_files files;
static uint64_t now_ns;
static char dir[] = "/tmp/op-conductor-certificates.XXXXXX";

static void write_file(const char *path, const char *text)
{
    FILE *f = fopen(path, "we");
    assert_non_null(f);
    fputs(text, f);
    fclose(f);
}

/* Turns of the loop for some seconds. Returns whether consensus gets new certificates. */
static bool is_sent(void)
{
    for (unsigned i = 0; i < 5; i++) {
        now_ns += PERIOD_NS;
        int fd = certificate_files_poll(&files, now_ns);
        if (fd >= 0) {
            fd_close(&fd);
            return true;
        }
    }
    return false;
}

static void answer(bool is_accepted)
{
    const struct msg_certificates_result result = {.is_accepted = is_accepted};
    certificate_files_on_result(&files, &result);
}

static void expect_in_use(const char *cert)
{
    static struct config_tls tls;
    char ca[3] = "";
    assert_int_equal(fd_pread_all(files.in_use.fd, &tls, sizeof tls, 0), 0);
    assert_int_equal(tls.cert_bytes, strlen(cert));
    assert_memory_equal(tls.pem, cert, strlen(cert));
    assert_int_equal(pread(files.in_use.fd, ca, sizeof ca, sizeof tls), tls.ca_bytes);
    assert_string_equal(ca, "ca");
}

static int setup(void **state)
{
    char error[512];
    (void)state;
    write_file(opts.tls_cert, "first");
    write_file(opts.tls_key, "key");
    write_file(opts.tls_ca, "ca");
    files = (struct certificate_files){.is_tls_enabled = false};
    assert_int_equal(certificate_files_init(&files, &opts, error, sizeof error), 0);
    expect_in_use("first");
    return 0;
}

static void test_changed_files_are_sent_once(void **state)
{
    (void)state;
    assert_false(is_sent());
    write_file(opts.tls_cert, "second");
    assert_true(is_sent());
    answer(true);
    expect_in_use("second");
    assert_false(is_sent());
}

static void test_refused_files_are_not_used(void **state)
{
    (void)state;
    write_file(opts.tls_cert, "wrong one");
    assert_true(is_sent());
    answer(false);
    assert_true(files.is_rejected);
    expect_in_use("first");
    assert_false(is_sent());
}

/* The answer is about the files that were sent, whatever has happened to them since. */
static void test_changes_wait_for_the_answer(void **state)
{
    (void)state;
    write_file(opts.tls_cert, "second");
    assert_true(is_sent());
    assert_int_equal(unlink(opts.tls_cert), 0);
    certificate_files_read_again(&files);
    assert_false(is_sent());
    answer(true);
    expect_in_use("second");
    assert_false(is_sent()); /* it cannot be read */
    expect_in_use("second");
    write_file(opts.tls_cert, "third");
    assert_true(is_sent());
}

/* Otherwise the answer about the second files would put the third ones into use, which nobody has validated. */
static void test_new_files_are_not_sent_before_the_answer(void **state)
{
    (void)state;
    write_file(opts.tls_cert, "second");
    assert_true(is_sent());
    write_file(opts.tls_cert, "the third");
    assert_false(is_sent());
    answer(true);
    expect_in_use("second");
    assert_true(is_sent());
}

static void test_consensus_ends_without_an_answer(void **state)
{
    (void)state;
    write_file(opts.tls_cert, "second");
    assert_true(is_sent());
    certificate_files_on_restart(&files);
    expect_in_use("first");
    assert_true(is_sent());
}

int main(void)
{
    const struct log_options log_options = {.level = LOG_CRIT};
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_changed_files_are_sent_once, setup),
        cmocka_unit_test_setup(test_refused_files_are_not_used, setup),
        cmocka_unit_test_setup(test_changes_wait_for_the_answer, setup),
        cmocka_unit_test_setup(test_new_files_are_not_sent_before_the_answer, setup),
        cmocka_unit_test_setup(test_consensus_ends_without_an_answer, setup),
    };
    log_init(&log_options);
    if (mkdtemp(dir) == NULL)
        return 1;
    snprintf(opts.tls_cert, sizeof opts.tls_cert, "%s/cert", dir);
    snprintf(opts.tls_key, sizeof opts.tls_key, "%s/key", dir);
    snprintf(opts.tls_ca, sizeof opts.tls_ca, "%s/ca", dir);
    int rc = cmocka_run_group_tests(tests, NULL, NULL);
    (void)unlink(opts.tls_cert);
    (void)unlink(opts.tls_key);
    (void)unlink(opts.tls_ca);
    (void)rmdir(dir);
    return rc;
}
