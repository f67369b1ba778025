set_property(DIRECTORY PROPERTY LABELS check)
add_test(NAME model.l1_evidence COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run)
add_test(NAME model.votes COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/votes --quick)
set_tests_properties(model.l1_evidence model.votes PROPERTIES TIMEOUT 3600 COST 10)
