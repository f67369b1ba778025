/* The file of --rpc.jwt-secret, as people and programs write it. */
#include "shared/base/fd.h"
#include "shared/config/jwt_secret.h"
#include "tests/unit/testing.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DIGITS "000102030405060708090A0b0c0d0e0f101112131415161718191a1b1c1d1e1f"

static char path[] = "/tmp/jwt-secret-XXXXXX";

static void files_of_all_kinds(void **state)
{
    static const struct {
        const char *text;
        bool is_valid;
    } rows[] = {
        {DIGITS, true},
        {DIGITS "\n", true},
        {"0x" DIGITS, true},
        {" \t0X" DIGITS " \r\n\n", true},
        {"", false},
        {"\n", false},
        {"0x", false},
        {DIGITS "0", false},
        {DIGITS "00", false},
        {"0x0x" DIGITS, false},
        {DIGITS " " DIGITS, false},
        {"g" DIGITS, false},
        {"password", false},
    };
    uint8_t secret[JWT_SECRET_BYTES];
    char error[512];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        int fd = open(path, O_WRONLY | O_TRUNC | O_CLOEXEC);
        assert_int_equal(fd_write_all(fd, rows[i].text, strlen(rows[i].text)), 0);
        fd_close(&fd);
        if ((jwt_secret_read(path, secret, error, sizeof error) == 0) != rows[i].is_valid)
            fail_msg("\"%s\": %s", rows[i].text, error);
        for (uint8_t k = 0; k < JWT_SECRET_BYTES && rows[i].is_valid; k++)
            assert_int_equal(secret[k], k);
        if (!rows[i].is_valid)
            assert_non_null(strstr(error, "the execution client's JWT secret file"));
        if (strlen(rows[i].text) > 4)
            assert_null(strstr(error, rows[i].text)); /* a mistyped secret is a secret too */
    }
}

static void the_advice_names_the_cause(void **state)
{
    static const char *const rows[][2] = {{"password", "openssl rand -hex 32"},
                                          {"\"0x" DIGITS "\"", "quotes"},
                                          {DIGITS "\xc2\xa0", "not ASCII"},
                                          {"\xff\xfe" DIGITS, "UTF-8"}};
    uint8_t secrets[JWT_SECRETS_MAX][JWT_SECRET_BYTES];
    char error[512];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        int fd = open(path, O_WRONLY | O_TRUNC | O_CLOEXEC);
        assert_int_equal(fd_write_all(fd, rows[i][0], strlen(rows[i][0])), 0);
        fd_close(&fd);
        assert_true(jwt_secrets_read(path, secrets, error, sizeof error) < 0);
        assert_non_null(strstr(error, rows[i][1]));
    }
}

/* Whoever gives op-node's file to the conductor's user keeps op-node from starting. */
static void an_unreadable_engine_secret_needs_a_copy(void **state)
{
    uint8_t secrets[JWT_SECRETS_MAX][JWT_SECRET_BYTES];
    char of_engine[512] = "", of_rpc[512] = "";
    const uid_t user = geteuid(), nobody = 65534;
    (void)state;
    if (user == 0 && seteuid(nobody) != 0)
        skip(); /* This user namespace has only root, who can read every file. */
    if (user != 0)
        assert_int_equal(chmod(path, 0200), 0);
    (void)jwt_secret_read(path, secrets[0], of_engine, sizeof of_engine);
    (void)jwt_secrets_read(path, secrets, of_rpc, sizeof of_rpc);
    assert_int_equal(seteuid(user), 0);
    assert_int_equal(chmod(path, 0600), 0);
    assert_non_null(strstr(of_engine, "a copy"));
    assert_non_null(strstr(of_engine, "op-conductor-supervisor"));
    assert_non_null(strstr(of_rpc, "op-conductor-supervisor"));
}

/* The supervisor reads it, and must never wait. */
static void a_pipe_without_a_writer_is_no_secret(void **state)
{
    uint8_t secret[JWT_SECRET_BYTES];
    char error[512];
    (void)state;
    assert_int_equal(unlink(path), 0);
    assert_int_equal(mkfifo(path, 0600), 0);
    assert_true(jwt_secret_read(path, secret, error, sizeof error) < 0);
}

static int make_file(void **state)
{
    int fd = mkstemp(path);
    (void)state;
    fd_close(&fd);
    return 0;
}

static int remove_file(void **state)
{
    (void)state;
    return unlink(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_of_all_kinds),
        cmocka_unit_test(the_advice_names_the_cause),
        cmocka_unit_test(an_unreadable_engine_secret_needs_a_copy),
        cmocka_unit_test(a_pipe_without_a_writer_is_no_secret),
    };
    return cmocka_run_group_tests(tests, make_file, remove_file);
}
