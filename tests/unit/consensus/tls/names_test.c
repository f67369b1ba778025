/* Which member a certificate is for. */
#include "make_certificate.h"
#include "tests/unit/testing.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <string.h>

static const char *const MEMBERS[] = {"me", "a", "b", "a.example", "Big", "big", "Other", "*"};

static X509 *make(const char *name, const char *others)
{
    struct test_certificate c;
    make_certificate_with(&c, name, others, 30, NULL);
    BIO *in = BIO_new_mem_buf(c.cert, -1);
    X509 *certificate = PEM_read_bio_X509(in, NULL, NULL, NULL);
    BIO_free(in);
    assert_non_null(certificate);
    return certificate;
}

/* Tries the name of each member. wanted: NULL for none. why_not_a: a part of the reason; may be NULL. Frees both. */
static void expect(X509 *own, X509 *certificate, const char *wanted, const char *why_not_a, size_t row)
{
    struct member_names members = {.count = 0};
    const struct names_verifier verifier = {own, "me", &members};
    for (size_t i = 0; i < sizeof MEMBERS / sizeof *MEMBERS; i++)
        assert_true(member_names_add(&members, MEMBERS[i]));
    for (unsigned i = 0; i < members.count; i++) {
        const char *name = members.names[i];
        char reason[NAMES_REASON_SIZE] = "";
        if (names_check(&verifier, certificate, name, reason) != (wanted != NULL && strcmp(wanted, name) == 0))
            fail_msg("row %zu is wrong for %s: %s", row, name, reason);
        if (why_not_a != NULL && strcmp(name, "a") == 0 && strstr(reason, why_not_a) == NULL)
            fail_msg("row %zu: it is %s", row, reason);
    }
    X509_free(own);
    X509_free(certificate);
}

static void at_most_one_member(void **state)
{
    static const struct {
        const char *common_name, *others, *wanted, *why_not_a;
    } rows[] = {
        {"a", NULL, "a", NULL},
        {"host-7", "DNS:a", "a", NULL},
        {NULL, "DNS:a.ns.corp", "a", NULL},
        {"a.ns.corp", NULL, "a", NULL},
        {NULL, "DNS:A.NS.Corp", "a", NULL},
        {NULL, "DNS:other.ns.corp", "Other", NULL},
        {NULL, "DNS:ns.corp,DNS:*.ns.corp,DNS:a.elsewhere,IP:10.0.0.1,DNS:a.ns.corp", "a", NULL},
        /* Other domains. */
        {NULL, "DNS:a.other-team.corp", NULL, "a.other-team.corp, which is in another domain"},
        {NULL, "DNS:a.corp", NULL, "another domain"},
        {NULL, "DNS:a.x.ns.corp", NULL, "another domain"},
        {NULL, "DNS:a.ns.corp.evil", NULL, "another domain"},
        {NULL, "DNS:a.ns.cor", NULL, "another domain"},
        {NULL, "DNS:a.shared.corp", NULL, "another domain"},
        /* No name of a member. */
        {NULL, "DNS:*.ns.corp,DNS:ab.ns.corp", NULL, "not for a: it lists *.ns.corp, ab.ns.corp"},
        {"A", "DNS:a.", NULL, "not for a"},
        {NULL, "email:a,URI:a.ns.corp", NULL, "no common name and no DNS name"},
        /* Several members. */
        {NULL, "DNS:a,DNS:b", NULL, "for both a and b"},
        {NULL, "DNS:a,DNS:me", NULL, "for both a and me"},
        {NULL, "DNS:a.ns.corp,DNS:b.ns.corp", NULL, "for both a and b"},
        {NULL, "DNS:a.ns.corp,DNS:b.elsewhere", NULL, "for both a and b"},
        {NULL, "DNS:big.ns.corp", NULL, NULL},
        {"b", "DNS:a,DNS:b,DNS:me", "b", "not for a, but for b"},
        {NULL, "DNS:a.ns.corp,DNS:b", "b", "not for a, but for b"},
        /* One name begins with the other, and both domains are ours. */
        {"a.example", NULL, "a.example", "but for a.example"},
        {"a", "DNS:a.example", "a", NULL},
        {NULL, "DNS:a.example.ns.corp", "a.example", "but for a.example"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        expect(make(NULL, "DNS:me.ns.corp,DNS:me.example,DNS:me.example.ns.corp,DNS:us.shared.corp,DNS:*.shared.corp"),
               make(rows[i].common_name, rows[i].others), rows[i].wanted, rows[i].why_not_a, i);
}

/* As conductorctl pki issues it. */
static void no_domain_without_one_of_our_own(void **state)
{
    (void)state;
    expect(make("me", NULL), make(NULL, "DNS:a.ns.corp"), NULL, "another domain", 0);
    expect(make("me", NULL), make(NULL, "DNS:a.ns.corp,DNS:a"), "a", NULL, 1);
}

static void a_nul_ends_no_name(void **state)
{
    static const unsigned char name[] = "a\0.ns.corp";
    X509 *certificate = make(NULL, NULL);
    (void)state;
    assert_int_equal(X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), NID_commonName, V_ASN1_UTF8STRING,
                                                name, sizeof name - 1, -1, 0),
                     1);
    expect(make("me.ns.corp", NULL), certificate, NULL, NULL, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(at_most_one_member),
        cmocka_unit_test(no_domain_without_one_of_our_own),
        cmocka_unit_test(a_nul_ends_no_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
