/* conductorctl bootstrap: forms a cluster from a list of running conductors. */
#include "rpcd/conductorctl/arguments.h"
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/status_reader/member_name.h"
#include "shared/base/clock.h"
#include "shared/base/redact.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT_DEFAULT_S 60
/* Without --timeout, this is how long to wait for a conductor's RPC. A conductor answers soon after its start, so one
 * that takes longer has not been started or has exited. */
#define UNREACHABLE_MAX_MS 5000
#define SETTLE_MS 2000
#define POLL_PERIOD_MS 200
#define STATUS_TIMEOUT_MS 2000

struct member {
    char name[128], addr[256];
    char rpc[300]; /* The member's RPC address, or "" if none was given. */
};

struct bootstrap {
    const struct ctl_request *req;
    struct member members[CTL_WORDS_MAX];
    unsigned count, unlisted; /* How many members the command line lists, and how many cluster members it omits. */
    char self[128];           /* The name of the conductor to which conductorctl is connected. */
    const char *leader_rpc;
    uint64_t end_ms;
};

/* ---- parsing the list of members ---- */

/* Parses NAME=HOST:PORT[@RPC]. The RPC address may omit "http://". */
static bool parse_member(const char *word, struct member *ret)
{
    const char *equals = strchr(word, '='), *at = strchr(word, '@');
    size_t name_len = equals != NULL ? (size_t)(equals - word) : 0;
    if (name_len == 0 || name_len >= sizeof ret->name || (at != NULL && at < equals))
        return false;
    size_t addr_len = at != NULL ? (size_t)(at - equals - 1) : strlen(equals + 1);
    if (addr_len == 0 || addr_len >= sizeof ret->addr)
        return false;
    snprintf(ret->name, sizeof ret->name, "%.*s", (int)name_len, word);
    snprintf(ret->addr, sizeof ret->addr, "%.*s", (int)addr_len, equals + 1);
    const char *colon = strrchr(ret->addr, ':');
    if (colon == NULL || colon == ret->addr || colon[1] == '\0' || strspn(colon + 1, "0123456789") != strlen(colon + 1))
        return false;
    ret->rpc[0] = '\0';
    if (at == NULL)
        return true;
    char buffer[CTL_RPC_SIZE];
    const char *rpc = arguments_read_rpc(at + 1, buffer);
    bool has_scheme = strstr(rpc, "://") != NULL || rpc[0] == '/';
    return rpc[0] != '\0' &&
           snprintf(ret->rpc, sizeof ret->rpc, "%s%s", has_scheme ? "" : "http://", rpc) < (int)sizeof ret->rpc;
}

static int parse_list(struct bootstrap *b)
{
    for (unsigned i = 0; i < b->req->word_count; i++) {
        struct member *m = &b->members[b->count];
        if (!parse_member(b->req->words[i], m)) {
            fprintf(stderr, "conductorctl: bootstrap: '%s' is not NAME=HOST:PORT or NAME=HOST:PORT@RPC\n",
                    REDACTED(SECRET_BY_MISTAKE, b->req->words[i]));
            return CTL_USAGE;
        }
        for (unsigned k = 0; k < b->count; k++)
            if (strcmp(b->members[k].name, m->name) == 0 || strcmp(b->members[k].addr, m->addr) == 0) {
                fprintf(stderr, "conductorctl: bootstrap: %s and %s have the same %s\n", b->req->words[k],
                        b->req->words[i], strcmp(b->members[k].name, m->name) == 0 ? "name" : "address");
                return CTL_USAGE;
            }
        b->count++;
    }
    return CTL_OK;
}

static const struct member *find_listed(const struct bootstrap *b, const char *name)
{
    for (unsigned i = 0; i < b->count; i++)
        if (member_name_is_shown_as(b->members[i].name, name))
            return &b->members[i];
    return NULL;
}

/* ---- waiting ---- */

static bool is_past_deadline(const struct bootstrap *b)
{
    return clock_mono_ms() >= b->end_ms;
}

