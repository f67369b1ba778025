/* The error text of a JSON-RPC call, which reaches the log and the status report. */
#include "../shared/testing.h"
#include "fake_node.h"

#include "healthd/rpc/jsonrpc.h"
#include "tests/outbound_loop.h"

#include <stdio.h>
#include <stdlib.h>

#define TEXT_SIZE 256
#define PASSWORD "hush.hush.hush"
#define KEY "0123456789abcdefghij"

static void keep_text(void *ctx, const struct rpc_answer *answer)
{
    snprintf(ctx, TEXT_SIZE, "%s", answer->text);
}

static void an_error_repeats_no_secret_of_the_url(void **state)
{
    struct outbound *client = test_outbound_new(NULL);
    struct fake_node *node = fake_node_new(1);
    char plain_url[64], url[256], text[TEXT_SIZE] = "";
    (void)state;
    fake_node_url(node, plain_url, sizeof plain_url);
    snprintf(url, sizeof url, "http://user:" PASSWORD "@%s?key=" KEY, plain_url + strlen("http://"));
    fake_node_set_mode(node, FAKE_SYNC, FAKE_ERROR, "rejected " PASSWORD " and " KEY);
    assert_non_null(rpc_start(client, url, "optimism_syncStatus", "[]", 20000, keep_text, text));
    uv_run(uv_default_loop(), UV_RUN_DEFAULT);
    test_outbound_free(client);
    fake_node_free(node);
    assert_string_equal(text, "rejected xxxxxxxxxxxxxx and xxxxxxxxxxxxxxxxxxxx");
}

static void the_path_of_a_socket_is_no_secret(void **state)
{
    static const char PATH[] = "/nonexistent/" KEY "/geth.ipc";
    char text[TEXT_SIZE] = "";
    struct outbound *client = test_outbound_new(NULL);
    (void)state;
    assert_non_null(rpc_start(client, PATH, "eth_syncing", "[]", 20000, keep_text, text));
    uv_run(uv_default_loop(), UV_RUN_DEFAULT);
    test_outbound_free(client);
    assert_non_null(strstr(text, PATH));
}

static bool is_parsed(size_t count, size_t bytes_each)
{
    const size_t len = 1 + count * bytes_each;
    char *text = memset(malloc(len), ' ', len);
    text[0] = '[';
    for (size_t i = 0; i < count; i++) {
        text[1 + i * bytes_each] = '1';
        text[(i + 1) * bytes_each] = i + 1 < count ? ',' : ']';
    }
    cJSON *tree = rpc_parse_body(&(struct outbound_reply){.body = text, .body_len = len});
    const bool has_tree = tree != NULL;
    cJSON_Delete(tree);
    free(text);
    return has_tree;
}

static void the_number_of_values_is_limited(void **state)
{
    const size_t answer_bytes = 4 << 20, hash_bytes = 69;
    (void)state;
    assert_true(is_parsed(answer_bytes / hash_bytes, hash_bytes));
    assert_false(is_parsed(answer_bytes / 2, 2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(an_error_repeats_no_secret_of_the_url),
                                       cmocka_unit_test(the_number_of_values_is_limited),
                                       cmocka_unit_test(the_path_of_a_socket_is_no_secret)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
