# Some scenarios of each file, on the release build that tests/run makes first.
# Their time limits allow for other tests that run at the same time.
function(oc_add_scenarios group)
  add_test(NAME scenarios.${group}
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --bin-dir ${CMAKE_SOURCE_DIR}/build/release/bin ${ARGN})
  set_tests_properties(scenarios.${group} PROPERTIES TIMEOUT 240 COST 60
                       ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
endfunction()

oc_add_scenarios(behind new_leader_10_blocks_behind behind_by_more_than_the_window duplicate_payload_trap
                 only_client_back_30_blocks_behind followers_without_gossip)
oc_add_scenarios(unhealthy two_unhealthy_and_one_healthy leader_unhealthy_but_alone stop_hangs old_leader_does_not_stop)
oc_add_scenarios(unsafe_head same_height_rebuild_after_a_commit_timeout stale_sequencer_leads_again
                 re_election_with_the_sequencer_running refused_blocks_are_dropped)
oc_add_scenarios(l1_reorgs l1_reorg_noticed_by_all l1_reorg_never_noticed_by_the_leader)
oc_add_scenarios(l1_proof reorg_in_follow_mode a_witness_proves_a_reorg deep_reorg_and_a_dead_leader)
oc_add_scenarios(no_proof leader_on_a_minority_fork two_clients_crash_beside_a_harmless_reorg op_node_of_another_chain
                 two_conductors_share_an_op_node)
oc_add_scenarios(kept_blocks all_clients_lose_300_blocks an_emptied_member_gives_old_blocks)
oc_add_scenarios(forming snapshot_before_the_first_block conductor_started_beside_a_live_sequencer
                 conductors_restarted_beside_a_live_sequencer bootstrap_flag_left_on_an_empty_disk
                 joining_with_an_empty_disk)
oc_add_scenarios(self_repair a_list_forms_a_paused_cluster a_member_starts_late every_storage_is_lost_in_turn
                 names_lead_to_old_addresses a_node_outside_says_so)
oc_add_scenarios(standby a_standby_replaces_a_dead_voter a_drained_standby_is_not_promoted
                 an_optional_member_returns_its_vote doctor_names_the_standby)
oc_add_scenarios(useless_leader paused_node_with_the_longest_log stopped_node_with_the_longest_log
                 leader_whose_rpcd_keeps_dying)
oc_add_scenarios(failover_policy one_heavy_block leader_signer_fails pause_then_transfer)
oc_add_scenarios(publishing conductors_of_failed_signers_crash op_nodes_of_failed_signers_restart)
oc_add_scenarios(rounds repaired_voter_after_a_vain_repair slow_successor_after_a_hang
                 leader_loses_its_peers_and_followers_one)
oc_add_scenarios(operating rolling_restart tokens_on_a_running_cluster witness_and_two_sequencers removed_leader_is_added_again
                 not_the_leader_while_shutting_down)
oc_add_scenarios(orders an_ordered_halt_outlasts_everything a_halt_by_pauses_outlasts_everything
                 a_halt_by_pauses_just_after_a_member_has_died a_halt_by_pauses_that_the_next_leader_completes
                 a_sequencer_started_by_hand_in_a_halt a_drained_node_does_not_lead pauses_alone_halt_nothing
                 a_halt_by_pauses_that_the_leader_has_not_seen)
oc_add_scenarios(halts a_halt_is_cancelled_by_an_unpaused_voter_of_three the_only_unpaused_voter_dies_then_a_stop
                 no_conductor_is_active_in_a_halt_ordered bootstrap_does_not_end_a_halt_paused
                 a_resume_that_causes_a_failover_paused persistent_conditions_do_not_flood_the_log)
oc_add_scenarios(elections election_on_slow_disks transfer_on_slow_disks leader_answer_after_a_freeze
                 reset_connections_on_a_long_link)
oc_add_scenarios(lease delayed_replies_do_not_extend_the_lease lease_holds_on_a_long_link)
oc_add_scenarios(slow_and_lossy blocks_keep_up_on_slow_disks leader_loses_large_packets)
oc_add_scenarios(recovery a_replaced_block_is_only_locally_safe discarding_an_unacknowledged_block_is_no_reorg
                 a_new_cluster_takes_its_level_from_the_founders an_upgraded_cluster_waits_for_its_absent_member)
oc_add_scenarios(deep_loss clients_restart_below_the_finalized_block_level_5)
oc_add_scenarios(history history_outlasts_an_adoption_and_a_rewind)
oc_add_scenarios(retention damaged_payloads_are_fetched_again one_sequencer_beside_a_witness)
oc_add_scenarios(lost_file payloads_below_a_lost_file_are_recovered)
# These four write gigabytes, which can delay another cluster's fsync by a whole slot.
set_tests_properties(scenarios.deep_loss scenarios.history scenarios.retention scenarios.lost_file PROPERTIES LABELS quiet)
oc_add_scenarios(incidents elections_state_their_cause stalls_are_recorded_once stalls_outlast_restarts
                 timer_for_a_preferred_leader)
oc_add_scenarios(genesis waiting_for_a_future_genesis_headless waiting_for_a_future_genesis_adopted
                 leadership_moves_before_genesis_headless leadership_moves_before_genesis_adopted)
oc_add_scenarios(tls plain_to_tls wrong_certificates)
oc_add_scenarios(tls_renewal renewal_on_long_links)
oc_add_scenarios(cut_over cut_over_from_the_go_op_conductor)
oc_add_scenarios(shadow a_shadow_leaves_op_node_alone a_shadow_forwards_calls a_shadow_loses_its_storage
                 a_shadow_with_a_witness_and_monitoring)
oc_add_scenarios(switches taking_over_and_handing_back go_restarts_after_a_takeover go_refuses_a_hand_back
                 returning_to_go_after_its_removal a_hand_back_just_after_a_failover)
oc_add_scenarios(interrupted_switches a_switch_is_interrupted_conductor a_switch_is_interrupted_rpcd
                 a_switch_is_interrupted_command)
oc_add_scenarios(switches_and_clients a_switch_is_interrupted_go a_switch_is_interrupted_op_node
                 an_op_node_is_down_in_a_hand_back)
# These check the migration from and to the Go op-conductor, so tests/check runs them with the other compatibility checks.
set_tests_properties(scenarios.cut_over scenarios.shadow scenarios.switches scenarios.interrupted_switches
                     scenarios.switches_and_clients PROPERTIES LABELS "check;live")
oc_add_scenarios(adoption a_trial_without_pauses_beside_go the_files_of_go_are_recognized unpause_keeps_an_ordered_halt
                 a_transfer_does_not_wait_for_the_block the_first_head_is_committed_by_hand
                 a_sequencer_runs_before_its_conductor a_found_sequencer_cannot_commit)
oc_add_scenarios(runbooks majority_lost_for_good)
oc_add_scenarios(two_clusters a_lost_majority_comes_back a_leader_loses_its_storage)
oc_add_scenarios(clients kona_goes_on_after_a_failed_commit_managed base_leads_again_managed
                 large_block_by_the_engine_api_op_node engine_api_mistakes_are_found_at_start)
oc_add_scenarios(base_consensus base_restarts_with_a_slow_reset_outside base_builds_on_a_lost_origin
                 base_dies_in_its_first_reset base_is_wedged_before_its_conductor_starts)
oc_add_scenarios(base_stuck base_retries_an_invalid_block base_is_stopped_before_its_first_status)
# These check compatibility with the other consensus clients.
set_tests_properties(scenarios.clients scenarios.base_consensus scenarios.base_stuck PROPERTIES LABELS "check;live")
oc_add_scenarios(readers readers_of_the_newest_payload largest_reads_without_tokens
                 idle_connections_at_the_descriptor_limit)
# The readers keep a processor busy, which the time budget of tests/run does not allow. No other cluster runs meanwhile.
set_tests_properties(scenarios.readers PROPERTIES LABELS "check;live" RUN_SERIAL TRUE)
oc_add_scenarios(hangs managed_op_nodes_hang_in_turn hung_op_nodes_that_are_spared doctor_names_a_hung_op_node)
oc_add_scenarios(slow_answers slow_op_node_is_not_restarted rpcd_hangs_every_few_seconds)
oc_add_scenarios(supervision unmanaged_op_node_is_reset_for_a_lost_block failed_health_check_is_repeated_soon
                 l1_answers_with_many_small_values admin_socket_is_deleted restart_right_after_a_kill)

# The operator's safeguards, and a sample of the table in degraded/ with every state. The nightly workflow runs the rest.
oc_add_scenarios(deploy_canary deploy_stops_a_wrong_key_at_the_first_host deploy_tests_a_single_changed_host
                 deploy_repairs_a_cluster_that_publishes_nothing)
oc_add_scenarios(deploy_rerun deploy_is_interrupted_while_its_canary_leads)
oc_add_scenarios(rolling_canary a_rolling_restart_needs_gossip an_interrupted_rolling_restart_is_repeated
                 a_broken_signer_is_reported_until_its_repair)
oc_add_scenarios(hand_back a_forced_hand_back_waives_only_the_blocks a_hand_back_waits_for_all_members
                 a_slow_disk_delays_no_hand_back
                 switches_on_a_fast_chain)
oc_add_scenarios(advice an_operators_rewind_is_kept an_operators_rewind_is_taken_back an_expiring_ca_is_named
                 doctor_names_the_storage_after_a_new_genesis)
oc_add_scenarios(safeguards unprintable_names_work_in_commands a_voter_with_a_hung_disk_can_be_removed_witness
                 every_command_has_a_row)
oc_add_scenarios(log_damage noticed_log_damage_prevents_no_start a_new_cluster_is_forced_from_a_damaged_log
                 log_damage_without_a_snapshot_is_refused)
oc_add_scenarios(degraded_switches clients_lack_blocks.hand_back drained.hand_back paused.take_over stopped.hand_back)
oc_add_scenarios(degraded_disk hung_disk.nothing hung_disk.remove_follower hung_disk.drain_and_stop_follower)
oc_add_scenarios(degraded_links moved.nothing unheard.nothing frozen.demote_follower down.deploy)
oc_add_scenarios(degraded_clients followers_lack_blocks.transfer broken_signer.node_restart_leader halted.unpause
                 paused.deploy)
foreach(group deploy_canary rolling_canary hand_back advice safeguards degraded_switches degraded_disk degraded_links
              degraded_clients log_damage deploy_rerun)
  set_tests_properties(scenarios.${group} PROPERTIES LABELS "check;live" TIMEOUT 400 COST 100)
endforeach()

add_test(NAME scenarios.scene COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/scene_test.py ${CMAKE_SOURCE_DIR}/build/release/bin)
set_tests_properties(scenarios.scene PROPERTIES TIMEOUT 120 COST 10 ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
set_tests_properties(scenarios.orders scenarios.genesis scenarios.switches PROPERTIES COST 110)
set_tests_properties(scenarios.behind scenarios.self_repair scenarios.standby scenarios.halts scenarios.shadow
                     scenarios.adoption scenarios.hangs PROPERTIES COST 85)
set_tests_properties(scenarios.cut_over scenarios.tls_renewal PROPERTIES COST 15)
