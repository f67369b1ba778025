#include "rpcd/status_reader/phrase.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

void phrase_add(char *buf, size_t size, const char *format, ...)
{
    const size_t len = strlen(buf);
    va_list args;
    va_start(args, format);
    vsnprintf(buf + len, size - len, format, args);
    va_end(args);
}

void phrase_list(char *buf, size_t size, const char *separator, const char *item)
{
    phrase_add(buf, size, "%s%s", buf[0] != '\0' ? separator : "", item);
}

void phrase_add_time(char *buf, size_t size, uint64_t time_s)
{
    const time_t time = (time_t)time_s;
    struct tm tm;
    char text[32];
    if (gmtime_r(&time, &tm) != NULL && strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S UTC", &tm) != 0)
        phrase_add(buf, size, "%s", text);
    else
        phrase_add(buf, size, "an invalid time");
}

void phrase_add_duration(char *buf, size_t size, uint64_t seconds)
{
    const uint64_t minutes = seconds / 60, hours = minutes / 60, days = hours / 24;
    if (days > 0)
        phrase_add(buf, size, "%" PRIu64 " d %" PRIu64 " h", days, hours % 24);
    else if (hours > 0)
        phrase_add(buf, size, "%" PRIu64 " h %" PRIu64 " min", hours, minutes % 60);
    else if (minutes > 0)
        phrase_add(buf, size, "%" PRIu64 " min %" PRIu64 " s", minutes, seconds % 60);
    else
        phrase_add(buf, size, "%" PRIu64 " s", seconds);
}

void phrase_add_gap(char *buf, size_t size, uint64_t ms, bool is_estimated)
{
    const uint64_t seconds = ms / 1000;
    const char *about = is_estimated ? "about " : "";
    if (seconds < 120)
        phrase_add(buf, size, "%s%.1f s", about, (double)ms / 1e3);
    else
        phrase_add(buf, size, "%s%" PRIu64 " min %" PRIu64 " s", about, seconds / 60, seconds % 60);
}

void phrase_add_blocks(char *buf, size_t size, uint64_t first, uint64_t last)
{
    if (last == 0)
        phrase_add(buf, size, "block %" PRIu64 " and an unknown number after it", first);
    else if (last == first)
        phrase_add(buf, size, "block %" PRIu64, first);
    else
        phrase_add(buf, size, "blocks %" PRIu64 " to %" PRIu64, first, last);
}
