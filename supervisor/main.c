/* The entry point of op-conductor: reads the options, sets up the log and runs the supervisor. */
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/base/manual_path.h"
#include "shared/base/redact.h"
#include "shared/worker/memory_policy.h"
#include "supervisor/check/check.h"
#include "supervisor/config/config_file.h"
#include "supervisor/output/standard_output.h"
#include "supervisor/wiring/runtime.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* How long the exiting process waits for buffered log lines to be written. */
#define LAST_LINES_MS 500

static int run(struct options *opts, const struct config_file *config, const struct options_report *report,
               struct output *out)
{
    if (report->is_check && report->outcome != OPTIONS_PRINT)
        return check_run(opts, config, report);
    const struct log_options log = {
        .level = opts->log_level,
        .format = opts->log_format,
        .color = opts->log_color,
        .with_pid = opts->log_pid,
    };
    log_init(&log);
    log_set_sink(output_sink, out);
    if (report->out != NULL)
        (void)fd_write_all(STDOUT_FILENO, report->out, strlen(report->out));
    switch (report->outcome) {
    case OPTIONS_PRINT:
        return EXIT_SUCCESS;
    case OPTIONS_RUN:
        options_log_warnings(opts);
        options_log_mistakes(opts, "");
        /* The guardian is a fork that runs the same pages, so it needs no lock of its own. */
        memory_lock_code();
        return runtime_run(opts, config, out);
    default:
        options_log_mistakes(opts, report->error);
        LOG_CRIT("Application failed", LOG_S("message", report->error));
        return EXIT_FAILURE;
    }
}

/* Returns a copy of the arguments in one allocation, or NULL when out of memory. The URLs in the originals, which the
 * kernel shows to every local user, are then redacted. Flags such as --node.rpc come from the Go op-conductor, so a
 * password in them cannot be refused. */
static char **take_arguments(int argc, char *argv[])
{
    size_t bytes = 0;
    for (int i = 0; i < argc; i++)
        bytes += strlen(argv[i]) + 1;
    char **copy = calloc(1, ((size_t)argc + 1) * sizeof *copy + bytes + REDACT_TEXT_SIZE(bytes));
    if (copy == NULL)
        return NULL;
    char *text = (char *)(copy + argc + 1), *const redacted = text + bytes;
    for (int i = 0; i < argc; i++) {
        const size_t len = strlen(argv[i]);
        copy[i] = memcpy(text, argv[i], len);
        text += len + 1;
        const size_t shown = redact_text(argv[i], len, redacted, REDACT_TEXT_SIZE(bytes));
        memset(argv[i], ' ', len);
        memcpy(argv[i], redacted, shown < len ? shown : len);
    }
    return copy;
}

int main(int argc, char *argv[])
{
    static struct config_file config;
    static struct options opts;
    static struct options_report report;
    memory_forbid_dumps();
    manual_locate();
    if (fd_fill_standard(O_RDWR) < 0)
        return EXIT_FAILURE;
    char **arguments = take_arguments(argc, argv);
    struct output *out = arguments != NULL ? output_new(STDOUT_FILENO, OUTPUT_BUFFER_BYTES) : NULL;
    if (out == NULL) {
        free(arguments);
        static const char text[] = "op-conductor: error: out of memory\n";
        (void)fd_write_all(STDERR_FILENO, text, sizeof text - 1);
        return EXIT_FAILURE;
    }
    config_file_start(&config, argc, arguments, environ, isatty(STDOUT_FILENO) == 1, &opts, &report);
    int code = run(&opts, &config, &report, out);
    output_finish(out, LAST_LINES_MS);
    log_set_sink(NULL, NULL);
    output_free(out);
    options_report_free(&report);
    options_free(&opts);
    config_file_free(&config);
    free(arguments);
    return code;
}
