/* conductorctl doctor: finds problems and says how to fix them. */
#include "rpcd/ctl/doctor/doctor.h"

#include "rpcd/ctl/conductorctl.h"
#include "rpcd/ctl/doctor/bench_disk.h"
#include "rpcd/fields/member.h"
#include "shared/base/hide.h"
#include "shared/proto/message_bodies.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CALL_TIMEOUT_MS 5000

static void print_json(const struct doctor_report *r)
{
    const struct doctor_finding *next = doctor_next_step(r);
    cJSON *list = cJSON_CreateArray();
    for (unsigned i = 0; i < r->count; i++) {
        cJSON *item = cJSON_CreateObject();
        (void)cJSON_AddStringToObject(item, "severity", doctor_severity_name(r->findings[i].severity));
        (void)cJSON_AddStringToObject(item, "check", r->findings[i].check);
        (void)cJSON_AddStringToObject(item, "text", r->findings[i].text);
        (void)cJSON_AddStringToObject(item, "fix", r->findings[i].fix);
        (void)cJSON_AddStringToObject(item, "advice", r->findings[i].advice);
        (void)cJSON_AddBoolToObject(item, "next_step", &r->findings[i] == next);
        (void)cJSON_AddItemToArray(list, item);
    }
    ctl_print_json_line(list);
    cJSON_Delete(list);
}

static void print_text(const struct doctor_report *r)
{
    unsigned counts[3] = {0};
    for (unsigned i = 0; i < r->count; i++) {
        const struct doctor_finding *f = &r->findings[i];
        counts[f->severity]++;
        printf("%-8s %s\n", doctor_severity_name(f->severity), f->text);
        if (f->fix[0] != '\0')
            printf("%-8s fix: %s\n", "", f->fix);
        if (f->advice[0] != '\0')
            printf("%-8s advice: %s\n", "", f->advice);
    }
    const struct doctor_finding *next = doctor_next_step(r);
    if (next != NULL && counts[DOCTOR_ERROR] + counts[DOCTOR_WARNING] > 1)
        printf("next step: %s\n%-8s fix: %s\n", next->text, "", next->fix);
    printf("%u error%s, %u warning%s\n", counts[DOCTOR_ERROR], counts[DOCTOR_ERROR] == 1 ? "" : "s",
           counts[DOCTOR_WARNING], counts[DOCTOR_WARNING] == 1 ? "" : "s");
}

/* Calls a method without parameters on a member, through the node that was asked. Returns NULL and a reason if there is
 * no result. */
static cJSON *ask_member(const struct ctl_request *req, const char *name, const char *method, char *ret_problem,
                         size_t size)
{
    cJSON *result = NULL, *params = cJSON_CreateStringArray((const char *const[]){name, method}, 2);
    char *text = cJSON_PrintUnformatted(params), *said = NULL;
    size_t len;
    FILE *err = open_memstream(&said, &len);
    if (text != NULL)
        (void)ctl_call_within(err, req->rpc, "conductor_onMember", text, CALL_TIMEOUT_MS, &result);
    if (err != NULL)
        (void)fclose(err);
    const char *why = said != NULL ? said : "out of memory";
    for (const char *const *prefix = (const char *const[]){"conductorctl: ", "refused: ", NULL}; *prefix; prefix++)
        why += strncmp(why, *prefix, strlen(*prefix)) == 0 ? strlen(*prefix) : 0;
    snprintf(ret_problem, size, "%.*s", (int)strcspn(why, "\n"), why);
    free(said);
    free(text);
    cJSON_Delete(params);
    return result;
}

/* Each word is the name of a member, or a URL. */
static void check_peers(struct doctor_report *r, const struct ctl_request *req, const cJSON *status)
{
    for (unsigned i = 0; i < req->word_count; i++) {
        const char *word = req->words[i];
        const cJSON *member = member_find(status, word);
        cJSON *peer = NULL;
        char problem[TEXT_SIZE];
        if (member != NULL && member_is_self(status, member))
            continue;
        if (member != NULL)
            peer = ask_member(req, word, "conductor_status", problem, sizeof problem);
        else
            (void)ctl_call_within(stderr, word, "conductor_status", "[]", CALL_TIMEOUT_MS, &peer);
        if (member != NULL && peer == NULL)
            doctor_add(r, DOCTOR_ERROR, "rpc", "run conductorctl doctor on that machine, or give the URL of its RPC",
                       "%s could not be asked: %s", word, problem);
        else
            doctor_judge_peer(r, status, SHOWN(SECRET_IN_URL, word), peer);
        cJSON_Delete(peer);
    }
}

