set_property(DIRECTORY PROPERTY LABELS check)
add_test(NAME model.judge COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run)
add_test(NAME model.votes COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/votes --quick)
set_tests_properties(model.judge model.votes PROPERTIES TIMEOUT 3600 COST 10)
