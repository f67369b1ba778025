/* The steps of calls that are passed on, in any order, from members that may be faulty. */
#include "consensus/calls/calls.h"
#include "consensus/peers/frame_fields.h"
#include "shared/base/fd.h"
#include "tests/fuzz/target.h"

#include <fcntl.h>

static const uint8_t BYTES[FRAME_SMALL_MAX_BYTES];
static uint64_t asked, finished;

static int check(const struct frame_call *f, struct frame_call *ret)
{
    const struct frame_fields fields = {.a = f->id,
                                        .b = f->offset,
                                        .c = f->total,
                                        .e = f->step,
                                        .f = (uint16_t)f->failure,
                                        .payload_len = (uint32_t)f->len};
    return f->len <= sizeof BYTES ? frame_get_call(&fields, BYTES, ret) : -1;
}

static void on_send(void *ctx, uint64_t member, const struct frame_call *f)
{
    struct frame_call unused;
    (void)ctx;
    if (check(f, &unused) != 0)
        fail("the other side would refuse this frame", member, f->step);
    free(copy_exact(f->bytes, f->len));
}

static void on_finish(void *ctx, uint64_t request_id, enum call_outcome outcome, int fd)
{
    uint64_t bytes = 0;
    (void)ctx;
    finished++;
    if (outcome == CALL_ANSWERED &&
        (fd_check_sealed(fd, FD_SEALS_FINAL, &bytes) != 0 || bytes == 0 || bytes > CALL_ANSWER_MAX_BYTES))
        fail("an unusable answer", request_id, bytes);
}

static bool on_serve(void *ctx, uint64_t ticket, uint64_t member, const uint8_t *request, size_t len)
{
    (void)ctx;
    if (len == 0 || len > CALL_REQUEST_MAX_BYTES)
        fail("an unusable request", member, len);
    free(copy_exact(request, len));
    return ticket % 5 != 0;
}

/* Few values, so that they often fit together. */
static size_t take_size(struct input *in)
{
    return (size_t)(take_byte(in) % 16) * CALL_REQUEST_MAX_BYTES;
}

static void take_frame(struct calls *c, uint64_t member, struct input *in, uint64_t now_ms)
{
    struct frame_call f = {.step = (enum call_step)(take_byte(in) % 10)}, checked;
    f.id = take_byte(in);
    f.offset = f.step == CALL_STEP_MORE || f.step == CALL_STEP_PIECE ? take_size(in) : 0;
    f.total = f.step == CALL_STEP_WORKING || f.step == CALL_STEP_PIECE ? take_size(in) : 0;
    f.len = f.step == CALL_STEP_ASK || f.step == CALL_STEP_PIECE ? take_size(in) : 0;
    f.failure = f.step == CALL_STEP_FAILED ? (enum call_failure)(take_byte(in) % 4) : CALL_FAILURE_NONE;
    if (check(&f, &checked) == 0)
        (void)calls_on_frame(c, member, &checked, now_ms);
}

static void take_answer(struct calls *c, struct input *in)
{
    const int fd = fd_make_memfd("answer", take_size(in));
    if (fd < 0 || fd_seal(fd, FD_SEALS_FINAL) != 0)
        fail("no memfd", 0, 0);
    calls_answer(c, take_byte(in), fd);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct calls c = {.io = {NULL, on_send, on_finish, on_serve}};
    struct input in = {data, data + size};
    uint64_t now_ms = 1;
    asked = finished = 0;
    while (in.at < in.end) {
        const uint8_t choice = take_byte(&in);
        const uint64_t member = choice / 8 % 3;
        if (choice % 8 == 0) {
            calls_start(&c, ++asked, member, BYTES, 10, now_ms);
        } else if (choice % 8 == 1) {
            take_answer(&c, &in);
        } else if (choice % 8 == 2) {
            now_ms += take_byte(&in) * UINT64_C(20);
            if (calls_tick(&c, now_ms) <= now_ms)
                fail("the loop would spin", now_ms, 0);
        } else {
            take_frame(&c, member, &in, now_ms);
        }
    }
    (void)calls_tick(&c, now_ms + CALL_LONGEST_MS);
    if (c.outgoing != NULL || c.incoming != NULL || finished != asked)
        fail("not every call has ended once", asked, finished);
    return 0;
}
