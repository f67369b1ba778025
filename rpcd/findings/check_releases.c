/* Reports the members whose release is too old to share a cluster with this release. */
#include "rpcd/findings/findings.h"

bool doctor_check_own_release(struct doctor_report *r, const struct conductor_status *s)
{
    if (!release_is_too_old(s->version))
        return true;
    doctor_add_about(r, s->node, DOCTOR_ERROR, FINDING_RELEASE_TOO_OLD,
                     RELEASE_TOO_OLD_FIX ". Until then, use the conductorctl of the node's own release",
                     "this node runs %s, so the cluster must pass through " OLDEST_RELEASE
                     " before any later release. Nothing else was checked",
                     s->version);
    return false;
}

/* A node with this release refuses such a member. One with the oldest release accepts it, and knows its version. */
void doctor_check_releases(struct doctor_report *r, const struct conductor_status *s)
{
    FOR_EACH_MEMBER (m, s) {
        if (m->refusal_reason == REASON_INCOMPATIBLE_RELEASE)
            doctor_add_about(r, m->id, DOCTOR_ERROR, FINDING_RELEASE_TOO_OLD, RELEASE_TOO_OLD_FIX,
                             "%s runs a release before " OLDEST_RELEASE ", so this node refuses its connections",
                             m->id);
        else if (release_is_too_old(m->version))
            doctor_add_about(r, m->id, DOCTOR_ERROR, FINDING_RELEASE_TOO_OLD, RELEASE_TOO_OLD_FIX,
                             "%s runs %s, so the cluster must pass through " OLDEST_RELEASE " before any later release",
                             m->id, m->version);
    }
}
