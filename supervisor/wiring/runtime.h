/* The running supervisor, which drives the workers, op-node and the conductor's decisions from one event loop. */
#ifndef OC_SUPERVISOR_WIRING_RUNTIME_H
#define OC_SUPERVISOR_WIRING_RUNTIME_H

#include "supervisor/config/config_file.h"
#include "supervisor/output/standard_output.h"

/* Runs the supervisor until an operator or a permanent failure stops it, and returns after all child processes have
 * exited. The log is written to `out`. Returns the exit code:
 *   0         an operator stopped the supervisor
 *   77 or 78  a worker exited with that code (missing permission or bad configuration), which a restart cannot fix
 *   75        the supervisor and a worker come from different builds, which a restart may fix
 *   1         any other failure, including every condition that can pass by itself
 */
int runtime_run(struct options *opts, const struct config_file *config, struct output *out);

#endif
