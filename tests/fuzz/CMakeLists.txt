# Fuzz targets: one for each kind of bytes that come from outside. The preset `fuzz` builds them, the tests of the other
# presets replay their corpus.
if(NOT OC_FUZZ)
  add_test(NAME fuzz.corpus COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --replay)
  set_tests_properties(fuzz.corpus PROPERTIES LABELS simulators TIMEOUT 3600 COST 200)
  return()
endif()

# PRODUCT: single files of a library that would take long to build.
function(oc_add_fuzz_target name)
  cmake_parse_arguments(T "" "" "SOURCES;PRODUCT;LIBS" ${ARGN})
  list(TRANSFORM T_PRODUCT PREPEND ${CMAKE_SOURCE_DIR}/)
  add_executable(fuzz_${name} EXCLUDE_FROM_ALL ${name}.c ${T_SOURCES} ${T_PRODUCT})
  target_link_libraries(fuzz_${name} PRIVATE ${T_LIBS})
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  set_target_properties(fuzz_${name} PROPERTIES OUTPUT_NAME ${name} RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/targets)
  add_dependencies(fuzz fuzz_${name})
endfunction()

# no_checksums.c stands in for the product's crc32c.c, so it comes before the libraries.
add_custom_target(fuzz)
oc_add_fuzz_target(authorization PRODUCT rpcd/access/credentials.c rpcd/access/token.c LIBS oc_jwt)
oc_add_fuzz_target(calls LIBS oc_consensus_peers)
oc_add_fuzz_target(child_output PRODUCT supervisor/output/child_line.c supervisor/output/last_lines.c
                                        supervisor/output/node_log.c LIBS oc_shared)
oc_add_fuzz_target(conductor LIBS oc_conductor)
oc_add_fuzz_target(configuration LIBS oc_consensus_peers)
oc_add_fuzz_target(driver SOURCES member.c LIBS oc_consensus_core)
oc_add_fuzz_target(events SOURCES no_checksums.c
                   PRODUCT rpcd/status/event_sentence.c rpcd/status/events_json.c rpcd/status/text_buffer.c
                           rpcd/status_reader/phrase.c
                   LIBS oc_http)
oc_add_fuzz_target(exported_blocks PRODUCT healthd/commands/payloads.c LIBS oc_shared)
oc_add_fuzz_target(frame SOURCES no_checksums.c LIBS oc_consensus_peers)
oc_add_fuzz_target(http LIBS oc_http llhttp)
oc_add_fuzz_target(jsonrpc PRODUCT rpcd/rpc/jsonrpc.c rpcd/rpc/method_table.c LIBS oc_shared)
oc_add_fuzz_target(op_node_answers SOURCES op_node_http.c
                   PRODUCT healthd/checks/health_rules.c healthd/rpc/jsonrpc.c healthd/l1/l1_heads.c healthd/l1/l1_origin_requests.c
                           healthd/checks/forks.c healthd/rpc/rollup_config.c healthd/checks/monitor_round.c healthd/checks/reorg_evidence.c healthd/rpc/node_status.c
                           healthd/l1/l1_errors.c healthd/l1/l1_schedule_and_backoff.c
                   LIBS oc_shared PkgConfig::CJSON)
oc_add_fuzz_target(op_node_commands SOURCES op_node_http.c ../unit/healthd/fake_blocks.c
                   PRODUCT healthd/commands/replay_step.c healthd/commands/engine_api.c healthd/rpc/jsonrpc.c healthd/rpc/node_status.c
                           healthd/commands/op_node_calls.c healthd/commands/op_node_recover_mode.c healthd/commands/op_node_start_stop.c
                           healthd/commands/op_node_commands.c healthd/commands/op_node_post_blocks.c healthd/commands/payloads.c
                   LIBS oc_shared PkgConfig::CJSON PkgConfig::CMOCKA)
oc_add_fuzz_target(forwarded_call PRODUCT rpcd/access/caller.c rpcd/access/forwarded_call.c
                   rpcd/status_reader/member_name.c rpcd/rpc/jsonrpc.c
                                       rpcd/rpc/method_table.c LIBS oc_jwt)
oc_add_fuzz_target(outbound LIBS oc_outbound)
oc_add_fuzz_target(payload LIBS oc_consensus_core)
oc_add_fuzz_target(storage SOURCES member.c no_checksums.c LIBS oc_consensus_core)
oc_add_fuzz_target(websocket LIBS oc_websocket)
oc_add_fuzz_target(window SOURCES no_checksums.c LIBS oc_consensus_core)

set(unit ${CMAKE_SOURCE_DIR}/tests/unit/consensus)
add_executable(fuzz_seeds EXCLUDE_FROM_ALL seeds.c no_checksums.c ${unit}/disk/storage_support.c ${unit}/state/make_record.c
                                           ${unit}/peers/frame_examples.c ${CMAKE_SOURCE_DIR}/tests/l1_attributes.c)
target_link_libraries(fuzz_seeds PRIVATE oc_consensus_peers PkgConfig::CMOCKA)
set_target_properties(fuzz_seeds PROPERTIES OUTPUT_NAME seeds RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/targets)
add_dependencies(fuzz fuzz_seeds)
