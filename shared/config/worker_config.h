/* The settings that the supervisor passes to each worker: one plain struct in a sealed memfd (fd 4). The supervisor has
 * validated them. Strings are NUL-terminated; "" means "not set". */
#ifndef OC_SHARED_CONFIG_WORKER_CONFIG_H
#define OC_SHARED_CONFIG_WORKER_CONFIG_H

#include "shared/clients/client_kinds.h"
#include "shared/config/jwt_secret.h"
#include "shared/config/member_list.h"
#include "shared/proto/message_bodies.h"

#include <stdint.h>

#define CONFIG_URL_SIZE 1024
#define CONFIG_PATH_SIZE 1024
#define CONFIG_HOST_LIST_SIZE 16384
#define CONFIG_PEM_SIZE 65536                  /* of a certificate, its chain and its key together */
#define CONFIG_AUTHORITIES_MAX_BYTES (1 << 20) /* of --consensus.tls.ca. Debian's bundle has 0.2 MB */
#define RPC_TOKEN_SIZE 65                      /* 64 hex digits and a NUL */
#define WINDOW_PAYLOADS_MAX 1024               /* of --raft.window-payloads */
#define WINDOW_BYTES_MAX (UINT64_C(1) << 30)   /* of --raft.window-bytes */
#define WORKER_CONFIG_MAGIC UINT64_C(0x6f70636f6e640001)

struct config_common {
    uint64_t magic;
    uint64_t bytes; /* of the whole struct */
    uint32_t role;
    uint32_t incarnation;
    char build_id[BUILD_ID_SIZE];
    char version[64]; /* as in the answer of /healthz */
    char server_id[SERVER_ID_SIZE];
    uint32_t log_level;
    uint32_t log_format;
    uint32_t log_color;
    uint32_t log_pid;
};

/* The contents of a certificate's file and of its key's, one behind the other. Consensus gets this in a sealed file of
 * its own, in which the authorities follow the struct: they may be too large to keep room for them. */
struct config_tls {
    uint32_t cert_bytes, key_bytes, ca_bytes; /* 0: no TLS */
    uint32_t allow_plain;
    char pem[CONFIG_PEM_SIZE];
};

struct config_consensus {
    struct config_common common;
    char storage_dir[CONFIG_PATH_SIZE]; /* <raft.storage.dir>/<raft.server.id> */
    char bind_host[256];
    char advertised[SERVER_ADDR_SIZE]; /* "" = the bound address */
    uint32_t bind_port;                /* 0 = any free port */
    uint32_t bootstrap;
    uint32_t election_timeout_ms;
    uint32_t drop_refused; /* --raft.drop-refused-blocks */
    uint64_t snapshot_interval_ms;
    uint64_t snapshot_threshold; /* entries since the last snapshot */
    uint64_t trailing_logs;
    uint64_t window_payloads;
    uint64_t window_bytes;
    uint64_t retention_cap_bytes;    /* --raft.keep-bytes */
    uint64_t max_level;              /* 0: not set */
    uint64_t replace_voter_after_ms; /* 0: never */
    uint32_t auto_rejoin;
    uint32_t had_blocks; /* an earlier process of this conductor was in a cluster with blocks */
    uint32_t has_tls;    /* the certificates are in WORKER_FD_CERTIFICATES */
    uint32_t allows_plain;
    struct member_list listed;
};

enum el_p2p_api { EL_P2P_NET, EL_P2P_ADMIN };

struct config_healthd {
    struct config_common common;
    char node_rpc[CONFIG_URL_SIZE];
    char execution_rpc[CONFIG_URL_SIZE];
    char supervisor_rpc[CONFIG_URL_SIZE];
    char el_p2p_rpc[CONFIG_URL_SIZE];
    char boost_next_url[CONFIG_URL_SIZE];
    char l1_rpc[CONFIG_URL_SIZE];   /* HTTP(S) or WebSocket; may hold a key, so never log it */
    char l1_proxy[CONFIG_URL_SIZE]; /* "": none */
    char no_proxy[CONFIG_HOST_LIST_SIZE];
    char engine_rpc[CONFIG_URL_SIZE];
    uint8_t engine_secret[JWT_SECRET_BYTES];
    uint64_t interval_ms;
    uint64_t unsafe_interval_ms;
    uint64_t safe_interval_ms;
    uint64_t min_peer_count;
    uint64_t el_p2p_min_peer_count;
    uint64_t boost_tolerance_limit;
    uint64_t boost_tolerance_interval_ms;
    uint64_t boost_timeout_ms;
    uint32_t safe_enabled;
    uint32_t el_p2p_enabled;
    uint32_t el_p2p_api; /* enum el_p2p_api */
    uint32_t boost_enabled;
    uint32_t boost_next_enabled;
    uint32_t node_managed;
    uint32_t is_witness; /* there is no op-node: only L1 is asked */
    uint32_t node_kind;  /* enum client_kind */
};

#define ORIGINS_MAX 16
#define ORIGIN_SIZE 272

/* Of web pages that may call the RPC: "https://host[:port]", or "*" for all. */
struct origin_list {
    uint64_t count;
    char origins[ORIGINS_MAX][ORIGIN_SIZE];
};

struct config_rpcd {
    struct config_common common;
    char node_rpc[CONFIG_URL_SIZE];
    char execution_rpc[CONFIG_URL_SIZE];
    uint64_t max_body_bytes;
    uint64_t commit_timeout_ms; /* from the first byte of a commit */
    uint64_t commit_hold_ms;    /* how long a commit may wait for a leader */
    uint32_t enable_proxy;
    uint32_t status_page;
    uint32_t jwt_secret_count; /* 0: no tokens. The first one makes tokens, and all are accepted */
    uint8_t jwt_secrets[JWT_SECRETS_MAX][JWT_SECRET_BYTES];
    char node_token[RPC_TOKEN_SIZE]; /* of the managed op-node */
    struct origin_list allowed_origins;
    struct config_tls tls; /* of the RPC port; has no authority */
};

struct config_relay {
    struct config_common common;
    char source_url[CONFIG_URL_SIZE];
    char proxy[CONFIG_URL_SIZE];
    char no_proxy[CONFIG_HOST_LIST_SIZE];
};

#endif
