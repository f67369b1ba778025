#include "rpcd/status/event_sentence.h"

#include "rpcd/status_reader/phrase.h"
#include "shared/base/err.h"
#include "shared/proto/batcher_report.h"
#include "shared/proto/go_health_labels.h"
#include "shared/proto/ready_reason.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Expands to two printf arguments for "%s%s": the prefix and the text. The prefix is omitted if the text is empty. */
#define AFTER(prefix, text) ((text)[0] != '\0' ? (prefix) : ""), (text)
#define COLON(text) AFTER(": ", text)

static void describe_leadership(const struct event_record *r, char *ret, size_t size)
{
    if (r->code != 0)
        snprintf(ret, size, "this node leads in term %" PRIu64 "%s%s", r->term, COLON(r->text));
    else if (r->subject[0] != '\0')
        snprintf(ret, size, "%s leads in term %" PRIu64 "%s%s", r->subject, r->term, COLON(r->text));
    else
        snprintf(ret, size, "no leader is known%s%s", COLON(r->text));
}

/* The subject of a decision is a short name that programs may match, so it is put into words only here. */
static void describe_decision(const struct event_record *r, char *ret, size_t size)
{
    static const struct {
        const char *subject, *action;
    } known[] = {
        {"start", "start the sequencer"},        {"stop", "stop the sequencer"},
        {"adopt", "keep the sequencer running"}, {"permit", "grant the commit permit"},
        {"hand over", "transfer leadership"},
    };
    const char *action = "", *rest = r->subject;
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        const size_t len = strlen(known[i].subject);
        if (strncmp(r->subject, known[i].subject, len) == 0) {
            action = known[i].action;
            rest = r->subject + len;
        }
    }
    snprintf(ret, size, "decided to %s%s%s%s", action, rest, COLON(r->text));
}

static void describe_sequencer_start(const struct event_record *r, char *ret, size_t size)
{
    bool is_start = r->kind == RECORDED_SEQ_START;
    if (r->code != 0)
        snprintf(ret, size, "the sequencer %s%s%s",
                 is_start ? "could not be started" : "is running, but not on the consensus head", COLON(r->text));
    else
        snprintf(ret, size, "the sequencer %s on block %" PRIu64 " (%" PRIu64 " missing payload%s replayed)",
                 is_start ? "was started" : "was already running and was left running", r->head.number, r->count,
                 r->count == 1 ? "" : "s");
}

static void describe_request(const struct event_record *r, char *ret, size_t size)
{
    char by[WHO_SIZE], command[COMMAND_SIZE];
    event_get_by(r, by);
    event_get_command(r, command);
    /* The request "resume" only ends a pause, whereas the command of that name also ends a halt. */
    const char *request = strcmp(r->subject, "resume") == 0 ? "end the pause" : r->subject;
    if (r->code != 0)
        snprintf(ret, size, "operator request%s%s%s%s %s%s%s", AFTER(" ", request), AFTER(" by ", by),
                 r->code == OC_EDEADLINE ? "did not finish" : "was refused", COLON(r->text));
    else
        snprintf(ret, size, "operator request: %s%s%s%s%s", request, AFTER(" ", r->text), AFTER(", by ", by));
    if (command[0] != '\0')
        phrase_add(ret, size, " (typed: conductorctl %s)", command);
}

static void describe_evidence(const struct event_record *r, char *ret, size_t size)
{
    const uint64_t lost = r->evidence.lost.number, found = r->evidence.found.number;
    switch (r->code) {
    case EVIDENCE_L1_HASH:
        snprintf(ret, size, "their L1 origin, block %" PRIu64 ", was reorged out", lost);
        return;
    case EVIDENCE_NEW_ORIGIN:
        snprintf(ret, size, "the sequencer now builds on a different L1 block %" PRIu64, lost);
        return;
    case EVIDENCE_REWOUND:
        snprintf(ret, size, "at L1 block %" PRIu64 ", the op-nodes rewound all blocks that build on L1 block %" PRIu64,
                 found, lost);
        return;
    case EVIDENCE_DERIVED:
        snprintf(ret, size, "block %" PRIu64 " was derived from L1, and contradicts block %" PRIu64, found, lost);
        return;
    case EVIDENCE_BAD_HASH:
        snprintf(ret, size, "the hash of block %" PRIu64 " does not match its contents", lost);
        return;
    case EVIDENCE_REFUSED:
        snprintf(ret, size, "the op-nodes reject block %" PRIu64, lost);
        return;
    case EVIDENCE_OPERATOR:
        snprintf(ret, size, "an operator chose this head");
        return;
    case EVIDENCE_FAILED_COMMIT:
        snprintf(ret, size, "the commit of block %" PRIu64 " failed, and the op-nodes have another in its place", lost);
        return;
    case EVIDENCE_DESCENDS:
        snprintf(ret, size, "block %" PRIu64 " builds on the consensus head", found);
        return;
    default:
        snprintf(ret, size, "a kind that this version does not know (%d)", (int)r->code);
    }
}

