# Everything but main() is a library, so that the tests drive it in their own process.
add_library(oc_healthd STATIC http.c jsonrpc.c node_status.c check.c payloads.c catch_up.c l1_heads.c l1_watch.c node_facts.c
            op_node_commands.c op_node_steps.c monitor.c monitor_round.c healthd.c)
target_link_libraries(oc_healthd PUBLIC oc_shared PkgConfig::CURL PkgConfig::CJSON)

add_executable(op-conductor-healthd main.c)
target_link_libraries(op-conductor-healthd PRIVATE oc_healthd oc_sandbox)
install(TARGETS op-conductor-healthd DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/op-conductor)
