/* Builds the JSON results of the RPC methods conductor_settings and conductor_reload, with all secrets redacted. */
#ifndef OC_SUPERVISOR_CONFIG_SHOW_SETTINGS_H
#define OC_SUPERVISOR_CONFIG_SHOW_SETTINGS_H

#include "supervisor/config/config_file.h"
#include "supervisor/config/reload_changes.h"

/* Returns the settings in effect as a JSON object, which the caller frees, or NULL when out of memory. */
char *settings_show(const struct options *opts);
/* Returns the outcome of a reload as a JSON object, which the caller frees, or NULL when out of memory. `reading` and
 * `wanted` are the results of config_file_read_again. `ret_summary` receives a one-line summary for the reload's
 * event. */
char *settings_show_reload(const struct config_file *config, const struct config_snapshot *reading,
                           const struct options *wanted, const struct changes *changes, char *ret_summary, size_t size);

#endif
