/* Turns op-node's recover mode on while observe/window_expiry.h says that it is needed, and off afterwards.
 *
 * op-node keeps the mode only in memory, and no method reads it. Each start of the sequencer therefore sets it first,
 * and fails if op-node refuses. A start needs no extra call while the window is open.
 *
 * A sequencer that runs without the mode is stopped and started again. Setting the mode would not do: op-node may have
 * sealed a block on the first derived one, and repeats that commit until consensus has adopted the derived block and
 * accepts it. The mode is set in place only if an operator controls the sequencer. A drained leader stays stopped.
 *
 * The conductor turns the mode off only if it has turned it on, whether or not it still leads. An unmanaged op-node
 * outlives the conductor, so the history records each change, and the next run continues from there. */
#ifndef OC_SUPERVISOR_CONDUCTOR_SEQUENCER_RECOVER_MODE_H
#define OC_SUPERVISOR_CONDUCTOR_SEQUENCER_RECOVER_MODE_H

#include <stdbool.h>
#include <stdint.h>

enum recover_mode_state {
    RECOVER_MODE_UNTOUCHED, /* The mode is off, unless an operator has turned it on. */
    RECOVER_MODE_MAYBE_ON,  /* This conductor has asked for the mode, but op-node may have missed or forgotten that. */
    RECOVER_MODE_ON,        /* The running sequencer has the mode. */
};

struct recover_mode {
    enum recover_mode_state state;
    uint64_t request_id; /* The newest command that sets the mode, or 0. The results of earlier ones are outdated. */
    bool is_turning_on;  /* The value in that command. */
    uint64_t not_before_ns;
};

#endif
