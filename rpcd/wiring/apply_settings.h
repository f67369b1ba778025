/* Applies reloaded JWT secrets and TLS settings while rpcd runs. Open connections are preserved. */
#ifndef OC_RPCD_WIRING_APPLY_SETTINGS_H
#define OC_RPCD_WIRING_APPLY_SETTINGS_H

/* The reload callback of struct worker. `ctx` is the struct rpcd, and `config` is the new struct config_rpcd. */
int rpcd_apply_settings(void *ctx, const void *config, char *ret_error);

#endif
