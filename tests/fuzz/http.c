/* The HTTP server, with a client that may send anything. Two bytes come first: how it is answered and how it ends (see
 * the enum), and the size of the pieces. */
#include "shared/http/server_internal.h"
#include "tests/fuzz/target.h"

#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

enum { ANSWER_LATER = 1, TAKE_BODY = 2, ANSWER_BETWEEN = 4, HALF_CLOSE = 8, ANSWER_AFTER_END = 16 };

static uv_loop_t loop;
static struct http_server *server;
static struct http_request *waiting[8];
static unsigned waiting_count;
static uint8_t mode;

static void on_request(void *ctx, struct http_request *request)
{
    size_t len;
    char *body = http_request_body(request, &len);
    (void)ctx;
    if (len > 0 && body[len] != '\0')
        fail("no NUL behind the body", len, 0);
    (void)(strlen(http_request_path(request)) + strlen(http_request_query(request)) +
           strlen(http_request_method(request)));
    (void)http_request_header(request, "origin");
    if ((mode & ANSWER_LATER) != 0 && waiting_count < sizeof waiting / sizeof waiting[0])
        waiting[waiting_count++] = request;
    else if ((mode & TAKE_BODY) != 0 && len > 0)
        http_respond_owned(request, 200, "text/plain", copy_exact(body, len), len);
    else
        http_respond(request, 200, "text/plain", body, len);
}

static void answer_all(void)
{
    while (waiting_count > 0)
        http_respond(waiting[--waiting_count], 200, NULL, "x", 1);
}

static void turn(unsigned times)
{
    while (times-- > 0)
        uv_run(&loop, UV_RUN_NOWAIT);
}

static void start(void)
{
    struct http_server_options options;
    signal(SIGPIPE, SIG_IGN);
    uv_loop_init(&loop);
    http_server_options_init(&options);
    options.max_body_bytes = 4096;
    options.max_header_bytes = 1024;
    options.max_header_count = 10;
    options.read_ahead_bytes = 256;
    options.handler = on_request;
    server = http_server_new(&loop, &options);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static char answer[1 << 16];
    int pair[2];
    if (server == NULL)
        start();
    if (size < 3)
        return 0;
    mode = data[0];
    const size_t step = data[1] != 0 ? data[1] : size;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair) != 0 || http_conn_open(server, pair[0], NULL) != 0)
        abort();
    for (data += 2, size -= 2; size > 0;) {
        ssize_t n = write(pair[1], data, size < step ? size : step);
        if (n <= 0)
            break;
        data += n;
        size -= (size_t)n;
        turn(3);
        while (read(pair[1], answer, sizeof answer) > 0)
            ;
        if ((mode & ANSWER_BETWEEN) != 0)
            answer_all();
    }
    if ((mode & HALF_CLOSE) != 0) {
        shutdown(pair[1], SHUT_WR);
        turn(1);
    }
    if ((mode & ANSWER_AFTER_END) == 0)
        answer_all();
    close(pair[1]);
    turn(6);
    answer_all();
    for (unsigned i = 0; i < 50 && http_server_connection_count(server) > 0; i++)
        turn(1);
    if (http_server_pending_count(server) > 0 || http_server_connection_count(server) > 0)
        fail("left over: requests, connections", http_server_pending_count(server),
             http_server_connection_count(server));
    return 0;
}
