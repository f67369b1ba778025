"""What `run --like KIND` plays by default, besides the scenarios that name that kind: kills, hangs, transfers and
restarts. Most other scenarios are about the conductors alone, or count on a habit of the default op-node."""

FOR_ALL = """
    followers_without_gossip new_leader_10_blocks_behind client_back_30_blocks_behind only_client_back_30_blocks_behind
    stop_hangs old_leader_does_not_stop execution_client_dies op_node_that_is_not_ours_dies
    single_faults_at_200_ms_blocks stale_sequencer_leads_again re_election_with_the_sequencer_running
    majority_lost_for_a_moment conductors_restarted_beside_a_live_sequencer leader_whose_rpcd_keeps_dying
    rolling_restart transfers_in_a_row witness_and_two_sequencers leader_paused_and_resumed
    reorg_that_touches_no_origin_with_l1 reorg_during_a_transfer_with_l1
""".split()

# The first wants a stop where a restart is right. The second wants a sequencer to outlive refused commits.
NOT_FOR_RUST = ("old_leader_does_not_stop", "conductors_restarted_beside_a_live_sequencer")
# base-consensus needs an operator after an L1 reorg, which base_builds_on_a_lost_origin plays.
LEFT_OUT = {"kona": NOT_FOR_RUST, "base": (*NOT_FOR_RUST, "reorg_during_a_transfer_with_l1")}


def default_names(kind, scenarios):
    own = [name for name, entry in scenarios.items() if entry.options.get("like") == kind]
    return own + [name for name in FOR_ALL if name not in LEFT_OUT.get(kind, ())]
