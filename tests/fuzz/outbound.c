/* The outbound client against a server on real sockets. The first byte selects the transport. The others start and
 * cancel calls, also from callbacks, and make the server accept, send and disconnect. Each call must end at most once.
 */
#include "shared/websocket/handshake.h"
#include "tests/fuzz/target.h"
#include "tests/outbound_loop.h"

#include <sys/un.h>
#include <unistd.h>

#define SLOTS 4
#define STEPS_MAX 48
#define REPLY_MAX_BYTES 300
#define NEVER_MS 1000000

enum transport { HTTP, WEBSOCKET, IPC, TRANSPORT_COUNT };
enum step { START, ACCEPT, HANDSHAKE, SEND, DISCONNECT, CANCEL, START_EXPIRED, STEP_COUNT };

static char urls[TRANSPORT_COUNT][64];
static int listeners[TRANSPORT_COUNT], connections[SLOTS];
static enum transport transport;
static struct outbound *client;
static struct outbound_call *calls[SLOTS];
static struct input input;

static void remove_socket(void)
{
    (void)unlink(urls[IPC]);
}

static int listen_at(void *address, socklen_t len)
{
    const int fd = socket(((struct sockaddr *)address)->sa_family, SOCK_STREAM | SOCK_NONBLOCK, 0);
    if (fd < 0 || bind(fd, address, len) < 0 || listen(fd, 128) < 0 || getsockname(fd, address, &len) < 0)
        fail("cannot listen", (uint64_t)errno, 0);
    /* Accepted sockets inherit this. Connections in TIME_WAIT would soon use up the ports. */
    (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1}, sizeof(struct linger));
    return fd;
}

static void start_server(void)
{
    struct sockaddr_in tcp = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct sockaddr_un ipc = {.sun_family = AF_UNIX};
    listeners[HTTP] = listeners[WEBSOCKET] = listen_at(&tcp, sizeof tcp);
    snprintf(urls[HTTP], sizeof *urls, "http://127.0.0.1:%u", ntohs(tcp.sin_port));
    snprintf(urls[WEBSOCKET], sizeof *urls, "ws://127.0.0.1:%u", ntohs(tcp.sin_port));
    snprintf(urls[IPC], sizeof *urls, "/tmp/fuzz_outbound.%d.ipc", getpid());
    memcpy(ipc.sun_path, urls[IPC], sizeof *urls);
    remove_socket();
    listeners[IPC] = listen_at(&ipc, sizeof ipc);
    (void)atexit(remove_socket);
}

static void take_step(void);

static void on_reply(void *ctx, struct outbound_reply *reply)
{
    struct outbound_call **call = ctx;
    if (*call == NULL)
        fail("a reply to a call that has ended", 0, 0);
    if (reply->body_len > REPLY_MAX_BYTES || (reply->body != NULL && reply->body[reply->body_len] != '\0'))
        fail("a body that is too long or not terminated", reply->body_len, 0);
    if (reply->rc != 0 && (reply->text[0] == '\0' || reply->body != NULL))
        fail("an error without a message, or with a body", (uint64_t)-reply->rc, 0);
    *call = NULL;
    take_step();
}

static void on_lost(void *ctx)
{
    (void)ctx;
    take_step();
}

static void answer_handshake(int fd)
{
    char head[1024] = "", answer[HANDSHAKE_ANSWER_SIZE];
    const char *key = read(fd, head, sizeof head - 1) > 0 ? handshake_find_header(head, "Sec-WebSocket-Key") : "";
    (void)send(fd, answer, handshake_write_answer(key, answer), MSG_NOSIGNAL);
}

static void take_step(void)
{
    if (input.at == input.end)
        return;
    const uint8_t choice = take_byte(&input);
    const enum step step = choice % STEP_COUNT;
    struct outbound_call **call = &calls[choice / STEP_COUNT % SLOTS];
    int *fd = &connections[choice / STEP_COUNT % SLOTS];
    if ((step == START || step == START_EXPIRED) && *call == NULL) {
        const struct outbound_request request = {
            .url = urls[transport], .body = strdup("{}"), .body_len = 2, .timeout_ms = step == START ? NEVER_MS : 0};
        (void)outbound_start(client, &request, on_reply, call, call);
    } else if (step == CANCEL && *call != NULL) {
        outbound_cancel(*call);
        *call = NULL;
    } else if (step == ACCEPT && *fd < 0) {
        *fd = accept4(listeners[transport], NULL, NULL, SOCK_NONBLOCK);
    } else if (step == HANDSHAKE && *fd >= 0) {
        answer_handshake(*fd);
    } else if (step == SEND && *fd >= 0) {
        const struct input part = take_part(&input, UINT16_MAX);
        (void)send(*fd, part.at, (size_t)(part.end - part.at), MSG_NOSIGNAL);
    } else if (step == DISCONNECT && *fd >= 0) {
        (void)close(*fd);
        *fd = -1;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (urls[HTTP][0] == '\0')
        start_server();
    input = (struct input){data, data + size};
    transport = take_byte(&input) % TRANSPORT_COUNT;
    /* The endpoint is no provider, so the input cannot redirect the client to another server. */
    client = outbound_new(uv_default_loop(), &(struct outbound_options){.reply_max_bytes = REPLY_MAX_BYTES});
    outbound_watch(client, on_lost, NULL);
    memset(calls, 0, sizeof calls);
    memset(connections, -1, sizeof connections);
    for (int i = 0; i < STEPS_MAX && input.at < input.end; i++) {
        take_step();
        test_loop_step(0);
    }
    test_outbound_free(client);
    for (size_t i = 0; i < SLOTS; i++)
        if (connections[i] >= 0)
            (void)close(connections[i]);
    for (int fd; (fd = accept(listeners[transport], NULL, NULL)) >= 0;)
        (void)close(fd);
    return 0;
}
