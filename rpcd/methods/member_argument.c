/* Reads an argument that names a member. */
#include "rpcd/core/rpcd.h"
#include "rpcd/methods/methods.h"
#include "rpcd/status_reader/member_name.h"
#include "shared/base/err.h"

#include <string.h>

bool read_member_argument(struct rpc_call *call, unsigned index, char ret[SERVER_ID_SIZE])
{
    struct page_consensus p;
    const struct page_server *match = NULL;
    if (!rpc_arg_string(call, index, ret, SERVER_ID_SIZE))
        return false;
    if (strchr(ret, '?') == NULL || !status_read_consensus_any_age(&call->app->status, &p))
        return true;
    for (const struct page_server *s = p.servers; s < p.servers + p.server_count; s++) {
        if (!member_name_is_shown_as(s->id, ret))
            continue;
        if (match != NULL) { /* A guess could remove the wrong member. */
            rpc_reply_outcome(
                call, OC_ECONFLICT,
                "the names of two members differ only in characters that cannot be shown. Run this on the leader or on "
                "that member, and replace one of them with a node that has another name");
            return false;
        }
        match = s;
    }
    if (match != NULL)
        memcpy(ret, match->id, SERVER_ID_SIZE);
    return true;
}
