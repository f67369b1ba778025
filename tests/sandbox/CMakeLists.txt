# The workers as they are, except that an attacker takes them over half a second after their start (attacks.c).
foreach(worker consensus healthd rpcd relay)
  add_executable(captured-${worker} attacks.c $<TARGET_OBJECTS:op-conductor-${worker}>)
  get_target_property(libraries op-conductor-${worker} LINK_LIBRARIES)
  target_link_libraries(captured-${worker} PRIVATE ${libraries})
  target_link_options(captured-${worker} PRIVATE -Wl,--wrap=worker_handle,--wrap=shared_memory_open)
  set_target_properties(captured-${worker} PROPERTIES OUTPUT_NAME op-conductor-${worker}
                        RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests/captured)
endforeach()

if(NOT BUILD_TESTING)
  return()
endif()
# Sanitizers do not work with all limits. Instead, use the release build, which tests/run makes first.
set(build ${CMAKE_BINARY_DIR})
if(OC_SANITIZE)
  set(build ${CMAKE_SOURCE_DIR}/build/release)
endif()
add_custom_target(sandbox.captured_workers DEPENDS op-conductor captured-consensus captured-healthd captured-rpcd captured-relay)
add_test(NAME sandbox.captured_workers
         COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/captured_workers.py ${build})
set_tests_properties(sandbox.captured_workers PROPERTIES TIMEOUT 60 SKIP_RETURN_CODE 77 ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
