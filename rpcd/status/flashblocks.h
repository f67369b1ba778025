/* Says how the flashblocks relay is doing. conductorctl and the status page all show this one verdict. */
#ifndef OC_RPCD_STATUS_FLASHBLOCKS_H
#define OC_RPCD_STATUS_FLASHBLOCKS_H

#include "rpcd/status/status.h"

/* Builders publish several times a second, and at least once for each block. */
#define FLASHBLOCKS_SILENCE_MS 5000

enum flashblocks_state {
    FLASHBLOCKS_DOWN,      /* the relay does not run */
    FLASHBLOCKS_NO_SOURCE, /* it is not connected to its source */
    FLASHBLOCKS_STANDBY,   /* this node does not lead */
    FLASHBLOCKS_SILENT,    /* this node leads and sequences, but the source sends nothing */
    FLASHBLOCKS_FORWARDING,
};

/* Pure. */
enum flashblocks_state flashblocks_assess(const struct page_supervisor *supervisor, const struct page_relay *relay,
                                          uint64_t now_ms);
/* The time since the last flashblock, or since the relay's start. Pure. */
uint64_t flashblocks_silence_ms(const struct page_relay *relay, uint64_t now_ms);

/* The member "flashblocks" of conductor_status. */
void flashblocks_put_json(const struct status *s, const struct page_supervisor *supervisor, struct text *out);

#endif
