/* Chooses conductorctl's default RPC address, and explains what to do if no conductor answers there. */
#include "rpcd/conductorctl/conductorctl.h"
#include "shared/base/url.h"

#include <grp.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEFAULT_PORT "8545"
#define HTTP_PORT 80

/* Returns the path of the local conductor's admin socket, or "" if its configuration disables the socket. */
static const char *admin_socket(void)
{
    static char path[CTL_RPC_SIZE];
    return ctl_service_setting("RPC_ADMIN_SOCKET", path, sizeof path) ? path : CTL_ADMIN_SOCKET;
}

void ctl_default_rpc(char *ret, size_t size)
{
    const char *url = getenv("CONDUCTORCTL_RPC");
    char port[16];
    ctl_service_setting("RPC_PORT", port, sizeof port);
    if (url != NULL && url[0] != '\0')
        snprintf(ret, size, "%s", url);
    else if (access(admin_socket(), W_OK) == 0)
        snprintf(ret, size, "%s", admin_socket());
    else
        snprintf(ret, size, "http://127.0.0.1:%s", port[0] != '\0' ? port : DEFAULT_PORT);
}

void ctl_hint_unreachable(const struct ctl_request *req)
{
    struct stat st;
    if (!url_is_ipc(req->rpc) && url_find_server(req->rpc).port == HTTP_PORT)
        fprintf(stderr, "conductorctl: an address without a port means port 80: add the conductor's --rpc.port\n");
    if (req->is_rpc_given)
        return;
    if (stat(admin_socket(), &st) == 0 && access(admin_socket(), W_OK) != 0) {
        const struct group *group = getgrgid(st.st_gid);
        fprintf(stderr, "conductorctl: the admin socket %s is only for root and the group %s: use sudo, or --rpc URL\n",
                admin_socket(), group != NULL ? group->gr_name : "that owns it");
    } else {
        fprintf(stderr,
                "conductorctl: check that op-conductor runs. If it listens on another address, add --rpc URL or "
                "set $CONDUCTORCTL_RPC\n");
    }
}
