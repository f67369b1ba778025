#include "shared/proto/go_health_labels.h"

#include <string.h>

#define NOT_HEALTHY "sequencer is not healthy"

const char *health_reason_text(enum health_reason reason)
{
    static const char *const texts[HEALTH_REASON_COUNT] = {
        [HEALTH_OK] = "",
        [HEALTH_NODE_UNREACHABLE] = "cannot connect to sequencer rpc endpoints",
        [HEALTH_SUPERVISOR_UNREACHABLE] = "cannot connect to supervisor rpc endpoint",
        [HEALTH_EL_GONE] = "cannot connect to the execution client",
        [HEALTH_BOOST_UNREACHABLE] = "cannot connect to rollup boost rpc endpoints",
        [HEALTH_BOOST_PARTIAL] = ("rollup boost is partially healthy, meaning that rbuilder is not healthy but the "
                                  "execution client is healthy"),
        [HEALTH_BOOST_UNHEALTHY] = "rollup boost is not healthy",
        /* For HEALTH_EL_PEERS_ERROR, the Go op-conductor uses the text of the underlying error. A fixed text is used
         * here, because every distinct text creates another metric label. */
        [HEALTH_EL_PEERS_ERROR] = "cannot read the execution client's peers",
    };
    const char *text = (unsigned)reason < HEALTH_REASON_COUNT ? texts[reason] : NULL;
    return text != NULL ? text : NOT_HEALTHY;
}

const char *health_text_shorten(const char *text)
{
    static const char generic[] = NOT_HEALTHY ": ";
    if (strncmp(text, generic, strlen(generic)) == 0)
        return text + strlen(generic);
    const char *hang = strstr(text, "op-node hangs: ");
    return hang != NULL ? hang : text;
}
