# Folders as in supervisor/.
oc_add_unit_test(config_options SOURCES config/options_test.c config/options_error_test.c config/l1_endpoint_test.c
                 config/go_flags_test.c config/sync_mode_test.c LIBS oc_supervisor)
target_compile_definitions(config_options PRIVATE JWT_SECRET_FILE="${CMAKE_CURRENT_SOURCE_DIR}/config/jwt.hex")
oc_add_unit_test(config_reload SOURCES config/reload_test.c LIBS oc_conductor)
target_compile_definitions(config_reload PRIVATE JWT_SECRET_FILE="${CMAKE_CURRENT_SOURCE_DIR}/config/jwt.hex")

foreach(name attempt clock_check commit_permit recovery_action deadline decide foreign_blocks holes op_node_owner op_node_position
             progress ranking pause_watch sequencer_states stall tenure)
  oc_add_unit_test(conductor_${name} SOURCES conductor/${name}_test.c LIBS oc_conductor)
endforeach()
add_library(conductor_fake_node STATIC conductor/fake_node.c conductor/fixture.c conductor/three_voters.c)
target_link_libraries(conductor_fake_node PUBLIC oc_conductor PkgConfig::CMOCKA)
foreach(name round client cluster conductor failover replay transfer head lateness orphaned_blocks operator other_cluster
             readiness record_events repair objection unpublished slow_chain links client_claims quorum_log)
  oc_add_unit_test(conductor_${name} SOURCES conductor/${name}_test.c LIBS conductor_fake_node)
endforeach()

foreach(name backoff broker certificate_files child_environment lifecycle spawn)
  oc_add_unit_test(process_${name} SOURCES process/${name}_test.c LIBS oc_supervisor)
endforeach()
foreach(name child_last_lines child_line last_lines node_log standard_output)
  oc_add_unit_test(output_${name} SOURCES output/${name}_test.c LIBS oc_supervisor)
endforeach()
foreach(name admin_socket leader_hook open_port service_manager)
  oc_add_unit_test(supervisor_${name} SOURCES ${name}_test.c LIBS oc_supervisor)
endforeach()

# The whole supervisor with workers that misbehave on request.
add_executable(supervisor_fake_worker fake_worker.c)
target_link_libraries(supervisor_fake_worker PRIVATE oc_shared)
set_target_properties(supervisor_fake_worker PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
oc_add_unit_test(supervisor_process SOURCES process_test.c rig.c LIBS oc_supervisor TIMEOUT 240)
set_property(SOURCE rig.c PROPERTY COMPILE_DEFINITIONS
             FAKE_WORKER="$<TARGET_FILE:supervisor_fake_worker>" SUPERVISOR="$<TARGET_FILE:op-conductor>")
add_dependencies(supervisor_process supervisor_fake_worker op-conductor)
set_tests_properties(unit.supervisor_process PROPERTIES COST 30)

oc_add_remaining_unit_tests(supervisor oc_supervisor conductor_fake_node)
