#include "consensus/entries/identity.h"
#include "shared/base/err.h"

#include <stdio.h>
#include <string.h>

uint64_t identity_raft_id(const char *name, const uint8_t uuid[STORAGE_UUID_BYTES])
{
    uint64_t h = UINT64_C(0xcbf29ce484222325);
    for (size_t i = 0; i < STORAGE_UUID_BYTES; i++)
        h = (h ^ uuid[i]) * UINT64_C(0x100000001b3);
    for (const unsigned char *p = (const unsigned char *)name; *p; p++)
        h = (h ^ *p) * UINT64_C(0x100000001b3);
    return h ? h : 1;
}

uint64_t identity_placeholder_id(const char *name)
{
    static const uint8_t NO_STORAGE[STORAGE_UUID_BYTES];
    return identity_raft_id(name, NO_STORAGE);
}

bool identity_is_placeholder(const struct member *m)
{
    char name[SERVER_ID_SIZE];
    return identity_parse_address(m->address, name, NULL) == 0 && m->id == identity_placeholder_id(name);
}

int identity_check_name(const char *name)
{
    size_t n = strnlen(name, SERVER_ID_SIZE);
    if (n == 0 || n >= SERVER_ID_SIZE)
        return OC_ESYNTAX;
    for (size_t i = 0; i < n; i++)
        if ((unsigned char)name[i] < 0x20 || name[i] == 0x7f || name[i] == '@')
            return OC_ESYNTAX;
    return 0;
}

int identity_format_address(const char *name, const char *host_port, char *ret_address, size_t size)
{
    int n = snprintf(ret_address, size, "%s@%s", name, host_port);
    return n < 0 || (size_t)n >= size ? OC_ERANGE : 0;
}

int identity_parse_address(const char *address, char ret_name[SERVER_ID_SIZE], char ret_host_port[SERVER_ADDR_SIZE])
{
    const char *at = strchr(address, '@');
    if (at == NULL || at == address || at - address >= SERVER_ID_SIZE || !at[1] || strlen(at + 1) >= SERVER_ADDR_SIZE)
        return OC_ESYNTAX;
    if (ret_name != NULL) {
        memcpy(ret_name, address, (size_t)(at - address));
        ret_name[at - address] = '\0';
    }
    if (ret_host_port != NULL)
        memcpy(ret_host_port, at + 1, strlen(at + 1) + 1);
    return 0;
}

bool identity_has_cluster(const uint8_t cluster_id[CLUSTER_ID_BYTES])
{
    static const uint8_t NONE[CLUSTER_NAME_BYTES];
    return memcmp(cluster_id, NONE, sizeof NONE) != 0;
}

bool identity_is_same_cluster(const uint8_t a[CLUSTER_ID_BYTES], const uint8_t b[CLUSTER_ID_BYTES])
{
    return memcmp(a, b, CLUSTER_NAME_BYTES) == 0;
}

const struct member *identity_find_name(const struct membership *m, const char *name)
{
    size_t n = strlen(name);
    for (unsigned i = 0; i < m->count; i++)
        if (strncmp(m->members[i].address, name, n) == 0 && m->members[i].address[n] == '@')
            return &m->members[i];
    return NULL;
}

const struct member *identity_find_id(const struct membership *m, uint64_t id)
{
    for (unsigned i = 0; i < m->count; i++)
        if (m->members[i].id == id)
            return &m->members[i];
    return NULL;
}

const struct member *identity_find_host_port(const struct membership *m, const char *host_port)
{
    for (unsigned i = 0; i < m->count; i++) {
        const char *at = strchr(m->members[i].address, '@');
        if (at != NULL && strcmp(at + 1, host_port) == 0)
            return &m->members[i];
    }
    return NULL;
}
