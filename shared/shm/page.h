/* Shared pages: memory in which each process publishes its state for the others. A page has one writer and any number
 * of readers; a restarted process has a new page. Pages are only for information: decisions depend on messages. A
 * seqlock protects the body. The structs of the bodies are in page_contents.h; they have no pointers. */
#ifndef OC_SHARED_SHM_PAGE_H
#define OC_SHARED_SHM_PAGE_H

#include "shared/proto/proto.h"
#include "shared/shm/process_usage.h"

#include <stddef.h>
#include <stdint.h>

/* ---- writer ---- */
struct page_writer;
/* Returns NULL on failure, with errno set. body_bytes: a multiple of 8. */
struct page_writer *page_create(enum proc_role owner, uint32_t incarnation, size_t body_bytes);
void page_free(struct page_writer *w);
int page_fd(const struct page_writer *w); /* borrowed from the writer */
/* Publishes a whole body and renews the heartbeat. */
void page_publish(struct page_writer *w, const void *body, uint64_t now_mono_ns);
/* The same for the first `len` bytes (a multiple of 8). The rest stays as it was. */
void page_publish_part(struct page_writer *w, const void *body, size_t len, uint64_t now_mono_ns);
/* Renews the heartbeat. Once a second, also publishes the CPU time and memory that the process uses. */
void page_beat(struct page_writer *w, uint64_t now_mono_ns);

/* ---- reader ---- */
struct page_reader;
/* Borrows fd. Checks seals, size and owner. Returns NULL on failure, with errno set. */
struct page_reader *page_open(int fd, enum proc_role owner, size_t body_bytes);
void page_close(struct page_reader *r);
uint32_t page_incarnation(const struct page_reader *r);
/* Copies the first `len` bytes (a multiple of 8) of the body. Returns 0, OC_ERANGE, or OC_ESTALE if the writer has
 * never published, or died during a write. */
int page_read(const struct page_reader *r, void *ret_body, size_t len);
/* The same, but does not wait for a writer that is held up. */
int page_try_read(const struct page_reader *r, void *ret_body, size_t len);
/* The age of the heartbeat; UINT64_MAX before the first. */
uint64_t page_age_ms(const struct page_reader *r, uint64_t now_mono_ns);
/* Zeros before the first heartbeat. */
void page_read_usage(const struct page_reader *r, struct process_usage *ret);

#endif
