/* Decides how many bytes of payloads a fetching member lets its source have on the way.
 *
 * Fetched payloads share the link with commits, and from the leader also the connection. The window must therefore fill
 * the link, and yet build no queue in which a commit would wait. TCP's own window does not do that, because the queue
 * would then stand in the socket's buffer.
 *
 * The fetching member acknowledges what has arrived, and each acknowledgement lets the source send more. The time until
 * that data arrives is the delay that a commit would have met. The shortest one is the link's own, and a run of blocks
 * measures it anew, because it begins on an empty link. After each round trip:
 *
 * - If data came through with hardly any more delay, the link has room, and the window grows by a quarter.
 * - Otherwise the window becomes what the link delivers during its own delay and a slack of an eighth, or 8 ms, as
 *   in BBR.
 *
 * Each round trip is judged by its best sample, so that a lost packet or a busy processor does not shrink the window.
 * A payload that exceeds the window is sent alone.
 */
#ifndef OC_CONSENSUS_RULES_FETCH_WINDOW_H
#define OC_CONSENSUS_RULES_FETCH_WINDOW_H

#include <stdint.h>

#define FETCH_WINDOW_MIN_BYTES ((uint64_t)32 << 10)
/* Linux's default limit of a socket's send buffer, which a larger window could not pass anyway. */
#define FETCH_WINDOW_MAX_BYTES ((uint64_t)4 << 20)
#define FETCH_GRANTS_MAX 64

/* An acknowledgement that has let the source send the bytes after `above_bytes`. */
struct fetch_grant {
    uint64_t above_bytes, received_bytes, sent_us;
};

struct fetch_window {
    uint64_t size_bytes;
    uint64_t received_bytes, limit_bytes; /* What has arrived in this run, and what the source may have sent by now. */
    uint64_t link_delay_us;
    struct {
        uint64_t end_bytes, shortest_us, best_bytes_per_s;
    } round;
    unsigned grant_count;
    struct fetch_grant grants[FETCH_GRANTS_MAX]; /* Oldest first. */
};

/* Begins a run of blocks. Pass the size that the last run from the same source has ended with, or 0. */
void fetch_window_begin(struct fetch_window *w, uint64_t size_bytes);
/* Notes that an acknowledgement is sent, and returns the bytes that it allows beyond received_bytes. */
uint64_t fetch_window_grant(struct fetch_window *w, uint64_t now_us);
/* Notes the arrival of a payload. A grant must have preceded it. */
void fetch_window_note_payload(struct fetch_window *w, uint64_t bytes, uint64_t now_us);

#endif