/* Polls a conductor until it answers, and returns its status. After a timeout or a refusal, this function prints the
 * reason on stderr and returns a status in which has_answered is false. */
static struct conductor_status *wait_status(const struct bootstrap *b, const char *who, const char *rpc)
{
    uint64_t end_ms = b->req->timeout != NULL ? b->end_ms : clock_mono_ms() + UNREACHABLE_MAX_MS;
    bool has_printed = false;
    for (;;) {
        struct conductor_status *status = NULL;
        int code = ctl_call_status(NULL, rpc, STATUS_TIMEOUT_MS, &status);
        /* The token is missing or wrong. Waiting cannot help, so repeat the call to print the reason. */
        if (code == CTL_REFUSED)
            code = ctl_call_status(stderr, rpc, STATUS_TIMEOUT_MS, &status);
        if (code == CTL_OK || code == CTL_REFUSED)
            return status;
        if (clock_mono_ms() >= end_ms) {
            fprintf(stderr,
                    "conductorctl: %s does not answer at %s: start it, or correct its address. If it has exited, its "
                    "log says why. To wait longer, add --timeout\n",
                    who, REDACTED(SECRET_IN_URL, rpc));
            return status;
        }
        if (!has_printed)
            printf("waiting for %s at %s\n", who, REDACTED(SECRET_IN_URL, rpc));
        has_printed = true;
        ctl_sleep_ms(POLL_PERIOD_MS);
    }
}

/* ---- finding the leader ---- */

/* Returns what the operator should do if the cluster has no leader. */
static const char *find_fix(const struct conductor_status *status)
{
    if (status->is_consensus_down)
        return "conductorctl events shows why";
    if (status->member_count > 0)
        return "start a quorum of the cluster's voters";
    return "start exactly one node of the list with --raft.bootstrap, and run this there";
}

/* Returns the RPC address that the command line gives for a member, or "" if it gives none. */
static const char *find_listed_rpc(const struct bootstrap *b, const char *name)
{
    const struct member *listed = find_listed(b, name);
    return listed != NULL ? listed->rpc : "";
}

/* Waits until the cluster has a leader, and sets b->self and b->leader_rpc. Returns an exit code. */
static int find_leader(struct bootstrap *b)
{
    bool has_printed = false;
    for (;;) {
        struct conductor_status *status = wait_status(b, "the conductor", b->req->rpc);
        if (!status->has_answered)
            return CTL_UNREACHABLE;
        char leader[128];
        const char *self = b->self;
        snprintf(b->self, sizeof b->self, "%s", status->node);
        snprintf(leader, sizeof leader, "%s", status->leader_id);
        const char *why = conductor_status_explain_no_leader(status), *fix = find_fix(status);
        if (why == NULL)
            why = "was elected but does not lead yet";
        bool leads = status->has_lease;
        ctl_status_free(status);
        if (find_listed(b, self) == NULL) {
            fprintf(stderr, "conductorctl: the conductor at %s is %s, which is not on the list\n",
                    REDACTED(SECRET_IN_URL, b->req->rpc), self);
            return CTL_REFUSED;
        }
        bool is_self = strcmp(leader, self) == 0;
        b->leader_rpc = is_self ? b->req->rpc : find_listed_rpc(b, leader);
        const bool awaits_lease = is_self && !leads;
        if (leader[0] != '\0' && !awaits_lease && b->leader_rpc[0] != '\0') {
            printf("%s leads\n", leader);
            return CTL_OK;
        }
        if (leader[0] != '\0' && !is_self) {
            fprintf(stderr, "conductorctl: %s leads: add its RPC to the list (%s=HOST:PORT@RPC), or run this there\n",
                    leader, leader);
            return CTL_REFUSED;
        }
        if (is_past_deadline(b)) {
            fprintf(stderr, "conductorctl: %s %s: %s\n", self, why, fix);
            return CTL_REFUSED;
        }
        if (!has_printed)
            printf("waiting: %s %s\n", self, why);
        has_printed = true;
        ctl_sleep_ms(POLL_PERIOD_MS);
    }
}

/* ---- adding the members ---- */

