/* Assesses the state of the flashblocks relay, which conductorctl and the status page both display. */
#ifndef OC_RPCD_STATUS_FLASHBLOCKS_H
#define OC_RPCD_STATUS_FLASHBLOCKS_H

#include "rpcd/status/status.h"

/* The relay's flashblocks source counts as silent if it sends nothing for FLASHBLOCKS_SILENCE_MS. Builders publish
 * several times a second, and at least once for each block. */
#define FLASHBLOCKS_SILENCE_MS 5000

enum flashblocks_state {
    FLASHBLOCKS_DOWN,      /* The relay is not running. */
    FLASHBLOCKS_NO_SOURCE, /* The relay is not connected to its source. */
    FLASHBLOCKS_STANDBY,   /* This node does not lead. */
    FLASHBLOCKS_SILENT,    /* This node leads and sequences, but the source sends nothing. */
    FLASHBLOCKS_FORWARDING,
};

enum flashblocks_state flashblocks_assess(const struct page_supervisor *supervisor, const struct page_relay *relay,
                                          uint64_t now_ms);
/* Returns the time since the last flashblock, or since the relay's start if none has arrived. */
uint64_t flashblocks_silence_ms(const struct page_relay *relay, uint64_t now_ms);

/* Writes the value of the field "flashblocks" of conductor_status. */
void flashblocks_put_json(const struct status *s, const struct page_supervisor *supervisor, struct text *out);

#endif
