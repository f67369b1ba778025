/* Watches and controls the Go op-conductor that --shadow.go-rpc names, and reports to consensus.
 *
 * What rpcd does to that conductor follows from the shadow mode on the consensus page, and never directly from an
 * operator's command. A switch therefore completes even if conductorctl dies, and a restarted rpcd continues it. */
#ifndef OC_RPCD_SHADOW_GO_CONDUCTOR_H
#define OC_RPCD_SHADOW_GO_CONDUCTOR_H

#include "shared/outbound/outbound.h"

/* Every request to the Go conductor has this header. A conductor that receives it is the target of --shadow.go-rpc by
 * mistake, and may be forwarding to itself. */
#define SHADOW_HEADER_NAME "x-conductor-shadow"
#define SHADOW_HEADER SHADOW_HEADER_NAME ": 1"

struct go_conductor;
struct rpcd;

/* Starts to poll the Go conductor. Returns NULL when out of memory. */
struct go_conductor *go_conductor_new(struct rpcd *app);
/* Does what the shadow mode asks for now, and sends consensus the report. Call it whenever either may have changed. */
void go_conductor_review(struct go_conductor *go);
/* Returns the client for commits and for rpcd's own calls. Other callers cannot use up its connections. */
struct outbound *go_conductor_client(const struct go_conductor *go);

#endif
