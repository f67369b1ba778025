/* Turns a storage error at startup into a log line with advice for the operator, and into an exit code. */
#ifndef OC_CONSENSUS_DISK_STORAGE_ERRORS_H
#define OC_CONSENSUS_DISK_STORAGE_ERRORS_H

/* Logs the error `rc` for the storage directory `dir`, and returns the worker's exit code. `what` names the operation
 * that failed. `text` is the storage's own explanation, or empty. */
int storage_error_report(const char *dir, const char *what, int rc, const char *text);

#endif
