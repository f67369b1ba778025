/* conductorctl doctor: finds problems and says how to fix them. */
#include "rpcd/ctl/doctor/doctor.h"

#include "rpcd/ctl/conductorctl.h"
#include "rpcd/ctl/doctor/bench_disk.h"
#include "rpcd/ctl/json_field.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CALL_TIMEOUT_MS 5000

static const char *const names[] = {[DOCTOR_OK] = "ok", [DOCTOR_WARNING] = "warning", [DOCTOR_ERROR] = "error"};

static void print_json(const struct doctor_report *r)
{
    cJSON *list = cJSON_CreateArray();
    for (unsigned i = 0; i < r->count; i++) {
        cJSON *item = cJSON_CreateObject();
        (void)cJSON_AddStringToObject(item, "severity", names[r->findings[i].severity]);
        (void)cJSON_AddStringToObject(item, "check", r->findings[i].check);
        (void)cJSON_AddStringToObject(item, "text", r->findings[i].text);
        (void)cJSON_AddStringToObject(item, "fix", r->findings[i].fix);
        (void)cJSON_AddStringToObject(item, "advice", r->findings[i].advice);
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
        printf("%-8s %s\n", names[f->severity], f->text);
        if (f->fix[0] != '\0')
            printf("%-8s fix: %s\n", "", f->fix);
        if (f->advice[0] != '\0')
            printf("%-8s advice: %s\n", "", f->advice);
    }
    printf("%u error%s, %u warning%s\n", counts[DOCTOR_ERROR], counts[DOCTOR_ERROR] == 1 ? "" : "s",
           counts[DOCTOR_WARNING], counts[DOCTOR_WARNING] == 1 ? "" : "s");
}

static void check_peers(struct doctor_report *r, const struct ctl_request *req, const cJSON *status)
{
    for (unsigned i = 0; i < req->word_count; i++) {
        cJSON *peer = NULL;
        (void)ctl_call_within(stderr, req->words[i], "conductor_status", "[]", CALL_TIMEOUT_MS, &peer);
        doctor_judge_peer(r, status, ctl_hide_password(req->words[i]), peer);
        cJSON_Delete(peer);
    }
}

static void check_unproven(struct doctor_report *r, const struct ctl_request *req, const cJSON *status)
{
    cJSON *payload = NULL;
    if (cJSON_IsObject(field_get(status, "unproven")))
        (void)ctl_call_within(NULL, req->rpc, "conductor_latestUnsafePayload", "[]", CALL_TIMEOUT_MS, &payload);
    doctor_judge_unproven(r, status, payload);
    cJSON_Delete(payload);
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
    doctor_judge_node(r, status);
    doctor_judge_client(r, status);
    doctor_judge_cluster(r, status);
    doctor_judge_l1(r, status);
    doctor_judge_evidence(r, status);
    doctor_judge_disks(r, status);
    check_unproven(r, req, status);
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
