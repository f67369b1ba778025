/* What arrives on a consensus connection. The first byte says in what pieces, the second what the receiver expects. The
 * others are the stream. */
#include "consensus/peers/frame.h"
#include "tests/fuzz/target.h"

static void read_payloads(const struct wire_msg *m)
{
    if (m->kind == WIRE_APPEND && m->append.entry != NULL)
        free(copy_exact(entry_payload(m->append.entry), entry_len(m->append.entry)));
    if (m->kind != WIRE_INSTALL_SNAPSHOT)
        return;
    for (unsigned i = 0; i < m->install.snapshot->part_count; i++) {
        struct entry *part = m->install.snapshot->parts[i];
        free(copy_exact(entry_payload(part), entry_len(part)));
    }
}

/* What was received can be sent again. */
static void send_again(const struct frame *f)
{
    static struct frame_out out;
    if (f->kind <= WIRE_TIMEOUT_NOW) {
        read_payloads(&f->msg);
        if (frame_put_msg(&out, &f->msg) != 0)
            fail("a received message cannot be sent", f->kind, 0);
    } else if (f->kind == FRAME_HELLO) {
        frame_put_hello(&out, &f->hello);
    } else if (f->kind == FRAME_STATUS_REPORT) {
        frame_put_report(&out, &f->report);
    } else if (f->kind == FRAME_REFUSE) {
        frame_put_refuse(&out, f->text);
    } else if (f->kind == FRAME_BLOCK_REQUEST) {
        frame_put_block_request(&out, &f->block);
    } else if (f->kind == FRAME_RUN_REQUEST) {
        frame_put_run_request(&out, &f->run);
    } else if (f->kind == FRAME_BLOCK) {
        frame_put_block(&out, f->block.number, f->retained);
    } else if (f->kind == FRAME_CALL) {
        frame_put_call(&out, &f->call);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 2)
        return 0;
    const size_t step = data[0] != 0 ? data[0] * (size_t)37 : SIZE_MAX;
    struct frame_receiver *r = frame_receiver_new();
    frame_receiver_limit(r, (enum frame_scope)(data[1] % 3));
    for (data += 2, size -= 2; size > 0;) {
        struct frame f = {.kind = 0};
        size_t room;
        uint8_t *to = frame_receiver_buffer(r, &room);
        if (room == 0)
            fail("there is no room", size, 0);
        size_t n = size < room ? size : room;
        n = n < step ? n : step;
        memcpy(to, data, n);
        data += n;
        size -= n;
        int rc = frame_receiver_advance(r, n, &f);
        if (rc < 0)
            break;
        if (rc > 0) {
            send_again(&f);
            if (f.kind <= WIRE_TIMEOUT_NOW)
                wire_msg_clear(&f.msg);
            entry_unref(f.retained);
        }
    }
    frame_receiver_free(r);
    return 0;
}
