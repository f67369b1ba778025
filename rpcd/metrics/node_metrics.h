/* Writes the Prometheus metrics whose values come from the shared pages of the other processes. */
#ifndef OC_RPCD_METRICS_NODE_METRICS_H
#define OC_RPCD_METRICS_NODE_METRICS_H

#include "rpcd/status/status.h"

/* Accumulates the CPU time of workers that have exited, so that the total never decreases. It must start zeroed. */
struct metrics_cpu {
    uint32_t incarnation[CHILD_COUNT];
    uint64_t us[CHILD_COUNT];
    uint64_t ended_us;
};

void metrics_put_pages(const struct status *status, struct metrics_cpu *cpu, struct text *out);

/* Writes the HELP and TYPE lines of a metric. */
void metrics_put_head(struct text *out, const char *name, const char *type, const char *help);
/* Writes a gauge without labels. */
void metrics_put_gauge(struct text *out, const char *name, const char *help, uint64_t value);

#endif
