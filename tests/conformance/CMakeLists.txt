# The outer surface of the Go op-conductor, row by row (cases/*.json), against the release build that tests/check
# makes first.
foreach(group configuration rpc payloads cluster)
  add_test(NAME conformance.${group} COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/run.py
           ${CMAKE_SOURCE_DIR}/build/release/bin ${group})
  set_tests_properties(conformance.${group} PROPERTIES TIMEOUT 180 COST 15 PROCESSORS 2
                       ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
endforeach()
add_test(NAME conformance.acceptance COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/run.py
         ${CMAKE_SOURCE_DIR}/build/release/bin acceptance)
set_tests_properties(conformance.acceptance PROPERTIES TIMEOUT 300 COST 40 PROCESSORS 2
                     ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
# These look at what the processes say of themselves, and wait for it: any build will do, so the one with sanitizers.
foreach(group metrics logs health)
  add_test(NAME conformance.${group} COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/run.py ${CMAKE_BINARY_DIR}/bin ${group})
  set_tests_properties(conformance.${group} PROPERTIES TIMEOUT 300 COST 40 PROCESSORS 2
                       ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
endforeach()
set_tests_properties(conformance.health PROPERTIES COST 100)
set_tests_properties(conformance.payloads PROPERTIES COST 30)
