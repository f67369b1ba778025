/* Converts the options into the config struct of each worker. Pure. */
#ifndef OC_SUPERVISOR_CONFIG_WORKER_SETTINGS_H
#define OC_SUPERVISOR_CONFIG_WORKER_SETTINGS_H

#include "supervisor/config/options.h"

/* These set every byte of *ret; unused bytes are zero. */
void worker_settings_for_consensus(const struct options *opts, uint32_t incarnation, struct config_consensus *ret);
void worker_settings_for_healthd(const struct options *opts, uint32_t incarnation, struct config_healthd *ret);
void worker_settings_for_rpcd(const struct options *opts, uint32_t incarnation, struct config_rpcd *ret);
void worker_settings_for_relay(const struct options *opts, uint32_t incarnation, struct config_relay *ret);

#endif
