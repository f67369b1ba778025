/* Implements `conductorctl status --watch`, a full-screen view of the status and the newest events that refreshes four
 * times per second. */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/status_reader/json_field.h"
#include "shared/base/redact.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#define PERIOD_MS 250
#define CALL_TIMEOUT_MS 2000
#define EVENT_INDENT 4
/* SCREEN_BEGIN switches to the terminal's alternate screen, hides the cursor and disables line wrapping. SCREEN_END
 * reverts all three. */
#define SCREEN_BEGIN "\033[?1049h\033[?25l\033[?7l"
#define SCREEN_END "\033[?7h\033[?25h\033[?1049l"

struct view {
    cJSON *status, *events; /* The results of the most recent successful calls. */
    bool is_lost;
};

static volatile sig_atomic_t is_over;

static void on_signal(int number)
{
    (void)number;
    is_over = 1;
}

/* Handles the termination signals and ignores Ctrl-Z, so that the terminal's settings are always restored before the
 * shell resumes. */
static void catch_signals(void)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    const struct sigaction action = {.sa_handler = on_signal};
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
        (void)sigaction(numbers[i], &action, NULL);
    (void)signal(SIGTSTP, SIG_IGN);
}

/* Disables line buffering and echo on stdin, and stores the previous settings in *ret_before. Returns false if stdin is
 * not a terminal. */
static bool enable_key_input(struct termios *ret_before)
{
    if (tcgetattr(STDIN_FILENO, ret_before) != 0)
        return false;
    struct termios raw = *ret_before;
    raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
    return tcsetattr(STDIN_FILENO, TCSANOW, &raw) == 0;
}

/* Waits until the next refresh is due or a key is pressed. Returns true if the key was q or stdin has ended. */
static bool wait_for_quit(bool has_keys)
{
    struct pollfd p = {.fd = has_keys ? STDIN_FILENO : -1, .events = POLLIN};
    char key = 0;
    return poll(&p, 1, PERIOD_MS) > 0 && (read(STDIN_FILENO, &key, 1) != 1 || key == 'q' || key == 'Q');
}

/* Replaces *answer with the result of a new call. If the call fails, keeps the previous result and returns false. */
static bool refresh(const struct ctl_request *req, const char *method, const char *params, cJSON **answer)
{
    cJSON *next = NULL;
    if (ctl_ask_within(NULL, req, method, params, CALL_TIMEOUT_MS, &next) != CTL_OK)
        return false;
    cJSON_Delete(*answer);
    *answer = next;
    return true;
}

static void print_view(FILE *out, struct terminal t, const char *rpc, const struct view *v)
{
    const cJSON *events = field_get(v->events, "events");
    struct conductor_status decoded;
    struct draft draft;
    terminal_printf(out, t, 0, "op-conductor at %s   q ends\n%s\n", REDACTED(SECRET_IN_URL, rpc),
                    v->is_lost ? "DOES NOT ANSWER; this is what it said last" : "");
    conductor_status_decode(v->status, &decoded);
    ctl_print_status(out, t, &decoded);
    fprintf(draft_open(&draft), "\nevents, newest first\n");
    for (int i = cJSON_GetArraySize(events); i-- > 0;)
        ctl_print_event(draft.out, cJSON_GetArrayItem(events, i));
    char *text = draft_close(&draft);
    terminal_print(out, t, EVENT_INDENT, text);
    free(text);
}

static void draw(const struct ctl_request *req, const struct view *v)
{
    const struct terminal t = terminal_measure(stdout, req->is_verbose);
    struct draft draft;
    print_view(draft_open(&draft), t, req->rpc, v);
    char *text = draft_close(&draft);
    const char *line = text;
    printf("\033[H");
    /* The last row stays empty, because a newline there would scroll the screen. */
    for (unsigned row = 1; row < t.rows && *line != '\0'; row++) {
        const size_t len = strcspn(line, "\n");
        /* After a character in the last column, the cursor stays on it, and erasing would remove it. */
        printf("%.*s%s\n", (int)len, line, len < t.columns ? "\033[K" : "");
        line += len;
        if (*line == '\n')
            line++;
    }
    printf("\033[J");
    free(text);
}

int ctl_watch_status(const struct ctl_request *req)
{
    struct view v = {0};
    struct termios before;
    if (!isatty(STDOUT_FILENO)) {
        fprintf(stderr, "conductorctl: --watch needs a terminal: use status --json, or events --follow\n");
        return CTL_USAGE;
    }
    int code = ctl_ask_within(stderr, req, "conductor_status", "[]", CALL_TIMEOUT_MS, &v.status);
    if (code != CTL_OK)
        return code;
    catch_signals();
    const bool has_keys = enable_key_input(&before);
    printf(SCREEN_BEGIN);
    do {
        v.is_lost = !refresh(req, "conductor_status", "[]", &v.status) ||
                    !refresh(req, "conductor_events", "[null,40]", &v.events);
        draw(req, &v);
    } while (fflush(stdout) == 0 && is_over == 0 && !wait_for_quit(has_keys) && is_over == 0);
    printf(SCREEN_END);
    (void)fflush(stdout);
    if (has_keys)
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &before);
    cJSON_Delete(v.status);
    cJSON_Delete(v.events);
    return CTL_OK;
}
