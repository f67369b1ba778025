/* The conductor's state, and the functions that its files call in each other. The comment above a struct names the file
 * that maintains it. */
#ifndef OC_SUPERVISOR_CONDUCTOR_CONDUCTOR_INTERNAL_H
#define OC_SUPERVISOR_CONDUCTOR_CONDUCTOR_INTERNAL_H

#include "supervisor/conductor/conductor.h"
#include "supervisor/conductor/decide/choose_target.h"
#include "supervisor/conductor/decide/decide.h"
#include "supervisor/conductor/decide/readiness.h"
#include "supervisor/conductor/observe/clock_check.h"
#include "supervisor/conductor/observe/member_contact.h"
#include "supervisor/conductor/observe/op_node_owner.h"
#include "supervisor/conductor/observe/op_node_place.h"
#include "supervisor/conductor/observe/rival_sequencer.h"
#include "supervisor/conductor/observe/rpcd_health.h"
#include "supervisor/conductor/record_events.h"
#include "supervisor/conductor/sequencer/commit_permit.h"
#include "supervisor/conductor/sequencer/feed_follower.h"
#include "supervisor/conductor/sequencer/sequencer_states.h"

#define RESUMES_MAX 8

static inline uint64_t max_ns(uint64_t a_ns, uint64_t b_ns)
{
    return a_ns > b_ns ? a_ns : b_ns;
}

/* leadership.c */
struct leadership {
    struct msg_leadership last;     /* the newest message from consensus */
    enum decide_standing standing;  /* OUTSIDER, DEPOSED, CUT_OFF or LEADER; decide_input.c derives the others */
    uint64_t since_ns;              /* when this node last won or lost leadership */
    uint64_t leaderless_ns;         /* since when no leader is known; 0: a leader is known */
    bool is_told;                   /* consensus has run since this process started */
    bool others_led;                /* another node has led since this process started */
    char leader_id[SERVER_ID_SIZE]; /* the last known leader, which may be this node */
    uint64_t begin_number;          /* the consensus head when leader_id became leader */
};

/* operator_requests.c */
enum pause {
    PAUSE_NONE,
    PAUSE_ASKED,     /* by an operator */
    PAUSE_HELD,      /* by the conductor: the cluster is new, or another sequencer is running */
    PAUSE_UNSTARTED, /* by the conductor: nobody has told the initial members to start the chain */
};

struct operators {
    enum pause pause;
    bool stopped, overridden;
    bool has_resumed;    /* an operator has resumed this node: do not pause it for a new cluster again */
    uint64_t resumed_ns; /* 0: never */
    /* Resume requests that wait for an answer until the search for another sequencer ends (rival_sequencer.h). */
    uint64_t resume_ids[RESUMES_MAX];
    unsigned resume_count;
    uint64_t resume_asked_ns; /* when the first of them came */
};

/* op_node_health.c */
struct op_node {
    uint32_t incarnation;
    struct msg_health health;
    bool is_checked; /* a full health check of this op-node has finished */
    bool is_healthy; /* the result of the last full check */
    uint64_t verdict_ns;
    uint64_t lag_blocks;           /* behind the consensus head, at the time of that check */
    struct block_id high, el_high; /* the last heads of op-node and its execution client, to notice when they go back */
    bool was_idle; /* the sequencer was idle once: if it runs now, it was started after this conductor */
    bool was_unreachable;
    uint64_t block_time_ms; /* estimated from the unsafe head; 0: not known */
    uint64_t moved_ns;      /* when op-node's unsafe head last rose; 0: never */
};

/* sequencer_steps.c */
struct retry {
    unsigned failures; /* in a row */
    uint64_t not_before_ns;
};

struct work {
    bool is_on_own_head; /* a start where op-node stands: see WAY_OWN_HEAD */
    bool is_partial;     /* op-node lacks more blocks than one command brings, so nothing is started yet */
    bool is_adoption;    /* a start that finds the sequencer already running */
    bool has_target;     /* a handover: when the sequencer has stopped, leadership goes to `target` */
    uint64_t request_id; /* of the command whose answer is awaited */
    uint64_t deadline_ns;
    uint64_t begun_ns;
    struct block_id head;    /* a start or an adoption: the consensus head, once it is exported */
    struct block_id l1_head; /* op-node's, when a start began */
    uint32_t asked_verb;     /* the operator request to answer at the end (enum admin_verb); 0: none */
    uint64_t asked_id;
    struct msg_transfer target;
};

