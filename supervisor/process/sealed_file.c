#include "supervisor/process/sealed_file.h"

#include "shared/base/fd.h"

#include <fcntl.h>

int sealed_file_make(const char *name, const void *data, size_t bytes)
{
    int fd = fd_make_memfd(name, 0);
    if (fd < 0)
        return fd;
    int rc = fd_write_all(fd, data, bytes);
    if (rc == 0)
        rc = fd_seal(fd, FD_SEALS_FINAL);
    if (rc < 0)
        fd_close(&fd);
    return rc < 0 ? rc : fd;
}
