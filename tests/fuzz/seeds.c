/* seeds DIR: writes inputs for the targets that read binary data, as DIR/TARGET/NAME. The product's own code makes
 * them. Their checksums are 0, as in the targets (no_checksums.c). seeds.py makes the others. */
#include "consensus/disk/disk_file.h"
#include "consensus/disk/identity_file.h"
#include "consensus/disk/segment.h"
#include "consensus/disk/term_and_vote.h"
#include "consensus/state/state_snapshot.h"
#include "shared/proto/proto.h"
#include "shared/shm/page_contents.h"
#include "tests/fuzz/conductor_input.h"
#include "tests/fuzz/storage_input.h"
#include "tests/l1_attributes.h"
#include "tests/unit/consensus/disk/storage_support.h"
#include "tests/unit/consensus/peers/frame_examples.h"
#include "tests/unit/consensus/state/make_record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static const char *out_dir;
static struct bytes seed;

static void add(const void *data, size_t len)
{
    assert_true(len <= sizeof seed.data - seed.len);
    memcpy(seed.data + seed.len, data, len);
    seed.len += len;
}

static void add_byte(size_t byte)
{
    const uint8_t b = (uint8_t)byte;
    add(&b, 1);
}

/* As take_part() in target.h reads it. */
static void add_part(const void *data, size_t len)
{
    add_byte(len);
    add_byte(len >> 8);
    add(data, len);
}

static void write_seed(const char *target, const char *name)
{
    char path[512];
    snprintf(path, sizeof path, "%s/%s/%s", out_dir, target, name);
    FILE *f = fopen(path, "wb");
    assert_non_null(f);
    assert_int_equal(fwrite(seed.data, 1, seed.len, f), seed.len);
    assert_int_equal(fclose(f), 0);
    seed.len = 0;
}

/* ---- frame, configuration ---- */

static void make_snapshot_frames(const struct snapshot *s, struct bytes *ret)
{
    static struct frame_out out;
    const struct wire_msg m = {.kind = WIRE_INSTALL_SNAPSHOT,
                               .term = 7,
                               .install = {.snapshot = (struct snapshot *)(uintptr_t)s, .conf_index = 44}};
    struct frame_cursor at = {.part = 0};
    ret->len = 0;
    assert_int_equal(frame_put_msg(&out, &m), 0);
    frame_add(ret, &out);
    while (at.part < s->part_count) {
        frame_put_chunk(&out, s, &at);
        frame_add(ret, &out);
    }
}

static void make_frames(void)
{
    static struct bytes frame;
    char name[16];
    struct snapshot *s = frame_make_snapshot(100);
    for (enum example which = 0; which < EX_COUNT; which++) {
        if (which == EX_SNAPSHOT)
            make_snapshot_frames(s, &frame); /* the example is too long */
        else
            frame_encode(which, &frame);
        add("\0\0", 2);
        add(frame.data, frame.len);
        snprintf(name, sizeof name, "%u", which);
        write_seed("frame", name);
    }
    static struct frame_out call;
    frame_put_call(&call,
                   &(struct frame_call){.step = CALL_STEP_PIECE, .id = 1, .total = 9, .bytes = frame.data, .len = 4});
    add("\0\0", 2);
    add(call.header, sizeof call.header);
    add(call.payload, call.payload_len);
    write_seed("frame", "call");
    seed.len = configuration_len(&s->membership);
    configuration_encode(&s->membership, seed.data);
    write_seed("configuration", "two-members");
    snapshot_unref(s);
}

/* ---- window, payload ---- */

/* An adoption, and a rewind into the adopted range: as entries, and as a snapshot. */
static void make_level_5(struct entry *first, const struct block_id *head, struct entry *orders)
{
    struct entry *entries[] = {first, orders, proposal_entry_new_bare(PROPOSAL_MOVE),
                               proposal_entry_new_bare(PROPOSAL_MOVE)};
    struct proposal p = {.kind = PROPOSAL_MOVE,
                         .expected_valid = true,
                         .block = *head,
                         .reason = REWIND_OPERATOR,
                         .evidence.kind = EVIDENCE_OPERATOR,
                         .has_marks = true,
                         .marks = {9, 8},
                         .keeps_history = true};
    struct state_machine *w = state_new(3, SIZE_MAX);
    struct snapshot *s = snapshot_new();
    for (unsigned i = 2; i < 4; i++) {
        p.expected = p.block;
        p.block = make_block(head->number + 6 - i, 1);
        proposal_entry_seal(entries[i], &p);
    }
    add("E", 1);
    for (unsigned i = 0; i < 4; i++) {
        add_part(entry_payload(entries[i]), entry_len(entries[i]));
        (void)state_apply(w, i + 1, entries[i]);
    }
    write_seed("window", "entries-of-level-5");
    (void)state_snapshot_save(w, s);
    add("H", 1);
    for (unsigned i = 0; i < s->part_count; i++)
        add_part(entry_payload(s->parts[i]), entry_len(s->parts[i]));
    write_seed("window", "snapshot-of-level-5");
    snapshot_unref(s);
    state_free(w);
    entry_unref(entries[2]);
    entry_unref(entries[3]);
}

