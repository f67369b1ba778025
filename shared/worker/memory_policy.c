/* The execution client shares the host, and can take all of the page cache while it keeps the disk busy. If the kernel
 * evicts our code, an event loop then waits for the disk at each page fault, and the leader misses its heartbeats. The
 * code is therefore locked, in two ways:
 *
 * * The program and the essential libraries are read and locked whole. Some of their code first runs in an emergency,
 *   such as an election, which must not wait for the disk either.
 * * In the other libraries, a page is locked once it has been used. Most of their 15 MB belong to protocols and ciphers
 *   that we never use, and would not fit the memory budget.
 *
 * RLIMIT_MEMLOCK counts the whole of a mapping in both cases, and its usual 8 MiB do not cover all libraries, so the
 * essential ones come first. mlockall cannot be used, because it locks everything or nothing, including the heap. */
#include "shared/worker/memory_policy.h"

#include <link.h>
#include <stdbool.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>

void memory_forbid_dumps(void)
{
    (void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
}

static bool is_essential(const char *path)
{
    static const char *const prefixes[] = {"ld-", "ld.", "libc.", "libuv.", "libraft.", "libcurl.", "libcjson."};
    const char *slash = strrchr(path, '/');
    const char *name = slash != NULL ? slash + 1 : path;
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return *name == '\0'; /* The dynamic linker lists the program itself without a name. */
}

/* Locks the part of each segment that comes from the file, which excludes the zero-initialized variables. A segment
 * that exceeds the limit is skipped, because a later and smaller one may still fit. */
static int lock_object(struct dl_phdr_info *object, size_t size, void *ctx)
{
    const bool wants_essential = *(const bool *)ctx;
    (void)size;
    if (is_essential(object->dlpi_name) != wants_essential)
        return 0;
    for (size_t i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
        /* Locking a writable segment whole would give this process a private copy of every page. */
        const bool is_whole = wants_essential && (segment->p_flags & PF_W) == 0;
        if (segment->p_type == PT_LOAD)
            (void)mlock2((const void *)(object->dlpi_addr + segment->p_vaddr), segment->p_filesz,
                         is_whole ? 0 : MLOCK_ONFAULT);
    }
    return 0;
}

void memory_lock_code(void)
{
    struct rlimit limit;
    /* The soft limit is raised only for the moment, so that a managed op-node inherits the original one. */
    const bool is_raised = getrlimit(RLIMIT_MEMLOCK, &limit) == 0 &&
                           setrlimit(RLIMIT_MEMLOCK, &(struct rlimit){limit.rlim_max, limit.rlim_max}) == 0;
    (void)dl_iterate_phdr(lock_object, &(bool){true});
    (void)dl_iterate_phdr(lock_object, &(bool){false});
    if (is_raised)
        (void)setrlimit(RLIMIT_MEMLOCK, &limit);
}
