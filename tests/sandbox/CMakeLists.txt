# The workers as they are, except that an attacker takes them over half a second after their start (attacks.c).
foreach(worker consensus healthd rpcd relay)
  add_executable(captured-${worker} attacks.c $<TARGET_OBJECTS:op-conductor-${worker}>)
  get_target_property(libraries op-conductor-${worker} LINK_LIBRARIES)
  target_link_libraries(captured-${worker} PRIVATE ${libraries})
  target_link_options(captured-${worker} PRIVATE -Wl,--wrap=worker_handle,--wrap=shared_memory_open)
  set_target_properties(captured-${worker} PROPERTIES OUTPUT_NAME op-conductor-${worker}
                        RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests/captured)
endforeach()

# Each of these makes one system call in the sandbox.
foreach(program set-socket-option set-io-priority)
  string(REPLACE - _ source ${program}.c)
  add_executable(${program} ${source})
  target_link_libraries(${program} PRIVATE oc_sandbox)
  set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
endforeach()
