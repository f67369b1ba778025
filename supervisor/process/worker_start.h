/* Finds the workers' executables, and prepares the configuration and fds with which each worker is started. */
#ifndef OC_SUPERVISOR_PROCESS_WORKER_START_H
#define OC_SUPERVISOR_PROCESS_WORKER_START_H

#include "shared/proto/proto.h"
#include "shared/shm/page_contents.h"
#include "supervisor/config/options.h"
#include "supervisor/process/role_users.h"
#include "supervisor/process/spawn.h"

#include <limits.h>

/* The certificates for mTLS between conductors, in the form in which consensus receives them. */
struct worker_certificates {
    int fd; /* A sealed memory file that holds a struct config_tls, or -1 if mTLS is off. */
    bool allows_plain;
};

struct workers {
    const struct options *opts;            /* The settings in effect; borrowed. */
    const struct worker_certificates *tls; /* The certificates that consensus starts with; borrowed. */
    const struct role_users *users;        /* The users that the workers run as; borrowed. */
    struct config_tls rpc_tls;             /* The certificate and key of the RPC port. */
    char **envp;
    char dir[PATH_MAX]; /* The directory of the workers' executables. */
    int empty_dir_fd;   /* An empty working directory for all workers but consensus, or 0 if none could be made. */
    char path[PATH_MAX + 64];
    char *argv[2];
    char node_token[RPC_TOKEN_SIZE];    /* The random token with which the managed op-node calls rpcd. */
    char batcher_token[RPC_TOKEN_SIZE]; /* The same for the managed op-batcher. */
    /* With --consensus.port=0, the port that the system picked for an earlier consensus process, which its successors
     * reuse. It is 0 until a consensus process has exited. */
    uint32_t consensus_port;
    bool had_blocks;  /* An earlier consensus process of this run had a consensus head. */
    bool had_cluster; /* An earlier consensus process of this run had a consensus head or other members. */
};

/* Initializes *w. The workers' executables must be beside op-conductor or in ../libexec/op-conductor. Returns 0, or a
 * negative code with a message in `error`. */
int workers_init(struct workers *w, const struct options *opts, const struct role_users *users, char *const envp[],
                 char *error, size_t error_size);
void workers_free(struct workers *w);

/* Saves what the next consensus process must know from `page`, the last shared page of the one that has exited. If the
 * system picked the consensus port, the next process must reuse it, because the other conductors dial that port. If
 * this node was in a working cluster, the next process must not bootstrap a new one, even if its disk is now empty. */
void workers_remember_consensus(struct workers *w, const struct page_consensus *page);

/* Writes a worker's configuration to a sealed memory file. Returns its fd or a negative code. */
int workers_make_config(const struct workers *w, const struct options *opts, const struct config_tls *rpc_tls,
                        enum proc_role role, uint32_t incarnation);

/* Fills `spec` to start a worker, with the control channel as fd 3 and the configuration as fd 4. `spec` holds pointers
 * into *w that are valid until the next call. The caller closes `control_fd` and *ret_config_fd. Returns 0, or a
 * negative code with a message in `error`. */
int workers_prepare(struct workers *w, enum proc_role role, uint32_t incarnation, int control_fd, int *ret_config_fd,
                    struct spawn_spec *spec, char *error, size_t error_size);

#endif
