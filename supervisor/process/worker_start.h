/* The executables and configurations of the workers. */
#ifndef OC_SUPERVISOR_PROCESS_WORKER_START_H
#define OC_SUPERVISOR_PROCESS_WORKER_START_H

#include "shared/proto/proto.h"
#include "shared/shm/page_contents.h"
#include "supervisor/config/options.h"
#include "supervisor/process/role_users.h"
#include "supervisor/process/spawn.h"

#include <limits.h>

/* For TLS between conductors. */
struct worker_certificates {
    int fd; /* a sealed file (see struct config_tls); -1: no TLS */
    bool allows_plain;
};

struct workers {
    const struct options *opts;            /* borrowed */
    const struct worker_certificates *tls; /* borrowed; the certificates to start consensus with */
    const struct role_users *users;        /* borrowed */
    struct config_tls rpc_tls;             /* the certificate of the RPC port */
    char **envp;
    char dir[PATH_MAX]; /* where the executables are */
    int empty_dir_fd;   /* the working directory of workers that keep no files; 0: none */
    char path[PATH_MAX + 64];
    char *argv[2];
    char node_token[RPC_TOKEN_SIZE]; /* for the managed op-node's calls to rpcd; random */
    uint32_t consensus_port;         /* the port that the system picked for --consensus.port=0; 0: none yet */
    bool had_blocks;                 /* its cluster has had a block */
    bool had_cluster;                /* … or another member */
};

/* Finds the executables, beside op-conductor or in ../libexec/op-conductor. Returns 0, or a negative code with a
 * message in `error`. */
int workers_init(struct workers *w, const struct options *opts, const struct role_users *users, char *const envp[],
                 char *error, size_t error_size);
void workers_free(struct workers *w);

/* Keeps what the next start of consensus needs from its last page. If the system picked the port, consensus must use
 * the same one again, because the other conductors know it. If the node was in a working cluster, consensus must not
 * form a new one, even if its disk is empty now. */
void workers_remember_consensus(struct workers *w, const struct page_consensus *page);

/* Writes a worker's configuration to a sealed memory file. Returns its fd or a negative code. */
int workers_make_config(const struct workers *w, const struct options *opts, const struct config_tls *rpc_tls,
                        enum proc_role role, uint32_t incarnation);

/* Fills `spec`, including fds 3 and 4, to start a worker. `spec` borrows from `w` until the next call. The caller
 * closes control_fd and *ret_config_fd. Returns 0, or a negative code with a message in `error`. */
int workers_prepare(struct workers *w, enum proc_role role, uint32_t incarnation, int control_fd, int *ret_config_fd,
                    struct spawn_spec *spec, char *error, size_t error_size);

#endif
