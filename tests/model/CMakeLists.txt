add_test(NAME model.judge COMMAND ${in_background} ${CMAKE_CURRENT_SOURCE_DIR}/run)
set_tests_properties(model.judge PROPERTIES TIMEOUT 3600 COST 10)
