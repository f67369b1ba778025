/* What is shown of values and of texts that may hold secrets. */
#include "shared/base/redact.h"
#include "tests/unit/testing.h"

#include <stdlib.h>
#include <string.h>

#define HALF "0123456789abcdef0123456789abcdef"
#define KEY HALF HALF

static void values(void **state)
{
    static const struct {
        enum secrecy secrecy;
        const char *value, *shown; /* NULL: all of it */
    } rows[] = {
        {SECRET_ALWAYS, "", NULL},
        {SECRET_ALWAYS, "a", REDACTION_MARK},
        {SECRET_IN_URL, "ws://[::1]:1/ws", NULL},
        {SECRET_IN_URL, "/run/a@b/admin.sock", NULL},
        {SECRET_IN_URL, "http://any:T0KEN@10.0.0.1:8547", "http://10.0.0.1:8547"},
        {SECRET_IN_URL, "any:T0KEN@10.0.0.1:8547", "10.0.0.1:8547"},
        {SECRET_IN_URL, "wss://h/ws?key=SECRET", "wss://h/ws"},
        {SECRET_IN_URL, "wss://h/ws/SECRET", "wss://h/" REDACTION_MARK},
        {SECRET_IN_URL, "http://u:SECRET", "http://" REDACTION_MARK},
        {SECRET_IN_URL, "http://h:1 --key=SECRET", "http://" REDACTION_MARK},
        {SECRET_IN_URL, " http://h/SECRET", REDACTION_MARK},
        {SECRET_IN_URL, KEY, REDACTION_MARK},
        {SECRET_OR_PATH, "/var/lib/" KEY "/jwt", NULL},
        {SECRET_OR_PATH, "secrets/of/the/first/sequencer/jwt.hex", NULL},
        {SECRET_OR_PATH, "jwt", NULL},
        {SECRET_OR_PATH, "0x" KEY, REDACTION_MARK},
        {SECRET_OR_PATH, "-----BEGIN KEY-----\nMIG", REDACTION_MARK},
        {SECRET_OR_PATH, "LS0tLS1CRUdJTi+BQUklWQVRF+IEtFWS0tLS0t", REDACTION_MARK},
        {SECRET_BY_MISTAKE, "yes\r\n", NULL},
        {SECRET_BY_MISTAKE, HALF "-1.elb.example:1", NULL},
        {SECRET_BY_MISTAKE, "https://a.example/,http://b:1", NULL},
        {SECRET_BY_MISTAKE, "https://a,http://b/SECRET", "https://a,http://" REDACTION_MARK},
        {SECRET_BY_MISTAKE, "http://u:1,SECRET@h", "http://" REDACTION_MARK},
        {SECRET_BY_MISTAKE, "u:SECRET@h", REDACTION_MARK},
        {SECRET_BY_MISTAKE, "--key=" KEY, "--key=" REDACTION_MARK},
        {SECRET_BY_MISTAKE, "/bin/op-node --key=SECRET", "/bin/op-node " REDACTION_MARK},
        {SECRET_BY_MISTAKE, "1\nA=SECRET", "1\n" REDACTION_MARK},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        assert_string_equal(REDACTED(rows[i].secrecy, rows[i].value),
                            rows[i].shown != NULL ? rows[i].shown : rows[i].value);
}

static void texts(void **state)
{
    static const char *const rows[][2] = {
        {"no URL: a@b/c", "no URL: a@b/c"},
        {"http://h:1/ and ws://h.", "http://h:1/ and ws://h."},
        {"Post \"https://u:SECRET@h:1/v3/SECRET\": EOF", "Post \"https://h:1/(hidden)\": EOF"},
        {"{\"err\":\"Post \\\"http://h/v?a=1\\u0026b=SECRET\\\"\"}", "{\"err\":\"Post \\\"http://h/(hidden)\\\"\"}"},
        {"unavailable (http://u:SECRET@[::1]): [ws://h]", "unavailable (http://[::1]): [ws://h]"},
        {"https://h?key=SECRET x/y", "https://h x/y"},
        {"http://u:SE@CRET@h a://h#SECRET", "http://h a://h"},
        {"http://u:SE/CRET@h", "http://(hidden)"},
        {"http://h/a@SECRET", "http://(hidden)"},
        {"enode://" KEY "@h:1?discport=2", "enode://" KEY "@h:1?discport=2"},
        {"://", "://"},
    };
    char shown[256];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(redact_text(rows[i][0], strlen(rows[i][0]), shown, sizeof shown), strlen(rows[i][1]));
        assert_string_equal(shown, rows[i][1]);
        redact_text(rows[i][1], strlen(rows[i][1]), shown, sizeof shown);
        assert_string_equal(shown, rows[i][1]);
    }
}

/* The sanitizers watch the ends of the buffers. */
static void every_short_text_fits(void **state)
{
    static const char alphabet[8] = {':', '/', '@', '[', '\\', 'u', ' ', '\0'};
    (void)state;
    for (unsigned number = 0; number < 1U << 15; number++) {
        char text[8] = "://", value[sizeof text + 1] = "", shown[REDACT_TEXT_SIZE(sizeof text) + 1], small[3];
        for (unsigned i = 3; i < sizeof text; i++)
            text[i] = alphabet[(number >> (3 * (i - 3))) & 7];
        assert_true(redact_text(text, sizeof text, shown, sizeof shown) < REDACT_TEXT_SIZE(sizeof text));
        memcpy(value, text, sizeof text);
        for (enum secrecy secrecy = SECRET_BY_MISTAKE; secrecy < SECRET_ALWAYS; secrecy++)
            assert_true(strlen(redact_value(secrecy, value, small, sizeof small)) < sizeof small);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values),
        cmocka_unit_test(texts),
        cmocka_unit_test(every_short_text_fits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
