/* Converts the options into the configuration struct of each worker. The functions have no side effects. */
#ifndef OC_SUPERVISOR_CONFIG_WORKER_SETTINGS_H
#define OC_SUPERVISOR_CONFIG_WORKER_SETTINGS_H

#include "supervisor/config/options.h"

/* Each function initializes every byte of *ret, and sets the unused bytes to zero. */
void worker_settings_for_consensus(const struct options *opts, uint32_t incarnation, struct config_consensus *ret);
void worker_settings_for_healthd(const struct options *opts, uint32_t incarnation, struct config_healthd *ret);
void worker_settings_for_rpcd(const struct options *opts, uint32_t incarnation, struct config_rpcd *ret);
void worker_settings_for_relay(const struct options *opts, uint32_t incarnation, struct config_relay *ret);

#endif
