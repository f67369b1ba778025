/* Serves conductor_latestUnsafePayload and conductor_discardedPayload.
 *
 * Readers are served in rounds. A round asks consensus once on behalf of all readers that wait for the same payload,
 * and they share one copy of its JSON. That copy is cached, so in the next round consensus may only have to confirm
 * that it is still current. A reader never joins a round that has begun, so it sees every commit that was acknowledged
 * before its call. */
#ifndef OC_RPCD_METHODS_READ_PAYLOAD_H
#define OC_RPCD_METHODS_READ_PAYLOAD_H

struct payload_readers;
struct rpcd;

/* Creates the queue of the calls that wait for a payload from consensus. Returns NULL when out of memory. */
struct payload_readers *payload_readers_new(struct rpcd *app);

#endif
