# Folders as in consensus/; worker/ tests the whole process.
oc_add_unit_test(consensus_configuration SOURCES entries/configuration_test.c LIBS oc_consensus_core PkgConfig::RAFT)
oc_add_unit_test(consensus_entry SOURCES entries/entry_test.c LIBS oc_consensus_core)
oc_add_unit_test(consensus_identity SOURCES entries/identity_test.c LIBS oc_consensus_peers)

add_library(head_examples STATIC state/make_record.c state/make_history.c rules/make_members.c)
target_link_libraries(head_examples PUBLIC oc_consensus_core PkgConfig::CMOCKA)
file(GLOB head_tests CONFIGURE_DEPENDS state/*_test.c rules/*_test.c recovery/*_test.c)
foreach(source ${head_tests})
  string(REGEX REPLACE "^.*/(.*)_test\\.c$" "\\1" name ${source})
  oc_add_unit_test(consensus_${name} SOURCES ${source} LIBS head_examples)
endforeach()
foreach(name fork_search move_head evidence_query)
  oc_add_unit_test(consensus_${name} SOURCES rewind/${name}_test.c rewind/rewind_rig.c LIBS oc_consensus_node head_examples)
endforeach()

foreach(name catch_up driver lost_log_tail lost_peer campaign_delay trust message_check vote lease step_down disk_latency
             replica copied_storage)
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
oc_add_unit_test(consensus_log_tail SOURCES disk/lost_log_tail_test.c disk/storage_support.c LIBS oc_consensus_core)
oc_add_unit_test(consensus_inode_file SOURCES disk/inode_file_test.c disk/storage_support.c LIBS oc_consensus_core)
oc_add_unit_test(consensus_power_cut SOURCES disk/power_cut_test.c disk/power_cut.c disk/storage_support.c
                 LIBS oc_consensus_core)
oc_add_unit_test(consensus_retention SOURCES disk/retention_test.c disk/storage_support.c state/make_record.c
                 LIBS oc_consensus_core)
oc_add_unit_test(consensus_segment_reader SOURCES disk/segment_reader_test.c LIBS oc_consensus_core)
oc_add_unit_test(consensus_copy_storage SOURCES offline/copy_storage_test.c disk/storage_support.c
                 ${CMAKE_SOURCE_DIR}/consensus/offline/copy_storage.c ${CMAKE_SOURCE_DIR}/consensus/offline/offline.c
                 LIBS oc_consensus_core)
target_link_options(consensus_copy_storage PRIVATE LINKER:--wrap=lseek)

# Some objects stand in for the product's, so they come before the libraries.
oc_add_unit_test(consensus_commit_payload SOURCES commit/commit_payload_test.c LIBS oc_consensus_node head_examples)
oc_add_unit_test(consensus_export_payloads SOURCES export/export_payloads_test.c state/make_record.c
                 LIBS oc_consensus_node oc_consensus_peers)
foreach(name retained_payloads fetch_payloads)
  oc_add_unit_test(consensus_${name} SOURCES backfill/${name}_test.c backfill/backfill_rig.c state/make_record.c
                   LIBS oc_consensus_node)
endforeach()
oc_add_unit_test(consensus_node_callbacks SOURCES node_callbacks_test.c disk/storage_support.c
                 LIBS oc_consensus_node oc_consensus_peers head_examples)
oc_add_unit_test(consensus_quorum_check SOURCES membership/quorum_check_test.c LIBS oc_consensus_node oc_consensus_peers)
oc_add_unit_test(consensus_member_changes SOURCES membership/member_changes_test.c LIBS oc_consensus_node oc_consensus_peers)
oc_add_unit_test(consensus_election_preference SOURCES election_preference_test.c LIBS oc_consensus_node oc_consensus_peers)
oc_add_unit_test(consensus_silent_supervisor SOURCES silent_supervisor_test.c LIBS oc_consensus_node oc_consensus_peers)

oc_add_unit_test(consensus_replacement SOURCES formation/replacement_test.c
                 ${CMAKE_SOURCE_DIR}/consensus/formation/voter_replacement.c LIBS oc_consensus_core)
oc_add_unit_test(consensus_formation SOURCES formation/formation_test.c ${CMAKE_SOURCE_DIR}/consensus/formation/auto_bootstrap.c
                 ${CMAKE_SOURCE_DIR}/consensus/formation/repair.c LIBS oc_consensus_core)

oc_add_unit_test(peers_frame SOURCES peers/frame_test.c peers/frame_examples.c LIBS oc_consensus_peers)
set(PEER_RIG peers/peer_rig.c tls/make_certificate.c)
oc_add_unit_test(peers_peers SOURCES peers/peers_test.c ${PEER_RIG} LIBS oc_consensus_peers)
add_test(NAME unit.peers_peers_with_tls COMMAND peers_peers)
set_tests_properties(unit.peers_peers_with_tls PROPERTIES TIMEOUT 180 COST 10 ENVIRONMENT PEERS_TLS=1)
oc_add_unit_test(peers_retained_frames SOURCES peers/retained_frames_test.c peers/frame_examples.c ${PEER_RIG} LIBS oc_consensus_peers)
oc_add_unit_test(peers_call_frames SOURCES peers/call_frames_test.c peers/frame_examples.c ${PEER_RIG} LIBS oc_consensus_peers)
oc_add_unit_test(consensus_calls SOURCES calls/calls_test.c LIBS oc_consensus_peers)
oc_add_unit_test(peers_tls SOURCES peers/peers_tls_test.c ${PEER_RIG} LIBS oc_consensus_peers)
oc_add_unit_test(tls_names SOURCES tls/names_test.c tls/make_certificate.c LIBS oc_consensus_peers)
oc_add_unit_test(tls_certificates SOURCES tls/certificates_test.c tls/make_certificate.c LIBS oc_consensus_peers)
oc_add_unit_test(peers_non_members SOURCES peers/non_members_test.c peers/caller.c ${PEER_RIG} LIBS oc_consensus_peers)
oc_add_unit_test(peers_address_challenge SOURCES peers/address_challenge_test.c peers/caller.c ${PEER_RIG} LIBS oc_consensus_peers)
oc_add_unit_test(peers_name_lookup SOURCES peers/name_lookup_test.c LIBS oc_consensus_peers)

set_source_files_properties(worker/cluster.c PROPERTIES COMPILE_DEFINITIONS
                            CONSENSUS_EXECUTABLE="$<TARGET_FILE:op-conductor-consensus>")
foreach(name cluster faults head membership newer_version foreign_cluster retention)
  oc_add_unit_test(worker_${name} SOURCES worker/${name}_test.c worker/three_voters.c worker/cluster.c
                   worker/cluster_block.c ${CMAKE_SOURCE_DIR}/tests/l1_attributes.c LIBS oc_consensus_peers TIMEOUT 300)
  add_dependencies(worker_${name} op-conductor-consensus)
  set_tests_properties(unit.worker_${name} PROPERTIES LABELS cluster COST 20)
endforeach()
set_tests_properties(unit.worker_faults PROPERTIES COST 40)
set_tests_properties(unit.peers_peers unit.peers_tls PROPERTIES COST 10)

oc_add_remaining_unit_tests(consensus oc_consensus_node oc_consensus_peers head_examples)
