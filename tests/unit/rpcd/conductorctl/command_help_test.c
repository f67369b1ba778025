/* The help of conductorctl: how it is requested, and that it agrees with the parser. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rpcd/conductorctl/command_help.h"
#include "rpcd/conductorctl/command_table.h"

#include <stdlib.h>
#include <string.h>
#include <wordexp.h>

struct parsed {
    int code;
    bool is_help;
    char command[64], error[512], member[64], call[256];
};

/* Parses a line as a shell would split it. */
__attribute__((format(printf, 1, 2))) static struct parsed parse(const char *fmt, ...)
{
    char line[256];
    va_list args;
    va_start(args, fmt);
    vsnprintf(line, sizeof line, fmt, args);
    va_end(args);
    wordexp_t words;
    struct ctl_request req;
    assert_int_equal(wordexp(line, &words, WRDE_NOCMD), 0);
    assert_string_equal(words.we_wordv[0], "conductorctl");
    struct parsed p = {.code = ctl_parse((int)words.we_wordc, words.we_wordv, "http://default", &req)};
    p.is_help = req.is_help;
    snprintf(p.command, sizeof p.command, "%s", req.command != NULL ? req.command : "");
    snprintf(p.error, sizeof p.error, "%s", req.error);
    const char *first_word = req.word_count > 0 ? req.words[0] : "";
    snprintf(p.member, sizeof p.member, "%s", req.node != NULL ? req.node : first_word);
    snprintf(p.call, sizeof p.call, "%s at %s", req.params != NULL ? req.params : "", req.node != NULL ? req.node : "");
    if (req.is_help)
        assert_true(req.run == NULL && req.method == NULL);
    free(req.params);
    wordfree(&words);
    return p;
}

static void expect_help(struct parsed p, const char *topic)
{
    assert_string_equal(p.error, "");
    assert_int_equal(p.code, CTL_OK);
    assert_true(p.is_help);
    assert_string_equal(p.command, topic);
}

static char *render(const char *topic)
{
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    assert_non_null(out);
    command_print_help(out, topic);
    assert_int_equal(fclose(out), 0);
    return text;
}

static bool is_first_form(size_t i)
{
    return i == 0 || strcmp(command_table[i].name, command_table[i - 1].name) != 0;
}

static void every_command_has_help(void **state)
{
    (void)state;
    for (size_t i = 0; i < command_count; i++) {
        const struct command *c = &command_table[i];
        expect_help(parse("conductorctl help %s", c->name), c->name);
        expect_help(parse("conductorctl help %s extra words --yes", c->name), c->name);
        expect_help(parse("conductorctl %s --help", c->name), c->name);
        expect_help(parse("conductorctl -h %s", c->name), c->name);
        if (is_first_form(i)) {
            assert_true(c->description != NULL && c->examples != NULL && c->manual != NULL);
            assert_true(c->risks != NULL ||
                        (c->traits & (COMMAND_CONFIRMS | COMMAND_CONFIRMS_ITSELF | COMMAND_FOR_LEADER)) == 0);
        }
        char *text = render(c->name);
        assert_non_null(strstr(text, c->args));
        free(text);
    }
}

static void expect_80_columns(const char *topic)
{
    char *text = render(topic), *rest = text;
    while (rest != NULL) {
        const char *line = strsep(&rest, "\n");
        if (strlen(line) > 80)
            fail_msg("too wide: %s", line);
    }
    free(text);
}

static void all_help_fits_80_columns(void **state)
{
    static const char *const topics[] = {NULL, "options", "node", "pki", "shadow", "rollout"};
    (void)state;
    for (size_t i = 0; i < sizeof topics / sizeof topics[0]; i++)
        expect_80_columns(topics[i]);
    for (size_t i = 0; i < command_count; i++)
        expect_80_columns(command_table[i].name);
}

