/* The texts of the Go op-conductor for failed health checks, for logs and metric labels. */
#ifndef OC_SHARED_PROTO_GO_HEALTH_LABELS_H
#define OC_SHARED_PROTO_GO_HEALTH_LABELS_H

#include "shared/proto/health_reason.h"

/* Returns the text for a failed health check, or "" for HEALTH_OK. Several reasons share one text. */
const char *health_reason_text(enum health_reason reason);
/* Returns the part of a health report's text that people need. That text begins with health_reason_text() for the sake
 * of alerts that match the log, and this function skips that beginning where it adds nothing. */
const char *health_text_shorten(const char *text);

#endif
