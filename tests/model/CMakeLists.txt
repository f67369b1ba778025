add_test(NAME model.judge COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run)
set_tests_properties(model.judge PROPERTIES TIMEOUT 600 COST 10)
