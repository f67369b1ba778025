/* The generic reply to an operator's request. */
#include "consensus/core/core.h"
#include "shared/base/err.h"

#include <stdio.h>

void core_reply(struct core *core, uint64_t request_id, int rc, const char *text)
{
    struct msg_member_result result = {.rc = rc, .version = core_membership(core)->index};
    if (rc == 0)
        text = "";
    else if (text == NULL || *text == '\0')
        text = err_text(rc);
    snprintf(result.text, sizeof result.text, "%s", text);
    /* The caller may request the status next, which rpcd reads from the shared page, and must see the change. */
    if (rc == 0)
        core_publish_page(core);
    core_send_rpcd(core, MSG_MEMBER_RESULT, request_id, &result, -1);
}
