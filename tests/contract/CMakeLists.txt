add_test(NAME sim.contract COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --simulator $<TARGET_FILE:op-node-sim>)
set_tests_properties(sim.contract PROPERTIES TIMEOUT 240 COST 15 ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
