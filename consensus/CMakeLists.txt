include(raft/libraft_check.cmake)

# One library for each layer, so that tests and simulators can link only what they need.
# Raft, the state machine, the rules and the storage. This library uses no sockets and no event loop.
file(GLOB OC_CONSENSUS_CORE_SOURCES CONFIGURE_DEPENDS entries/*.c raft/*.c state/*.c rules/*.c recovery/*.c
     disk/*.c disk/retention/*.c)
list(FILTER OC_CONSENSUS_CORE_SOURCES EXCLUDE REGEX "/libraft_probe\\.c$")
add_library(oc_consensus_core STATIC ${OC_CONSENSUS_CORE_SOURCES})
target_link_libraries(oc_consensus_core PUBLIC oc_shared PRIVATE PkgConfig::RAFT Threads::Threads)

file(GLOB OC_CONSENSUS_PEERS_SOURCES CONFIGURE_DEPENDS peers/*.c tls/*.c calls/*.c)
list(FILTER OC_CONSENSUS_PEERS_SOURCES EXCLUDE REGEX "/forward_calls\\.c$")
add_library(oc_consensus_peers STATIC ${OC_CONSENSUS_PEERS_SOURCES})
target_link_libraries(oc_consensus_peers PUBLIC oc_consensus_core oc_tls PkgConfig::UV)

# consensus/core, the features and the wiring that need no event loop. The conductor simulator links this library with
# its own channels, storage and peers.
file(GLOB OC_CONSENSUS_FEATURE_SOURCES CONFIGURE_DEPENDS core/*.c commit/*.c rewind/*.c membership/*.c transfer/*.c
     halt/*.c shadow/*.c backfill/*.c export/*.c election/*.c)
add_library(oc_consensus_node STATIC ${OC_CONSENSUS_FEATURE_SOURCES} wiring/node_callbacks.c wiring/node_schedule.c
            wiring/node_wiring.c wiring/publish_status.c wiring/status_report.c)
target_link_libraries(oc_consensus_node PUBLIC oc_consensus_core PkgConfig::UV)

file(GLOB OC_CONSENSUS_PROCESS_SOURCES CONFIGURE_DEPENDS certificates/*.c formation/*.c offline/*.c)
add_executable(op-conductor-consensus ${OC_CONSENSUS_PROCESS_SOURCES} calls/forward_calls.c wiring/check_settings.c
               wiring/dispatch_messages.c wiring/enter_sandbox.c wiring/event_loop.c wiring/node_start.c main.c)
target_link_libraries(op-conductor-consensus PRIVATE oc_consensus_node oc_consensus_peers oc_loop oc_sandbox)
install(TARGETS op-conductor-consensus DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/op-conductor)
