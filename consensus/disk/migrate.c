/* The steps from each earlier format of the storage to the next one (docs/formats.md). Never delete a step: an upgrade
 * may skip releases. Each step writes the identity last, so the next start repeats one that was interrupted. */
#include "consensus/disk/storage_internal.h"
#include "consensus/entries/level.h"
#include "shared/base/err.h"

/* Format 1 to 2. Format 1 does not say where its log ends, so the new file does not know either, until the disk thread
 * saves it. But a server that has a log should have a log file. If none is left, recovery must see that as a loss. */
static int add_end_file(struct storage *s)
{
    struct meta end = {.fd = -1};
    int rc = meta_create(s->dir_fd, END_FILE);
    if (rc == 0)
        rc = meta_open(&end, s->dir_fd, END_FILE);
    end.file_term = s->identity.has_log ? 1 : 0;
    if (rc == 0)
        rc = meta_save(&end);
    meta_close(&end);
    if (rc != 0)
        return rc;
    s->identity.has_end = true;
    return identity_file_write(&s->identity, s->dir_fd);
}

_Static_assert(IDENTITY_VERSION_RETENTION == LEVEL_RETAINED_PAYLOADS && IDENTITY_VERSION == LEVEL_HIGHEST,
               "formats 3 and later have the number of their level");

/* From format 2, 3 or 4 to any later one. Files of the earlier format stay valid. These steps rule out a downgrade, so
 * they run when the cluster reaches the level, not at startup. */
int storage_enter_level(struct storage *s, unsigned level)
{
    struct identity_file raised = s->identity;
    const bool had_retention = s->identity.version >= IDENTITY_VERSION_RETENTION;
    raised.version = level;
    if (level < LEVEL_RETAINED_PAYLOADS || s->identity.version >= raised.version)
        return 0;
    int rc = identity_file_write(&raised, s->dir_fd);
    if (rc != 0)
        return rc;
    s->identity = raised;
    if (!had_retention)
        hooks_enable(&s->segments.retention);
    return 0;
}

int storage_migrate(struct storage *s)
{
    int rc = s->identity.has_end ? 0 : add_end_file(s);
    return rc != 0 ? storage_report(s, rc, "cannot migrate %s from format 1 to format 2: %s", s->dir, err_text(rc)) : 0;
}
