/* The logger writes one line per message, in one of the Go op-conductor's six formats, and never blocks. Logging is
 * thread-safe if the sink is. Call log_init and log_set_sink before starting threads.
 *
 *   LOG_INFO("Leadership status changed", LOG_S("server", id), LOG_B("leader", is_leader));
 */
#ifndef OC_SHARED_BASE_LOG_H
#define OC_SHARED_BASE_LOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum log_level { LOG_TRACE, LOG_DEBUG, LOG_INFO, LOG_WARN, LOG_ERROR, LOG_CRIT, LOG_LEVEL_COUNT };
enum log_format {
    LOG_FMT_TEXT,
    LOG_FMT_TERMINAL,
    LOG_FMT_LOGFMT,
    LOG_FMT_LOGFMTMS,
    LOG_FMT_JSON,
    LOG_FMT_JSONMS,
    LOG_FMT_COUNT
};

/* Longer lines are truncated, so that each write to a pipe is atomic. */
#define LOG_LINE_MAX_BYTES 4096

enum log_attr_kind { LOG_KIND_STR, LOG_KIND_U64, LOG_KIND_I64, LOG_KIND_BOOL, LOG_KIND_HEX, LOG_KIND_ERR };

struct log_attr {
    const char *key;
    enum log_attr_kind kind;
    union {
        const char *str;
        uint64_t u64;
        int64_t i64;
        bool b;
        const uint8_t *hash; /* 32 bytes, printed in hex with a 0x prefix. */
    } value;
};

#define LOG_S(k, v) ((struct log_attr){(k), LOG_KIND_STR, {.str = (v)}})
#define LOG_U(k, v) ((struct log_attr){(k), LOG_KIND_U64, {.u64 = (uint64_t)(v)}})
#define LOG_I(k, v) ((struct log_attr){(k), LOG_KIND_I64, {.i64 = (int64_t)(v)}})
#define LOG_B(k, v) ((struct log_attr){(k), LOG_KIND_BOOL, {.b = (v)}})
#define LOG_HASH(k, v) ((struct log_attr){(k), LOG_KIND_HEX, {.hash = (v)}})
/* Logs an error code of err.h as its message, under the key "err". */
#define LOG_E(v) ((struct log_attr){"err", LOG_KIND_ERR, {.i64 = (v)}})

struct log_options {
    enum log_level level;
    enum log_format format;
    bool color;       /* Applies only to the text and terminal formats. */
    bool with_pid;    /* Adds pid=N to every line. */
    const char *role; /* Adds role=… to every line, unless NULL. The logger keeps the pointer. */
};

/* A sink receives every log line, including its newline, and must not block. The default sink writes to stdout, and
 * drops a line if the write would block. */
typedef void (*log_sink_fn)(void *ctx, const char *line, size_t len);

void log_init(const struct log_options *options);
/* Configures the logger for interactive commands: it writes only warnings and errors, as plain sentences on stderr. In
 * this mode, logging may block. */
void log_init_plain(void);
void log_set_sink(log_sink_fn sink, void *ctx); /* A NULL sink restores the default sink. */
void log_set_level(enum log_level level);
bool log_enabled(enum log_level level);

const char *log_level_name(enum log_level level);

/* These functions parse the values of --log.level and --log.format. Only format names are case-sensitive. Both return 0
 * or OC_ESYNTAX. */
int log_parse_level(const char *text, enum log_level *ret_level);
int log_parse_format(const char *text, enum log_format *ret_format);

/* Formats and writes one log line at any level, and preserves errno. Call it through the LOG_* macros below. */
void log_emit(enum log_level level, const char *msg, const struct log_attr *attrs, size_t n_attrs);

/* Formats one log line, including its newline, and returns its length. If the line does not fit, attributes are dropped
 * or strings truncated, but the line stays well-formed as long as the buffer has at least 256 bytes. */
size_t log_format_line(char *buf, size_t buf_size, const struct log_options *options, uint64_t wall_ns,
                       enum log_level level, const char *msg, const struct log_attr *attrs, size_t n_attrs);

/* Like log_format_line, but formats the message as a plain sentence without a timestamp, for interactive commands (see
 * log_init_plain). Every level except LOG_CRIT is labelled as a warning. */
size_t log_format_plain(char *buf, size_t buf_size, enum log_level level, const char *msg, const struct log_attr *attrs,
                        size_t n_attrs);

/* Writes a line whatever --log.level is. It is for the audit trail, and for the other lines that docs/monitoring.md
 * tells operators to search for after an incident. */
#define LOG_ALWAYS(level, msg, ...)                                                                                    \
    do {                                                                                                               \
        const struct log_attr log_attrs_[] = {{"", LOG_KIND_BOOL, {.b = false}}, ##__VA_ARGS__};                       \
        log_emit((level), (msg), log_attrs_ + 1, sizeof log_attrs_ / sizeof log_attrs_[0] - 1);                        \
    } while (0)
#define LOG_AT(level, msg, ...)                                                                                        \
    do {                                                                                                               \
        if (log_enabled(level))                                                                                        \
            LOG_ALWAYS(level, msg, ##__VA_ARGS__);                                                                     \
    } while (0)
#define LOG_TRACE(msg, ...) LOG_AT(LOG_TRACE, msg, ##__VA_ARGS__)
#define LOG_DEBUG(msg, ...) LOG_AT(LOG_DEBUG, msg, ##__VA_ARGS__)
#define LOG_INFO(msg, ...) LOG_AT(LOG_INFO, msg, ##__VA_ARGS__)
#define LOG_WARN(msg, ...) LOG_AT(LOG_WARN, msg, ##__VA_ARGS__)
#define LOG_ERROR(msg, ...) LOG_AT(LOG_ERROR, msg, ##__VA_ARGS__)
#define LOG_CRIT(msg, ...) LOG_AT(LOG_CRIT, msg, ##__VA_ARGS__)

#endif
