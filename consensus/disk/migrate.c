/* Migrates the storage directory from earlier formats (docs/internals/formats.md). Never delete a migration, because an
 * upgrade may skip releases. Each migration writes the identity file last, so that the next start repeats an
 * interrupted one. */
#include "consensus/disk/storage_internal.h"
#include "consensus/entries/feature_level.h"
#include "shared/base/err.h"

/* Migrates format 1 to format 2 by adding the `end` file, which records where the log ends. Format 1 does not store
 * that position, so it stays unknown until the disk thread saves it. If the log has ever had entries, the `end` file's
 * field file_term is set to a nonzero value. That tells the next start that a segment must exist, so that the loss of
 * all segments is detected. */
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

/* Migrates format 2 or later to the format that feature level `level` needs. Only the version in the identity file
 * changes. Earlier releases refuse the higher version, which rules out a downgrade. The migration therefore runs when
 * the cluster enters that level, and not at startup. */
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
