# Machines that are unlike this one: older kernels, other distributions, other networks, other certificate authorities.
add_executable(older-kernel older_kernel.c)
target_link_libraries(older-kernel PRIVATE PkgConfig::SECCOMP Threads::Threads)
set_target_properties(older-kernel PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

function(oc_add_systems_test name bin_dir)
  add_custom_target(systems.${name} DEPENDS older-kernel op-node-sim conductorctl op-conductor op-conductor-consensus
                    op-conductor-healthd op-conductor-rpcd op-conductor-relay)
  add_test(NAME systems.${name} COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py ${bin_dir} ${ARGN})
  set_tests_properties(systems.${name} PROPERTIES TIMEOUT 180 COST 10 PROCESSORS 2 SKIP_RETURN_CODE 77
                       ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
endfunction()

# With sanitizers, a worker has only half of its sandbox. Instead, use the release build, which tests/run makes first.
set(sandboxed ${CMAKE_BINARY_DIR}/bin)
if(OC_SANITIZE)
  set(sandboxed ${CMAKE_SOURCE_DIR}/build/release/bin)
endif()
oc_add_systems_test(older_kernels ${sandboxed} $<TARGET_FILE:older-kernel>)
oc_add_systems_test(distributions ${sandboxed})
oc_add_systems_test(any_address ${sandboxed} $<TARGET_FILE:older-kernel>)
oc_add_systems_test(issued_certificates ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(systems.issued_certificates PROPERTIES COST 25)
