# Folders as in consensus/; worker/ tests the whole process.
oc_add_unit_test(consensus_configuration SOURCES entries/configuration_test.c LIBS oc_consensus_core PkgConfig::RAFT)
oc_add_unit_test(consensus_entry SOURCES entries/entry_test.c LIBS oc_consensus_core)
oc_add_unit_test(consensus_identity SOURCES entries/identity_test.c LIBS oc_consensus_peers)

include(head/tests.cmake)

foreach(name driver lost_log_end lost_peer turn trust foreign_member vote lease step_down disk_pace)
  oc_add_unit_test(consensus_${name} SOURCES raft/${name}_test.c raft/driver_rig.c LIBS oc_consensus_core)
endforeach()
oc_add_unit_test(consensus_libraft_workarounds SOURCES raft/libraft_workarounds_test.c
                 LIBS oc_consensus_core PkgConfig::RAFT)
oc_add_unit_test(consensus_invariants SOURCES raft/invariants_test.c raft/driver_rig.c
                 LIBS oc_consensus_core PkgConfig::RAFT)
oc_add_unit_test(consensus_snapshot SOURCES raft/snapshot_test.c raft/driver_rig.c disk/storage_support.c
                 LIBS oc_consensus_core)

oc_add_unit_test(consensus_storage SOURCES disk/storage_test.c disk/storage_support.c LIBS oc_consensus_core)
oc_add_unit_test(consensus_batch SOURCES disk/batch_test.c disk/storage_support.c LIBS oc_consensus_core)
oc_add_unit_test(consensus_damage SOURCES disk/damage_test.c disk/storage_support.c LIBS oc_consensus_core)
oc_add_unit_test(consensus_log_tail SOURCES disk/log_end_test.c disk/storage_support.c LIBS oc_consensus_core)
oc_add_unit_test(consensus_power_cut SOURCES disk/power_cut_test.c disk/power_cut.c disk/storage_support.c
                 LIBS oc_consensus_core)
oc_add_unit_test(consensus_retention SOURCES disk/keeper_test.c disk/storage_support.c head/make_record.c
                 LIBS oc_consensus_core)
oc_add_unit_test(consensus_segment_reader SOURCES disk/segment_reader_test.c LIBS oc_consensus_core)

# Some objects stand in for the product's, so they come before the libraries.
oc_add_unit_test(consensus_commit_payload SOURCES requests/commit_payload_test.c LIBS oc_consensus_node head_examples)
oc_add_unit_test(consensus_export SOURCES requests/export_test.c head/make_record.c
                 LIBS oc_consensus_node oc_consensus_peers)
oc_add_unit_test(consensus_kept_blocks SOURCES kept/kept_blocks_test.c head/make_record.c LIBS oc_consensus_node)
oc_add_unit_test(consensus_members_quorum SOURCES requests/members_quorum_test.c LIBS oc_consensus_node oc_consensus_peers)
oc_add_unit_test(consensus_members SOURCES requests/members_test.c LIBS oc_consensus_node oc_consensus_peers)
oc_add_unit_test(consensus_silent_supervisor SOURCES silent_supervisor_test.c LIBS oc_consensus_node oc_consensus_peers)

oc_add_unit_test(consensus_replacement SOURCES formation/replacement_test.c
                 ${CMAKE_SOURCE_DIR}/consensus/formation/replacement.c LIBS oc_consensus_core)
oc_add_unit_test(consensus_formation SOURCES formation/formation_test.c ${CMAKE_SOURCE_DIR}/consensus/formation/founding.c
                 ${CMAKE_SOURCE_DIR}/consensus/formation/repair.c LIBS oc_consensus_core)

oc_add_unit_test(peers_frame SOURCES peers/frame_test.c peers/frame_examples.c LIBS oc_consensus_peers)
set(PEER_RIG peers/peer_rig.c tls/make_certificate.c)
oc_add_unit_test(peers_peers SOURCES peers/peers_test.c ${PEER_RIG} LIBS oc_consensus_peers)
add_test(NAME unit.peers_peers_with_tls COMMAND peers_peers)
set_tests_properties(unit.peers_peers_with_tls PROPERTIES TIMEOUT 120 ENVIRONMENT PEERS_TLS=1)
oc_add_unit_test(peers_kept_frames SOURCES peers/kept_frames_test.c peers/frame_examples.c ${PEER_RIG} LIBS oc_consensus_peers)
oc_add_unit_test(peers_call_frames SOURCES peers/call_frames_test.c peers/frame_examples.c ${PEER_RIG} LIBS oc_consensus_peers)
oc_add_unit_test(consensus_calls SOURCES calls/calls_test.c LIBS oc_consensus_peers)
oc_add_unit_test(peers_tls SOURCES peers/peers_tls_test.c ${PEER_RIG} LIBS oc_consensus_peers)
oc_add_unit_test(tls_names SOURCES tls/names_test.c tls/make_certificate.c LIBS oc_consensus_peers)
oc_add_unit_test(tls_certificates SOURCES tls/certificates_test.c tls/make_certificate.c LIBS oc_consensus_peers)
oc_add_unit_test(peers_strangers SOURCES peers/strangers_test.c peers/caller.c ${PEER_RIG} LIBS oc_consensus_peers)
oc_add_unit_test(peers_prove_address SOURCES peers/prove_address_test.c peers/caller.c ${PEER_RIG} LIBS oc_consensus_peers)
oc_add_unit_test(peers_name_lookup SOURCES peers/name_lookup_test.c LIBS oc_consensus_peers)

set_source_files_properties(worker/cluster.c PROPERTIES COMPILE_DEFINITIONS
                            CONSENSUS_EXECUTABLE="$<TARGET_FILE:op-conductor-consensus>")
foreach(name cluster faults head membership newer_version foreign_cluster kept)
  oc_add_unit_test(worker_${name} SOURCES worker/${name}_test.c worker/three_voters.c worker/cluster.c
                   worker/cluster_block.c ${CMAKE_SOURCE_DIR}/tests/l1_attributes.c LIBS oc_consensus_peers TIMEOUT 300)
  add_dependencies(worker_${name} op-conductor-consensus)
  set_tests_properties(unit.worker_${name} PROPERTIES COST 20)
endforeach()

oc_add_remaining_unit_tests(consensus oc_consensus_node oc_consensus_peers head_examples)
