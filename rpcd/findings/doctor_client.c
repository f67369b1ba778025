/* The checks of conductorctl doctor about the kind of client, and about what keeps it from taking blocks. */
#include "rpcd/fields/json_field.h"
#include "rpcd/fields/member.h"
#include "rpcd/findings/findings.h"
#include "shared/clients/client_kinds.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* A byte of a transaction costs at least this much gas since Isthmus, and is two characters in JSON. */
#define GAS_PER_BYTE 10
#define SET_ENGINE "give the conductors --engine.rpc and --engine.jwt-secret"

static void judge_kind(struct doctor_report *r, enum client_kind kind, bool is_managed)
{
    const struct client *client = client_of(kind);
    char text[sizeof r->findings[0].text];
    snprintf(text, sizeof text, "the client is %s%s%s", client->name, *client->caveat != '\0' ? ": " : "",
             client->caveat);
    if (kind == CLIENT_UNKNOWN)
        doctor_advise(
            r, "client", "if it is one of those in docs/clients.md, name it with --node.kind",
            "the kind of client is not known. The conductor is careful, but cannot make up for what it lacks");
    else if (*client->caveat == '\0')
        doctor_add(r, DOCTOR_OK, "client", "", "%s", text);
    else if (!is_managed)
        doctor_add(r, DOCTOR_WARNING, "client",
                   "let the conductor run it (`op-conductor … -- COMMAND`), which then restarts it in time",
                   "%s. So %s", text,
                   client_has(kind, HABIT_GOSSIPS_REFUSED) ? "acknowledged blocks can be replaced"
                                                           : "this node can drop out until you act");
    else
        doctor_advise(r, "client", "the conductor then restarts it. docs/clients.md says which guarantees hold", text);
}

static void judge_size(struct doctor_report *r, const cJSON *client, enum client_kind kind)
{
    const uint64_t max_bytes = client_of(kind)->request_max_bytes / 2, gas_limit = field_number(client, "gas_limit");
    char text[sizeof r->findings[0].text];
    if (field_is(client, "has_engine") || (gas_limit != 0 && gas_limit / GAS_PER_BYTE < max_bytes))
        return;
    snprintf(text, sizeof text,
             "op-node's RPC cannot take a block of more than %.1f MB. If the leader fails before it has gossiped one, "
             "the chain waits for you",
             (double)max_bytes / 1e6);
    /* Advice, because scripts count on the exit code 0 from a sound cluster, and most chains have such a gas limit. */
    doctor_advise(r, "large_blocks", gas_limit != 0 ? SET_ENGINE : "if the gas limit allows such blocks, " SET_ENGINE,
                  text);
}

static void judge_too_large(struct doctor_report *r, const cJSON *status, const cJSON *client)
{
    char fix[sizeof r->findings[0].fix];
    /* The block is retained, so discarding it is never the only way out. While another op-node has it, it is no way. */
    snprintf(fix, sizeof fix, "%s%s",
             field_is(client, "has_engine") ? "the conductor's log says why --engine.rpc does not take it"
                                            : SET_ENGINE ", and restart them",
             cJSON_IsObject(field_get(status, "recovery"))
                 ? ". If that is impossible, conductorctl adopt-head majority --force --dry-run shows the cost of "
                   "discarding the block"
                 : "");
    doctor_add(r, DOCTOR_ERROR, "large_blocks", fix,
               "op-node lacks block %" PRIu64 ", which is too large for its RPC: %" PRIu64 " bytes",
               field_number(field_get(client, "block"), "number"), field_number(client, "block_bytes"));
}

static void judge_trouble(struct doctor_report *r, const cJSON *status, const cJSON *client, bool is_managed)
{
    const char *trouble = field_text(client, "trouble");
    const char *restart = is_managed ? "the conductor restarts it, unless it is paused. Else: conductorctl node restart"
                                     : "restart op-node";
    if (strcmp(trouble, "too_large") == 0)
        judge_too_large(r, status, client);
    else if (strcmp(trouble, "wedged") == 0)
        doctor_add(r, DOCTOR_ERROR, "client", restart,
                   "op-node holds on to a refused block or one that fails, and builds no other");
    else if (strcmp(trouble, "stuck") == 0)
        doctor_add(r, DOCTOR_ERROR, "client", restart, "op-node has got the next block, and does not take it");
    else if (strcmp(trouble, "gap") == 0)
        doctor_add(r, DOCTOR_ERROR, "client",
                   "unless the execution client is syncing, make it a peer of the others, or " SET_ENGINE
                   ". Or start op-node once with " CLIENT_SYNC_OWN_HEAD_ARGUMENT,
                   "the execution client lacks the blocks below op-node's head, and op-node does not pass them on");
    else if (strcmp(trouble, "unaware") == 0)
        doctor_add(r, DOCTOR_WARNING, "large_blocks",
                   is_managed ? restart : "wait for the next L1 block, then restart op-node",
                   "the execution client has got the large block %" PRIu64 ", but op-node has not seen it yet",
                   field_number(field_get(client, "block"), "number"));
    else if (strcmp(trouble, "no_head") == 0)
        doctor_add(r, DOCTOR_ERROR, "client",
                   "if it runs with --" CLIENT_SYNC_FLAG "=" CLIENT_SYNC_NEEDS_BLOCK
                   ", start it once with " CLIENT_SYNC_OWN_HEAD_ARGUMENT ". Else its log says what it waits for",
                   "op-node has no head, and the conductor has no block that would give it one");
}

/* Such a client does not notice by itself that L1 has lost the origin of its blocks. */
static void judge_lost_origin(struct doctor_report *r, const cJSON *status, enum client_kind kind)
{
    const cJSON *good = field_get(status, "last_good");
    char fix[sizeof r->findings[0].fix];
    const cJSON *record = field_get(member_find(status, field_text(status, "node")), "record");
    if (!client_has(kind, HABIT_RESET_HARMS))
        return;
    if (strcmp(field_text(field_get(record, "l1_endpoint"), "state"), "none") == 0)
        doctor_add(r, DOCTOR_WARNING, "client", "give every conductor --l1.rpc",
                   "%s does not notice a reorg of L1, and this conductor cannot ask L1 either", client_of(kind)->name);
    if (!cJSON_IsObject(good))
        return;
    snprintf(fix, sizeof fix,
             "the leader leads its client back by itself. If this stays, stop the clients, copy the data of their "
             "execution clients, and put that back to block %" PRIu64 ": see docs/clients.md",
             field_number(good, "number"));
    doctor_add(r, DOCTOR_ERROR, "client", fix,
               "L1 has reorganised, and has no place for the blocks above %" PRIu64
               ". %s does not leave them, so it must not sequence",
               field_number(good, "number"), client_of(kind)->name);
}

void doctor_judge_client(struct doctor_report *r, const cJSON *status)
{
    const cJSON *client = field_get(status, "client");
    const enum client_kind parsed = client_kind_parse(field_text(client, "kind"));
    const enum client_kind kind = parsed < CLIENT_KIND_COUNT ? parsed : CLIENT_UNKNOWN;
    if (kind == CLIENT_AUTO) /* a witness, an earlier release, or op-node has never answered */
        return;
    judge_kind(r, kind, field_is(client, "managed"));
    judge_trouble(r, status, client, field_is(client, "managed"));
    judge_lost_origin(r, status, kind);
    if (*field_text(client, "trouble") == '\0')
        judge_size(r, client, kind);
}