static void make_proposals(void)
{
    const struct block_id a = make_block(10, 1), b = make_block(11, 1), c = make_block(11, 2), d = make_block(20, 1);
    struct orders halt = {0};
    (void)orders_apply(&halt, &(struct order_command){.verb = ORDER_VERB_HALT, .by = "alice", .text = "why"}, 1);
    struct entry *orders = proposal_entry_new_orders(&halt);
    proposal_entry_seal(orders, &(struct proposal){.kind = PROPOSAL_ORDERS});
    struct entry *entries[] = {make_proposal(PROPOSAL_EXTEND, NULL, a, make_block(9, 1).hash, 8),
                               make_proposal(PROPOSAL_EXTEND, &a, b, a.hash, 8),
                               make_proposal(PROPOSAL_REPLACE, &b, c, a.hash, 8),
                               make_rewind(&c, a, REWIND_L1_REORG),
                               make_adopt(&a, d),
                               orders};
    const size_t count = sizeof entries / sizeof entries[0];
    char name[16];
    add("E", 1);
    for (size_t i = 0; i < count; i++)
        add_part(entry_payload(entries[i]), entry_len(entries[i]));
    write_seed("window", "entries");
    add("S", 1);
    for (size_t i = 0; i < 2; i++)
        add_part(entry_payload(entries[i]), entry_len(entries[i]));
    write_seed("window", "snapshot");
    make_level_5(entries[0], &a, orders);
    for (size_t i = 0; i < count; i++) {
        add("P", 1);
        add(entry_payload(entries[i]), entry_len(entries[i]));
        snprintf(name, sizeof name, "proposal-%zu", i);
        write_seed("payload", name);
        entry_unref(entries[i]);
    }
}

/* A block whose first transaction names the L1 block that it builds on. */
static void make_l1_origin(void)
{
    const struct l1_attributes attributes = {.sequence = 1, .number = 5, .timestamp = 1000, .hash = {1}};
    const struct block_id a = make_block(10, 1);
    uint8_t tx[L1_ATTRIBUTES_BYTES];
    l1_attributes_encode(&attributes, tx);
    add("R", 1);
    seed.len += make_record_len(sizeof tx);
    make_record_with(seed.data + 1, a.number, a.hash, make_block(9, 1).hash, tx, sizeof tx);
    write_seed("payload", "l1-origin");
}

/* Two blocks, the second one on top of the first. Each follows its length. */
static void make_export(void)
{
    const uint64_t len = make_record_len(8);
    add_byte(2);
    for (uint64_t number = 10; number < 12; number++) {
        add(&len, sizeof len);
        seed.len += len;
        make_record(seed.data + seed.len - len, number, make_block(number, 1).hash, make_block(number - 1, 1).hash, 8);
    }
    write_seed("exported_blocks", "two");
}

/* ---- storage ---- */

static void add_file(const struct fixture *f, enum storage_file_kind kind, size_t index, const char *name)
{
    static uint8_t file[SEGMENT_MIN_BYTES];
    size_t size = file_bytes(f, name), given = size;
    assert_true(size <= sizeof file);
    file_read(f, name, 0, file, size);
    if (kind == STORAGE_META || kind == STORAGE_END || kind == STORAGE_LOG) {
        while (size > 0 && disk_file_is_zero(file + size - DISK_BLOCK, DISK_BLOCK))
            size -= DISK_BLOCK;
        for (given = 0; given * DISK_BLOCK < size * STORAGE_GIVEN_BYTES; given += STORAGE_GIVEN_BYTES)
            memmove(file + given, file + given / STORAGE_GIVEN_BYTES * DISK_BLOCK, STORAGE_GIVEN_BYTES);
    }
    add_byte(kind);
    add_byte(index);
    add_part(file, given);
}

