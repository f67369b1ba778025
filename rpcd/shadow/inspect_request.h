/* Looks into the body of a request that may be forwarded to the Go op-conductor. The functions are pure. */
#ifndef OC_RPCD_SHADOW_INSPECT_REQUEST_H
#define OC_RPCD_SHADOW_INSPECT_REQUEST_H

#include "shared/json/json_text.h"

#include <stdbool.h>
#include <stdint.h>

struct request_methods {
    /* A call names a method other than those that only we have. Go may know more methods than we do, and it also gets
     * to answer malformed requests. */
    bool has_go;
    bool has_commit;
    /* A call would change the Go cluster. Adding a member does not count, because the installer adds a node to our
     * cluster through another node's RPC port. */
    bool has_go_command;
};

/* A body that is too large to parse on the event loop counts as a commit. */
struct request_methods inspect_methods(struct json_span body);
/* Decodes the payloads in a request as a commit to this cluster would. Sets *ret_number to the last one's block number,
 * or writes the reason for a failure to `ret_problem`, which is otherwise left unchanged. */
void inspect_commit(struct json_span body, bool is_binary, uint64_t *ret_number, char *ret_problem, size_t size);

#endif
