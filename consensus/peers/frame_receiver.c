/* Reassembles frames from an untrusted byte stream (see frame.h). */
#include "consensus/peers/frame.h"

#include "consensus/peers/frame_fields.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

struct frame_receiver {
    enum frame_scope scope;
    uint8_t header[FRAME_HEADER_BYTES];
    size_t header_have;
    bool in_payload;
    struct frame_fields fields;
    size_t payload_have;
    uint32_t crc;         /* The checksum of the payload bytes received so far. */
    struct entry *target; /* The entry that receives the payload at offset target_at, or NULL if `small` receives it. */
    size_t target_at;
    struct entry *entry; /* The log entry or retained payload that is being received, or NULL. */
    /* The snapshot that is being received, and the FRAME_SNAPSHOT message that announced it. */
    struct wire_msg install;
    struct snapshot *snapshot;
    uint64_t snapshot_bytes; /* The snapshot's total size, according to its announcement. */
    size_t snapshot_have;
    struct entry *part; /* The snapshot part that is being received, or NULL. */
    size_t part_have;
    uint32_t part_crc;
    uint8_t small[FRAME_SMALL_MAX_BYTES];
};

struct frame_receiver *frame_receiver_new(void)
{
    return calloc(1, sizeof(struct frame_receiver));
}

void frame_receiver_free(struct frame_receiver *r)
{
    if (r == NULL)
        return;
    entry_unref(r->entry);
    entry_unref(r->part);
    snapshot_unref(r->snapshot);
    free(r);
}

void frame_receiver_limit(struct frame_receiver *r, enum frame_scope scope)
{
    r->scope = scope;
}

/* Returns the address at which the next payload bytes are stored. */
static uint8_t *payload_end(struct frame_receiver *r)
{
    return (r->target != NULL ? entry_payload(r->target) + r->target_at : r->small) + r->payload_have;
}

uint8_t *frame_receiver_buffer(struct frame_receiver *r, size_t *ret_capacity)
{
    if (!r->in_payload) {
        *ret_capacity = FRAME_HEADER_BYTES - r->header_have;
        return r->header + r->header_have;
    }
    size_t capacity = r->fields.payload_len - r->payload_have;
    if (r->target != NULL) {
        size_t available = entry_writable_bytes(r->target, r->target_at + r->payload_have);
        capacity = available < capacity ? available : capacity;
    }
    *ret_capacity = capacity;
    return payload_end(r);
}

unsigned frame_receiver_version(const struct frame_receiver *r)
{
    return r->header[AT_VERSION];
}

size_t frame_receiver_buffered_bytes(const struct frame_receiver *r)
{
    size_t parts = r->snapshot != NULL ? r->snapshot_have + r->snapshot->part_count * (size_t)ENTRY_ALIGN : 0;
    return parts + (r->in_payload && r->target != NULL ? r->payload_have : 0);
}

/* Returns whether the header's flags, payload length and allocation sizes are valid for its kind. */
static bool is_allowed(const struct frame_fields *f)
{
    static const struct {
        bool exists;
        uint8_t flags;
        uint32_t least, most; /* The minimum and maximum payload size. */
    } KINDS[] = {
        [WIRE_REQUEST_VOTE] = {true, FLAG_DISRUPT | FLAG_PRE_VOTE, 0, 0},
        [WIRE_VOTE_RESULT] = {true, FLAG_GRANTED | FLAG_PRE_VOTE, 0, 0},
        [WIRE_APPEND] = {true, FLAG_ENTRY, 0, ENTRY_PAYLOAD_MAX_BYTES},
        [WIRE_APPEND_RESULT] = {true, 0, 0, 0},
        [WIRE_TIMEOUT_NOW] = {true, FLAG_BY_OPERATOR, 0, 0},
        [FRAME_SNAPSHOT] = {true, 0, MEMBERSHIP_MIN_BYTES, FRAME_SMALL_MAX_BYTES},
        [FRAME_CHUNK] = {true, 0, 1, FRAME_CHUNK_BYTES},
        [FRAME_HELLO] = {true, 0, HELLO_MIN_BYTES, FRAME_SMALL_MAX_BYTES},
        [FRAME_REFUSE] = {true, 0, TEXT_SIZE, TEXT_SIZE},
        [FRAME_STATUS_REPORT] = {true, 0, REPORT_MIN_BYTES, FRAME_SMALL_MAX_BYTES},
        [FRAME_PROGRESS] = {true, 0, 0, 0},
        [FRAME_PROOF] = {true, 0, CHALLENGE_BYTES, CHALLENGE_BYTES},
        [FRAME_BLOCK_REQUEST] = {true, 0, HASH_SIZE, HASH_SIZE},
        [FRAME_BLOCK] = {true, 0, 0, ENTRY_PAYLOAD_MAX_BYTES},
        [FRAME_CALL] = {true, 0, 0, FRAME_SMALL_MAX_BYTES},
        [FRAME_KEEP_WINDOW] = {true, 0, 0, 0},
        [FRAME_RUN_REQUEST] = {true, 0, 0, 0},
    };
    if (f->kind >= sizeof KINDS / sizeof KINDS[0] || !KINDS[f->kind].exists ||
        (f->flags & ~KINDS[f->kind].flags) != 0 || f->payload_len < KINDS[f->kind].least ||
        f->payload_len > KINDS[f->kind].most)
        return false;
    switch (f->kind) {
    case WIRE_APPEND:
        if ((f->flags & FLAG_ENTRY) == 0)
            return f->payload_len == 0 && f->entry_type == 0 && f->d == 0;
        return f->entry_type >= ENTRY_COMMAND && f->entry_type <= ENTRY_CHANGE && f->d > 0 && f->d <= f->term;
    case FRAME_SNAPSHOT:
        return f->a > 0 && f->b > 0 && f->b <= f->term && f->d <= SNAPSHOT_MAX_BYTES;
    case FRAME_CHUNK:
        return f->d > 0 && f->d <= ENTRY_PAYLOAD_MAX_BYTES;
    case FRAME_RUN_REQUEST:
        return f->b <= f->c;
    default:
        return true;
    }
}

