/* The types for shadow mode that several processes share. consensus/rules/shadow_switch.h describes the protocol. */
#ifndef OC_SHARED_PROTO_SHADOW_H
#define OC_SHARED_PROTO_SHADOW_H

#include "shared/base/manual.h"

#include <stdbool.h>
#include <stdint.h>

#define SHADOW_LEVEL 6 /* The feature level that shadow mode needs. */
#define SHADOW_HALT_TEXT                                                                                               \
    "the Go op-conductor is in charge, so this cluster cannot halt the chain. Call conductor_pause on every Go "       \
    "conductor, then admin_stopSequencer on the active op-node"
#define SHADOW_MANUAL_TEXT "If that cannot be repaired, see 'If a switch is not possible' in " MANUAL_DIR "migrate.md"
/* Go stores only its head, so it can give an op-node this many blocks. */
#define SHADOW_GO_BLOCKS 1

/* What one node does with op-node's calls. In every mode but SHADOW_OFF, the conductor sends op-node no command, and
 * forwards the calls other than commits to the Go conductor. */
enum shadow_mode {
    SHADOW_OFF, /* This cluster is in charge. A Go conductor beside this node is kept paused. */
    /* The node has --shadow.go-rpc, but its log does not say who is in charge. Commits are forwarded only while the Go
     * conductor is not paused. */
    SHADOW_UNCONFIRMED,
    SHADOW_ON,           /* Commits are forwarded. */
    SHADOW_RESUMING,     /* Commits are forwarded, and the Go conductor has yet to be resumed after a hand-back. */
    SHADOW_STARTING,     /* Consensus has not read its log yet. Commits are held. */
    SHADOW_TAKING_OVER,  /* Commits are held. */
    SHADOW_FIRST_BLOCK,  /* This node leads a takeover, and no member forwards any more. Commits go to consensus. */
    SHADOW_HANDING_BACK, /* Commits are held. */
    SHADOW_GIVING_HEAD,  /* This node leads a hand-back. Commits are held while it gives Go the consensus head. */
    SHADOW_MODE_COUNT
};

struct shadow_state {
    uint64_t mode; /* An enum shadow_mode. */
    /* Identifies the step of a takeover or hand-back for which rpcd has a task. It is 0 if there is no task, or if the
     * step's log entry is not committed yet. */
    uint64_t step;
};

/* The values of this enum are sent to peers, so they must not change. */
enum go_state { GO_NOT_CONFIGURED, GO_UNREACHABLE, GO_PAUSED, GO_ACTIVE, GO_STATE_COUNT };

/* What rpcd knows about the Go conductor beside it. This is part of the status report. */
struct shadow_report {
    uint32_t go_state;     /* An enum go_state. */
    uint32_t go_leads;     /* That conductor is the leader of the Go cluster. */
    uint32_t go_members;   /* The size of the Go cluster. */
    uint32_t was_unpaused; /* Since the takeover, that conductor has lost its pause, and rpcd had to pause it again. */
    uint64_t done_step, failed_step; /* The last shadow_state.step whose task has succeeded or failed, or 0. */
    /* The remaining fields describe the forwarded commits that Go did not refuse, since rpcd started. */
    uint64_t read_total, unreadable_total;
    uint64_t last_number; /* The block number of the last one that could be read, or 0. */
    uint64_t is_last_unreadable;
};

static inline bool shadow_is_switching(uint64_t mode)
{
    return mode >= SHADOW_STARTING;
}

static inline bool shadow_accepts_commits(uint64_t mode)
{
    return mode == SHADOW_OFF || mode == SHADOW_FIRST_BLOCK;
}

static inline bool go_is_reachable(uint64_t state)
{
    return state == GO_PAUSED || state == GO_ACTIVE;
}

#endif
