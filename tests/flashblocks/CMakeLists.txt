# The flashblocks relay, from outside.
function(oc_add_flashblocks_test name seconds script)
  add_test(NAME flashblocks.${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
  set_tests_properties(flashblocks.${name} PROPERTIES TIMEOUT 300 COST ${seconds} ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
  add_custom_target(flashblocks.${name} DEPENDS op-conductor op-conductor-consensus op-conductor-healthd op-conductor-rpcd
                    op-conductor-relay conductorctl op-node-sim) # for tests/mutants
endfunction()

set(checked ${CMAKE_BINARY_DIR}/bin)
set(release ${CMAKE_SOURCE_DIR}/build/release/bin) # has the whole sandbox, and uses memory as in production
oc_add_flashblocks_test(clients 15 clients.py ${checked} handshakes coming_and_going slow_client)
oc_add_flashblocks_test(limits 10 clients.py ${release} memory too_many ping_flood)
oc_add_flashblocks_test(silence 125 clients.py ${checked} silence)
oc_add_flashblocks_test(source 25 source.py ${checked} messages bad_sources)
oc_add_flashblocks_test(ways_to_source 5 source.py ${release} tls proxy)
oc_add_flashblocks_test(leadership 10 process.py ${checked} override without_consensus without_majority)
oc_add_flashblocks_test(process 20 process.py ${checked} switched_off dies_alone what_operators_see)
oc_add_flashblocks_test(handovers 18 handovers --bin-dir ${release} 5)
oc_add_flashblocks_test(failovers 20 failovers --bin-dir ${checked} --tolerance-ms 200 3)