static void dangerous_commands_come_last(void **state)
{
    (void)state;
    char *text = render(NULL);
    const char *maintenance = strstr(text, "\nMaintenance"), *emergencies = strstr(text, "\nEmergencies");
    assert_true(maintenance != NULL && emergencies > maintenance);
    assert_null(strstr(emergencies + strcspn(emergencies, ":") + 1, ":\n"));
    for (size_t i = 0; i < command_count; i++) {
        const unsigned traits = command_table[i].traits;
        char row[64];
        snprintf(row, sizeof row, "\n  %s  ", command_table[i].name);
        const char *at = strstr(text, row);
        assert_non_null(at);
        if ((traits & (COMMAND_CONFIRMS | COMMAND_CONFIRMS_ITSELF | COMMAND_FOR_LEADER)) != 0)
            assert_true(at > maintenance);
        if ((traits & COMMAND_CONFIRMS_TWICE) != 0)
            assert_true(at > emergencies);
    }
    free(text);
}

static void a_member_is_named_in_either_way(void **state)
{
    static const char *const same[][2] = {
        {"pause b", "pause --node b"},
        {"status b", "--node b status"},
        {"node restart b", "node restart --node b"},
        {"restart rpcd b", "restart rpcd --node b"},
        {"override true b", "override --node b true"},
        {"drain b", "drain --node b"},
        {"doctor b", "doctor --node b"},
        {"transfer b --if-healthy", "transfer --node b --if-healthy"},
        {"add-voter b h:1 7", "add-voter --node b h:1 7"},
        {"remove b", "remove --node=b"},
    };
    static const char *const refused[] = {"pause a --node b",  "pause a b",           "pause a --all", "pause ''",
                                          "--node 1 remove 3", "transfer a --node b", "halt b",        "call m [] b"};
    (void)state;
    for (size_t i = 0; i < sizeof same / sizeof same[0]; i++) {
        const struct parsed first = parse("conductorctl %s", same[i][0]), second = parse("conductorctl %s", same[i][1]);
        assert_true(first.code == CTL_OK && second.code == CTL_OK);
        assert_string_equal(first.member, "b");
        assert_string_equal(second.member, "b");
        assert_string_equal(first.call, second.call);
    }
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++)
        assert_int_equal(parse("conductorctl %s", refused[i]).code, CTL_USAGE);
}

/* Reads the rendered help, so that an example that was wrapped fails too. */
static void every_example_parses_as_its_command(void **state)
{
    (void)state;
    for (size_t i = 0; i < command_count; i++) {
        const char *name = command_table[i].name, *line;
        char *text = render(name), *rest = strstr(text, "Examples:\n  ");
        assert_non_null(strsep(&rest, "\n"));
        while ((line = strsep(&rest, "\n")) != NULL && line[0] != '\0') {
            const struct parsed p = parse("%s", strncmp(line, "  sudo ", 7) == 0 ? line + 7 : line);
            if (p.code != CTL_OK)
                fail_msg("%s: %s", line, p.error);
            assert_string_equal(p.is_help ? "help" : p.command, name);
        }
        free(text);
    }
}