static bool is_in_scope(const struct frame_receiver *r)
{
    const struct frame_fields *f = &r->fields;
    switch (r->scope) {
    case FRAMES_HELLO:
        return f->kind == FRAME_HELLO || f->kind == FRAME_REFUSE || f->kind == FRAME_PROOF;
    case FRAMES_SMALL:
        return f->kind != FRAME_SNAPSHOT && f->kind != FRAME_CHUNK && f->kind != FRAME_BLOCK &&
               !(f->flags & FLAG_ENTRY);
    case FRAMES_ALL:
        break;
    }
    return true;
}

/* Validates the header of a snapshot chunk, and directs the payload into the snapshot part that the chunk belongs to.
 * Each part is allocated only when its first chunk arrives, so a peer cannot make this server allocate a whole snapshot
 * merely by announcing one. */
static int begin_chunk(struct frame_receiver *r)
{
    const struct frame_fields *f = &r->fields;
    if (r->snapshot == NULL || f->a != r->snapshot->index || f->b != r->snapshot_have ||
        f->c != r->snapshot->part_count)
        return OC_EPROTO;
    if (r->part == NULL) {
        if (f->d > r->snapshot_bytes - r->snapshot_have)
            return OC_EPROTO;
        r->part = entry_new_announced(ENTRY_COMMAND, 0, f->d);
        r->part_have = 0;
        r->part_crc = 0;
        if (r->part == NULL)
            return -ENOMEM;
    }
    if (f->d != entry_len(r->part) || f->payload_len > f->d - r->part_have)
        return OC_EPROTO;
    r->crc = r->part_crc;
    r->target = r->part;
    r->target_at = r->part_have;
    return 0;
}

static int begin_payload(struct frame_receiver *r)
{
    const struct frame_fields *f = &r->fields;
    r->payload_have = 0;
    r->crc = 0;
    r->in_payload = true;
    r->target = NULL;
    r->target_at = 0;
    if (f->kind == FRAME_CHUNK)
        return begin_chunk(r);
    bool is_block = f->kind == FRAME_BLOCK && f->payload_len > 0;
    if (is_block || (f->kind == WIRE_APPEND && (f->flags & FLAG_ENTRY))) {
        r->entry = is_block ? entry_new_announced(ENTRY_COMMAND, 0, f->payload_len)
                            : entry_new_announced((enum entry_type)f->entry_type, f->d, f->payload_len);
        if (r->entry == NULL)
            return -ENOMEM;
        r->target = r->entry;
    }
    return 0;
}

static int begin_snapshot(struct frame_receiver *r)
{
    const struct frame_fields *f = &r->fields;
    snapshot_unref(r->snapshot);
    entry_unref(r->part);
    r->part = NULL;
    r->snapshot_have = 0;
    r->snapshot = snapshot_new();
    if (r->snapshot == NULL)
        return -ENOMEM;
    r->snapshot->index = f->a;
    r->snapshot->term = f->b;
    r->snapshot_bytes = f->d;
    if (frame_get_membership(r->small, f->payload_len, &r->snapshot->membership) || r->snapshot->membership.count == 0)
        return OC_EPROTO;
    r->install = frame_get_msg(f);
    return 0;
}

