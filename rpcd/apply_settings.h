/* New settings while rpcd runs. Open connections stay. */
#ifndef OC_RPCD_APPLY_SETTINGS_H
#define OC_RPCD_APPLY_SETTINGS_H

/* For struct worker. ctx: the struct rpcd. config: a struct config_rpcd. */
int rpcd_apply_settings(void *ctx, const void *config, char *ret_error);

#endif
