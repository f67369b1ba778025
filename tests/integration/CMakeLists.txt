# Real processes on loopback. Most tests use the build with sanitizers. Those that measure time use the release build, which
# tests/run makes first.
function(oc_add_integration_test name file bin_dir)
  add_test(NAME integration.${name} COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/${file}.py ${bin_dir} ${ARGN})
  set_tests_properties(integration.${name} PROPERTIES TIMEOUT 240 COST 20 PROCESSORS 2
                       ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
endfunction()

set(checked ${CMAKE_BINARY_DIR}/bin)
set(release ${CMAKE_SOURCE_DIR}/build/release/bin)
oc_add_integration_test(bad_input bad_input ${checked})
oc_add_integration_test(devnet devnet ${release})
set_tests_properties(integration.devnet PROPERTIES SKIP_RETURN_CODE 77)
oc_add_integration_test(tutorial tutorial ${release})
set_tests_properties(integration.tutorial PROPERTIES LABELS "check;live") # It checks the manual.
oc_add_integration_test(formation formation ${checked})
oc_add_integration_test(events events ${checked})
oc_add_integration_test(watchdog watchdog ${checked})
oc_add_integration_test(ctl ctl ${checked})
# It starts conductorctl with sanitizers a hundred times. It must start first, because later four slots are never free at once.
set_tests_properties(integration.ctl PROPERTIES PROCESSORS 4 COST 999)
oc_add_integration_test(ctl_repair ctl_repair ${checked})
oc_add_integration_test(invitation invitation ${checked})
foreach(name settings_check settings_forms settings_secrets)
  oc_add_integration_test(${name} ${name} ${checked})
  add_custom_target(integration.${name} DEPENDS op-conductor op-conductor-consensus op-conductor-healthd op-conductor-rpcd
                    op-conductor-relay conductorctl) # for tests/mutants
endforeach()
foreach(case op_node_kill node_kill worker_kill transfer all_kill two_kill)
  oc_add_integration_test(${case} faults ${checked} ${case})
endforeach()
foreach(case remove_leader lost_majority)
  oc_add_integration_test(${case} membership ${checked} ${case})
endforeach()
foreach(case future_block kona_is_spared)
  oc_add_integration_test(${case} rejected_commits ${checked} ${case})
endforeach()
foreach(case access_list held_level replay engine_api unreadable scheduled)
  oc_add_integration_test(fork_${case} hard_forks ${checked} ${case})
  add_custom_target(integration.fork_${case} DEPENDS op-conductor op-conductor-consensus op-conductor-healthd
                    op-conductor-rpcd op-conductor-relay conductorctl op-node-sim) # for tests/mutants
endforeach()
foreach(case probes hook hook_after_kill priority)
  oc_add_integration_test(${case} surroundings ${checked} ${case})
endforeach()
file(GLOB operating CONFIGURE_DEPENDS operate_*.py)
foreach(path ${operating})
  get_filename_component(name ${path} NAME_WE)
  oc_add_integration_test(${name} ${name} ${checked})
  add_custom_target(integration.${name} DEPENDS op-conductor op-conductor-consensus op-conductor-healthd op-conductor-rpcd
                    op-conductor-relay conductorctl op-node-sim) # for tests/mutants
endforeach()
# Only the release build has the whole sandbox.
oc_add_integration_test(transports endpoints ${release} transports)
oc_add_integration_test(authorities endpoints ${checked} authorities)
oc_add_integration_test(provider_behind_a_proxy endpoints ${release} provider_behind_a_proxy)
oc_add_integration_test(lost_end lost_end ${checked})
oc_add_integration_test(big_payloads load ${release} big_payloads)
oc_add_integration_test(fast_blocks load ${release} fast_blocks)
set_tests_properties(integration.operate_commands integration.operate_commands_faults integration.operate_rolling
                     integration.lost_end PROPERTIES COST 40)
set_tests_properties(integration.watchdog integration.probes integration.hook integration.future_block
                     integration.kona_is_spared integration.fork_access_list integration.fork_replay
                     integration.fork_scheduled integration.operate_doctor_outside integration.transports
                     integration.authorities integration.provider_behind_a_proxy PROPERTIES COST 8)
# No commit may be late, so no other cluster runs meanwhile.
set_tests_properties(integration.fast_blocks PROPERTIES LABELS quiet RUN_SERIAL TRUE COST 999)
