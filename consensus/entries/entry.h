/* A log entry in memory. Its page-aligned buffer is filled from the network, written to disk and sent to peers without
 * being copied. The layout is [64-byte disk record header][payload][zero padding to 4 KiB]. Entries are
 * reference-counted, because the disk thread shares them. */
#ifndef OC_CONSENSUS_ENTRIES_ENTRY_H
#define OC_CONSENSUS_ENTRIES_ENTRY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ENTRY_HEADER_BYTES 64
#define ENTRY_ALIGN 4096
/* The largest payload of a log entry: a block of 32 MiB in SSZ encoding, plus headers and extra fields. */
#define ENTRY_PAYLOAD_MAX_BYTES (((size_t)32 << 20) + ((size_t)128 << 10))

enum entry_type { ENTRY_COMMAND = 1, ENTRY_BARRIER = 2, ENTRY_CHANGE = 3 };

struct entry;

/* Allocates an entry with an uninitialized payload of `len` bytes. Returns NULL if out of memory, or if `len` exceeds
 * ENTRY_PAYLOAD_MAX_BYTES. */
struct entry *entry_new(enum entry_type type, uint64_t term, size_t len);
/* Allocates an entry for a payload whose length a peer has announced, but whose bytes have not arrived. Unlike
 * entry_new(), it leaves the physical memory to be allocated step by step, in entry_writable_bytes(). */
struct entry *entry_new_announced(enum entry_type type, uint64_t term, size_t len);
/* For a payload of which `have` bytes have arrived, returns how many more may be written now, at least 1. Physical
 * memory is allocated for them if needed. `have` must be less than the payload's length. */
size_t entry_writable_bytes(struct entry *e, size_t have);
/* Sets the true payload length of an entry that was read from disk together with its padding. Returns false if `len`
 * exceeds the current length, or is so short that the padded entry would have fewer pages. */
bool entry_shorten(struct entry *e, size_t len);
struct entry *entry_ref(struct entry *e);
void entry_unref(struct entry *e); /* Accepts NULL. */

uint8_t *entry_payload(struct entry *e);
/* Returns the payload's CRC-32C. The result is cached, so the payload must not change afterwards. Thread-safe. */
uint32_t entry_crc(struct entry *e);
/* Caches a checksum that was computed while the payload arrived. */
void entry_set_crc(struct entry *e, uint32_t crc);
size_t entry_len(const struct entry *e);
enum entry_type entry_type(const struct entry *e);
uint64_t entry_term(const struct entry *e);
void entry_set_term(struct entry *e, uint64_t term);
/* Returns the whole buffer, for the disk writer. Its size is a multiple of ENTRY_ALIGN. */
uint8_t *entry_buffer(struct entry *e, size_t *ret_bytes);

/* Limits the total size of the spare buffers, which are buffers of freed large entries that are kept for reuse. Reuse
 * pays off, because the page faults of new memory cost more than processing the entry. */
void entry_limit_spare_bytes(size_t bytes);
/* Returns the size of the buffer that should be allocated in advance for the next large entry, assuming that it
 * resembles the last one. Returns 0 if a spare buffer of that size exists, or if the size is too large to allocate in
 * advance. */
size_t entry_missing_spare_bytes(void);
/* Allocates the spare buffer that entry_missing_spare_bytes() reports. This is slow, so call it while the node is
 * idle. */
void entry_make_spare(void);

/* Stands for the last index of a log whose end is unknown. In log_is_behind, such a log counts as longer than any other
 * that ends in the same term. */
#define LOG_END_UNKNOWN UINT64_MAX

/* Returns whether a log that ends at (`term`, `index`) is less up to date than one that ends at (`than_term`,
 * `than_index`), by Raft's comparison (section 3.6 of the dissertation). */
static inline bool log_is_behind(uint64_t term, uint64_t index, uint64_t than_term, uint64_t than_index)
{
    return term < than_term || (term == than_term && index < than_index);
}

#endif
