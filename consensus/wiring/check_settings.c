#include "consensus/wiring/check_settings.h"

#include "consensus/certificates/load_certificates.h"
#include "consensus/entries/feature_level.h"
#include "consensus/entries/identity.h"
#include "shared/base/err.h"
#include "shared/base/host_port.h"
#include "shared/base/log.h"
#include "shared/base/own_address.h"
#include "shared/worker/worker.h"

#include <netdb.h>

static bool is_name_valid(const char *name)
{
    if (identity_check_name(name) == 0)
        return true;
    LOG_CRIT("--raft.server.id must be printable and without '@'");
    return false;
}

static bool can_listen(const char *host)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
    struct addrinfo *found = NULL;
    int rc = getaddrinfo(host, "0", &hints, &found);
    if (rc != 0) { /* A DNS timeout is only a warning, because a real start would retry the lookup. */
        LOG_AT(rc == EAI_AGAIN ? LOG_WARN : LOG_CRIT, "cannot look up --consensus.addr",
               LOG_S("reason", gai_strerror(rc)), LOG_S("host", host));
        return rc == EAI_AGAIN;
    }
    rc = own_address_check(found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);
    if (rc < 0)
        LOG_CRIT("cannot listen on --consensus.addr: give an address of this machine", LOG_S("host", host), LOG_E(rc));
    return rc == 0;
}

static bool is_advertised_valid(const char *address)
{
    char host[SERVER_ADDR_SIZE];
    uint16_t port;
    const char *reason = *address != '\0' ? host_port_split(address, host, sizeof host, &port) : NULL;
    if (reason != NULL)
        LOG_CRIT("--consensus.advertised is not host:port", LOG_S("reason", reason));
    return reason == NULL;
}

int check_settings_run(void)
{
    static struct core core;
    struct loaded_certificates loaded = {};
    const struct config_consensus *config = &core.config;
    int code = worker_open_for_check(ROLE_CONSENSUS, &core.config, sizeof core.config);
    if (code != 0)
        return code;
    if (config->replace_voter_after_ms != 0 && level_announce(config->max_level) < LEVEL_VOTER_SWAP)
        LOG_WARN("--raft.replace-voter-after has no effect until you raise or remove --raft.max-level",
                 LOG_U("needed", LEVEL_VOTER_SWAP));
    if (!is_name_valid(config->common.server_id) || certificates_load_first(&core, &loaded) != 0)
        return WORKER_EXIT_CONFIG;
    if (!can_listen(config->bind_host) || !is_advertised_valid(config->advertised))
        return WORKER_EXIT_CONFIG;
    return WORKER_EXIT_OK;
}
