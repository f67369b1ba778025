# The installer and deploy, as far as they can be tested without systemd. tests/vm has the rest.
add_executable(print-env-file print_env_file.c)
target_link_libraries(print-env-file PRIVATE oc_shared)
set_target_properties(print-env-file PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

function(oc_add_installer_test name)
  add_test(NAME installer.${name} COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py ${ARGN})
  add_custom_target(installer.${name} DEPENDS print-env-file conductorctl op-conductor op-conductor-consensus
                    op-conductor-healthd op-conductor-rpcd op-conductor-relay) # for tests/mutants
  set_tests_properties(installer.${name} PROPERTIES TIMEOUT 240 COST 5 LABELS no_cluster SKIP_RETURN_CODE 77)
endfunction()
oc_add_installer_test(env_files $<TARGET_FILE:print-env-file>)
# It starts the programs hundreds of times. That is too slow with sanitizers, and for the time budget of tests/run.
if(OC_SANITIZE)
  oc_add_installer_test(settings ${CMAKE_SOURCE_DIR}/build/release/bin)
else()
  oc_add_installer_test(settings ${CMAKE_BINARY_DIR}/bin)
endif()
set_tests_properties(installer.settings PROPERTIES TIMEOUT 900 COST 20 LABELS check)
oc_add_installer_test(deploy_rules)
oc_add_installer_test(typed_files)
oc_add_installer_test(other_distribution)
oc_add_installer_test(resume_advice)
oc_add_installer_test(uninstall)
add_test(NAME installer.pages COMMAND python3 -B ${CMAKE_SOURCE_DIR}/tests/vm/pages.py)
set_tests_properties(installer.pages PROPERTIES TIMEOUT 60 LABELS no_cluster)
add_test(NAME installer.deploy_replacement
         COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/deploy_replacement.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(installer.deploy_replacement PROPERTIES TIMEOUT 180 COST 10)
