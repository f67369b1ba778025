/* Updates the stored identity, term and vote, and writes the first configuration of a new cluster. */
#include "consensus/disk/disk_file.h"
#include "consensus/disk/inode_file.h"
#include "consensus/disk/storage_internal.h"
#include "consensus/entries/configuration.h"
#include "shared/base/err.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

const struct storage_identity *storage_identity(const struct storage *s)
{
    return &s->identity.id;
}

int storage_set_cluster_id(struct storage *s, const uint8_t cluster_id[CLUSTER_ID_BYTES])
{
    memcpy(s->identity.id.cluster_id, cluster_id, CLUSTER_ID_BYTES);
    return identity_file_write(&s->identity, s->dir_fd);
}

int storage_note_resumed(struct storage *s)
{
    s->identity.id.fresh_bootstrap = false;
    return identity_file_write(&s->identity, s->dir_fd);
}

bool storage_is_pristine(const struct storage *s)
{
    return s->is_pristine;
}

static int make_sole_voter(uint64_t self_id, const char *self_address, struct membership *ret)
{
    *ret = (struct membership){.count = 1, .members = {{.id = self_id, .role = MEMBER_VOTER}}};
    int n = snprintf(ret->members[0].address, sizeof ret->members[0].address, "%s", self_address);
    return n < 0 || (size_t)n >= sizeof ret->members[0].address ? OC_ERANGE : 0;
}

static int append_configuration(struct storage *s, uint64_t index, const struct membership *m)
{
    struct entry *e = configuration_to_entry(m, s->meta.term);
    int rc = e == NULL ? -ENOMEM : segments_append(&s->segments, index, e);
    entry_unref(e);
    return rc;
}

static int begin_new_cluster(struct storage *s, bool is_alone)
{
    if (getentropy(s->identity.id.cluster_id, CLUSTER_ID_BYTES) != 0)
        return -errno;
    s->identity.id.fresh_bootstrap = is_alone;
    const int rc = identity_file_write(&s->identity, s->dir_fd);
    /* Even a copy has promised nothing to a new cluster. */
    return rc != 0 ? rc : disk_file_remove(s->dir_fd, INODE_FILE);
}

static int write_first_entry(struct storage *s, const struct membership *m, bool is_alone)
{
    if (!s->is_pristine)
        return -EEXIST;
    s->identity.bootstrapping = true;
    int rc = begin_new_cluster(s, is_alone);
    s->meta.term = 1;
    if (rc == 0)
        rc = append_configuration(s, 1, m);
    if (rc != 0)
        return rc;
    /* Appending the entry has opened the log. Close it, because storage_recover expects to load it from disk. */
    segments_close(&s->segments);
    segments_init(&s->segments, s->dir_fd, s->identity.salt, s->segments.segment_bytes);
    rc = meta_save(&s->meta);
    if (rc != 0)
        return rc;
    s->identity.bootstrapping = false;
    s->identity.has_log = true;
    s->is_pristine = false;
    return identity_file_write(&s->identity, s->dir_fd);
}

int storage_bootstrap(struct storage *s, uint64_t self_id, const char *self_address)
{
    struct membership m;
    int rc = make_sole_voter(self_id, self_address, &m);
    return rc != 0 ? rc : write_first_entry(s, &m, true);
}

int storage_form_cluster(struct storage *s, const struct membership *m)
{
    return write_first_entry(s, m, false);
}

const struct former_members *storage_former_members(const struct storage *s)
{
    return s->former.forced_index != 0 ? &s->former : NULL;
}

/* The removal need not be durable. If the file reappears, the block that led to this call is applied again. */
void storage_forget_former_members(struct storage *s)
{
    s->former = (struct former_members){0};
    (void)unlinkat(s->dir_fd, FORMER_MEMBERS_FILE, 0);
}

int storage_force_new_cluster(struct storage *s, const struct membership *old, uint64_t self_id,
                              const char *self_address, uint64_t last_index)
{
    struct membership m;
    s->identity.id.is_forced = true;
    s->former.forced_index = last_index + 1;
    former_members_add(&s->former, old, s->identity.id.name);
    int rc = make_sole_voter(self_id, self_address, &m);
    if (rc == 0)
        rc = begin_new_cluster(s, true);
    if (rc == 0)
        rc = former_members_write(s->dir_fd, s->identity.id.cluster_id, &s->former);
    if (rc == 0)
        rc = storage_save_term_vote(s, s->meta.term + 1, self_id);
    return rc != 0 ? rc : append_configuration(s, last_index + 1, &m);
}

int storage_discard_cluster(struct storage *s)
{
    s->identity.id.discarded_cluster = true;
    /* The next start discards the log and the snapshots, as after an interrupted bootstrap. */
    s->identity.bootstrapping = true;
    return identity_file_write(&s->identity, s->dir_fd);
}

int storage_allow_bootstrap(struct storage *s)
{
    s->identity.id.discarded_cluster = false;
    return identity_file_write(&s->identity, s->dir_fd);
}

int storage_note_log(struct storage *s)
{
    s->is_pristine = false;
    if (s->identity.has_log)
        return 0;
    s->identity.has_log = true;
    return identity_file_write(&s->identity, s->dir_fd);
}

int storage_start(struct storage *s)
{
    int rc = s->holds_log ? storage_note_log(s) : 0;
    return rc != 0 ? rc : disk_start(s);
}

int storage_save_term_vote(struct storage *s, uint64_t term, uint64_t voted_for)
{
    s->meta.term = term;
    s->meta.voted_for = voted_for;
    return meta_save(&s->meta);
}

int storage_accept_lost_tail(struct storage *s)
{
    s->meta.end_term = s->meta.end_index = 0;
    return meta_save(&s->meta);
}

int storage_save_end(struct storage *s)
{
    const uint64_t index = s->segments.next - 1, term = segments_term_of(&s->segments, index);
    if (term == 0 || index <= s->end.end_index)
        return 0;
    s->end.file_term = s->end.end_term = term;
    s->end.end_index = index;
    return meta_save(&s->end);
}

void storage_adopt_copy(struct storage *s)
{
    inode_file_write(s->dir_fd, s->identity.id.uuid);
}
