/* Prints the lines of a period and its verdict, as text or as JSON. */
#ifndef OC_RPCD_CONDUCTORCTL_HISTORY_PRINT_HISTORY_H
#define OC_RPCD_CONDUCTORCTL_HISTORY_PRINT_HISTORY_H

#include "rpcd/conductorctl/history/review.h"

#include <stdio.h>

void history_print_text(FILE *out, const struct review_input *in, const struct review *review);
void history_print_json(const struct review_input *in, const struct review *review);

#endif
