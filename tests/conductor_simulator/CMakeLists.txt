# Whole conductors. Some objects stand in for the product's (see world.h), so they come before the libraries.
file(GLOB OC_CONDUCTOR_SIM_SOURCES CONFIGURE_DEPENDS *.c ${CMAKE_SOURCE_DIR}/consensus/formation/*.c)
add_executable(conductor_sim ${OC_CONDUCTOR_SIM_SOURCES} ${CMAKE_SOURCE_DIR}/tests/l1_attributes.c
                             ${CMAKE_SOURCE_DIR}/tests/op_node_simulator/quirks.c
                             ${CMAKE_SOURCE_DIR}/tests/unit/consensus/state/make_record.c)
target_link_libraries(conductor_sim PRIVATE oc_consensus_node oc_consensus_peers oc_simulation oc_conductor
                                            oc_healthd oc_shared)
set_target_properties(conductor_sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_dependencies(simulators conductor_sim)
# These tests run a fixed range of seeds. tests/README.md lists the rules that the simulator checks.
add_test(NAME unit.conductor_sim COMMAND $<TARGET_FILE:conductor_sim> --seeds 86 --from 201)
function(oc_conductor_sim_like kind seeds)
  add_test(NAME unit.conductor_sim.${kind} COMMAND $<TARGET_FILE:conductor_sim> --like ${kind} --seeds ${seeds})
endfunction()
oc_conductor_sim_like(follow 4)
oc_conductor_sim_like(elsync 9)
oc_conductor_sim_like(kona 9)
oc_conductor_sim_like(base 10)
# Any change to the product or the simulator changes what a seed does. These scenarios are run by name, so that their
# coverage does not depend on what the seeds above happen to choose.
function(oc_conductor_sim_scenario name scenario seeds)
  add_test(NAME unit.conductor_sim.${name}
           COMMAND $<TARGET_FILE:conductor_sim> --scenario ${scenario} --seeds ${seeds} ${ARGN})
endfunction()
oc_conductor_sim_scenario(ordered_halt "an ordered halt" 8)
oc_conductor_sim_scenario(halt_by_pauses "a halt by pauses" 6)
oc_conductor_sim_scenario(unpaused_voter "an unpaused voter" 12)
oc_conductor_sim_scenario(drain "a drain" 3)
oc_conductor_sim_scenario(orders_among_faults "orders among faults" 6)
oc_conductor_sim_scenario(stuck_endpoints "stuck endpoints" 8)
oc_conductor_sim_scenario(override_during_commit "an override during a commit" 8)
oc_conductor_sim_scenario(lost_builder "a lost builder" 3)
oc_conductor_sim_scenario(deep_loss "a deep loss" 4)
oc_conductor_sim_scenario(heavy_block "a heavy block" 6)
oc_conductor_sim_scenario(shared_slowdown "a shared slowdown" 6)
oc_conductor_sim_scenario(slow_node "a slow node" 6)
oc_conductor_sim_scenario(failed_signer "a failed signer" 4)
oc_conductor_sim_scenario(all_signers_fail "all signers fail" 3)
oc_conductor_sim_scenario(follower_without_gossip "a follower without gossip" 4)
oc_conductor_sim_scenario(clock_jump "a clock jump" 8)
oc_conductor_sim_scenario(partial_partition "a partial partition" 8)
oc_conductor_sim_scenario(overloaded_builders "overloaded builders" 3)
oc_conductor_sim_scenario(dead_voter "a dead voter" 6)
oc_conductor_sim_scenario(interrupted_replacement "an interrupted replacement" 10)
oc_conductor_sim_scenario(slow_clocks "slow clocks" 6)
oc_conductor_sim_scenario(slow_standby "a slow standby" 4)
oc_conductor_sim_scenario(failed_promotion "a failed promotion" 8)
oc_conductor_sim_scenario(replacements_among_faults "replacements among faults" 4)
oc_conductor_sim_scenario(refused_commits "refused commits" 20 --like base)
oc_conductor_sim_scenario(wedged_follower "a wedged follower" 6 --like base)
oc_conductor_sim_scenario(rewind_among_rejected_starts "a rewind among rejected starts" 14 --like kona)
oc_conductor_sim_scenario(return_among_rejected_starts "a return of L1 among rejected starts" 6)

# Like the models, the seeded campaigns explore states in virtual time, so tests/check runs them.
get_directory_property(campaigns TESTS)
set_tests_properties(${campaigns} PROPERTIES LABELS check TIMEOUT 3600)
if(OC_SANITIZE) # tests/run does not need it, and tests/check builds the target `simulators`
  set_target_properties(conductor_sim PROPERTIES EXCLUDE_FROM_ALL TRUE)
endif()
