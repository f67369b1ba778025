# What earlier releases stored and offered. `run` is a command of its own, because it builds those releases.
foreach(name stored stored_shadow surface commands)
  add_test(NAME upgrade.${name} COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py ${CMAKE_BINARY_DIR}/bin)
  set_tests_properties(upgrade.${name} PROPERTIES TIMEOUT 300 COST 40 PROCESSORS 2
                       ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
  add_custom_target(upgrade.${name} DEPENDS op-conductor op-conductor-consensus op-conductor-healthd op-conductor-rpcd
                    op-conductor-relay conductorctl op-node-sim) # for tests/mutants
endforeach()
set_tests_properties(upgrade.stored PROPERTIES COST 200 TIMEOUT 600)
# Both use the addresses in the stored logs. Waiting for them inside a test would count against its timeout.
set_tests_properties(upgrade.stored upgrade.stored_shadow PROPERTIES RESOURCE_LOCK stored_ports)
