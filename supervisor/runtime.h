/* The running supervisor: workers, op-node and the conductor on one event loop. */
#ifndef OC_SUPERVISOR_RUNTIME_H
#define OC_SUPERVISOR_RUNTIME_H

#include "supervisor/config/config_file.h"
#include "supervisor/output/standard_output.h"

/* Runs until an operator or a permanent failure stops it. All child processes have ended when it returns. Returns the
 * exit code: 0 if an operator stopped it; 77 or 78 if a worker exited with that code, which a restart cannot fix; 75 if
 * the executables are of different builds, which a restart may fix; else 1. `out` is where the log goes. */
int runtime_run(struct options *opts, const struct config_file *config, struct output *out);

#endif
