/* The settings that the supervisor passes to each worker: one plain struct in a sealed memfd (fd 4). The supervisor has
 * validated them. Strings are NUL-terminated; "" means "not set". */
#ifndef OC_SHARED_CONFIG_WORKER_CONFIG_H
#define OC_SHARED_CONFIG_WORKER_CONFIG_H

#include "shared/clients/client_kinds.h"
#include "shared/config/jwt_secret.h"
#include "shared/config/member_list.h"
#include "shared/proto/messages_common.h"

#include <stdint.h>

#define CONFIG_URL_SIZE 1024
#define CONFIG_PATH_SIZE 1024
#define CONFIG_HOST_LIST_SIZE 16384
#define CONFIG_PEM_SIZE 65536 /* The size limit for a certificate, its chain and its key together. */
/* The size limit for the file of --consensus.tls.ca. For comparison, Debian's whole CA bundle has 0.2 MB. */
#define CONFIG_AUTHORITIES_MAX_BYTES (1 << 20)
#define RPC_TOKEN_SIZE 65                    /* A token has 64 hex digits and a NUL. */
#define WINDOW_PAYLOADS_MAX 1024             /* The maximum of --raft.window-payloads. */
#define WINDOW_BYTES_MAX (UINT64_C(1) << 30) /* The maximum of --raft.window-bytes. */
#define WORKER_CONFIG_MAGIC UINT64_C(0x6f70636f6e640001)

struct config_common {
    uint64_t magic;
    uint64_t bytes; /* The size of the worker's whole configuration struct. */
    uint32_t role;
    uint32_t incarnation;
    char build_id[BUILD_ID_SIZE];
    char version[64]; /* op-conductor's version, as /healthz reports it. */
    char server_id[SERVER_ID_SIZE];
    uint32_t log_level;
    uint32_t log_format;
    uint32_t log_color;
    uint32_t log_pid;
};

/* A certificate file and its key file, concatenated in `pem`. Consensus receives this struct in a separate sealed file,
 * followed by `ca_bytes` of CA certificates, which can be too large for a fixed field. */
struct config_tls {
    uint32_t cert_bytes, key_bytes, ca_bytes; /* The sizes of the three files, or 0 without TLS. */
    uint32_t allow_plain;
    char pem[CONFIG_PEM_SIZE];
};

struct config_consensus {
    struct config_common common;
    char storage_dir[CONFIG_PATH_SIZE]; /* The path <raft.storage.dir>/<raft.server.id>. */
    char bind_host[256];
    char advertised[SERVER_ADDR_SIZE]; /* The advertised address, or "" to advertise the bound address. */
    uint32_t bind_port;                /* The listen port, or 0 for any free port. */
    uint32_t bootstrap;
    uint32_t election_timeout_ms;
    uint32_t drop_refused; /* The value of --raft.drop-refused-blocks. */
    uint64_t snapshot_interval_ms;
    uint64_t snapshot_threshold; /* The number of new log entries after which a snapshot is due. */
    uint64_t trailing_logs;
    uint64_t window_payloads;
    uint64_t window_bytes;
    uint64_t retention_cap_bytes; /* The retention cap, from --raft.keep-bytes. */
    uint64_t has_go_conductor;    /* --shadow.go-rpc is set. */
    uint64_t is_replica;
    uint64_t max_level;              /* The highest feature level to use, or 0 for no limit. */
    uint64_t replace_voter_after_ms; /* The value of --raft.replace-voter-after, or 0 for never. */
    uint32_t auto_rejoin;
    /* Non-zero if a previous consensus worker, started by the same supervisor, had a consensus head. */
    uint32_t had_blocks;
    uint32_t has_tls; /* mTLS is on, and the certificates are in WORKER_FD_CERTIFICATES. */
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
    char l1_rpc[CONFIG_URL_SIZE];   /* An HTTP(S) or WebSocket URL. It may contain an API key, so never log it. */
    char l1_proxy[CONFIG_URL_SIZE]; /* The HTTPS proxy for l1_rpc, or "" to connect directly. */
    char no_proxy[CONFIG_HOST_LIST_SIZE];
    char engine_rpc[CONFIG_URL_SIZE];
    char batcher_rpc[CONFIG_URL_SIZE]; /* The admin API of the managed op-batcher, if this node is a candidate. */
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
    uint32_t el_p2p_api; /* The enum el_p2p_api with which the execution client's peers are counted. */
    uint32_t boost_enabled;
    uint32_t boost_next_enabled;
    uint32_t node_managed;
    uint32_t has_go_conductor; /* --shadow.go-rpc is set. */
    uint32_t is_witness;       /* This node is a witness, so healthd has no op-node to check and polls only L1. */
    uint64_t is_replica;       /* This node is a replica, whose op-node does not use a conductor. */
    uint32_t node_kind;        /* The enum client_kind from --node.kind. */
};

#define ORIGINS_MAX 16
#define ORIGIN_SIZE 272

/* The browser origins that may call the RPC. Each is "https://host[:port]", the same with http, or "*" for all. */
struct origin_list {
    uint64_t count;
    char origins[ORIGINS_MAX][ORIGIN_SIZE];
};

struct config_rpcd {
    struct config_common common;
    char node_rpc[CONFIG_URL_SIZE];
    char execution_rpc[CONFIG_URL_SIZE];
    uint64_t max_body_bytes;
    uint64_t commit_timeout_ms; /* The time limit for a commit, measured from the first byte of its request. */
    /* How long rpcd holds a commit during an election, a leadership transfer or a restart of consensus. */
    uint64_t commit_hold_ms;
    char go_rpc[CONFIG_URL_SIZE]; /* The value of --shadow.go-rpc. */
    char runbook_base_url[CONFIG_URL_SIZE];
    uint32_t enable_proxy;
    uint32_t has_batcher; /* This node is a candidate, whose op-batcher is served even without enable_proxy. */
    uint32_t status_page;
    /* The number of entries in jwt_secrets, or 0 if authentication is off. New tokens are derived from the first
     * secret, and tokens derived from any of the secrets are accepted. */
    uint32_t jwt_secret_count;
    uint8_t jwt_secrets[JWT_SECRETS_MAX][JWT_SECRET_BYTES];
    char node_token[RPC_TOKEN_SIZE];    /* The token with which the managed op-node authenticates. */
    char batcher_token[RPC_TOKEN_SIZE]; /* The same for the managed op-batcher, which it also identifies. */
    struct origin_list allowed_origins;
    struct config_tls tls; /* The RPC port's certificate and key, without CA certificates. */
};

struct config_relay {
    struct config_common common;
    char source_url[CONFIG_URL_SIZE];
    char proxy[CONFIG_URL_SIZE];
    char no_proxy[CONFIG_HOST_LIST_SIZE];
};

#endif
