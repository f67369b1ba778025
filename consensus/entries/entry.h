/* A log entry in memory. Its page-aligned buffer is filled from the network, written to disk and sent without copying:
 * [64-byte disk record header][payload][zero padding to 4 KiB]. Reference-counted, because the disk thread shares it.
 */
#ifndef OC_CONSENSUS_ENTRIES_ENTRY_H
#define OC_CONSENSUS_ENTRIES_ENTRY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ENTRY_HEADER_BYTES 64
#define ENTRY_ALIGN 4096
/* The limit for ring, wire and log: a 32 MiB SSZ payload with its headers and extra fields. */
#define ENTRY_PAYLOAD_MAX_BYTES (((size_t)32 << 20) + ((size_t)128 << 10))

enum entry_type { ENTRY_COMMAND = 1, ENTRY_BARRIER = 2, ENTRY_CHANGE = 3 };

struct entry;

/* The payload of len bytes is uninitialised. NULL: out of memory, or len is above ENTRY_PAYLOAD_MAX_BYTES. */
struct entry *entry_new(enum entry_type type, uint64_t term, size_t len);
/* The same for a payload that a peer has only announced. entry_writable_bytes gets the memory as the bytes arrive. */
struct entry *entry_new_announced(enum entry_type type, uint64_t term, size_t len);
/* How many bytes may be written after the payload's first `have` bytes: at least 1. `have` is less than its length. */
size_t entry_writable_bytes(struct entry *e, size_t have);
/* For an entry that was read with its padding. False: the record of that length would have another size. */
bool entry_shorten(struct entry *e, size_t len);
struct entry *entry_ref(struct entry *e);
void entry_unref(struct entry *e); /* accepts NULL */

uint8_t *entry_payload(struct entry *e);
/* The payload's CRC-32C. It is computed only once, so the payload must not change after that. Thread-safe. */
uint32_t entry_crc(struct entry *e);
/* Call this if the checksum was computed while the payload arrived. */
void entry_set_crc(struct entry *e, uint32_t crc);
size_t entry_len(const struct entry *e);
enum entry_type entry_type(const struct entry *e);
uint64_t entry_term(const struct entry *e);
void entry_set_term(struct entry *e, uint64_t term);
/* The whole buffer, for the disk writer. Its size is a multiple of ENTRY_ALIGN. */
uint8_t *entry_buffer(struct entry *e, size_t *ret_bytes);

/* The buffers of large entries are used again, because new memory takes longer than all that is done with it. */
void entry_limit_spare_bytes(size_t bytes);
/* The size of the buffer that one more entry like the last large one would lack; 0: none. */
size_t entry_missing_spare_bytes(void);
/* Gets that buffer now. Call it when nobody is waiting. */
void entry_make_spare(void);

/* In place of a log's last index: that log may have had any entry of its term. */
#define LOG_END_UNKNOWN UINT64_MAX

/* Whether a log with this last entry is less up to date than another one, as Raft compares logs. */
static inline bool log_is_behind(uint64_t term, uint64_t index, uint64_t than_term, uint64_t than_index)
{
    return term < than_term || (term == than_term && index < than_index);
}

#endif
