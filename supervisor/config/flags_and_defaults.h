/* The table of all flags. env.h derives the environment variables from the names. */
#ifndef OC_SUPERVISOR_CONFIG_FLAGS_AND_DEFAULTS_H
#define OC_SUPERVISOR_CONFIG_FLAGS_AND_DEFAULTS_H

#include "shared/base/redact.h"
#include "supervisor/config/options.h"

#include <stddef.h>

enum flag_type {
    FLAG_STRING,
    FLAG_BOOL,
    FLAG_UINT,
    FLAG_INT,      /* a port, 0 to 65535 */
    FLAG_DURATION, /* Go duration with its unit; stored in ms */
    FLAG_SECONDS,  /* whole seconds, as in the Go op-conductor, or a Go duration; stored in ms */
    FLAG_LEVEL,
    FLAG_FORMAT,
    FLAG_EL_API,
    FLAG_CLIENT,
    FLAG_PPROF_TYPE,
};

enum flag_group {
    GROUP_CONSENSUS,
    GROUP_RAFT,
    GROUP_NODE,
    GROUP_MANAGED,
    GROUP_HEALTH,
    GROUP_RPC,
    GROUP_FLASHBLOCKS,
    GROUP_METRICS,
    GROUP_LOG,
    GROUP_OPERATION,
    GROUP_INERT,
    GROUP_COUNT
};

enum flag_need { NEED_NO, NEED_YES, NEED_UNLESS_WITNESS };

enum flag_trait {
    FLAG_RELOADS = 1, /* a reload applies it; reload_changes.c has the exceptions */
    FLAG_MATCHES = 2, /* all members should have the same value */
    FLAG_UNUSED = 4,  /* its value changes nothing */
    /* What of its value may be secret: see enum secrecy. */
    FLAG_SECRET_IN_URL = 8,
    FLAG_SECRET_OR_PATH = 16,
    FLAG_SECRET_ALWAYS = 32,
};

struct flag {
    const char *name;
    enum flag_type type;
    enum flag_group group; /* setting a GROUP_INERT flag gives a warning */
    enum flag_need need;
    const char *value_name;   /* in --help; NULL for booleans */
    const char *default_text; /* "": none */
    const char *help;
    size_t offset;   /* in struct options; FLAG_NO_FIELD: the value is not stored */
    size_t size;     /* of the field in bytes */
    unsigned traits; /* enum flag_trait */
};

#define FLAG_NO_FIELD ((size_t)-1)

extern const struct flag flag_table[];
extern const unsigned flag_count;

/* Index in flag_table, or -1. The name has no dashes in front and need not be terminated. */
int flag_find(const char *name, size_t len);
const char *flag_group_title(enum flag_group group);

enum secrecy flag_secrecy(const struct flag *flag);
enum secrecy flag_secrecy_by_name(const char *name);
/* What a message may show of a flag's value. */
#define FLAG_SHOWN(name, value) REDACTED(flag_secrecy_by_name(name), (value))

/* Checks `text` and stores it in the flag's field of `opts`, if it has one. Returns 0, OC_ESYNTAX or OC_ERANGE. On
 * error, *ret_want says which values are valid. */
int flag_store(const struct flag *flag, const char *text, struct options *opts, const char **ret_want);

/* The type's name in Go, for error messages; "" if it has none. */
const char *flag_type_name(enum flag_type type);

#endif
