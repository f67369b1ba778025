/* Finds the settings and JWT secrets that differ between members, for `conductorctl doctor`.
 *
 * All of these findings are advice, which does not affect the exit code. A cluster with differing settings can be
 * healthy, and scripts rely on exit code 0 for it. If a difference causes a problem, another check reports that
 * problem. */
#include "rpcd/conductorctl/doctor/doctor.h"
#include "rpcd/status_reader/json_field.h"
#include "rpcd/status_reader/phrase.h"

#include <string.h>

#define SHARE_SECRET                                                                                                   \
    "unless this is intended, put the same secret into the file of --rpc.jwt-secret on all members, and run "          \
    "conductorctl "                                                                                                    \
    "reload on each. Until then, halt, transfer and the other commands for the leader may work only on the leader"

/* A text buffer for one finding. Text that does not fit is truncated. */
struct sentence {
    char text[DOCTOR_TEXT_SIZE];
};

#define APPEND(s, ...) phrase_add((s)->text, sizeof(s)->text, __VA_ARGS__)

static void append_name(struct sentence *s, const char *name)
{
    phrase_list(s->text, sizeof s->text, ", ", name);
}

/* Returns the member's value of a setting, or NULL if the member did not answer or its release lacks the setting. The
 * settings of a replica need not match, because it never leads. */
static const char *find_value(const struct doctor_settings *member, const char *name)
{
    const cJSON *setting;
    if (member->is_replica)
        return NULL;
    cJSON_ArrayForEach(setting, field_get(member->answer, "settings"))
    {
        if (strcmp(field_text(setting, "name"), name) == 0)
            return field_text(setting, "value");
    }
    return NULL;
}

/* Returns the index of the first member that has the setting, or `count` if there is none. If `value` is not NULL, the
 * setting must also have that value. */
static unsigned find_first(const struct doctor_settings *members, unsigned count, const char *name, const char *value)
{
    for (unsigned i = 0; i < count; i++) {
        const char *own = find_value(&members[i], name);
        if (own != NULL && (value == NULL || strcmp(own, value) == 0))
            return i;
    }
    return count;
}

/* Adds advice if the members have different values for the setting `name`, and returns whether they do. */
static bool check_setting(struct doctor_report *r, const struct doctor_settings *members, unsigned count,
                          const char *name)
{
    struct sentence s = {""};
    unsigned values = 0;
    APPEND(&s, "the members differ in %s%.64s:", name[0] == '-' ? "" : "--", name);
    for (unsigned i = 0; i < count; i++) {
        const char *value = find_value(&members[i], name);
        struct sentence names = {""};
        if (value == NULL || find_first(members, count, name, value) != i)
            continue;
        for (unsigned k = i; k < count; k++) {
            const char *other = find_value(&members[k], name);
            if (other != NULL && strcmp(other, value) == 0)
                append_name(&names, members[k].name);
        }
        APPEND(&s, "%s %.100s on %s", values++ > 0 ? ";" : "", value[0] != '\0' ? value : "not set", names.text);
    }
    if (values > 1)
        doctor_advise(r, FINDING_SETTINGS_DIFFER,
                      "unless this is intended, give all members the same value, and run conductorctl reload. It says "
                      "whether a restart is needed",
                      "%s", s.text);
    return values > 1;
}

static const cJSON *secrets_of(const struct doctor_settings *member)
{
    return field_get(member->answer, "secret_fingerprints");
}

static bool share_secret(const struct doctor_settings *a, const struct doctor_settings *b)
{
    const cJSON *of_a, *of_b;
    cJSON_ArrayForEach(of_a, secrets_of(a))
    {
        cJSON_ArrayForEach(of_b, secrets_of(b))
        {
            if (cJSON_Compare(of_a, of_b, true))
                return true;
        }
    }
    return false;
}

/* Reports the first member that shares no JWT secret with some other member. One finding is enough to make the operator
 * compare the secret files. */
