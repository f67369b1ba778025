/* A name with two addresses, the first of which drops packets. libcurl takes the resolver functions below. */
#include "../testing.h"

#include "tests/listen.h"
#include "tests/outbound_loop.h"

#include <netdb.h>
#include <stdio.h>

static struct sockaddr_in addresses[2];
static struct addrinfo entries[2];

int getaddrinfo(const char *name, const char *service, const struct addrinfo *req, struct addrinfo **pai)
{
    (void)name, (void)service, (void)req;
    *pai = entries;
    return 0;
}

void freeaddrinfo(struct addrinfo *ai)
{
    (void)ai;
}

static int listen_as(size_t i)
{
    uint16_t port = 0;
    const int fd = listen_on_ipv4("127.0.0.1", 0, &port);
    addresses[i] = (struct sockaddr_in){AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {0}};
    entries[i] = (struct addrinfo){.ai_family = AF_INET,
                                   .ai_socktype = SOCK_STREAM,
                                   .ai_addr = (struct sockaddr *)&addresses[i],
                                   .ai_addrlen = sizeof addresses[i],
                                   .ai_next = i == 0 ? &entries[1] : NULL};
    return fd;
}

static void on_reply(void *ctx, struct outbound_reply *reply)
{
    fail_msg("%s: %s", (const char *)ctx, reply->text);
}

static void the_second_address_is_tried(void **state)
{
    static char urls[][32] = {"http://two.invalid", "ws://two.invalid"};
    const int silent = listen_as(0), working = listen_as(1), filler = socket(AF_INET, SOCK_STREAM, 0);
    (void)state;
    /* The kernel drops a SYN while the accept queue is full. */
    assert_int_equal(listen(silent, 0), 0);
    assert_int_equal(connect(filler, entries[0].ai_addr, entries[0].ai_addrlen), 0);
    for (size_t i = 0; i < sizeof urls / sizeof *urls; i++) {
        struct outbound *client = test_outbound_new(NULL);
        int fd;
        assert_int_equal(test_outbound_post(client, urls[i], NULL, "{}", 2, 3000, on_reply, urls[i]), 0);
        while ((fd = accept(working, NULL, NULL)) < 0)
            test_loop_step(10);
        test_outbound_free(client);
        (void)close(fd);
    }
    (void)close(filler);
    (void)close(working);
    (void)close(silent);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_second_address_is_tried)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
