# op-node-sim: op-node and execution client in one process, for the devnet and the tests.
set(OC_SIM_CORE blake2b.c block.c chain.c jsonscan.c l1.c store.c ${CMAKE_SOURCE_DIR}/tests/l1_attributes.c)
add_library(oc_sim_core STATIC ${OC_SIM_CORE})
set_source_files_properties(blake2b.c PROPERTIES COMPILE_OPTIONS -O2) # every node hashes every payload
target_link_libraries(oc_sim_core PUBLIC oc_shared)

add_executable(op-node-sim admin.c config.c derivation.c flashblocks.c gossip.c quirks.c head.c journal.c main.c misbehave.c
               rpc.c rpc_el.c rpc_engine.c rpc_l1.c rpc_node.c sequencer.c)
target_link_libraries(op-node-sim PRIVATE oc_sim_core oc_outbound oc_websocket PkgConfig::CJSON PkgConfig::CRYPTO PkgConfig::UV)

oc_add_unit_test(sim_chain SOURCES chain_test.c LIBS oc_sim_core)

if(BUILD_TESTING)
  add_test(NAME sim.journal-check COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/journal_check_test.py)
  add_test(NAME sim.op-node-sim COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sim_test.py $<TARGET_FILE:op-node-sim>)
  add_test(NAME sim.l1 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/l1_test.py $<TARGET_FILE:op-node-sim>)
  set_tests_properties(sim.journal-check PROPERTIES TIMEOUT 180)
  set_tests_properties(sim.op-node-sim sim.l1 PROPERTIES TIMEOUT 300 COST 40 ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
endif()
