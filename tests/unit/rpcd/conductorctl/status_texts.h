/* Builds statuses from short JSON texts, for the tests of the commands for the whole cluster. */
#ifndef OC_TESTS_UNIT_RPCD_CONDUCTORCTL_STATUS_TEXTS_H
#define OC_TESTS_UNIT_RPCD_CONDUCTORCTL_STATUS_TEXTS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rpcd/conductorctl/conductorctl.h"

#include <stdlib.h>
#include <string.h>

#define COUNT(rows) (sizeof(rows) / sizeof((rows)[0]))

/* In the texts below, ' stands for ". Of two fields with one name, the first counts. */
#define SERVER(id, more, age, record)                                                                                  \
    "{" more "'id':'" id "','suffrage':0,'contact_age_ms':" age ",'record':{" record ",'age_ms':" age "}}"
#define IS(id, reason) SERVER(id, "", "10", "'ready_reason':'" reason "'")
#define READY(id) IS(id, "ready")
#define SILENT(id) SERVER(id, "", "9000", "'ready_reason':'ready','sequencing':true")
#define LED_BY(id) "'node':'" id "','leader':{'id':'" id "'}"
#define RUNS LED_BY("a") ",'sequencer_active':true,'unsafe_head':{'number':7}"
#define CLUSTER(head, a, b, c) "{" head ",'servers':[" a "," b "," c "]}"
#define ALL_READY(head) CLUSTER(head, READY("a"), READY("b"), READY("c"))
#define ALL_PAUSED(head) CLUSTER(head, IS("a", "paused"), IS("b", "paused"), IS("c", "paused"))
#define OP_NODE(state, incarnation) "'children':[{'name':'op-node','state':'" state "','incarnation':" incarnation "}]"
#define OWN(more, reason)                                                                                              \
    "{" more "'ready_reason':'" reason "','health_reason':'ok','node_head':{'number':70},"                             \
    "'unsafe_head':{'number':70}," OP_NODE("running", "2") "}"

static inline cJSON *parse(const char *text)
{
    if (text == NULL)
        return NULL;
    char *copy = strdup(text);
    assert_non_null(copy);
    for (char *at = copy; (at = strchr(at, '\'')) != NULL;)
        *at = '"';
    cJSON *json = cJSON_Parse(copy);
    free(copy);
    if (json == NULL)
        fail_msg("no JSON: %s", text);
    return json;
}

static inline void assert_has(size_t row, const char *text, const char *part)
{
    if (part != NULL && strstr(text, part) == NULL)
        fail_msg("row %zu: \"%s\" is not in: %s", row, part, text);
}

#endif
