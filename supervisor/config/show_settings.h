/* Writes the results of conductor_settings and conductor_reload. They show no secret. */
#ifndef OC_SUPERVISOR_CONFIG_SHOW_SETTINGS_H
#define OC_SUPERVISOR_CONFIG_SHOW_SETTINGS_H

#include "supervisor/config/config_file.h"
#include "supervisor/config/reload_changes.h"

/* The two results are JSON objects, which the caller frees. NULL when out of memory. */
char *settings_show(const struct options *opts);
/* `reading` and `wanted` are what config_file_read_again gave. ret_summary gets a line for the event record. */
char *settings_show_reload(const struct config_file *config, const struct config_snapshot *reading,
                           const struct options *wanted, const struct changes *changes, char *ret_summary, size_t size);

#endif