static void check_settings(struct doctor_report *r, const struct ctl_request *req, const cJSON *status)
{
    struct doctor_settings members[CLUSTER_SERVERS_MAX] = {0};
    unsigned count = 0;
    const cJSON *server;
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        if (count == CLUSTER_SERVERS_MAX)
            break;
        struct doctor_settings *m = &members[count++];
        m->name = field_text(server, "id");
        if (field_get(status, "halt") == NULL)
            snprintf(m->problem, sizeof m->problem, "the node that was asked runs an earlier release");
        else if (!doctor_is_in_contact(status, server)) /* the call would only run into its deadline */
            snprintf(m->problem, sizeof m->problem, "no contact");
        else
            m->answer = ask_member(req, m->name, "conductor_settings", m->problem, sizeof m->problem);
    }
    doctor_judge_settings(r, members, count);
    for (unsigned i = 0; i < count; i++)
        cJSON_Delete(members[i].answer);
}

/* Only the leader passes this question on to its op-node. */
static uint64_t find_block_time_ms(const struct ctl_request *req)
{
    cJSON *config = NULL;
    uint64_t ms = req->block_time != NULL ? strtoull(req->block_time, NULL, 10) : 0;
    if (ms == 0 && ctl_call_within(NULL, req->rpc, "optimism_rollupConfig", "[]", CALL_TIMEOUT_MS, &config) == CTL_OK)
        ms = field_number(config, "block_time") * 1000;
    cJSON_Delete(config);
    return ms != 0 ? ms : BENCH_BLOCK_TIME_DEFAULT_MS;
}

static void check_disk(struct doctor_report *r, const struct ctl_request *req, const cJSON *status)
{
    struct bench_result bench;
    const struct pace pace = {
        .block_ms = find_block_time_ms(req),
        .election_ms = bench_election_ms(req->heartbeat_timeout, field_number(status, "election_timeout_ms"))};
    int rc = bench_measure(req->dir, BENCH_BLOCK_BYTES, &bench);
    if (rc != 0)
        doctor_add(r, DOCTOR_ERROR, "disk", "name a directory on the disk of the Raft log that this user can write to",
                   "cannot write to %.200s: %s", req->dir, strerror(-rc));
    else
        doctor_add(r, bench_judge(&bench, &pace), "disk",
                   "give --raft.storage.dir a local disk of its own, with power-loss protection",
                   "writing 128 KiB to %.100s takes %.2f ms (median) and %.2f ms (99th percentile), with a block every "
                   "%" PRIu64 " ms and an election timeout of %" PRIu64 " ms",
                   req->dir, (double)bench.p50_us / 1e3, (double)bench.p99_us / 1e3, pace.block_ms, pace.election_ms);
}

int doctor_exit_code(enum doctor_severity worst)
{
    return worst == DOCTOR_ERROR ? CTL_UNMET : worst == DOCTOR_WARNING ? CTL_WARNED : CTL_OK;
}

int ctl_doctor(const struct ctl_request *req)
{
    struct doctor_report *r = calloc(1, sizeof *r);
    cJSON *status = NULL;
    int code = ctl_call_within(stderr, req->rpc, "conductor_status", "[]", CALL_TIMEOUT_MS, &status);
    if (r == NULL || code != CTL_OK)
        goto out;
    doctor_judge_status(r, status);
    check_settings(r, req, status);
    check_peers(r, req, status);
    if (req->dir != NULL)
        check_disk(r, req, status);
    if (req->is_json)
        print_json(r);
    else
        print_text(r);
    code = doctor_exit_code(doctor_worst(r));
out:
    cJSON_Delete(status);
    free(r);
    return code;
}
