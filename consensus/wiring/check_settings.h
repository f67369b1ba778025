/* The part of op-conductor --check that runs in the consensus worker. */
#ifndef OC_CONSENSUS_WIRING_CHECK_SETTINGS_H
#define OC_CONSENSUS_WIRING_CHECK_SETTINGS_H

/* Validates the settings without opening the storage or binding the consensus port. Returns the exit code. */
int check_settings_run(void);

#endif
