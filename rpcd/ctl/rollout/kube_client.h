/* Blocking HTTP requests from inside a pod: to the Kubernetes API with the pod's service account, and to other pods. */
#ifndef OC_RPCD_CTL_ROLLOUT_KUBE_CLIENT_H
#define OC_RPCD_CTL_ROLLOUT_KUBE_CLIENT_H

#include "shared/outbound/outbound.h"

#include <cjson/cJSON.h>

struct kube_client {
    struct outbound *outbound;
    char server[128], namespace[64];
    struct outbound_reply reply; /* the last one */
    char error[1024];            /* why the last function failed */
};

/* Returns 0 or a negative code. Call kube_close in either case. */
int kube_open(struct kube_client *c);
void kube_close(struct kube_client *c);

/* Calls the API for `path` within the pod's namespace. `group` is "api/v1" or "apis/apps/v1". `body` and `ret` may be
 * NULL; the caller deletes *ret. Returns 0, -ENOENT, -EAGAIN if a precondition failed, or another negative code. */
int kube_call(struct kube_client *c, const char *method, const char *group, const char *path, const char *body,
              cJSON **ret);
/* Returns the body of the response whatever its status, or "". It is valid until the next request. */
const char *kube_probe(struct kube_client *c, const char *address, unsigned port, const char *path);

#endif
