/* Pure: takes out of a report what may be secret. */
#ifndef OC_RPCD_CTL_CLUSTER_REDACT_SECRETS_H
#define OC_RPCD_CTL_CLUSTER_REDACT_SECRETS_H

#include <cjson/cJSON.h>
#include <stdbool.h>

/* Passes all texts in a tree through redact_text: a member of an earlier release has not. Events of kind
 * "process_down" also lose their detail, which is what the process printed last, or its command. Returns false if the
 * tree may still hold secrets. */
bool redact_secrets(cJSON *tree);

#endif