static void append_evidence(const struct event_record *r, char *ret, size_t size)
{
    char evidence[160];
    const size_t len = strlen(ret);
    describe_evidence(r, evidence, sizeof evidence);
    snprintf(ret + len, size - len, ". Evidence: %s. Attested by: %s (%" PRIu32 " of %" PRIu32 " voters)", evidence,
             r->detail[0] != '\0' ? r->detail : "none", r->evidence.attesting_count, r->evidence.voters);
}

static void describe_head(const struct event_record *r, char *ret, size_t size)
{
    static const struct {
        const char *subject, *sentence;
    } known[] = {
        {"left", "op-node diverged from the committed chain; rejected block:"},
        {"ahead", "op-node is ahead of consensus; rejected block:"},
        {"replaced", "UNSAFE REORG: op-node diverged from the committed chain again, so its blocks replace committed "
                     "ones; first block:"},
        {"rewound", "UNSAFE REORG: the cluster discarded committed blocks; new head:"},
        {"withdrawn", "the cluster discarded blocks that it had never acknowledged; new head:"},
        {"adopted", "the chain advanced outside consensus; adopting the head that a quorum reports:"},
    };
    snprintf(ret, size, "an event that this version does not know (%s)", r->subject);
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
        if (strcmp(r->subject, known[i].subject) == 0)
            snprintf(ret, size, "%s %" PRIu64 " (%s)", known[i].sentence, r->head.number, r->text);
    if (r->last_number != 0) {
        phrase_add(ret, size, ". Discarded: ");
        phrase_add_blocks(ret, size, r->count, r->last_number);
    }
    if (event_has_evidence(r))
        append_evidence(r, ret, size);
}

static void describe_order(const struct event_record *r, char *ret, size_t size)
{
    char by[WHO_SIZE];
    event_get_by(r, by);
    if (strcmp(r->subject, "halt") == 0)
        snprintf(ret, size, "the chain was halted%s%s%s%s", AFTER(" by ", by), COLON(r->text));
    else if (strcmp(r->subject, "pause") == 0)
        snprintf(ret, size, "the chain is halted%s%s", COLON(r->text));
    else if (strcmp(r->subject, "resume") == 0)
        snprintf(ret, size, "the halt was ended%s%s", AFTER(" by ", by));
    else if (strcmp(r->text, BATCHER_DRAIN_NAME) == 0)
        snprintf(ret, size, "op-batcher was %s%s%s", strcmp(r->subject, "drain") == 0 ? "stopped" : "started again",
                 AFTER(" by ", by));
    else if (strcmp(r->subject, "drain") == 0 || strcmp(r->subject, "undrain") == 0)
        snprintf(ret, size, "%s was %sed%s%s", r->text, r->subject, AFTER(" by ", by));
    else if (strcmp(r->subject, "take_over") == 0)
        snprintf(ret, size, "a takeover from the Go op-conductor was begun%s%s", AFTER(" by ", by));
    else if (strcmp(r->subject, "hand_back") == 0)
        snprintf(ret, size, "a hand-back to the Go op-conductor was begun%s%s", AFTER(" by ", by));
    else if (strcmp(r->subject, "in_charge") == 0)
        snprintf(ret, size, "this cluster is in charge%s%s", COLON(r->text));
    else if (strcmp(r->subject, "go_in_charge") == 0)
        snprintf(ret, size, "the Go op-conductor is in charge%s%s", COLON(r->text));
    else
        snprintf(ret, size, "an event that this version does not know (%s)", r->subject);
}

static void describe_stall(const struct event_record *r, char *ret, size_t size)
{
    char length[64] = "";
    phrase_add_gap(length, sizeof length, r->duration_us / 1000, r->code != 0);
    /* A node without a leader may be cut off from a chain that continues, so it speaks only for itself. */
    if (strcmp(r->subject, "ongoing") == 0)
        snprintf(ret, size, "this node has seen no block after %" PRIu64 " for %s so far%s%s", r->head.number, length,
                 COLON(r->text));
    else if (strcmp(r->subject, "paused") == 0)
        snprintf(ret, size, "the chain continued after block %" PRIu64 ", having stood for %s in all", r->head.number,
                 length);
    else if (r->last_number > r->count)
        snprintf(ret, size, "the chain stalled %" PRIu32 " times from block %" PRIu64 " on, for up to %s%s%s",
                 r->repeats, r->count, length, COLON(r->text));
    else
        snprintf(ret, size, "the chain stalled for %s after block %" PRIu64 "%s%s%s", length, r->head.number,
                 strcmp(r->subject, "halted") == 0 ? ", until it was halted" : "", COLON(r->text));
}

static void describe_change(const struct event_record *r, char *ret, size_t size)
{
    snprintf(ret, size, "this node %s%s%s with block %" PRIu64,
             r->subject[0] != '\0' ? "took over" : "began to sequence", AFTER(" from ", r->subject), r->count);
    if (r->duration_us != 0) {
        phrase_add(ret, size, ", after a gap of ");
        phrase_add_gap(ret, size, r->duration_us / 1000, r->code != 0);
    }
    phrase_add(ret, size, "%s%s", COLON(r->text));
}

