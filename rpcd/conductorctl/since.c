#include "rpcd/conductorctl/since.h"

#include "shared/base/min_max.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define DIGITS "0123456789"
/* With no more digits, and as many parts as there are units, a sum of ages cannot overflow. */
#define AGE_DIGITS_MAX 9

bool since_is_sequence(const char *text)
{
    return *text != '\0' && text[strspn(text, DIGITS)] == '\0';
}

bool since_parse_age(const char *text, uint64_t *ret_s)
{
    static const struct {
        char letter;
        uint64_t seconds;
    } units[] = {{'w', 604800}, {'d', 86400}, {'h', 3600}, {'m', 60}, {'s', 1}};
    const char *at = text;
    *ret_s = 0;
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        const size_t digits = strspn(at, DIGITS);
        if (digits == 0 || digits > AGE_DIGITS_MAX || at[digits] != units[i].letter)
            continue;
        *ret_s += strtoull(at, NULL, 10) * units[i].seconds;
        at += digits + 1;
    }
    return at != text && *at == '\0';
}

/* Reads the time of day that may follow a date, and returns the rest of the text. */
static const char *parse_time_of_day(const char *text, struct tm *tm)
{
    if (*text != ' ' && *text != 'T')
        return text;
    const char *rest = strptime(text + 1, "%H:%M", tm);
    if (rest != NULL && *rest == ':')
        rest = strptime(rest + 1, "%S", tm);
    /* The times that conductorctl prints have milliseconds. */
    if (rest != NULL && *rest == '.')
        rest += 1 + strspn(rest + 1, DIGITS);
    return rest;
}

static bool parse_date(const char *text, time_t *ret_s)
{
    struct tm tm = {.tm_isdst = -1}, zone = {0};
    const char *rest = strspn(text, DIGITS) == 4 ? strptime(text, "%Y-%m-%d", &tm) : NULL;
    if (rest != NULL)
        rest = parse_time_of_day(rest, &tm);
    /* conductorctl prints the name of the local time zone after a time. */
    tzset();
    if (rest != NULL && *rest == ' ' && (strcmp(rest + 1, tzname[0]) == 0 || strcmp(rest + 1, tzname[1]) == 0))
        rest = "";
    if (rest != NULL && strcmp(rest, " UTC") == 0)
        rest = "Z";
    const bool has_zone = rest != NULL && *rest != '\0';
    if (has_zone)
        rest = strptime(rest, "%z", &zone);
    if (rest == NULL || *rest != '\0')
        return false;
    /* The conversion turns a day that does not exist, such as February 30, into one of the next month. */
    const int day = tm.tm_mday;
    *ret_s = has_zone ? timegm(&tm) - zone.tm_gmtoff : mktime(&tm);
    return *ret_s >= 0 && tm.tm_mday == day;
}

const char *since_parse(const char *text, uint64_t now_ms, uint64_t *ret_ms)
{
    uint64_t age_s;
    time_t date_s;
    if (since_parse_age(text, &age_s))
        *ret_ms = saturating_sub(now_ms, age_s * 1000);
    else if (parse_date(text, &date_s))
        *ret_ms = (uint64_t)date_s * 1000;
    else
        return "needs an age such as 90m, 12h or 7d, or a date such as 2027-01-05 or '2027-01-05 14:30'";
    return *ret_ms > now_ms ? "names a time in the future. A date without a time zone is in local time" : NULL;
}