static void check_secret_pairs(struct doctor_report *r, const struct doctor_settings *members, unsigned count)
{
    for (const struct doctor_settings *a = members; a < members + count; a++) {
        struct sentence mismatched = {""}, s = {""};
        for (const struct doctor_settings *b = a + 1; b < members + count; b++)
            if (cJSON_GetArraySize(secrets_of(a)) > 0 && cJSON_GetArraySize(secrets_of(b)) > 0 && !share_secret(a, b))
                append_name(&mismatched, b->name);
        if (mismatched.text[0] == '\0')
            continue;
        APPEND(&s, "%s shares no token secret with %s. No command is forwarded between them, not even halt", a->name,
               mismatched.text);
        doctor_advise(r, FINDING_SECRET_MISMATCH, SHARE_SECRET, "%s", s.text);
        return;
    }
}

static void check_secrets(struct doctor_report *r, const struct doctor_settings *members, unsigned count)
{
    struct sentence open = {""}, two = {""}, s = {""};
    bool has_tokens = false;
    for (const struct doctor_settings *m = members; m < members + count; m++) {
        const int secrets = cJSON_GetArraySize(secrets_of(m));
        if (secrets > 0)
            has_tokens = true;
        if (secrets == 0 && cJSON_IsArray(secrets_of(m)))
            append_name(&open, m->name);
        else if (secrets > 1)
            append_name(&two, m->name);
    }
    check_secret_pairs(r, members, count);
    if (has_tokens && open.text[0] != '\0') {
        APPEND(&s, "some members ask for a token, but these do not: %s", open.text);
        doctor_advise(r, FINDING_SECRET_MISMATCH,
                      "set --rpc.jwt-secret there, too. Until then, they cannot forward commands to the others", "%s",
                      s.text);
    }
    if (two.text[0] != '\0') {
        s.text[0] = '\0';
        APPEND(&s, "two token secrets are still accepted by %s", two.text);
        doctor_advise(r, FINDING_SECRET_ROTATION_PENDING,
                      "when all clients have new tokens, remove the old secret from the file of --rpc.jwt-secret, and "
                      "run conductorctl reload",
                      "%s", s.text);
    }
}

/* Adds a finding if members[at] has returned no settings. Members that failed for the same reason share one finding,
 * which is added when `at` is the first of them. */
static void check_unanswered(struct doctor_report *r, const struct doctor_settings *members, unsigned count,
                             unsigned at)
{
    struct sentence names = {""}, s = {""};
    if (members[at].answer != NULL)
        return;
    if (members[at].reason == REASON_SECRET_MISMATCH) {
        APPEND(&s,
               "%s shares no token secret with this caller, so no command reaches it from here, not even halt, and its "
               "settings were "
               "not compared",
               members[at].name);
        doctor_advise(r, FINDING_SECRET_MISMATCH, SHARE_SECRET, "%s", s.text);
        return;
    }
    for (unsigned i = 0; i < count; i++) {
        if (members[i].answer != NULL || strcmp(members[i].problem, members[at].problem) != 0)
            continue;
        if (i < at)
            return;
        append_name(&names, members[i].name);
    }
    APPEND(&s, "the settings of %s were not compared: %s", names.text, members[at].problem);
    doctor_advise(r, FINDING_SETTINGS_UNCHECKED,
                  "run conductorctl doctor again when all members are reachable and run this release", "%s", s.text);
}

void doctor_check_settings(struct doctor_report *r, const struct doctor_settings *members, unsigned count)
{
    unsigned answered = 0, differing = 0;
    for (unsigned i = 0; i < count; i++) {
        const cJSON *setting;
        if (members[i].answer != NULL)
            answered++;
        cJSON_ArrayForEach(setting, field_get(members[i].answer, "settings"))
        {
            const char *name = field_text(setting, "name");
            if (!field_is_true(setting, "should_match") || find_first(members, count, name, NULL) != i)
                continue;
            if (check_setting(r, members, count, name))
                differing++;
        }
        check_unanswered(r, members, count, i);
    }
    if (answered > 1 && differing == 0)
        doctor_pass(r, FINDING_SETTINGS_DIFFER, "%u of %u members were asked, and agree in the settings that matter",
                    answered, count);
    check_secrets(r, members, count);
}
