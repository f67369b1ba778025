/* Reports on shadow mode, and on the Go conductors that remain after a takeover. */
#include "rpcd/findings/findings.h"
#include "rpcd/status_reader/phrase.h"
#include "shared/base/manual.h"

#include <inttypes.h>
#include <stdio.h>

#define REMOVE_GO                                                                                                      \
    "when you no longer need to hand back, remove the Go conductors and --shadow.go-rpc: see " MANUAL_DIR "migrate.md"

/* That is how a node looks that has lost its storage after a takeover. Resuming Go would then put a cluster in charge
 * whose head is outdated, and which therefore cannot start a sequencer. */
static bool is_undecided(const struct conductor_status *s)
{
    return s->shadow.mode == SHADOW_UNCONFIRMED && s->self->go.state != GO_ACTIVE;
}

void doctor_describe_shadowing(const struct conductor_status *s, char ret[DOCTOR_TEXT_SIZE])
{
    uint64_t read = 0, unreadable = 0;
    FOR_EACH_MEMBER (m, s) {
        read += m->go.commits_read;
        unreadable += m->go.commits_unreadable;
    }
    if (is_undecided(s)) {
        snprintf(
            ret, DOCTOR_TEXT_SIZE,
            "This node does not know who is in charge, and its Go conductor is paused or down, so it lets no commit "
            "pass.");
        return;
    }
    snprintf(ret, DOCTOR_TEXT_SIZE, "The Go op-conductor is in charge");
    if (s->shadow.go_leader[0] != '\0')
        phrase_add(ret, DOCTOR_TEXT_SIZE, ", and leads on %s", s->shadow.go_leader);
    phrase_add(ret, DOCTOR_TEXT_SIZE, ". This cluster shadows it, and could read %" PRIu64 " of %" PRIu64 " commits. ",
               read, read + unreadable);
    if (shadow_is_switching(s->shadow.mode))
        phrase_add(ret, DOCTOR_TEXT_SIZE, "A takeover or hand-back is in progress.");
    else if (s->shadow.obstacle[0] != '\0')
        phrase_add(ret, DOCTOR_TEXT_SIZE, "A takeover would not work now: %s.", s->shadow.obstacle);
    else
        phrase_add(ret, DOCTOR_TEXT_SIZE, "A takeover would work now.");
}

/* op-node asks our port who leads before it starts to sequence, but Go's health check bypasses that port. */
static void check_absent_shadows(struct doctor_report *r, const struct conductor_status *s)
{
    const char *fix =
        "run conductorctl doctor on that machine, because this node may be the one that is cut off. If our "
        "conductor is down there, start it";
    if (s->is_leader && s->has_lease)
        fix = "start our conductor there. If it is down and will stay down, stop the Go conductor there too, provided "
              "that Go keeps its quorum";
    FOR_EACH_MEMBER (m, s)
        if (!m->is_reachable && m->readiness != READY_WITNESS && !m->is_replica)
            doctor_add_about(
                r, m->id, DOCTOR_WARNING, FINDING_SHADOW_DOWN, fix,
                "our conductor on %s does not answer. If it is down, Go's failover is at risk: Go can still "
                "elect that node, whose op-node cannot sequence, and the chain then stalls",
                m->id);
}

static void check_shadowing(struct doctor_report *r, const struct conductor_status *s)
{
    char text[DOCTOR_TEXT_SIZE];
    doctor_describe_shadowing(s, text);
    if (is_undecided(s)) {
        doctor_add_about(
            r, s->node, DOCTOR_ERROR, s->self->go.state == GO_PAUSED ? FINDING_GO_PAUSED : FINDING_GO_UNREACHABLE,
            "after a takeover, do not resume Go, but let this node rejoin. If all storage is lost, disable the "
            "Go conductors, give op-node and op-batcher their tokens, and remove --shadow.go-rpc everywhere: "
            "see " MANUAL_DIR "migrate.md. If there was no takeover, start or resume the Go conductor",
            "%s", text);
        return;
    }
    if (s->shadow.obstacle[0] != '\0')
        doctor_add(r, DOCTOR_WARNING, FINDING_SHADOWING,
                   "remove that obstacle, or continue with the steps in " MANUAL_DIR "migrate.md", "%s", text);
    else
        doctor_advise(r, FINDING_SHADOWING, "when the trial has convinced you, run conductorctl shadow take-over", "%s",
                      text);
    check_absent_shadows(r, s);
    if (s->self->go.state == GO_UNREACHABLE)
        doctor_add_about(r, s->node, DOCTOR_WARNING, FINDING_GO_UNREACHABLE,
                         "start the Go conductor on the port that --shadow.go-rpc names",
                         "this node cannot forward calls to its Go conductor (%s)", s->shadow.go_error);
    if (!s->shadow.is_configured && s->readiness != READY_WITNESS && !s->is_replica)
        doctor_add_about(
            r, s->node, DOCTOR_ERROR, FINDING_GO_UNREACHABLE, "restart this conductor with --shadow.go-rpc",
            "this node does not know its Go conductor, so an op-node that uses its RPC port cannot sequence");
    FOR_EACH_MEMBER (m, s)
        if (m->is_current && m->go.state == GO_PAUSED)
            doctor_add_about(
                r, m->id, DOCTOR_WARNING, FINDING_GO_PAUSED,
                "unless that is on purpose, make sure that its op-node runs, and call conductor_resume on it",
                "the Go conductor on %s is paused, so it does not fail over", m->id);
}

static void check_remaining_go(struct doctor_report *r, const struct conductor_status *s)
{
    char paused[DOCTOR_FIX_SIZE] = "";
    FOR_EACH_MEMBER (m, s) {
        if (!m->is_current)
            continue;
        if (m->go.state == GO_ACTIVE)
            doctor_add_about(r, m->id, DOCTOR_ERROR, FINDING_GO_UNPAUSED, "if this persists, stop that Go conductor",
                             "the Go conductor on %s is not paused, so it may stop the sequencer", m->id);
        else if (m->go.state == GO_PAUSED && m->go.was_unpaused)
            doctor_add_about(
                r, m->id, DOCTOR_WARNING, FINDING_GO_UNPAUSED, REMOVE_GO,
                "the Go conductor on %s has lost its pause, as it does in every restart, and was paused again. "
                "Until then it can stop the sequencer",
                m->id);
        if (m->go.state == GO_PAUSED)
            phrase_list(paused, sizeof paused, ", ", m->id);
    }
    if (paused[0] != '\0')
        doctor_advise(r, FINDING_GO_UNPAUSED, REMOVE_GO,
                      "this cluster is in charge. Paused Go conductors still run on %s", paused);
    if (s->shadow.has_tokenless_calls)
        doctor_advise(r, FINDING_TOKENLESS_CALLS,
                      "give op-node and op-batcher their tokens before you remove --shadow.go-rpc: see " MANUAL_DIR
                      "access.md",
                      "clients call this node without a valid token, which only --shadow.go-rpc allows");
}

void doctor_check_shadow(struct doctor_report *r, const struct conductor_status *s)
{
    if (s->shadow.mode != SHADOW_OFF)
        check_shadowing(r, s);
    else
        check_remaining_go(r, s);
}
