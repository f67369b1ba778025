/* Decides what a reload changes, and what must wait for a restart. Pure. */
#ifndef OC_SUPERVISOR_CONFIG_RELOAD_CHANGES_H
#define OC_SUPERVISOR_CONFIG_RELOAD_CHANGES_H

#include "supervisor/config/options.h"

enum change { CHANGE_NONE, CHANGE_NOW, CHANGE_AT_RESTART };

struct changes {
    enum change of_flag[FLAG_COUNT_MAX]; /* as in flag_table */
};

/* Makes *ret_next from the options in effect and from those flags of `wanted` that can change now. It borrows nothing
 * from `wanted`. */
void changes_decide(const struct options *in_effect, const struct options *wanted, struct options *ret_next,
                    struct changes *ret);

/* The flag must exist. */
enum change *changes_of(struct changes *changes, const char *flag_name);

#endif
