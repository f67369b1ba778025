/* Redacts secrets from the JSON that conductorctl report writes. */
#ifndef OC_RPCD_CONDUCTORCTL_CLUSTER_REDACT_SECRETS_H
#define OC_RPCD_CONDUCTORCTL_CLUSTER_REDACT_SECRETS_H

#include <cjson/cJSON.h>
#include <stdbool.h>

/* Redacts the URLs in all strings of the tree, because members that run earlier releases have not done so. It also
 * redacts the detail of "process_down" events, which is the last output or the command line of a process, except for
 * the backtrace of a crashed worker. Returns false if the tree may still contain secrets. */
bool redact_secrets(cJSON *tree);

#endif
