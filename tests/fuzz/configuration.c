/* The members of a cluster as bytes: in log entries, and in the frame that announces a snapshot. */
#include "consensus/entries/identity.h"
#include "consensus/peers/frame_fields.h"
#include "tests/fuzz/target.h"

static void check_address(const char *address)
{
    char name[SERVER_ID_SIZE], host_port[SERVER_ADDR_SIZE], host[SERVER_ADDR_SIZE], again[MEMBER_ADDRESS_SIZE];
    uint16_t port;
    if (identity_parse_address(address, name, host_port) != 0)
        return;
    if (identity_format_address(name, host_port, again, sizeof again) != 0 || strcmp(again, address) != 0)
        fail("another address", strlen(address), strlen(again));
    if (host_port_split(host_port, host, sizeof host, &port) == NULL)
        (void)host_port_join(host, port, host_port, sizeof host_port);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct membership m;
    uint8_t *in = copy_exact(data, size);
    if (configuration_decode(in, size, &m) == 0) {
        /* What is accepted must encode to the same bytes. */
        if (configuration_len(&m) != size)
            fail("the encoding has another length", size, configuration_len(&m));
        uint8_t *out = malloc(size);
        configuration_encode(&m, out);
        if (memcmp(out, in, size) != 0)
            fail("the encoding differs", size, m.count);
        free(out);
        for (unsigned i = 0; i < m.count; i++)
            check_address(m.members[i].address);
    }
    if (size >= MEMBERSHIP_MIN_BYTES)
        (void)frame_get_membership(in, size, &m);
    free(in);
    return 0;
}