static bool is_alone_without_blocks(const struct conductor_status *status)
{
    return status->member_count <= 1 && !status->consensus_head.is_known;
}

/* Tells the operator that a node on the command line belongs to another cluster. The message does not simply advise
 * wiping that node, because its cluster may be the one that sequences. */
static void explain_other_cluster(const struct conductor_status *leader, const struct conductor_status *other)
{
    const char *name = other->node;
    fprintf(stderr, "conductorctl: %s belongs to another cluster", name);
    if (is_alone_without_blocks(leader))
        fprintf(stderr, ", and %s has formed an empty one of its own. Leave %s as it is, and run this command there\n",
                leader->node, name);
    else
        fprintf(stderr, ". Run conductorctl status on both nodes, and keep the cluster that sequences. Stop the nodes "
                        "of the other one only if it lacks the newest blocks, and move their storage aside\n");
}

/* Checks that a node on the command line has the given name and can join the cluster. Does nothing if its RPC address
 * is unknown. A member of another cluster is refused immediately, because every attempt to add it would fail until the
 * timeout. A node that is the only member of a cluster without blocks passes the check, because it abandons that
 * cluster when it is added. */
static int check_member(const struct bootstrap *b, const struct member *m, const struct conductor_status *leader)
{
    if (m->rpc[0] == '\0')
        return CTL_OK;
    struct conductor_status *status = wait_status(b, m->name, m->rpc);
    if (!status->has_answered)
        return CTL_UNREACHABLE;
    const char *id = status->cluster_id, *name = status->node;
    int code = CTL_REFUSED;
    if (!member_name_is_shown_as(m->name, name))
        fprintf(stderr, "conductorctl: the conductor at %s is %s, not %s\n", REDACTED(SECRET_IN_URL, m->rpc), name,
                m->name);
    else if (id[0] != '\0' && strcmp(id, leader->cluster_id) != 0 && !is_alone_without_blocks(status))
        explain_other_cluster(leader, status);
    else
        code = CTL_OK;
    ctl_status_free(status);
    return code;
}

static int add_member(const struct bootstrap *b, const struct member *m)
{
    cJSON *params = cJSON_CreateStringArray((const char *const[]){m->name, m->addr}, 2), *result = NULL;
    (void)cJSON_AddItemToArray(params, cJSON_CreateNumber(0));
    char *text = cJSON_PrintUnformatted(params);
    int code = CTL_REFUSED;
    (void)fflush(stdout);
    for (unsigned tries = 0; text != NULL && code != CTL_OK; tries++) {
        bool is_last = is_past_deadline(b);
        /* The leader answers only when the new member has caught up with the log. */
        code =
            ctl_call(tries == 0 || is_last ? stderr : NULL, b->leader_rpc, "conductor_addServerAsVoter", text, &result);
        if (is_last)
            break;
        if (code != CTL_OK)
            ctl_sleep_ms(POLL_PERIOD_MS);
    }
    if (code != CTL_OK)
        fprintf(stderr, "conductorctl: cannot add %s: check that it runs, and that the leader can reach it at %s\n",
                m->name, m->addr);
    cJSON_Delete(result);
    cJSON_Delete(params);
    free(text);
    return code;
}

/* Adds a node to the cluster as a voter. The request is sent even if the cluster already has that voter, because the
 * node may have lost its storage and need to be added again. If its storage is intact, the leader changes nothing. */
static int make_voter(const struct bootstrap *b, const struct member *m, const struct conductor_status *leader)
{
    int code = check_member(b, m, leader);
    if (code != CTL_OK)
        return code;
    if (member_find(leader, m->name)->is_voter)
        printf("%s is a voter already: adding it again if it has lost its storage\n", m->name);
    else
        printf("adding %s at %s\n", m->name, m->addr);
    return add_member(b, m);
}