static void make_storage(void)
{
    char name[NUMBERED_NAME_SIZE];
    void *state;
    fixture_setup(&state);
    struct fixture *f = state;
    fixture_run(f);
    for (uint64_t index = 2; index <= 6; index++)
        fixture_append(f, index, 1, 20);
    struct snapshot *s = fixture_snapshot(4, 1, 50);
    storage_save_snapshot(f->storage, s, 1, false);
    struct storage_event saved = fixture_wait(f);
    snapshot_unref(saved.snapshot);
    snapshot_unref(s);
    fixture_close(f);
    for (int with_snapshot = 0; with_snapshot < 2; with_snapshot++) {
        add_byte(1);
        add_file(f, STORAGE_IDENTITY, 0, IDENTITY_FILE);
        add_file(f, STORAGE_META, 0, META_FILE);
        add_file(f, STORAGE_END, 0, END_FILE);
        disk_file_name(1, SEGMENT_SUFFIX, name);
        add_file(f, STORAGE_LOG, 1, name);
        disk_file_name(4, SNAPSHOT_SUFFIX, name);
        if (with_snapshot)
            add_file(f, STORAGE_SNAPSHOT, 4, name);
        write_seed("storage", with_snapshot ? "log-and-snapshot" : "log");
    }
    fixture_teardown(&state);
}

/* ---- conductor ---- */

/* As take_struct() in target.h reads it. */
static void add_struct(const void *data, size_t len)
{
    add("\0\0", 2);
    add_part(data, len);
}

static void add_message(enum msg_type type, const void *body)
{
    add_byte(CONDUCTOR_MESSAGE);
    add_byte(type);
    add_struct(body, msg_spec_get(type)->body_bytes);
    add_byte(0); /* it answers the newest request */
}

/* This node becomes leader, starts its sequencer and commits a block. Another member is ready as well. */
static void add_sequencing_leader(void)
{
    const struct block_id head = make_block(10, 1);
    const struct msg_status_report fit = {.rank_inputs = {.eligibility = ELIGIBILITY_FULL, .l1_timestamp = 1700000000},
                                          .disk_ms = 1};
    struct page_consensus page = {.state = RAFT_ROLE_LEADER,
                                  .leader_ready = 1,
                                  .lease_end_ms = UINT64_MAX,
                                  .term = 1,
                                  .leader_id = "a",
                                  .head_valid = 1,
                                  .head = head,
                                  .server_count = 2,
                                  .servers = {{.id = "a", .addr = "a:1"}, {.id = "b", .addr = "b:1", .report = fit}}};
    const struct msg_health health = {.healthy = 1,
                                      .node_reachable = 1,
                                      .conductor_enabled = NODE_YES,
                                      .node_incarnation = 1,
                                      .is_full_check = 1,
                                      .checked_mono_ns = 1000000000,
                                      .l1_timestamp = fit.rank_inputs.l1_timestamp,
                                      .unsafe_head = head};
    const struct msg_leadership leadership = {
        .state = RAFT_ROLE_LEADER, .leader_ready = 1, .term = 1, .leader_id = "a", .head_valid = 1, .head = head};
    const struct msg_export_result exported = {.head_valid = 1, .term = 1, .head = head};
    const struct msg_node_result started = {.verb = NODE_CMD_TAKEOVER, .sequencer_active = NODE_YES, .head = head};
    add_byte(1);
    add_byte(CONDUCTOR_PAGE);
    add_struct(&page, offsetof(struct page_consensus, servers[2]));
    add_message(MSG_HEALTH, &health);
    add_message(MSG_LEADERSHIP, &leadership);
    add_message(MSG_EXPORT_RESULT, &exported);
    add_message(MSG_NODE_RESULT, &started);
    add_byte(CONDUCTOR_MILLISECONDS + 10 * CONDUCTOR_STEPS);
    page.head = make_block(11, 1);
    add_byte(CONDUCTOR_PAGE);
    add_struct(&page, offsetof(struct page_consensus, servers[2]));
}

static void make_operations(void)
{
    char name[16];
    for (enum admin_verb verb = ADMIN_PAUSE; verb <= ADMIN_ABORT_MIGRATION; verb++) {
        const struct msg_admin admin = {.verb = verb, .id = "b", .addr = "b:1"};
        const struct msg_node_result stopped = {.verb = NODE_CMD_STOP, .head = make_block(10, 1)};
        const struct msg_transfer_result handed_over = {.new_leader_id = "b"};
        add_sequencing_leader();
        add_message(MSG_ADMIN, &admin);
        add_message(MSG_LAST_BLOCK_DONE, &(struct msg_last_block){.term = 1, .is_wanted = 1});
        add_message(MSG_NODE_RESULT, &stopped);
        add_message(MSG_TRANSFER_RESULT, &handed_over);
        snprintf(name, sizeof name, "admin-%u", verb);
        write_seed("conductor", name);
    }
}

int main(int argc, char **argv)
{
    if (argc != 2) {
        fputs("usage: seeds DIR\n", stderr);
        return 2;
    }
    out_dir = argv[1];
    make_frames();
    make_proposals();
    make_l1_origin();
    make_export();
    make_storage();
    make_operations();
    return 0;
}
