#include "rpcd/report/phrase.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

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