static int add_members(struct bootstrap *b)
{
    struct conductor_status *status = wait_status(b, "the leader", b->leader_rpc);
    int code = status->has_answered ? CTL_OK : CTL_UNREACHABLE;
    for (unsigned i = 0; i < b->count && code == CTL_OK; i++) {
        const struct member *m = &b->members[i];
        const struct member_status *server = member_find(status, m->name);
        if (server->exists && strcmp(server->addr, m->addr) != 0) {
            fprintf(stderr, "conductorctl: %s is a member at %s, not at %s: correct the list, or remove it first\n",
                    m->name, server->addr, m->addr);
            code = CTL_REFUSED;
        } else if (server->is_self) {
            printf("%s is a voter already\n", m->name);
        } else {
            code = make_voter(b, m, status);
        }
    }
    FOR_EACH_MEMBER (server, status) {
        if (find_listed(b, server->id) != NULL)
            continue;
        printf("%s is not on the list but stays a member\n", server->id);
        b->unlisted++;
    }
    ctl_status_free(status);
    return code;
}

/* ---- resuming ---- */

static int resume_one(const struct bootstrap *b, const char *name, const char *rpc)
{
    struct conductor_status *status = wait_status(b, name, rpc);
    cJSON *result = NULL;
    bool is_paused = status->is_paused;
    int code = status->has_answered ? CTL_OK : CTL_UNREACHABLE;
    ctl_status_free(status);
    if (code != CTL_OK || !is_paused)
        return code;
    printf("resuming %s\n", name);
    (void)fflush(stdout);
    if (ctl_call(NULL, rpc, "conductor_resume", "[]", &result) != CTL_OK) {
        /* A node that was just added may refuse to resume. Until it has caught up, it can mistake the blocks that its
         * op-node receives for those of a sequencer outside the cluster. Retry once after a delay. */
        ctl_sleep_ms(SETTLE_MS);
        code = ctl_call(stderr, rpc, "conductor_resume", "[]", &result);
    }
    cJSON_Delete(result);
    return code;
}

/* Resumes all listed members whose RPC address is known. */
static int resume_all(const struct bootstrap *b, bool is_halted)
{
    int code = CTL_OK;
    for (unsigned i = 0; i < b->count && code == CTL_OK; i++) {
        const struct member *m = &b->members[i];
        const char *rpc = member_name_is_shown_as(m->name, b->self) ? b->req->rpc : m->rpc;
        if (rpc[0] != '\0')
            code = resume_one(b, m->name, rpc);
        else if (!is_halted)
            printf("if %s is paused, run conductorctl unpause there\n", m->name);
    }
    return code;
}

/* Resumes the members, unless the chain is halted by pausing. Resuming a single member would end such a halt, and
 * scripts run bootstrap repeatedly. A halt by `conductorctl halt` needs no such care, because conductor_resume does not
 * end it. */
static int resume_without_ending_halt(const struct bootstrap *b)
{
    struct conductor_status *status = wait_status(b, "the leader", b->leader_rpc);
    if (!status->has_answered)
        return CTL_UNREACHABLE;
    const bool is_halted = status->halt.kind != HALT_NONE, is_by_pauses = status->halt.kind == HALT_PAUSED;
    if (is_halted) {
        char text[CTL_HALT_SIZE];
        ctl_describe_halt(&status->halt, text, sizeof text);
        printf("the chain stays halted: %s. See conductorctl status\n", text);
    }
    ctl_status_free(status);
    return is_by_pauses ? CTL_OK : resume_all(b, is_halted);
}

int ctl_bootstrap(const struct ctl_request *req)
{
    struct bootstrap *b = calloc(1, sizeof *b);
    if (b == NULL)
        return CTL_REFUSED;
    b->req = req;
    b->end_ms = clock_mono_ms() + 1000 * (req->timeout != NULL ? strtoull(req->timeout, NULL, 10) : TIMEOUT_DEFAULT_S);
    int code = parse_list(b);
    if (code == CTL_OK)
        code = find_leader(b);
    if (code == CTL_OK)
        code = add_members(b);
    if (code == CTL_OK)
        code = resume_without_ending_halt(b);
    if (code == CTL_OK)
        printf("The nodes form a cluster of %u.\n", b->count + b->unlisted);
    free(b);
    return code;
}
