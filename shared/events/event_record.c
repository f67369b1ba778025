#include "shared/events/event_record.h"

#include "shared/base/crc32c.h"

#include <string.h>

static const char *const kind_names[EVENT_KIND_COUNT] = {
#define X(name, text) [RECORDED_##name] = (text),
    EVENT_KINDS(X)
#undef X
};

const char *event_kind_name(uint32_t kind)
{
    return kind < EVENT_KIND_COUNT && kind_names[kind] != NULL ? kind_names[kind] : "unknown";
}

static void copy_who(char dst[WHO_SIZE], const char *who)
{
    char text[WHO_SIZE] = "";
    memcpy(text, who, strnlen(who, sizeof text - 1));
    event_copy_text(dst, WHO_SIZE, text);
}

void event_get_by(const struct event_record *r, char ret[WHO_SIZE])
{
    if (r->kind == RECORDED_OPERATOR)
        copy_who(ret, r->request.by);
    else if (r->kind == RECORDED_ORDER || r->kind == RECORDED_MILESTONE)
        copy_who(ret, r->detail);
    else
        copy_who(ret, "");
}

void event_set_by(struct event_record *r, const char who[WHO_SIZE])
{
    copy_who(r->request.by, who);
}

static void copy_command(char dst[COMMAND_SIZE], const char *command)
{
    char text[COMMAND_SIZE] = "";
    memcpy(text, command, strnlen(command, sizeof text - 1));
    event_copy_text(dst, COMMAND_SIZE, text);
}

void event_get_command(const struct event_record *r, char ret[COMMAND_SIZE])
{
    copy_command(ret, r->kind == RECORDED_OPERATOR ? r->request.command : "");
}

void event_set_command(struct event_record *r, const char command[COMMAND_SIZE])
{
    copy_command(r->request.command, command);
}

bool event_belongs_in_history(const struct event_record *r)
{
    static const struct {
        enum event_kind kind;
        const char *subject; /* NULL stands for any subject. */
    } kept[] = {
        {RECORDED_SEQUENCER, NULL},
        {RECORDED_STALL, NULL},
        {RECORDED_HOLE, NULL},
        {RECORDED_HOLE_END, NULL},
        {RECORDED_RECOVER_MODE, NULL},
        {RECORDED_SAFE_STALL, NULL},
        {RECORDED_MILESTONE, NULL},
        {RECORDED_HEAD, "rewound"},
        {RECORDED_HEAD, "withdrawn"},
        {RECORDED_HEAD, "adopted"},
        {RECORDED_ORDER, "halt"},
        {RECORDED_ORDER, "pause"},
        {RECORDED_ORDER, "resume"},
        {RECORDED_ORDER, "in_charge"},
        {RECORDED_ORDER, "go_in_charge"},
        {RECORDED_OPERATOR, EVENT_FORCE_NEW_CLUSTER},
        {RECORDED_OPERATOR, EVENT_OVERRIDE},
        {RECORDED_OPERATOR, EVENT_ACCEPT_LOSS},
    };
    const bool was_refused = r->kind == RECORDED_OPERATOR && r->code != 0;
    for (size_t i = 0; i < sizeof kept / sizeof kept[0] && !was_refused; i++)
        if (r->kind == kept[i].kind && (kept[i].subject == NULL || strcmp(r->subject, kept[i].subject) == 0))
            return true;
    return false;
}

bool event_has_evidence(const struct event_record *r)
{
    return r->kind == RECORDED_HEAD && r->code != EVIDENCE_NONE;
}

const char *event_evidence_name(const struct event_record *r)
{
    static const char *const names[EVIDENCE_KIND_COUNT] = {
        [EVIDENCE_L1_HASH] = "l1_hash",
        [EVIDENCE_NEW_ORIGIN] = "new_origin",
        [EVIDENCE_REWOUND] = "went_back",
        [EVIDENCE_DERIVED] = "derived",
        [EVIDENCE_BAD_HASH] = "bad_hash",
        [EVIDENCE_REFUSED] = "refused",
        [EVIDENCE_OPERATOR] = "operator",
        [EVIDENCE_DESCENDS] = "descends",
        [EVIDENCE_FAILED_COMMIT] = "failed_commit",
    };
    return r->code > 0 && r->code < EVIDENCE_KIND_COUNT ? names[r->code] : "unknown";
}

void event_record_seal(struct event_record *r)
{
    r->subject[sizeof r->subject - 1] = '\0';
    r->text[sizeof r->text - 1] = '\0';
    r->detail[sizeof r->detail - 1] = '\0';
    r->checksum = crc32c(0, r, offsetof(struct event_record, checksum));
}

bool event_record_is_valid(const struct event_record *r)
{
    return r->sequence != 0 && r->checksum == crc32c(0, r, offsetof(struct event_record, checksum)) &&
           r->subject[sizeof r->subject - 1] == '\0' && r->text[sizeof r->text - 1] == '\0' &&
           r->detail[sizeof r->detail - 1] == '\0';
}

static bool is_continuation(char c)
{
    return ((unsigned char)c & 0xc0) == 0x80;
}

void event_copy_text(char *dst, size_t size, const char *text)
{
    size_t len = strlen(text);
    size_t end = len < size ? len : size - 1;
    size_t begin = end;
    /* If the cut falls inside a UTF-8 character, move it back to the character's first byte. A character has at most
     * three continuation bytes. */
    while (end < len && begin > 0 && end - begin < 3 && is_continuation(text[begin]))
        begin--;
    if (!is_continuation(text[begin]))
        end = begin;
    for (size_t i = 0; i < end; i++) {
        unsigned char c = (unsigned char)text[i];
        dst[i] = (c < 0x20 && c != '\n') || c == 0x7f ? ' ' : text[i];
    }
    dst[end] = '\0';
}

struct event_record event_record_make(enum event_kind kind, const char *subject, const char *text)
{
    struct event_record r;
    memset(&r, 0, sizeof r);
    r.kind = kind;
    event_copy_text(r.subject, sizeof r.subject, subject);
    event_copy_text(r.text, sizeof r.text, text);
    return r;
}
