/* The table of all flags, with their defaults and help texts. env.h derives each flag's environment variable from the
 * flag's name. */
#ifndef OC_SUPERVISOR_CONFIG_FLAGS_AND_DEFAULTS_H
#define OC_SUPERVISOR_CONFIG_FLAGS_AND_DEFAULTS_H

#include "shared/base/redact.h"
#include "supervisor/config/options.h"

#include <stddef.h>
#include <stdint.h>

enum flag_type {
    FLAG_STRING,
    FLAG_BOOL,
    FLAG_UINT,
    FLAG_BYTES,    /* A size with or without a unit, stored in bytes. */
    FLAG_INT,      /* A port number, from 0 to 65535. */
    FLAG_DURATION, /* A Go duration with its unit, stored in milliseconds. */
    FLAG_SECONDS,  /* Whole seconds, as in the Go op-conductor, or a Go duration; stored in milliseconds. */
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
    GROUP_BATCHER,
    GROUP_HEALTH,
    GROUP_RPC,
    GROUP_FLASHBLOCKS,
    GROUP_METRICS,
    GROUP_LOG,
    GROUP_OPERATION,
    GROUP_INERT,
    GROUP_COUNT
};

enum flag_need { NEED_NO, NEED_YES, NEED_UNLESS_WITNESS, NEED_ON_SEQUENCER };

enum flag_trait {
    FLAG_RELOADS = 1, /* A reload can change the flag, unless can_change_now (reload_changes.c) forbids the change. */
    FLAG_MATCHES = 2, /* All members should have the same value. */
    FLAG_UNUSED = 4,  /* The flag is accepted, but its value has no effect. */
    /* The next three traits say which part of the flag's value must be redacted (see enum secrecy). */
    FLAG_SECRET_IN_URL = 8,
    FLAG_SECRET_OR_PATH = 16,
    FLAG_SECRET_ALWAYS = 32,
};

struct flag {
    const char *name;
    enum flag_type type;
    enum flag_group group; /* The section of --help. Setting a flag of GROUP_INERT causes a warning. */
    enum flag_need need;
    const char *value_name;   /* The value's placeholder in --help, or NULL for a boolean. */
    const char *default_text; /* The default value, or "" if there is none. */
    const char *help;
    size_t offset;   /* The offset of the flag's field in struct options, or FLAG_NO_FIELD if it has none. */
    size_t size;     /* The field's size in bytes. */
    unsigned traits; /* A bit set of enum flag_trait. */
};

/* Each size must hold whole blocks, and one transaction may be this large. A smaller number, such as 8 for 8 GiB, has
 * lost its unit. */
#define FLAG_BYTES_MIN (UINT64_C(128) << 10)
#define FLAG_NO_FIELD ((size_t)-1)

extern const struct flag flag_table[];
extern const unsigned flag_count;

/* Returns the flag's index in flag_table, or -1. `name` has no leading dashes and need not be NUL-terminated. */
int flag_find(const char *name, size_t len);
/* Returns the index of the first flag that an error message names with two dashes, or -1. */
int flag_find_in_message(const char *message);
const char *flag_group_title(enum flag_group group);

enum secrecy flag_secrecy(const struct flag *flag);
enum secrecy flag_secrecy_by_name(const char *name);
/* Yields the flag's value with its secret parts redacted, for use in a message. */
#define FLAG_SHOWN(name, value) REDACTED(flag_secrecy_by_name(name), (value))

/* Parses `text` and stores the value in the flag's field of `opts`, if the flag has a field. Returns 0, OC_ESYNTAX or
 * OC_ERANGE. On error, *ret_expected describes the valid values. */
int flag_store(const struct flag *flag, const char *text, struct options *opts, const char **ret_expected);

/* Returns the name that the Go op-conductor's error messages use for a flag type, or "" if they use none. */
const char *flag_type_name(enum flag_type type);

#endif
