/* Makes blocking HTTP requests from inside a pod: to the Kubernetes API with the pod's service account, and to other
 * pods. */
#ifndef OC_RPCD_CONDUCTORCTL_KUBERNETES_KUBE_CLIENT_H
#define OC_RPCD_CONDUCTORCTL_KUBERNETES_KUBE_CLIENT_H

#include "shared/outbound/outbound.h"

#include <cjson/cJSON.h>

struct kube_client {
    struct outbound *outbound;
    char server[128], namespace[64];
    struct outbound_reply reply; /* The reply to the most recent request. */
    char error[1024];            /* The message for the most recent failure. */
};

/* Initializes the client from the pod's environment. Returns 0 or a negative error code. Call kube_close even after a
 * failure. */
int kube_open(struct kube_client *c);
void kube_close(struct kube_client *c);

/* Calls the Kubernetes API for `path` within the pod's namespace. `group` is "api/v1" or "apis/apps/v1", or NULL for a
 * path outside the namespace. `body` and `ret` may be NULL, and the caller deletes *ret. Returns 0, -EPERM for status
 * 403, -ENOENT for 404, -EAGAIN for 409 (a failed precondition), or another negative error code. */
int kube_call(struct kube_client *c, const char *method, const char *group, const char *path, const char *body,
              cJSON **ret);
/* Starts an HTTP GET request to a pod, and frees *body. After kube_await_probes, *body is the response body whatever
 * the status, or NULL if there is none. The caller frees it. */
void kube_start_probe(struct kube_client *c, const char *address, unsigned port, const char *path, char **body);
void kube_await_probes(void);

#endif
