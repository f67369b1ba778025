/* conductor_latestUnsafePayload and conductor_discardedPayload.
 *
 * Readers are served in rounds. A round asks consensus once for all who wait for the same payload, and they share one
 * copy of its JSON. That copy is kept for the next round, in which consensus only confirms that it is still current. A
 * reader never joins a round that has begun, so it sees every commit that was acknowledged before its call. */
#ifndef OC_RPCD_METHODS_READ_PAYLOAD_H
#define OC_RPCD_METHODS_READ_PAYLOAD_H

struct payload_readers;
struct rpcd;

/* Returns NULL when out of memory. */
struct payload_readers *payload_readers_new(struct rpcd *app);

#endif
