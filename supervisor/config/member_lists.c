/* Parses --raft.initial-members and --raft.optional-members, which have the form NAME=HOST:PORT,NAME=HOST:PORT,... */
#include "supervisor/config/options_internal.h"

#include "shared/base/err.h"
#include "shared/base/host_port.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

/* Parses one NAME=HOST:PORT entry of `len` bytes and appends it to `list`. Returns NULL, or a description of the
 * error. */
static const char *add_entry(struct member_list *list, const char *entry, size_t len)
{
    struct listed_member m = {"", ""};
    char host[SERVER_ADDR_SIZE];
    uint16_t port;
    const size_t name_len = strcspn(entry, "=");
    if (name_len == 0 || name_len >= len)
        return "no name";
    if (name_len >= sizeof m.name || len - name_len > sizeof m.address)
        return "too long";
    for (size_t i = 0; i < len; i++)
        if (i != name_len && (!isgraph((unsigned char)entry[i]) || strchr("/@=\"'", entry[i]) != NULL))
            return "invalid character in the name or address";
    memcpy(m.name, entry, name_len);
    memcpy(m.address, entry + name_len + 1, len - name_len - 1);
    const char *reason = host_port_split(m.address, host, sizeof host, &port);
    if (reason != NULL)
        return reason;
    if (strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0)
        return "other members cannot connect to a wildcard address";
    for (unsigned i = 0; i < list->count; i++)
        if (strcmp(list->members[i].name, m.name) == 0 || strcmp(list->members[i].address, m.address) == 0)
            return "another entry has the same name or address";
    if (list->count == CLUSTER_SERVERS_MAX)
        return "too many members";
    list->members[list->count++] = m;
    return NULL;
}

static int read_list(struct member_list *list, const struct given *given, const char *flag, char *err, size_t err_size)
{
    const char *at = given_text(given, flag);
    while (at != NULL && *(at += strspn(at, LIST_SEPARATORS)) != '\0') {
        const size_t len = strcspn(at, LIST_SEPARATORS);
        const char *reason = add_entry(list, at, len);
        if (reason != NULL) {
            char entry[CONFIG_URL_SIZE];
            snprintf(entry, sizeof entry, "%.*s", (int)len, at);
            snprintf(err, err_size,
                     "invalid config: \"%s\" in --%s: %s; list up to %d members like this: "
                     "seq-1=10.0.0.1:50050,seq-2=10.0.0.2:50050",
                     FLAG_SHOWN(flag, entry), flag, reason, CLUSTER_SERVERS_MAX);
            return OC_ESYNTAX;
        }
        at += len;
    }
    return 0;
}

static int compare_names(const void *a, const void *b)
{
    const struct listed_member *x = a, *y = b;
    return strcmp(x->name, y->name);
}

int options_read_members(struct options *opts, const struct given *given, char *err, size_t err_size)
{
    struct member_list *list = &opts->listed;
    if (read_list(list, given, "raft.initial-members", err, err_size) != 0)
        return OC_ESYNTAX;
    list->initial_count = list->count;
    qsort(list->members, list->count, sizeof *list->members, compare_names);
    if (read_list(list, given, "raft.optional-members", err, err_size) != 0)
        return OC_ESYNTAX;
    if (list->initial_count == 0 && (list->count > 0 || opts->start_active)) {
        snprintf(err, err_size, "invalid config: --%s needs --raft.initial-members",
                 list->count > 0 ? "raft.optional-members" : "raft.start-active");
        return OC_ESYNTAX;
    }
    if (list->count > 0 && list->initial_count <= list->count / 2) {
        snprintf(err, err_size,
                 "invalid config: --raft.optional-members must list fewer nodes than --raft.initial-members, or the "
                 "cluster would lose its quorum when they stop");
        return OC_ESYNTAX;
    }
    if (list->count > 0 && opts->raft_bootstrap) {
        opts->raft_bootstrap = false;
        options_warn(opts, "", "--raft.bootstrap has no effect with --raft.initial-members");
    }
    const struct listed_member *own = member_list_find(list, opts->server_id);
    if (own != NULL && opts->consensus_advertised[0] == '\0')
        memcpy(opts->consensus_advertised, own->address, sizeof own->address);
    return 0;
}
