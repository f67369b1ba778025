#include "shared/clients/client_secrets.h"

#define OF_OP_NODE(name) [CLIENT_OP_NODE] = "OP_NODE_" name
#define OF_RUST(name) [CLIENT_KONA] = "KONA_NODE_" name, [CLIENT_BASE] = "BASE_NODE_" name
#define OF_ALL(name) OF_OP_NODE(name), OF_RUST(name)

const struct client_secret client_secrets[] = {
    {"p2p.sequencer.key", NULL, SECRET_FORM_KEY, false, {OF_ALL("P2P_SEQUENCER_KEY")}},
    {"p2p.priv.raw", NULL, SECRET_FORM_KEY, false, {OF_ALL("P2P_PRIV_RAW")}},
    {"l2.jwt-secret-encoded", "l2-engine-jwt-encoded", SECRET_FORM_KEY, false, {OF_RUST("L2_ENGINE_AUTH_ENCODED")}},
    {"l1.beacon-header", NULL, SECRET_FORM_KEY, false, {OF_OP_NODE("L1_BEACON_HEADER")}},
    {"signer.header", NULL, SECRET_FORM_KEY, true, {OF_OP_NODE("SIGNER_HEADER")}},
    {"p2p.signer.header", NULL, SECRET_FORM_KEY, false, {OF_RUST("P2P_SIGNER_HEADER")}},
    {CLIENT_L1_FLAG, CLIENT_L1_FLAG_LONG, SECRET_FORM_URL, false, {OF_ALL("L1_ETH_RPC")}},
    {"l1.beacon", "l1-beacon", SECRET_FORM_URL, false, {OF_ALL("L1_BEACON")}},
    {"l1.beacon-fallbacks", "l1.beacon-archiver", SECRET_FORM_URL, true, {OF_OP_NODE("L1_BEACON_FALLBACKS")}},
    {"l2.follow.source", NULL, SECRET_FORM_URL, false, {OF_OP_NODE("L2_FOLLOW_SOURCE")}},
    {"signer.endpoint", NULL, SECRET_FORM_URL, false, {OF_OP_NODE("SIGNER_ENDPOINT")}},
    {"conductor.rpc", NULL, SECRET_FORM_URL, false, {OF_ALL("CONDUCTOR_RPC")}},
};

#define OF_BATCHER(name) [CLIENT_OP_NODE] = "OP_BATCHER_" name

const struct client_secret batcher_secrets[] = {
    {"private-key", NULL, SECRET_FORM_KEY, false, {OF_BATCHER("PRIVATE_KEY")}},
    {"mnemonic", NULL, SECRET_FORM_KEY, false, {OF_BATCHER("MNEMONIC")}},
    {"signer.header", NULL, SECRET_FORM_KEY, true, {OF_BATCHER("SIGNER_HEADER")}},
    {"signer.endpoint", NULL, SECRET_FORM_URL, false, {OF_BATCHER("SIGNER_ENDPOINT")}},
    {"l1-eth-rpc", NULL, SECRET_FORM_URL, false, {OF_BATCHER("L1_ETH_RPC")}},
};
