# Simulated disks and networks, for this simulator and the one of whole conductors.
add_library(oc_simulation STATIC dice.c agreement.c sim_disk.c sim_network.c)
target_link_libraries(oc_simulation PUBLIC oc_consensus_core)

# The Raft driver in a simulated cluster: some hundreds of seeds as a test, any number by hand.
add_library(raft_world OBJECT recovery.c check.c faults.c members.c world.c
                              ${CMAKE_SOURCE_DIR}/tests/unit/consensus/state/make_record.c)
target_link_libraries(raft_world PUBLIC oc_simulation)
add_executable(raft_sim main.c)
add_test(NAME unit.raft_sim COMMAND $<TARGET_FILE:raft_sim> --seeds 150 --from 1)

# Logs that lost their ends, in the same simulator.
add_executable(lost_log_tail lost_log_tail.c)
add_test(NAME unit.raft_sim_lost_tail COMMAND $<TARGET_FILE:lost_log_tail> 50)

# Disks that are restored from older copies.
add_executable(copied_storage copied_storage.c)
add_test(NAME unit.raft_sim_copied_storage COMMAND $<TARGET_FILE:copied_storage> 12)

# Faults that last: slow disks, long round trips, and a leader whose entries are lost.
add_executable(lasting_faults lasting_faults.c)
add_test(NAME unit.raft_sim_lasting_faults COMMAND $<TARGET_FILE:lasting_faults> 10)

# Failovers that the old leader does not notice.
add_executable(lease_faults lease_faults.c)
add_test(NAME unit.raft_sim_lease COMMAND $<TARGET_FILE:lease_faults> 10)

foreach(name raft_sim lost_log_tail copied_storage lasting_faults lease_faults)
  target_link_libraries(${name} PRIVATE raft_world)
  add_dependencies(simulators ${name})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
endforeach()

# Like the models, the seeded campaigns explore states in virtual time, so tests/check runs them.
get_directory_property(campaigns TESTS)
set_tests_properties(${campaigns} PROPERTIES LABELS simulators TIMEOUT 3600)
if(OC_SANITIZE) # tests/run does not need them, and tests/check builds the target `simulators`
  set_property(DIRECTORY PROPERTY EXCLUDE_FROM_ALL TRUE)
endif()