/* How a step of the work ended. */
struct work_result {
    int rc;
    const char *text;
    bool is_excused;                    /* do not count it as a failed start */
    const struct msg_node_result *node; /* op-node's answer; NULL: none */
    struct msg_node_cmd start;          /* after an export: the command for op-node … */
    int start_fd;                       /* … and the payloads that op-node may lack; -1: none */
};

/* Set when this node gives leadership away without an operator's request. */
struct hold_down {
    uint64_t until_ns;
    uint64_t head_number; /* the consensus head at that time */
};

/* publish_state.c */
struct report {
    struct page_supervisor last;   /* the last published status page */
    struct msg_self_record record; /* the last record sent to the peers */
    uint64_t record_due_ns;
};

struct conductor {
    const struct options *opts;
    struct conductor_io io;
    uint64_t now_ns;  /* when the current event arrived */
    uint64_t wake_ns; /* when the next decision is due */
    uint64_t next_request_id;
    bool consensus_up, healthd_up;
    struct rpcd_life rpcd;
    bool is_shutting_down;

    const struct page_reader *page; /* consensus's status page */
    struct page_consensus view;     /* its latest contents */
    bool view_valid;
    uint64_t head_moved_ns; /* when the consensus head last moved */
    uint64_t progress_ns;   /* when the consensus head last moved, leadership was won or the sequencer started */

    struct leadership lead;
    struct operators operators;
    struct rival rival;
    struct op_node node;

    struct sequencer sequencer;
    struct work work;
    struct retry start, stop, transfer;
    unsigned ahead_failures; /* starts in a row that failed because op-node was above the consensus head */
    uint64_t started_ns;     /* when a start or an adoption last succeeded; 0: never */
    bool checked_since;      /* a full health check has finished after started_ns */
    struct permit permit;
    struct place place;
    struct msg_question question; /* the last one from consensus */
    uint64_t reset_from_l1;       /* op-node is not asked to reset again below this L1 head */
    uint64_t resets;              /* that have not helped */
    struct old_head old_head;
    struct feed feed;
    struct hold_down hold_down;
    struct choose_history choices;

    struct page_supervisor status;
    struct report report;
    struct clock_check clock;
    struct event_history events;
    struct member_contact contacts[CLUSTER_SERVERS_MAX]; /* in the order of consensus's page */
};

/* ---- conductor.c ---- */
int conductor_send(struct conductor *c, enum proc_role to, enum msg_type type, uint64_t request_id, const void *body,
                   int fd);
/* Reads consensus's status page into `view`. */
void conductor_refresh_view(struct conductor *c);
/* Returns NULL when no such member is known. */
const struct page_server *conductor_find_member(const struct conductor *c, const char *id);
/* Iterates over the other members: pass NULL to get the first. Returns NULL at the end. */
const struct page_server *conductor_next_other(const struct conductor *c, const struct page_server *s);
bool conductor_manages_node(const struct conductor *c);

/* ---- decide_input.c ---- */
/* Collects the input of the next decision. *ret_target is the best target for a transfer. */
void decide_gather_input(const struct conductor *c, struct decide_input *ret, struct msg_transfer *ret_target);
/* Writes the id and the address of the best other voter to *ret; leaves *ret alone for CHOOSE_NONE. */
enum choose_class decide_choose_target(const struct conductor *c, struct msg_transfer *ret);

/* What to do about where op-node stands. */
struct course decide_course(const struct conductor *c);

/* ---- leadership.c ---- */
bool leadership_is_ours(const struct conductor *c);
/* Whether another node is known to lead. */
bool leadership_is_elsewhere(const struct conductor *c);
void leadership_set(struct conductor *c, bool is_ours);
void leadership_on_message(struct conductor *c, const struct msg_leadership *m);
void leadership_on_consensus_down(struct conductor *c);

/* ---- op_node_health.c ---- */
void op_node_on_health(struct conductor *c, const struct msg_health *h);
/* The managed op-node was spawned or has exited. */
void op_node_on_process(struct conductor *c, bool up, uint32_t incarnation);
/* Tells healthd whether the managed op-node is up. */
void op_node_tell_healthd(struct conductor *c);
/* Returns false when op-node did not answer the last health check. */
bool op_node_answers(const struct conductor *c);
struct ownership op_node_ownership(const struct conductor *c);
/* Whether healthd is up, and op-node is this node's to command. */
bool op_node_takes_commands(const struct conductor *c);

