include(raft/libraft_check.cmake)

# One library for each layer, so that tests and simulators can link only what they need.
# Raft, the state machine, the rules and the storage. This library uses no sockets and no event loop.
file(GLOB OC_CONSENSUS_CORE_SOURCES CONFIGURE_DEPENDS entries/*.c raft/*.c state/*.c rules/*.c recovery/*.c
     disk/*.c disk/retention/*.c)
list(FILTER OC_CONSENSUS_CORE_SOURCES EXCLUDE REGEX "/libraft_probe\\.c$")
add_library(oc_consensus_core STATIC ${OC_CONSENSUS_CORE_SOURCES})
target_link_libraries(oc_consensus_core PUBLIC oc_shared PRIVATE PkgConfig::RAFT Threads::Threads)

file(GLOB OC_CONSENSUS_PEERS_SOURCES CONFIGURE_DEPENDS peers/*.c tls/*.c calls/*.c)
add_library(oc_consensus_peers STATIC ${OC_CONSENSUS_PEERS_SOURCES})
target_link_libraries(oc_consensus_peers PUBLIC oc_consensus_core oc_tls PkgConfig::UV)

# consensus/core, the features and the top-level files that need no event loop. The conductor simulator links this
# library with its own channels, storage and peers.
file(GLOB OC_CONSENSUS_FEATURE_SOURCES CONFIGURE_DEPENDS core/*.c commit/*.c rewind/*.c membership/*.c transfer/*.c
     halt/*.c shadow/*.c backfill/*.c export/*.c)
add_library(oc_consensus_node STATIC ${OC_CONSENSUS_FEATURE_SOURCES} election_preference.c node_callbacks.c
            node_schedule.c node_wiring.c publish_status.c silent_supervisor.c status_report.c)
target_link_libraries(oc_consensus_node PUBLIC oc_consensus_core PkgConfig::UV)

file(GLOB OC_CONSENSUS_OFFLINE_SOURCES CONFIGURE_DEPENDS offline/*.c)
file(GLOB OC_CONSENSUS_FORMATION_SOURCES CONFIGURE_DEPENDS formation/*.c)
add_executable(op-conductor-consensus ${OC_CONSENSUS_OFFLINE_SOURCES} ${OC_CONSENSUS_FORMATION_SOURCES}
               check_settings.c dispatch_messages.c enter_sandbox.c forward_calls.c load_certificates.c main.c
               manual_bootstrap.c node.c node_start.c storage_errors.c)
target_link_libraries(op-conductor-consensus PRIVATE oc_consensus_node oc_consensus_peers oc_loop oc_sandbox)
install(TARGETS op-conductor-consensus DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/op-conductor)
