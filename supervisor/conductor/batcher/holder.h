/* Decides when this member's op-batcher starts and stops, and judges whether it works. The functions change only struct
 * holder.
 *
 * op-batcher calls only its own conductor, which serves it from its own clients, also as a follower
 * (rpcd/status/batcher_access.h). No other machine, port or certificate can therefore stop it. In return, the member
 * must make sure that those clients are a sound source.
 *
 * op-batcher keeps the loaded blocks and the rollup config in memory, and stores nothing. So it is simply killed
 * whenever either may be outdated. A graceful stop would flush nothing, and can take minutes. */
#ifndef OC_SUPERVISOR_CONDUCTOR_BATCHER_HOLDER_H
#define OC_SUPERVISOR_CONDUCTOR_BATCHER_HOLDER_H

#include "shared/proto/messages_supervisor_rpcd.h"
#include "supervisor/conductor/observe/facts.h"

enum holder_phase {
    PHASE_DOWN,     /* There is no process. */
    PHASE_SPAWNED,  /* The process has not called yet. */
    PHASE_CALLING,  /* It has. */
    PHASE_STOPPING, /* It is being killed. */
};

struct holder {
    struct batcher_process report;
    enum holder_phase phase;
    uint64_t run;              /* The batcher_assignment.run that this member has last been the holder of. */
    struct rollup_rules rules; /* op-node's rules when the process was started. */
    bool has_discarded_blocks; /* The cluster has discarded blocks since then. */
    unsigned failures;         /* Since the last run that was stable. */
    uint64_t start_ns;         /* When the process was started, or the earliest time for the next start. */
    uint64_t safe_number;
    /* Since when each of these has held without interruption, or 0. */
    uint64_t blind_ns;               /* The consensus page cannot be read. */
    uint64_t behind_ns;              /* The source is behind. */
    uint64_t silent_ns;              /* op-batcher could have called, and has not. */
    uint64_t idle_ns;                /* There is a block to load, and it has loaded none. */
    uint64_t overdue_ns;             /* Its channel is overdue or was flushed, and the safe head stands. */
    uint64_t flush_serial, flush_ns; /* The assignment and the time of the last flush. */
    unsigned flushes;                /* How often op-batcher was flushed for that assignment. */
};

enum holder_action { HOLDER_WAIT, HOLDER_START, HOLDER_STOP, HOLDER_FLUSH };

struct holder_step {
    enum holder_action action;
    const char *why; /* For HOLDER_STOP. It is a string literal. */
};

enum batcher_fitness holder_find_fitness(const struct facts *f);
/* Updates h->report, and returns the next action, which the caller must execute. */
struct holder_step holder_advance(struct holder *h, const struct facts *f, const struct batcher_assignment *a);
void holder_on_calls(struct holder *h, const struct facts *f, const struct msg_batcher_calls *calls);
/* Notes that the process has ended or could not be started. `how` says why. */
void holder_on_exit(struct holder *h, const struct facts *f, const char *how);
/* Forgets how long op-batcher has been silent or idle, because the supervisor has not been listening. */
void holder_on_suspension(struct holder *h);

#endif