static void help_wins_over_mistakes(void **state)
{
    static const char *const rows[][2] = {
        {"help", ""},
        {"--help", ""},
        {"help node", "node"},
        {"help options", "options"},
        {"pki --help", "pki"},
        {"node -h stop", "node stop"},
        {"--rpc /x help halt", "halt"},
        {"halt now --yes --help", "halt"},
        {"halt --bogus --all -h", "halt"},
        {"halt --reason -h", "halt"},
        {"halt --timeout soon --reason --help", "halt"},
        {"remove a b c d e f g h i j k l m n o p q r s t u v w x y z --help", "remove"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        expect_help(parse("conductorctl %s", rows[i][0]), rows[i][1]);
    assert_false(parse("conductorctl drain -- -h").is_help);
    assert_false(parse("conductorctl halt --reason help").is_help);
    assert_false(parse("conductorctl halt --reason=-h").is_help);
}

static void an_order_that_does_not_run_is_no_success(void **state)
{
    static const char *const rows[][2] = {
        {"halt -v --yes", "-v and --version"},  {"-v halt --yes", "-v and --version"},
        {"halt --version", "-v and --version"}, {"--version wait-ready", "-v and --version"},
        {"drain b -v", "-v and --version"},     {"-v --bogus", "unknown option"},
        {"halt -h --yes", "-h shows the help"}, {"halt --yes --reason -h", "--reason needs a value"},
        {"halt -h seq-1", "-h shows the help"}, {"node stop -h seq-1", "-h shows the help"},
        {"-h seq-1 halt", "unknown command"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct parsed p = parse("conductorctl %s", rows[i][0]);
        if (p.code != CTL_USAGE || strstr(p.error, rows[i][1]) == NULL)
            fail_msg("%s: %s", rows[i][0], p.error);
    }
    assert_int_equal(parse("conductorctl --rpc /x -v").code, CTL_OK);
}

static void errors_suggest_a_command_or_its_help(void **state)
{
    static const char *const rows[][2] = {
        {"help hlat", "unknown command 'hlat': did you mean halt? (see conductorctl --help)"},
        {"resme -h", "did you mean resume?"},
        {"doctorr", "did you mean doctor?"},
        {"help logs", "did you mean node logs?"},
        {"help pki make", "unknown command 'pki make': did you mean pki init, pki issue, pki renew-rpc?"},
        {"help xyz", "unknown command 'xyz' (see conductorctl --help)"},
        {"'node stop'", "did you mean node stop?"},
        {"drain", "usage: conductorctl drain NAME (see conductorctl drain --help)"},
        {"--bogus node stop --yes", "unknown option '--bogus' (see conductorctl node stop --help)"},
        {"stop --timeout 1",
         "wait-ready, bootstrap, halt, drain, node restart, migrate, batcher move, batcher restart, batcher start, "
         "batcher stop, batcher flush (see conductorctl stop --help)"},
        {"halt --node b", "demote, remove, batcher move (see conductorctl halt --help)"},
        {"switchover", "did you mean transfer?"},
        {"failover b", "did you mean transfer?"},
        {"list", "did you mean status, members?"},
        {"version", "did you mean --version?"},
        {"pause a b", "usage: conductorctl pause [NAME] (see"},
        {"override maybe", "(see conductorctl override --help)"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct parsed p = parse("conductorctl %s", rows[i][0]);
        if (p.code != CTL_USAGE || strstr(p.error, rows[i][1]) == NULL)
            fail_msg("%s: %s", rows[i][0], p.error);
    }
}

static void help_shows_only_what_applies(void **state)
{
    static const struct {
        const char *topic, *shown, *omitted;
    } rows[] = {
        {"halt", "  --reason TEXT", "--node"},
        {"halt", "(default: 10)", "(default: 60)"},
        {"status", "  --json", "--yes"},
        {"restart", "  --yes", "--rolling"},
        {"force-new-cluster", "  --yes", "--rpc"},
        {"bootstrap", "  --rpc", "--json"},
        {"node", "  node logs", "pki"},
        {NULL, "\n  backup ", "Options:"},
        {"options", "\nExit codes:", "--force"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char *text = render(rows[i].topic);
        if (strstr(text, rows[i].shown) == NULL || strstr(text, rows[i].omitted) != NULL)
            fail_msg("want %s and no %s in: %s", rows[i].shown, rows[i].omitted, text);
        free(text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_command_has_help),
        cmocka_unit_test(every_example_parses_as_its_command),
        cmocka_unit_test(help_wins_over_mistakes),
        cmocka_unit_test(errors_suggest_a_command_or_its_help),
        cmocka_unit_test(help_shows_only_what_applies),
        cmocka_unit_test(all_help_fits_80_columns),
        cmocka_unit_test(dangerous_commands_come_last),
        cmocka_unit_test(a_member_is_named_in_either_way),
        cmocka_unit_test(an_order_that_does_not_run_is_no_success),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
