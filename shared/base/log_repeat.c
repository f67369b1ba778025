#include "shared/base/log_repeat.h"

#include "shared/base/time_limits.h"

bool log_repeat_should_log(struct log_repeat *r, uint64_t condition, uint64_t now_ns)
{
    if (condition != r->condition)
        *r = (struct log_repeat){.condition = condition};
    if (++r->count > LOG_REPEAT_BURST && now_ns < r->logged_ns + LOG_REPEAT_REMINDER_MS * MS_NS)
        return false;
    r->logged_ns = now_ns;
    return true;
}

uint64_t log_repeat_hash(uint64_t condition, const char *text)
{
    for (; *text != '\0'; text++)
        if (*text < '0' || *text > '9')
            condition = condition * 131 + (unsigned char)*text;
    return condition;
}
