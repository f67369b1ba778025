/* The blocks that consensus exports for op-node. healthd reads them and posts them. The first byte says how many. */
#include "healthd/commands/payloads.h"
#include "shared/base/fd.h"
#include "shared/payload/json.h"
#include "tests/fuzz/target.h"

#include <fcntl.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct payloads *records;
    char text[256];
    if (size < 2)
        return 0;
    int fd = fd_make_memfd("fuzz", size - 1);
    if (fd < 0 || pwrite(fd, data + 1, size - 1, 0) != (ssize_t)size - 1 || fd_seal(fd, FD_SEALS_FINAL) != 0)
        abort();
    if (payloads_open(fd, data[0], &records, text, sizeof text) == 0) {
        for (size_t i = 0; i < payloads_count(records); i++) {
            size_t len;
            char *json = payload_record_to_json(payloads_get(records, i), &len);
            if (json == NULL)
                fail("a checked block has no JSON", i, payloads_count(records));
            free(json);
        }
        payloads_close(records);
    }
    fd_close(&fd);
    return 0;
}
