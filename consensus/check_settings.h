/* The part of op-conductor --check that only consensus can do. */
#ifndef OC_CONSENSUS_CHECK_SETTINGS_H
#define OC_CONSENSUS_CHECK_SETTINGS_H

/* Touches neither the storage nor the port. Returns the exit code. */
int check_settings_run(void);

#endif
