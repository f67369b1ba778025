/* The identity file: whose storage this is, and what must be in it. */
#ifndef OC_CONSENSUS_DISK_IDENTITY_FILE_H
#define OC_CONSENSUS_DISK_IDENTITY_FILE_H

#include "consensus/disk/storage.h"

#include <stdbool.h>
#include <stdint.h>

#define IDENTITY_FILE "identity"
/* The gate of the whole directory: raise it before you store anything that an earlier release would misread. */
#define IDENTITY_VERSION 5
/* What formats 1 and 2 have there. A new directory begins with it, so that an earlier release can come back. */
#define IDENTITY_VERSION_FIRST 1
/* From here on, the version is the highest feature level of any stored entry or snapshot. */
#define IDENTITY_VERSION_RETENTION 3
/* From here on, log records may share a write. Earlier releases would report a torn batch as corruption. */
#define IDENTITY_VERSION_BATCHES 5

struct identity_file {
    struct storage_identity id;
    uint64_t salt;      /* random, in every record header */
    bool bootstrapping; /* a bootstrap was interrupted: the next start discards everything */
    bool has_log;       /* the log was written once, so an empty one means data loss */
    bool has_end;       /* the directory has the file `end`. Formats 1 and 2 differ only in this */
    uint32_t version;   /* of the format */
};

/* Fills in a random uuid and salt. Returns 0 or -errno. */
int identity_file_make(struct identity_file *f, const char *name);
/* Durable when it returns 0. */
int identity_file_write(const struct identity_file *f, int dir_fd);
/* Returns 0, -ENOENT, OC_ECORRUPT or -errno. Or OC_EVERSION, and then sets only f->version. */
int identity_file_read(struct identity_file *f, int dir_fd);

#endif