static void describe_hole(const struct event_record *r, char *ret, size_t size)
{
    snprintf(ret, size, "%sprobably no follower received ", r->kind == RECORDED_HOLE_END ? "the hole has ended: " : "");
    phrase_add_blocks(ret, size, r->count, r->last_number);
    phrase_add(ret, size, " by gossip");
    if (r->kind == RECORDED_HOLE)
        phrase_add(ret, size, ", so nodes without a conductor need an execution peer or L1 to continue");
}

static void describe_milestone(const struct event_record *r, char *ret, size_t size)
{
    char by[WHO_SIZE];
    event_get_by(r, by);
    if (strcmp(r->subject, MILESTONE_TRANSFER) == 0)
        snprintf(ret, size, "transferring leadership for %s%s%s", by, COLON(r->text));
    else
        snprintf(ret, size, "%s%s%s", r->text, AFTER(", by ", by));
}

void event_sentence_make(const struct event_record *r, char *ret, size_t size)
{
    switch ((enum event_kind)r->kind) {
    case RECORDED_STARTED:
        snprintf(ret, size, "op-conductor started (%s): %s", r->detail, r->text);
        return;
    case RECORDED_STOPPING:
        snprintf(ret, size, "op-conductor is stopping%s%s", COLON(r->text));
        return;
    case RECORDED_ENDED:
        snprintf(ret, size, "op-conductor has stopped everything except consensus, exit code %d", (int)r->code);
        return;
    case RECORDED_PROCESS_UP:
        snprintf(ret, size, "%s is running (process %" PRIu64 ")", r->subject, r->count);
        return;
    case RECORDED_PROCESS_DOWN:
        snprintf(ret, size, "%s (process %" PRIu64 ")%s%s", r->subject, r->count, COLON(r->text));
        return;
    case RECORDED_LEADERSHIP:
        describe_leadership(r, ret, size);
        return;
    case RECORDED_DECISION:
        describe_decision(r, ret, size);
        return;
    case RECORDED_SEQ_START:
    case RECORDED_SEQ_ADOPT:
        describe_sequencer_start(r, ret, size);
        return;
    case RECORDED_SEQ_STOP:
        snprintf(ret, size, "the sequencer %s%s%s", r->code == 0 ? "was stopped" : "could not be stopped",
                 COLON(r->text));
        return;
    case RECORDED_SEQ_SEEN:
        snprintf(ret, size, "op-node %s", r->code != 0 ? "is sequencing" : "is not sequencing");
        return;
    case RECORDED_TRANSFER:
        snprintf(ret, size, "leadership %s %s (%s)%s%s",
                 r->code == 0 ? "was transferred to" : "could not be transferred to", r->subject, r->detail,
                 COLON(r->text));
        return;
    case RECORDED_TAKEN_OVER:
        snprintf(ret, size, "%s", r->code == 0 ? "another node is sequencing now" : r->text);
        return;
    case RECORDED_PERMIT:
        snprintf(ret, size, "%s",
                 r->code != 0 ? "the commit permit was granted: op-node sequences on the consensus head"
                              : "the commit permit has ended");
        return;
    case RECORDED_HEALTH:
        snprintf(ret, size, "%s%s%s", r->subject, COLON(health_text_shorten(r->text)));
        return;
    case RECORDED_READY:
        snprintf(ret, size, "%s%s", r->code == READY_OK || r->code == READY_REPLICA ? "" : "not ready: ", r->text);
        return;
    case RECORDED_REPAIR:
        snprintf(ret, size, "%s %s", r->subject, r->text);
        return;
    case RECORDED_MEMBERSHIP:
        snprintf(ret, size, "the members are %s (version %" PRIu64 ")", r->detail, r->count);
        return;
    case RECORDED_OPERATOR:
        describe_request(r, ret, size);
        return;
    case RECORDED_HEAD:
        describe_head(r, ret, size);
        return;
    case RECORDED_ORDER:
        describe_order(r, ret, size);
        return;
    case RECORDED_STALL:
        describe_stall(r, ret, size);
        return;
    case RECORDED_HOLE:
    case RECORDED_HOLE_END:
        describe_hole(r, ret, size);
        return;
    case RECORDED_SEQUENCER:
        describe_change(r, ret, size);
        return;
    case RECORDED_RECOVER_MODE:
        snprintf(ret, size, "%s",
                 r->code != 0 ? "turning op-node's recover mode on: the sequencing window has expired"
                              : "turned op-node's recover mode off: batches reach L1 in time again");
        return;
    case RECORDED_SAFE_STALL:
        snprintf(ret, size, "the safe head %s at block %" PRIu64 ": %s",
                 strcmp(r->subject, "ended") == 0 ? "has advanced after it stood" : "stands still", r->head.number,
                 r->text);
        return;
    case RECORDED_MILESTONE:
        describe_milestone(r, ret, size);
        return;
    case RECORDED_CONTACT:
        snprintf(ret, size, "%s is %s", r->subject, r->code != 0 ? "reachable again" : "unreachable");
        return;
    case RECORDED_NONE:
    case EVENT_KIND_COUNT:
        break;
    }
    snprintf(ret, size, "an event that this version does not know (%" PRIu32 ")", r->kind);
}
