/* Values and PEM files as people type and paste them. */
#include "shared/base/typing_mistakes.h"
#include "shared/tls/skipped_pem.h"
#include "tests/unit/testing.h"

#include <stdio.h>
#include <string.h>

#define BLOCK "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n"
#define BOM "\xef\xbb\xbf"

static void expect(const char *text, const char *mistake, const char *word)
{
    if ((mistake == NULL) != (word == NULL) || (word != NULL && strstr(mistake, word) == NULL))
        fail_msg("'%s': %s", text, mistake != NULL ? mistake : "no mistake");
}

static void every_kind_of_value_has_the_common_mistakes(void **state)
{
    static const struct {
        enum typed_kind kind;
        const char *text;
    } good[] = {{TYPED_WORD, "seq-1"},          {TYPED_NUMBER, "8547"},
                {TYPED_PATH, "/var/lib/raft"},  {TYPED_HOST, "seq-1.example"},
                {TYPED_ADDRESS, "[::1]:50050"}, {TYPED_ENDPOINT, "https://l1.example/key"}};
    static const char *const changes[][3] = {
        {"\"", "\"", "quote"},
        {"", "'", "quote"},
        {" ", "", "whitespace"},
        {"", "\t", "whitespace"},
        {"", "\r", "carriage return"},
        {"", "\n", "line break"},
        {BOM, "", "invisible"},
        {"", "\xc2\xa0", "invisible"},
        {"", "\033", "invisible"},
        {"\xe2\x80\x9c", "\xe2\x80\x9d", "typographic"},
        {"\xe2\x80\x93", "", "dash"},
        {"", "\xe9", "UTF-8"},
        {"~/", "", "~"},
        {"", "$HOME", "shell"},
        {"${A}", "", "shell"},
        {"", "$(hostname)", "shell"},
        {"`id`", "", "shell"},
        {"", "<api key>", "placeholder"},
        {"{{ a }}", "", "placeholder"},
        {"", "YOUR_KEY", "placeholder"},
        {"", ",", "comma"},
        {"=", "", "'='"},
        {"--", "", "next flag"},
        {"", " --paused", "next setting"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) {
        expect("", typing_find_mistake(good[i].kind, ""), NULL);
        expect(good[i].text, typing_find_mistake(good[i].kind, good[i].text), NULL);
        for (size_t k = 0; k < sizeof changes / sizeof *changes; k++) {
            char text[128];
            snprintf(text, sizeof text, "%s%s%s", changes[k][0], good[i].text, changes[k][1]);
            expect(text, typing_find_mistake(good[i].kind, text), changes[k][2]);
        }
    }
}

static void each_kind_has_its_own_mistakes(void **state)
{
    static const struct {
        enum typed_kind kind;
        const char *text, *word;
    } rows[] = {
        {TYPED_NUMBER, "050050", "octal"},
        {TYPED_NUMBER, "08", "octal"},
        {TYPED_NUMBER, "07", NULL},
        {TYPED_NUMBER, "0", NULL},
        {TYPED_NUMBER, "0x10", NULL},
        {TYPED_NUMBER, "0.5s", NULL},
        {TYPED_WORD, "%H", "specifier"},
        {TYPED_WORD, "s\xc3\xa9quenceur", NULL},
        {TYPED_PATH, "file:///raft", "URL"},
        {TYPED_PATH, "C:\\raft", "backslash"},
        {TYPED_PATH, "../my raft/a~b/", NULL},
        {TYPED_HOST, "http://10.0.0.1", "scheme"},
        {TYPED_HOST, "010.0.0.1", "IPv4"},
        {TYPED_HOST, "10.0.1", "IPv4"},
        {TYPED_HOST, "10,0,0,1", "character"},
        {TYPED_HOST, "fd00:::1", "IPv6"},
        {TYPED_HOST, "[", "character"},
        {TYPED_HOST, "fe80::1%eth0", NULL},
        {TYPED_HOST, "[::]", NULL},
        {TYPED_ADDRESS, "http://a:1", "scheme"},
        {TYPED_ADDRESS, "fd00::1:50050", "brackets"},
        {TYPED_ADDRESS, "10.0.0.256:1", "IPv4"},
        {TYPED_ENDPOINT, "http://http://a", "two schemes"},
        {TYPED_ENDPOINT, "http://fd00::1:9545", "brackets"},
        {TYPED_ENDPOINT, "http://10.0.0.1.9545", "IPv4"},
        {TYPED_ENDPOINT, "unix:///geth.ipc", "only the path"},
        {TYPED_ENDPOINT, "https://user:$PASSWORD@a", "shell"},
        {TYPED_ENDPOINT, "https://user:pa$sword%40@a/b%2F?c=d", NULL},
        {TYPED_ENDPOINT, "/run/geth.ipc", NULL},
        {TYPED_ENDPOINT, "http//a:1", "colon"},
        {TYPED_ENDPOINT, "https://a/key,https://b/key", "list"},
        {TYPED_ENDPOINT, "https://a/?b=c&amp;d=e", "escape"},
        {TYPED_ENDPOINT, "https://a/\\?b\\=c", "escape"},
        {TYPED_ENDPOINT, "http://a/:9545", "slash before"},
        {TYPED_ENDPOINT, "http://user:12/34@a:9545", "password"},
        {TYPED_ENDPOINT, "http://user:a...b@seq.your-chain.example/me@work", NULL},
        {TYPED_PATH, "/srv/exchangemeta", NULL},
        {TYPED_TEXT, "--a=\"b c\", costs $5 ", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        expect(rows[i].text, typing_find_mistake(rows[i].kind, rows[i].text), rows[i].word);
}

static void pem_blocks_that_openssl_skips(void **state)
{
    static const char *const rows[][2] = {
        {"", NULL},
        {BLOCK "\nsubject=CN = new\n" BLOCK, NULL},
        {BOM BLOCK BOM BLOCK, NULL},
        {"-----BEGIN CERTIFICATE----- \r\nMIIB\r\n-----END CERTIFICATE-----", NULL},
        {BLOCK "# -----BEGIN CERTIFICATE-----\n# MIIB\n# -----END CERTIFICATE-----\n", NULL},
        {"-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n" BLOCK, NULL},
        {BLOCK "  " BLOCK, "not read"},
        {"\t-----BEGIN EC PRIVATE KEY-----\n", "not read"},
        {BLOCK "\n" BOM BLOCK, "not read"},
        {BLOCK "> " BLOCK, "not read"},
        {BLOCK "-----BEGIN CERTIFICATE\xe2\x80\x94\n", "not read"},
        {BLOCK "-----BEGIN CERTIFICATE-----\\nMIIB\\n-----END CERTIFICATE-----\n", "not read"},
        {BLOCK "-----BEGIN CERTIFICATE-----\rMIIB\r-----END CERTIFICATE-----\r", "not read"},
        {BLOCK "MIIB\n-----END CERTIFICATE-----\n", "not read"},
        {BLOCK "-----BEGIN TRUSTED CERTIFICATE-----\nMIIB\n-----END TRUSTED CERTIFICATE-----\n", "not read"},
        {"subject=O = WEEKEND TRUST\n" BLOCK, NULL},
        {"-----BEGIN CERTIFICATE-----\nMIIB\n" BLOCK, "not read"},
        {BLOCK "-----BEGIN\xc2\xa0"
               "CERTIFICATE-----\n",
         "not read"},
        {"-----BEGIN X509 CRL-----\nMIIB\n-----END X509 CRL-----\n" BLOCK, NULL},
        {"-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----" BLOCK, "not read"},
    };
    static const char utf16[] = BLOCK "-\0-\0";
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        expect(rows[i][0], pem_find_skipped_block(rows[i][0], strlen(rows[i][0])), rows[i][1]);
    expect(utf16, pem_find_skipped_block(utf16, sizeof utf16 - 1), "zero byte");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_kind_of_value_has_the_common_mistakes),
        cmocka_unit_test(each_kind_has_its_own_mistakes),
        cmocka_unit_test(pem_blocks_that_openssl_skips),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
