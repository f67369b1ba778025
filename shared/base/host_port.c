#include "shared/base/host_port.h"

#include "shared/base/err.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Parses a decimal port number from 1 to 65535. Returns 0 or OC_ESYNTAX. */
static int parse_port(const char *text, uint16_t *ret_port)
{
    char *end;
    unsigned long value = strtoul(text, &end, 10);
    if (strspn(text, "0123456789") != (size_t)(end - text) || *end != '\0' || value == 0 || value > UINT16_MAX)
        return OC_ESYNTAX;
    *ret_port = (uint16_t)value;
    return 0;
}

const char *host_port_split(const char *host_port, char *ret_host, size_t host_size, uint16_t *ret_port)
{
    bool has_brackets = host_port[0] == '[';
    const char *host = has_brackets ? host_port + 1 : host_port;
    const char *end = strchr(host, has_brackets ? ']' : ':');
    if (end == NULL)
        return has_brackets ? "missing ']' in address" : "missing port in address";
    const char *colon = has_brackets ? end + 1 : end;
    if (*colon != ':')
        return "missing port in address";
    if (!has_brackets && strchr(colon + 1, ':') != NULL)
        return "too many colons in address";
    if (end == host || (size_t)(end - host) >= host_size)
        return "no such host";
    if (parse_port(colon + 1, ret_port) != 0)
        return "invalid port";
    memcpy(ret_host, host, (size_t)(end - host));
    ret_host[end - host] = '\0';
    return NULL;
}

int host_port_join(const char *host, uint16_t port, char *ret_host_port, size_t size)
{
    int n = strchr(host, ':') != NULL ? snprintf(ret_host_port, size, "[%s]:%u", host, (unsigned)port)
                                      : snprintf(ret_host_port, size, "%s:%u", host, (unsigned)port);
    return n < 0 || (size_t)n >= size ? OC_ERANGE : 0;
}
