/* Checks the listen addresses, ports and paths that op-conductor would use, without listening on or creating any of
 * them. */
#include "supervisor/check/check.h"

#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/own_address.h"
#include "shared/base/url.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define FIRST_UNPRIVILEGED_PORT 1024

struct listener {
    const char *host_flag, *port_flag, *host;
    uint32_t port;
    bool is_used;
    bool may_be_name; /* The host may be a DNS name, so the consensus worker checks it and this file does not. */
};

static const char *numeric(const char *host)
{
    if (strcmp(host, "localhost") == 0)
        return "127.0.0.1";
    return *host == '\0' ? "0.0.0.0" : host;
}

static const char *describe_host_error(int rc)
{
    if (rc == OC_ESYNTAX)
        return "give a numeric address or \"localhost\"";
    if (rc == -EADDRNOTAVAIL)
        return "this machine does not have that address";
    return err_text(rc);
}

static int check_host(const struct listener *l, char *error, size_t error_size)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    int rc = OC_ESYNTAX;
    if (inet_pton(AF_INET, numeric(l->host), &v4.sin_addr) == 1)
        rc = own_address_check((const struct sockaddr *)&v4, sizeof v4);
    else if (inet_pton(AF_INET6, l->host, &v6.sin6_addr) == 1)
        rc = own_address_check((const struct sockaddr *)&v6, sizeof v6);
    if (rc < 0)
        snprintf(error, error_size, "cannot listen on %s of --%s: %s", l->host, l->host_flag, describe_host_error(rc));
    return rc;
}

static bool is_wildcard(const char *host)
{
    return strcmp(numeric(host), "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

static bool collide(const struct listener *a, const struct listener *b)
{
    if (!a->is_used || !b->is_used || a->port == 0 || a->port != b->port)
        return false;
    return is_wildcard(a->host) || is_wildcard(b->host) || strcmp(numeric(a->host), numeric(b->host)) == 0;
}

/* Fails if the URL of op-node or the execution client points at the conductor's own listener `l`. That mistake is easy
 * to make, because the RPC ports of the conductor and of op-geth both default to 8545. */
static int check_endpoints(const struct options *o, const struct listener *l, char *error, size_t error_size)
{
    const char *const endpoints[][2] = {
        {"node.rpc", o->node_rpc}, {"execution.rpc", o->execution_rpc}, {"engine.rpc", o->engine_rpc}};
    if (!l->is_used || l->port == 0 || o->raft_witness)
        return 0;
    for (size_t i = 0; i < sizeof endpoints / sizeof *endpoints; i++) {
        const struct url_server server = url_find_server(endpoints[i][1]);
        const bool is_here = is_wildcard(l->host) ? url_host_is_loopback(server.host)
                                                  : strcmp(numeric(l->host), numeric(server.host)) == 0;
        if (!is_here || server.port != l->port)
            continue;
        snprintf(error, error_size, "--%s points at the conductor itself, because --%s is %u too: change one of them",
                 endpoints[i][0], l->port_flag, l->port);
        return -EADDRINUSE;
    }
    return 0;
}

static int check_listeners(const struct options *o, char *error, size_t error_size)
{
    const struct listener all[] = {
        {"consensus.addr", "consensus.port", o->consensus_host, o->consensus_port, true, true},
        {"rpc.addr", "rpc.port", o->rpc_host, o->rpc_port, true, false},
        {"metrics.addr", "metrics.port", o->metrics_host, o->metrics_port, o->metrics_enabled, false},
        {"websocket.server-addr", "websocket.server-port", o->relay_host, o->relay_port, *o->relay_source != '\0',
         false},
    };
    for (const struct listener *l = all; l < all + sizeof all / sizeof all[0]; l++) {
        if (l->is_used && !l->may_be_name && check_host(l, error, error_size) < 0)
            return -EADDRNOTAVAIL;
        if (l->is_used && l->port != 0 && l->port < FIRST_UNPRIVILEGED_PORT)
            LOG_WARN("Ports below 1024 need CAP_NET_BIND_SERVICE", LOG_U(l->port_flag, l->port));
        for (const struct listener *other = all; other < l; other++) {
            if (!collide(l, other))
                continue;
            snprintf(error, error_size, "--%s and --%s are both %u: give one of them another port", l->port_flag,
                     other->port_flag, l->port);
            return -EADDRINUSE;
        }
    }
    for (const struct listener *l = all; l < all + sizeof all / sizeof all[0]; l++)
        if (check_endpoints(o, l, error, error_size) < 0)
            return -EADDRINUSE;
    return 0;
}

/* Fails if `path` exists with a file type other than `type`. A missing path is valid, because startup or the service
 * manager creates it. */
static int check_type(const char *flag, const char *path, mode_t type, char *error, size_t error_size)
{
    struct stat st;
    const bool exists = stat(path, &st) == 0;
    if (exists && (st.st_mode & S_IFMT) == type)
        return 0;
    if (!exists && errno != ENOTDIR)
        return 0;
    snprintf(error, error_size, "%.900s of --%s is not a %s: remove what is there, or choose another path", path, flag,
             type == S_IFDIR ? "directory" : "socket");
    return -ENOTDIR;
}

static int check_admin_socket(const struct options *o, char *error, size_t error_size)
{
    char copy[sizeof o->admin_socket];
    struct stat st;
    if (*o->admin_socket == '\0')
        return 0;
    memcpy(copy, o->admin_socket, sizeof copy);
    if (stat(dirname(copy), &st) < 0 && errno == ENOENT)
        LOG_WARN("The directory of --rpc.admin-socket must exist before the start", LOG_S("path", o->admin_socket));
    return check_type("rpc.admin-socket", o->admin_socket, S_IFSOCK, error, error_size);
}

int check_ports_and_paths(const struct options *opts, char *error, size_t error_size)
{
    char storage[CONFIG_PATH_SIZE + SERVER_ID_SIZE];
    snprintf(storage, sizeof storage, "%s/%s", opts->storage_dir, opts->server_id);
    int rc = check_listeners(opts, error, error_size);
    if (rc == 0)
        rc = check_admin_socket(opts, error, error_size);
    return rc == 0 ? check_type("raft.storage.dir", storage, S_IFDIR, error, error_size) : rc;
}
