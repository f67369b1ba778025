/* Shared pages: memory in which each process publishes its state for the others. A reader gets that state without a
 * round trip, and never waits for a process that hangs. The bodies are the pointer-free structs of page_contents.h.
 *
 * A page has one writer and any number of readers. Its memory file is sealed (shared_memory.h), so that readers cannot
 * modify the page and the writer cannot shrink it under them. A restarted process creates a new page.
 *
 * 1. The page holds the body twice, and a sequence number tells readers which copy to read while the writer updates the
 *    other. A reader accepts what it has read only if the number did not change. The writer therefore never waits, and
 *    no reader accepts a torn body.
 * 2. One copy is always whole. With a single copy, a writer that lost the CPU in the middle of a write would make its
 *    process look dead to every reader until the writer ran again.
 * 3. The writer renews a heartbeat from its event loop. A frozen consensus process leaves a consistent page that still
 *    says "leader", so readers must also compare page_age_ms with a limit such as PAGE_STALE_MS.
 *
 * A page can always be slightly out of date, so no decision about the chain depends on a page alone. */
#ifndef OC_SHARED_SHM_PAGE_H
#define OC_SHARED_SHM_PAGE_H

#include "shared/proto/proto.h"
#include "shared/shm/process_usage.h"

#include <stddef.h>
#include <stdint.h>

/* ---- writer ---- */
struct page_writer;
/* Creates a page whose body has `body_bytes`, a multiple of 8. Returns NULL on failure, with errno set. */
struct page_writer *page_create(enum proc_role owner, uint32_t incarnation, size_t body_bytes);
void page_free(struct page_writer *w);
int page_fd(const struct page_writer *w); /* Returns the fd to send to readers. The writer still owns it. */
/* Publishes a whole body, and renews the page's heartbeat as page_beat does. */
void page_publish(struct page_writer *w, const void *body, uint64_t now_mono_ns);
/* Publishes only the first `len` bytes of the body, a multiple of 8, and renews the heartbeat. The rest of the body is
 * unchanged. */
void page_publish_part(struct page_writer *w, const void *body, size_t len, uint64_t now_mono_ns);
/* Renews the page's heartbeat, the timestamp that shows readers that the writer is alive. Once a second, also publishes
 * the CPU time and memory that the process uses. */
void page_beat(struct page_writer *w, uint64_t now_mono_ns);

/* ---- reader ---- */
struct page_reader;
/* Maps another process's page after checking its seals, size and owner. `fd` is borrowed. Returns NULL on failure, with
 * errno set. */
struct page_reader *page_open(int fd, enum proc_role owner, size_t body_bytes);
void page_close(struct page_reader *r);
uint32_t page_incarnation(const struct page_reader *r);
/* Copies the first `len` bytes of the body, a multiple of 8. Returns 0, OC_ERANGE for an invalid `len`, or OC_ESTALE if
 * the writer has never published or writes without a pause. */
int page_read(const struct page_reader *r, void *ret_body, size_t len);
/* Returns the time since the writer's last heartbeat, or UINT64_MAX before the first one. */
uint64_t page_age_ms(const struct page_reader *r, uint64_t now_mono_ns);
/* Copies the CPU, memory and file usage that the writer last published. All values are 0 if it has published none. */
void page_read_usage(const struct page_reader *r, struct process_usage *ret);

#endif
