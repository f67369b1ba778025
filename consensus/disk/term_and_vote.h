/* Two small files with the same layout, whose numbers must survive a power failure. META_FILE holds the term, the vote,
 * and the log's former end after a lost log tail. END_FILE holds the position of the last log entry.
 *
 * A file has four disk blocks, each with a checksummed copy of the numbers. Writes alternate between blocks 1 to 3 and
 * blocks 2 to 4, so the newest numbers survive the loss of either half of the file. The block that a write leaves out
 * keeps the previous numbers, in case a power failure destroys all three blocks that were being written. */
#ifndef OC_CONSENSUS_DISK_TERM_AND_VOTE_H
#define OC_CONSENSUS_DISK_TERM_AND_VOTE_H

#include <stdint.h>

#define META_FILE "meta"
#define END_FILE "end"

struct meta {
    int fd;
    uint8_t *buffer; /* An aligned buffer for the three disk blocks that each save writes. */
    uint64_t magic;  /* Differs between META_FILE and END_FILE. */
    uint64_t sequence;
    union {
        uint64_t term;
        /* In END_FILE, the term of the last log entry if a segment holds that entry, and otherwise 0. A nonzero value
         * tells storage recovery that a segment must exist. */
        uint64_t file_term;
    };
    union {
        uint64_t voted_for;
        uint64_t configuration_index; /* In END_FILE, the index of the newest configuration, or 0 if unknown. */
    };
    /* In END_FILE, the last log entry, or zeros if unknown. In META_FILE, the last entry before the log lost its tail,
     * or zeros if nothing is lost. */
    uint64_t end_term, end_index;
};

/* Durably creates META_FILE or END_FILE, with all numbers set to 0. Returns 0 or -errno. */
int meta_create(int dir_fd, const char *name);
/* Opens the file and reads its newest numbers. Returns 0, OC_ECORRUPT if the newest numbers may have been lost, or
 * -errno. */
int meta_open(struct meta *m, int dir_fd, const char *name);
void meta_close(struct meta *m);
/* Writes the numbers in `m` to its file. Returns 0 once they are durable, or -errno. */
int meta_save(struct meta *m);

#endif
