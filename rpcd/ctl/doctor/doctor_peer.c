/* conductorctl doctor URL: what another conductor says of itself. */
#include "rpcd/ctl/doctor/doctor.h"
#include "rpcd/fields/json_field.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Release 57e24bf shows more of the id than later ones. */
#define CLUSTER_NAME_DIGITS 16

static void judge_membership(struct doctor_report *r, const cJSON *status, const cJSON *peer)
{
    const char *own = field_text(status, "cluster_id"), *other = field_text(peer, "cluster_id");
    const uint64_t own_version = field_number(status, "membership_version");
    const uint64_t other_version = field_number(peer, "membership_version");
    if (own[0] != '\0' && other[0] == '\0')
        doctor_add(r, DOCTOR_ERROR, "cluster", "run doctor on that machine",
                   "it is not in a cluster, or its consensus is down");
    else if (own[0] != '\0' && strncmp(own, other, CLUSTER_NAME_DIGITS) != 0)
        doctor_add(r, DOCTOR_ERROR, "cluster",
                   "check the URL. If it is right, compare conductorctl status on both nodes. Empty the storage of the "
                   "one whose cluster does not have the chain's newest blocks",
                   "it belongs to another cluster");
    else if (own_version != other_version)
        doctor_add(r, DOCTOR_WARNING, "membership", "try again. If it stays so, one of the two is cut off",
                   "it knows version %" PRIu64 " of the membership, this node version %" PRIu64, other_version,
                   own_version);
}

void doctor_judge_peer(struct doctor_report *r, const cJSON *status, const char *url, const cJSON *peer)
{
    const char *own_version = field_text(status, "version"), *version = field_text(peer, "version");
    const unsigned first = r->count;
    if (peer == NULL) {
        doctor_add(r, DOCTOR_ERROR, "rpc", "check that op-conductor runs there, and that this is its RPC address",
                   "%.200s does not answer", url);
        return;
    }
    judge_membership(r, status, peer);
    if (strcmp(own_version, version) != 0)
        doctor_add(r, DOCTOR_WARNING, "version", "upgrade all nodes to the same version, the leader last",
                   "it runs %s, this node %s", version, own_version);
    doctor_judge_node(r, peer);
    for (struct doctor_finding *f = &r->findings[first]; f < &r->findings[r->count]; f++) {
        char text[sizeof f->text];
        snprintf(text, sizeof text, "%.60s: %.449s", field_text(peer, "node"), f->text);
        memcpy(f->text, text, sizeof text);
        const size_t len = strlen(f->fix);
        if (strstr(f->fix, "conductorctl") != NULL)
            snprintf(f->fix + len, sizeof f->fix - len, " (on that member: --node %.128s)", field_text(peer, "node"));
    }
}
