/* Decides which changed settings a reload applies, and which need a restart. The functions have no side effects. */
#ifndef OC_SUPERVISOR_CONFIG_RELOAD_CHANGES_H
#define OC_SUPERVISOR_CONFIG_RELOAD_CHANGES_H

#include "supervisor/config/options.h"

enum change { CHANGE_NONE, CHANGE_NOW, CHANGE_AT_RESTART };

struct changes {
    enum change of_flag[FLAG_COUNT_MAX]; /* The change of each flag, in the order of flag_table. */
};

/* Sets *ret_next to a copy of `in_effect` with those values of `wanted` that can change without a restart, and
 * classifies each flag in *ret. *ret_next holds no pointers into `wanted`. */
void changes_decide(const struct options *in_effect, const struct options *wanted, struct options *ret_next,
                    struct changes *ret);

/* Returns the entry of `changes` for the named flag, which must exist in flag_table. */
enum change *changes_of(struct changes *changes, const char *flag_name);

#endif
