/* Pure: takes out of a report what may be secret. */
#ifndef OC_RPCD_CTL_CLUSTER_HIDE_SECRETS_H
#define OC_RPCD_CTL_CLUSTER_HIDE_SECRETS_H

#include <cjson/cJSON.h>
#include <stdbool.h>

/* A copy in which each URL has only its scheme, host and port: providers put keys in all other parts. The caller frees
 * it. NULL: out of memory. */
char *hide_secrets_in_text(const char *text);
/* Does that to all texts in a tree. Events of kind "process_down" also lose their detail, which is what the process
 * printed last, or its command. Returns false if the tree may still hold secrets. */
bool hide_secrets(cJSON *tree);

#endif
