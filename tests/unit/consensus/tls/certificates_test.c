/* Which certificates a server may start with, and whose are trusted. */
#include "make_certificate.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

static struct test_certificate ca, other_ca, good;

static void expect_error(const struct pem_text *pem, const char *server_name, const char *part)
{
    char error[CERTIFICATES_ERROR_SIZE] = "";
    struct certificates *c = certificates_new(pem, server_name, error);
    certificates_free(c);
    if (c != NULL || strstr(error, part) == NULL)
        fail_msg("expected an error with \"%s\", got \"%s\"", part, error);
}

static void test_good(void **state)
{
    struct certificates *c = load_certificate(&good, "seq-0");
    int64_t expected_s = time(NULL) + 30 * 86400;
    (void)state;
    assert_in_range(certificates_validity(c)->expire_s, expected_s - 60, expected_s + 60);
    certificates_free(c);
}

/* A conductor must start with such a certificate, and wait for a new one. */
static void test_expired(void **state)
{
    struct test_certificate expired;
    (void)state;
    make_certificate(&expired, "seq-0", -1, &ca);
    struct certificates *c = load_certificate(&expired, "seq-0");
    assert_true(certificates_validity(c)->expire_s < time(NULL));
    assert_non_null(strstr(tls_validity_check(certificates_validity(c), time(NULL)), "has expired"));
    assert_null(tls_validity_check(certificates_validity(c), time(NULL) - 2 * 86400));
    assert_non_null(strstr(tls_validity_check(certificates_validity(c), time(NULL) - 2000 * 86400), "not valid yet"));
    certificates_free(c);
}

static void test_refused(void **state)
{
    struct test_certificate wildcard;
    struct pem_text pem = test_pem(&good);
    (void)state;
    expect_error(&pem, "seq-1", "not for seq-1");
    expect_error(&pem, "seq-0 ", "not for seq-0 ");
    make_certificate(&wildcard, "*.example.org", 30, &ca);
    pem = test_pem(&wildcard);
    expect_error(&pem, "seq-0.example.org", "not for seq-0.example.org");

    pem = test_pem(&good);
    pem.ca = other_ca.cert;
    pem.ca_bytes = strlen(other_ca.cert);
    expect_error(&pem, "seq-0", "not valid with --consensus.tls.ca");
    pem = test_pem(&good);
    pem.key = other_ca.key;
    pem.key_bytes = strlen(other_ca.key);
    expect_error(&pem, "seq-0", "does not belong");
}

static void test_damaged_files(void **state)
{
    struct pem_text pem;
    (void)state;
    for (size_t cut = 0; cut < 60; cut++) {
        pem = test_pem(&good);
        pem.cert_bytes = cut;
        expect_error(&pem, "seq-0", "--consensus.tls.cert");
        pem = test_pem(&good);
        pem.key_bytes = cut;
        expect_error(&pem, "seq-0", "--consensus.tls.key");
        pem = test_pem(&good);
        pem.ca_bytes = cut;
        expect_error(&pem, "seq-0", "--consensus.tls.ca");
    }
}

static int setup(void **state)
{
    (void)state;
    make_certificate(&ca, "ca", 300, NULL);
    make_certificate(&other_ca, "ca", 300, NULL);
    make_certificate(&good, "seq-0", 30, &ca);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_good),
        cmocka_unit_test(test_expired),
        cmocka_unit_test(test_refused),
        cmocka_unit_test(test_damaged_files),
    };
    return cmocka_run_group_tests(tests, setup, NULL);
}
