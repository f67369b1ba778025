/* When a certificate chain is due for renewal. */
#include "shared/tls/expiry.h"
#include "shared/tls/own_certificate.h"

#include <openssl/x509.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define NOW_S INT64_C(1800000000)
enum { DAY_H = 24, YEAR_H = 365 * DAY_H };

struct life {
    int64_t total_h, left_h;
};

static void add(struct tls_validity *valid, struct life life)
{
    X509 *certificate = X509_new();
    const int64_t expire_s = NOW_S + life.left_h * 3600;
    assert_non_null(certificate);
    assert_non_null(ASN1_TIME_set(X509_getm_notBefore(certificate), expire_s - life.total_h * 3600));
    assert_non_null(ASN1_TIME_set(X509_getm_notAfter(certificate), expire_s));
    tls_validity_narrow(valid, certificate);
    X509_free(certificate);
}

static void the_margin_follows_the_lifetime(void **state)
{
    static const struct {
        struct life own, ca;
        bool is_due, is_ca;
    } rows[] = {
        {{24, 24}, {YEAR_H, YEAR_H}, false, false},
        {{24, 8}, {YEAR_H, YEAR_H}, false, false}, /* A routine renewal happens now. */
        {{24, 5}, {YEAR_H, YEAR_H}, true, false},
        {{24, -1}, {YEAR_H, YEAR_H}, true, false},
        {{YEAR_H, 14 * DAY_H + 1}, {YEAR_H, YEAR_H}, false, false},
        {{YEAR_H, 14 * DAY_H - 1}, {YEAR_H, YEAR_H}, true, false},
        {{24, 24}, {YEAR_H, 14 * DAY_H - 1}, true, true}, /* Short-lived certificates must not hide their CA's end. */
        {{YEAR_H, YEAR_H}, {72, 72}, true, true},
        {{72, 72}, {72, 72}, true, true}, /* The CA has cut the certificate short. */
        {{24, 24}, {72, 72}, false, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct tls_validity valid = TLS_ALWAYS_VALID;
        add(&valid, rows[i].own);
        add(&valid, rows[i].ca);
        if (tls_needs_renewal(valid.expire_s, valid.renewal_s, NOW_S) != rows[i].is_due ||
            valid.is_ca_due_first != rows[i].is_ca)
            fail_msg("row %zu", i);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_margin_follows_the_lifetime)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
