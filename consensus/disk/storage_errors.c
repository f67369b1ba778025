#include "consensus/disk/storage_errors.h"

#include "consensus/disk/storage.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/manual_path.h"
#include "shared/worker/worker.h"

#include <errno.h>
#include <stdio.h>

/* Only the contents of the storage can rule out a restart. A lack of access can pass: until a volume is mounted, its
 * mount point is read-only or belongs to root, and until the user database answers, this worker has the wrong user. */
static int exit_code_of_storage(int rc)
{
    switch (rc) {
    case OC_ECORRUPT:
    case OC_EVERSION:
    case OC_ECONFLICT:
        return WORKER_EXIT_CONFIG;
    default:
        return WORKER_EXIT_TRY_LATER;
    }
}

/* Returns the sentences that tell the operator how to fix the error, or "". A condition comes before its action,
 * because events quote only the beginning of a long message. */
static const char *find_advice(int rc)
{
    switch (rc) {
    case OC_ECORRUPT:
        return ". Without its old data this server must not vote. Only if the other members have a leader, move the "
               "directory aside and start this server, which the leader then adds again. Otherwise keep the directory, "
               "which may have the only copy of some blocks, and start the other members. If they cannot form a "
               "quorum, follow " MANUAL_DIR "emergencies.md#permanent-quorum-loss";
    case -EACCES:
    case -EPERM:
        return ". All of it must belong to the user of this process, and its volume must be mounted. For the package's "
               "service, that user is op-conductor. In a container, set fsGroup, or run it as the owner of the volume";
    case -EROFS:
        return ". The kernel may have remounted the file system read-only after a disk error: check dmesg. "
               "Otherwise check that the volume is mounted, and that a service has the directory in ReadWritePaths=";
    default:
        return "";
    }
}

int storage_error_report(const char *dir, const char *what, int rc, const char *text)
{
    char unresolved[STORAGE_TEXT_SIZE + 512], reason[sizeof unresolved + MANUAL_DIR_SIZE];
    const char *message = what;
    if (rc == OC_ECORRUPT)
        message = "The raft storage is damaged";
    else if (rc == OC_EVERSION)
        message = "The raft storage is too new";
    snprintf(unresolved, sizeof unresolved, "%s%s", *text ? text : err_text(rc), find_advice(rc));
    LOG_CRIT(message, LOG_S("dir", dir), LOG_S("reason", manual_resolve(unresolved, reason, sizeof reason)));
    return exit_code_of_storage(rc);
}
