/* The `identity` file, which records the server and cluster that a storage directory belongs to, the directory's
 * format, and which other files must exist. */
#ifndef OC_CONSENSUS_DISK_IDENTITY_FILE_H
#define OC_CONSENSUS_DISK_IDENTITY_FILE_H

#include "consensus/disk/storage.h"

#include <stdbool.h>
#include <stdint.h>

#define IDENTITY_FILE "identity"
/* The highest storage format that this release reads. Raise it before storing anything that an earlier release would
 * misread, because releases refuse a directory with a higher version. */
#define IDENTITY_VERSION 7
/* Storage formats 1 and 2 both have this version number in the identity file, and has_end distinguishes them. A new
 * directory starts with this version, so that a downgrade stays possible. */
#define IDENTITY_VERSION_FIRST 1
/* The first storage format with retained payloads. From this format on, the version in the identity file equals the
 * highest feature level of any stored entry or snapshot. */
#define IDENTITY_VERSION_RETENTION 3
/* The first storage format in which several log records may share one write. If a power failure tore such a write,
 * earlier releases would report corruption. */
#define IDENTITY_VERSION_BATCHES 5

struct identity_file {
    struct storage_identity id;
    uint64_t salt; /* A random number in every log record header, so that payload bytes cannot pass as a header. */
    /* Set while a cluster is being created or discarded. A start that finds it set erases the log and the snapshots. */
    bool bootstrapping;
    bool has_log;     /* The log has had entries, so an empty log means data loss. */
    bool has_end;     /* The directory has an `end` file, which distinguishes format 2 from format 1. */
    uint32_t version; /* The storage format. */
};

/* Initializes the identity of a new directory, with a random storage ID and salt. Returns 0 or -errno. */
int identity_file_make(struct identity_file *f, const char *name);
/* Replaces the file atomically. Returns 0 once the new contents are durable, or -errno. */
int identity_file_write(const struct identity_file *f, int dir_fd);
/* Returns 0, -ENOENT, OC_ECORRUPT or another -errno. For a later release's file, returns OC_EVERSION and sets only
 * f->version. */
int identity_file_read(struct identity_file *f, int dir_fd);

#endif
