/* The sandbox rules of the consensus worker. */
#ifndef OC_CONSENSUS_WIRING_ENTER_SANDBOX_H
#define OC_CONSENSUS_WIRING_ENTER_SANDBOX_H

#include "shared/config/worker_config.h"

/* Creates the storage directory if it is missing, and then confines this process. */
void consensus_enter_sandbox(const struct config_consensus *config);

#endif
