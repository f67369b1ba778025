/* Decides what rpcd does with a commit. This module does no I/O and reads no clock, so the conductor simulator runs it
 * too. methods/commit_calls.c and methods/commit_error_response.c carry the decisions out.
 *
 * op-node gossips a block only after its commit call succeeds. rpcd reports success only when consensus does, so
 * nothing here decides whether a block is committed. In particular, a stale view of leadership can only delay or fail a
 * commit. A commit is in one of two states:
 *
 *   held  rpcd polls the shared page of consensus. It sends the commit if this node leads and has committed an entry of
 *         its term, and refuses it at once if another node leads. During an election, a leadership transfer or a
 *         restart of consensus, it waits until the hold ends.
 *   sent  rpcd waits for consensus, even if another node leads by now, because that node may still commit the block
 *         (consensus/commit/commit_payload.h). A transient error, such as a lost entry or a closed channel, puts the
 *         commit back on hold. Sending it again is safe, because committing an already committed block succeeds.
 *
 * Holding hides short interruptions from op-node: if this node wins the election, the commit still succeeds.
 *
 * A commit fails if it has not succeeded by its deadline. If it was already sent, it may still take effect. */
#ifndef OC_RPCD_COMMIT_COMMIT_DECISIONS_H
#define OC_RPCD_COMMIT_COMMIT_DECISIONS_H

#include "shared/shm/page_contents.h"

/* The interval at which commit_decide_held() must be called for a held commit. */
#define COMMIT_HOLD_PERIOD_MS 2

/* What rpcd remembers from one commit to the next. It starts as all zeros. */
struct recent_commits {
    struct block_id refused; /* The block of the most recently refused commit. */
    uint64_t refused_ns;
    unsigned repeats;     /* The number of consecutive immediate retries of the refused block. */
    uint64_t notified_ns; /* When the supervisor was last told about a commit on a follower. */
};

struct commit_arrival {
    struct block_id block;
    uint64_t first_byte_ns;
    uint64_t timeout_ms, hold_ms; /* Both count from the request's first byte. */
};

/* The state of one commit. Only the functions below write it. */
struct pending_commit {
    struct block_id block;
    uint64_t deadline_ns, hold_until_ns;
    uint64_t retry_ns; /* A held commit is neither sent nor refused before this time. */
    bool is_sent, is_answered;
    int last_rc; /* The transient error of the last attempt, or 0 if there was none or the channel closed. */
    char last_text[TEXT_SIZE];
};

enum commit_action {
    COMMIT_WAIT,
    COMMIT_SEND,   /* Send the commit to consensus, and then call commit_note_sent(). */
    COMMIT_ANSWER, /* Call commit_note_answer(), and answer the caller if it returns true. */
};

struct commit_decision {
    enum commit_action action;
    int rc;           /* For COMMIT_ANSWER: 0 for success, or else the error. */
    const char *text; /* For COMMIT_ANSWER: the error message. It may point into an argument of the function. */
};

struct commit_facts {
    const struct page_consensus *consensus; /* The leadership fields of that page, or NULL if it is stale. */
    const char *self_id;
    bool can_send; /* The channel to consensus is open and has room. */
    bool is_caller_gone;
};

/* Puts a new commit on hold. If its client retries a refused block in a busy loop, the first attempt is delayed. */
void commit_begin(struct pending_commit *c, struct recent_commits *recent, const struct commit_arrival *arrival,
                  uint64_t now_ns);
/* Returns whether to send MSG_FOLLOWER_COMMIT for a new commit, and assumes that the caller then does. No admin call
 * shows the supervisor that a stopped sequencer is still retrying a commit. `consensus` is NULL if it is stale. */
bool commit_decide_notice(struct recent_commits *recent, const struct page_consensus *consensus, uint64_t now_ns);

struct commit_decision commit_decide_held(const struct pending_commit *c, const struct commit_facts *facts,
                                          uint64_t now_ns);
void commit_note_sent(struct pending_commit *c);
/* Fails a sent commit at its deadline. It remains sent, because consensus may still be reading its payload. */
struct commit_decision commit_decide_sent(const struct pending_commit *c, uint64_t now_ns);
/* Handles the reply of consensus, or the error of its channel. `text` may be "". COMMIT_WAIT means that the commit is
 * on hold again. */
struct commit_decision commit_decide_result(struct pending_commit *c, int rc, const char *text, uint64_t now_ns);
/* Records the answer. Returns false if the commit has been answered before. */
bool commit_note_answer(struct pending_commit *c, struct recent_commits *recent, int rc, uint64_t now_ns);

/* ---- Clients that gossip a block although its commit has failed ---- */

enum refusal_action {
    REFUSAL_ANSWER,
    REFUSAL_PROBE, /* Send the managed client an admin call, and pass the result to commit_decide_after_probe(). */
    REFUSAL_KILL,  /* Withhold the error until the supervisor has killed the managed client. */
};

struct refusal_facts {
    int rc;
    const struct page_supervisor *supervisor; /* NULL if that page cannot be read. */
    bool is_caller_gone;
    bool has_managed_token; /* The commit carries the token of the managed client. */
};

/* Decides whether the error of a JSON-RPC commit may be sent at once. */
enum refusal_action commit_decide_refusal(const struct refusal_facts *facts);
/* Returns REFUSAL_ANSWER or REFUSAL_KILL. A probe that could not be sent counts as unanswered. */
enum refusal_action commit_decide_after_probe(bool has_answered, bool is_caller_gone);

#endif
