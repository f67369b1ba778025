# Short runs on the release build. For longer ones see tests/chaos/run --help.
add_test(NAME chaos.fixed_seed
         COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/run --bin-dir ${CMAKE_SOURCE_DIR}/build/release/bin --seed 1
                 --rounds 1 --quick --slack 10)
add_test(NAME chaos.allocations
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/allocations --bin-dir ${CMAKE_SOURCE_DIR}/build/release/bin --quick)
add_test(NAME chaos.rules COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/rules_test.py)
set_tests_properties(chaos.fixed_seed chaos.allocations chaos.rules PROPERTIES TIMEOUT 600 ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
set_tests_properties(chaos.fixed_seed PROPERTIES COST 350 TIMEOUT 900)
set_tests_properties(chaos.allocations PROPERTIES COST 30)
