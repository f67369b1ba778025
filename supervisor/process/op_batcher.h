/* Runs the managed op-batcher: one process for each op_batcher_start(). The conductor decides on every restart
 * (supervisor/conductor/batcher/holder.h), because it knows whether one is still wanted and could succeed. */
#ifndef OC_SUPERVISOR_PROCESS_OP_BATCHER_H
#define OC_SUPERVISOR_PROCESS_OP_BATCHER_H

#include "shared/base/known_secrets.h"
#include "supervisor/config/node_exposure.h"
#include "supervisor/process/child.h"
#include "supervisor/process/role_users.h"

#include <limits.h>

struct op_batcher {
    struct private_command command; /* Its argv is NULL if this node is no candidate. */
    char **envp;
    char duration_entry[64]; /* An entry of `envp`, unless the operator has set that variable. */
    const char *search_path; /* The value of PATH, borrowed from the environment. */
    char path[PATH_MAX];
    struct role_user user;
    struct known_secrets secrets;
    struct child child;
    bool is_started; /* The end of the last start has yet to be reported. */
    char how[BATCHER_FAILURE_SIZE];
};

/* Builds the command and its environment. op-batcher calls the conductor at `rpc_url`. Returns 0,
 * or a negative code with a message in `error`. */
int op_batcher_init(struct op_batcher *b, const struct options *opts, char *const envp[], const char *rpc_url,
                    char *error, size_t error_size);
/* Fails if the program is missing. That fails only the starts of op-batcher, because the conductor must still sequence.
 */
int op_batcher_find_program(struct op_batcher *b, char *error, size_t error_size);
/* Initializes b->child, whose hooks must call op_batcher_prepare() and op_batcher_on_change(). */
void op_batcher_init_child(struct op_batcher *b, const struct options *opts, const struct child_hooks *hooks,
                           struct loop *loop, struct output *out);
void op_batcher_free(struct op_batcher *b);

int op_batcher_prepare(struct op_batcher *b, struct spawn_spec *spec, char *error, size_t error_size);
void op_batcher_on_change(struct op_batcher *b);

void op_batcher_start(struct op_batcher *b, uint64_t channel_duration);
/* Kills the process. `why` must be a string literal. */
void op_batcher_stop(struct op_batcher *b, const char *why);
/* Executes those requests. Returns how the process has ended, once for each start, and otherwise NULL. */
const char *op_batcher_tick(struct op_batcher *b, uint64_t now_ns);

#endif