/* If the whole snapshot has arrived, stores it in *ret and returns 1. Returns 0 otherwise. */
static int end_snapshot(struct frame_receiver *r, struct frame *ret)
{
    if (r->snapshot_have < r->snapshot_bytes)
        return 0;
    ret->kind = WIRE_INSTALL_SNAPSHOT;
    ret->msg = r->install;
    ret->msg.install.snapshot = r->snapshot;
    r->snapshot = NULL;
    return 1;
}

static int end_chunk(struct frame_receiver *r, struct frame *ret)
{
    r->snapshot_have += r->fields.payload_len;
    r->part_have += r->fields.payload_len;
    r->part_crc = r->crc;
    if (r->part_have < entry_len(r->part))
        return 0;
    entry_set_crc(r->part, r->part_crc);
    int rc = snapshot_add_part(r->snapshot, r->part);
    entry_unref(r->part);
    r->part = NULL;
    if (rc == OC_ERANGE)
        return OC_EPROTO;
    if (rc != 0)
        return rc;
    return end_snapshot(r, ret);
}

static struct entry *take_entry(struct frame_receiver *r)
{
    struct entry *e = r->entry;
    r->entry = NULL;
    if (e != NULL)
        entry_set_crc(e, r->crc);
    return e;
}

/* Decodes a completely received frame. Returns 1 with the frame in *ret, 0 if the frame belongs to a snapshot that is
 * still incomplete, or a negative code. */
static int complete(struct frame_receiver *r, struct frame *ret)
{
    const struct frame_fields *f = &r->fields;
    int rc = 0;
    r->in_payload = false;
    r->header_have = 0;
    if (r->crc != f->payload_crc)
        return OC_ECORRUPT;
    switch (f->kind) {
    case FRAME_SNAPSHOT:
        rc = begin_snapshot(r);
        return rc != 0 ? rc : end_snapshot(r, ret);
    case FRAME_CHUNK:
        return end_chunk(r, ret);
    case FRAME_HELLO:
        rc = frame_get_hello(r->small, f->payload_len, &ret->hello);
        break;
    case FRAME_REFUSE:
        memcpy(ret->text, r->small, TEXT_SIZE);
        rc = memchr(ret->text, '\0', TEXT_SIZE) == NULL ? OC_EPROTO : 0;
        break;
    case FRAME_STATUS_REPORT:
        rc = frame_get_report(r->small, f->payload_len, &ret->report);
        break;
    case FRAME_PROGRESS:
    case FRAME_KEEP_WINDOW:
        break;
    case FRAME_PROOF:
        ret->challenge = frame_get_challenge(r->small);
        break;
    case FRAME_BLOCK_REQUEST:
        ret->block.number = f->a;
        memcpy(ret->block.hash, r->small, HASH_SIZE);
        break;
    case FRAME_RUN_REQUEST:
        ret->run =
            (struct run_request){.id = f->a, .blocks = {f->b, f->c}, .received_bytes = f->d, .window_bytes = f->e};
        break;
    case FRAME_BLOCK:
        ret->block = (struct block_id){.number = f->a};
        ret->retained = take_entry(r);
        break;
    case FRAME_CALL:
        rc = frame_get_call(f, r->small, &ret->call);
        break;
    default:
        ret->msg = frame_get_msg(f);
        if (r->entry != NULL)
            ret->msg.append.entry = take_entry(r);
        break;
    }
    ret->kind = f->kind;
    return rc != 0 ? rc : 1;
}

int frame_receiver_advance(struct frame_receiver *r, size_t n, struct frame *ret)
{
    int rc;
    if (!r->in_payload) {
        r->header_have += n;
        if (r->header_have < FRAME_HEADER_BYTES)
            return 0;
        rc = frame_get_fields(r->header, &r->fields);
        if (rc != 0)
            return rc;
        if (!is_allowed(&r->fields) || !is_in_scope(r))
            return OC_EPROTO;
        rc = begin_payload(r);
        if (rc != 0 || r->fields.payload_len > 0)
            return rc;
        return complete(r, ret);
    }
    r->crc = crc32c(r->crc, payload_end(r), n);
    r->payload_have += n;
    if (r->payload_have < r->fields.payload_len)
        return 0;
    return complete(r, ret);
}