/* ---- sequencer_steps.c ---- */
/* Begins `work`. The event is one of EVENT_WANT_*. */
void work_begin(struct conductor *c, enum sequencer_event event, const struct work *work);
/* Passes an event to the state table (sequencer_states.h) and carries out the action. Nothing else changes the work. */
void work_handle(struct conductor *c, enum sequencer_event event, const struct work_result *r);
/* work_handle() for events that have no result. */
void work_on_event(struct conductor *c, enum sequencer_event event);
void work_on_node_result(struct conductor *c, const struct chan_msg *msg);
/* Updates what is known about the sequencer. Ends the permit when the sequencer does not run. */
void work_learn(struct conductor *c, enum sequencer_news news);
/* Handles deadlines, and ends the wait for another node to sequence. */
void work_on_time(struct conductor *c);
/* When work_on_time is due; DECIDE_NEVER when nothing is under way. */
uint64_t work_wake_ns(const struct conductor *c);
/* Sends the request of the current step. */
void work_request(struct conductor *c, enum proc_role to, enum msg_type type, const void *body, int fd,
                  uint64_t deadline_ns);
/* Whether the answer to this request is awaited. */
bool work_is_waiting(const struct conductor *c, enum sequencer_work work, uint64_t request_id);
/* Logs a failure, and delays the next try. */
void work_back_off(struct conductor *c, struct retry *retry, unsigned failures, uint64_t max_ms, const char *what,
                   const char *err);
void work_log_begin(const struct conductor *c, const char *what);

/* ---- start_sequencer.c ---- */
void start_request_export(struct conductor *c);
void start_on_own_head(struct conductor *c);
void start_on_export_result(struct conductor *c, const struct chan_msg *msg);
void start_on_result(struct conductor *c, const struct msg_node_result *res, const struct work_result *r);
void start_fail(struct conductor *c, const struct work_result *r);

/* ---- leave_blocks.c ---- */
/* Call it before each decision. */
void leave_on_time(struct conductor *c);
void leave_on_rewound(struct conductor *c);

/* ---- stop_and_hand_over.c ---- */
/* Stops the sequencer and transfers leadership to `target` (NULL: only stops the sequencer). This replaces other work,
 * except for a transfer that is already under way. asked_verb is the operator request to answer at the end (0: none).
 * The end may come before this returns. */
void handover_begin(struct conductor *c, const struct msg_transfer *target, uint32_t asked_verb, uint64_t asked_id);
/* The same with the best voter as the target, if this node leads and there is one. */
void handover_begin_to_best(struct conductor *c, uint32_t asked_verb, uint64_t asked_id);
bool handover_is_under_way(const struct conductor *c);
void handover_request_stop(struct conductor *c);
void handover_on_stop_result(struct conductor *c, const struct msg_node_result *res, const struct work_result *r);
void handover_fail_stop(struct conductor *c, const struct work_result *r);
void handover_request_transfer(struct conductor *c);
void handover_on_transfer_result(struct conductor *c, const struct chan_msg *msg);
void handover_fail(struct conductor *c, const struct work_result *r);

/* ---- publish_state.c ---- */
/* Publishes the status page if anything changed. */
void report_page(struct conductor *c);
/* Sends this node's record to the peers when it changed, and at least five times a second. */
void report_record(struct conductor *c);

/* ---- operator_requests.c ---- */
void operator_on_message(struct conductor *c, const struct chan_msg *msg);
/* Answers waiting resume requests when the search for another sequencer has ended. */
void operator_on_time(struct conductor *c);
/* Pauses this node in a new cluster, and ends that pause when the server has joined another cluster. */
void operator_on_leadership(struct conductor *c);
/* Pauses a leader that sees another sequencer on its chain, until an operator decides which cluster is right. The pause
 * does not end when that sequencer falls silent, because it may come back. */
void operator_pause_beside_rival(struct conductor *c);
/* Completes an operator request after its handover, and answers it. Verb 0: only answers. */
void operator_finish(struct conductor *c, uint32_t verb, uint64_t request_id, int rc, const char *text);

#endif
