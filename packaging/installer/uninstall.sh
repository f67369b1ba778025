# shellcheck shell=sh
# Removes the programs. An uninstalled voter still counts towards the size of the quorum, so this warns first.

UNREACHABLE_MS=2000
DISK_HANGS_MS=10000
LOG_LAG_MS=10000

# with_members STATUS PROGRAM: the program, in awk, has the top-level fields in `own`, the members in `names`, and their
# fields in `of`. conductorctl indents a field by one tab per level.
with_members() {
    printf '%s\n' "$1" | awk -F '\t' -v unreachable_ms=$UNREACHABLE_MS -v hangs_ms=$DISK_HANGS_MS -v lag_ms=$LOG_LAG_MS '
        NF < 3 { next }
        { depth = NF - 2; key = $(NF - 1); value = $NF; gsub(/[":]/, "", key); gsub(/"|,$/, "", value) }
        depth == 1 && key != "" { section = key; own[key] = value }
        section == "servers" && depth == 3 && key == "id" { names[name = value] }
        section == "servers" && (depth == 3 || depth == 4) { of[name, key] = value }
        '"$2"
}
# Prints this node's part in the cluster, the number of voters, and how many of the other voters work and are ready.
# It needs only those fields of $status that every release has.
count_voters() {
    with_members "$status" '
        function is_recent(age) { return age ~ /^[0-9]+$/ && age + 0 <= unreachable_ms }
        END {
            part = "none"
            for (name in names) {
                if (of[name, "suffrage"] != "0") continue
                voters++
                if (name == own["node"]) { part = own["role"] == "leader" ? "leader" : "voter"; continue }
                if (!is_recent(of[name, "contact_age_ms"]) || of[name, "connected"] == "false") continue
                if (of[name, "ready_reason"] == "disk_hangs" || of[name, "disk_ms"] + 0 >= hangs_ms) continue
                if (of[name, "log_lag_ms"] + 0 > lag_ms) continue
                working++
                if (!is_recent(of[name, "age_ms"])) continue
                if (of[name, "ready_reason"] == "ready" || of[name, "sequencing"] == "true") ready++
            }
            # A removed node may never receive the entry that removes it from its own list.
            if (own["ready_reason"] == "not_a_member" || own["outside_reason"] == "removed") part = "none"
            if (!("servers" in own) || own["role"] == "unknown") part = "unknown"
            print part, voters + 0, working + 0, ready + 0
        }'
}
warn_of_lost_vote() {
    if [ "$part" = unknown ]; then
        say "warning: the conductor does not report its members, so $name may still be a voter that the quorum needs"
        say "check conductorctl status on another node. If $name leaves for good, first run there: sudo conductorctl remove $name"
        return
    fi
    if [ "$voters" -eq 1 ]; then
        say "warning: $name is the only voter, which cannot be removed. Without it, THIS CLUSTER BUILDS NO MORE BLOCKS"
        return
    fi
    quorum=$((voters / 2 + 1))
    say "warning: $name is still a voter. The quorum stays at $quorum of $voters voters, and $working would be working"
    [ "$working" -ge $quorum ] || say "warning: THE CLUSTER LOSES ITS QUORUM, and can then neither commit a block nor remove a member"
    [ "$ready" -gt 0 ] || say "warning: NO OTHER VOTER IS READY to sequence, so this cluster builds no block until one is"
    advice="run: sudo conductorctl remove $name"
    # The leader rejects a removal that leaves no quorum, and its own removal unless two other voters stay.
    if [ "$working" -le $(((voters - 1) / 2)) ]; then
        advice="repair or remove the voters that do not work (see conductorctl status), and then $advice"
    elif [ "$ready" -eq 0 ]; then
        advice="make another voter ready (see conductorctl doctor), and then $advice"
    elif [ "$part" = leader ] && [ "$voters" -eq 2 ]; then
        advice="run sudo conductorctl transfer, and then $advice"
    fi
    say "if $name leaves for good and the cluster stays, first $advice"
}
confirm_uninstall() {
    look
    read -r part voters working ready <<EOF
$(count_voters)
EOF
    name=$(text_of node)
    name=${name:-$(configured RAFT_SERVER_ID)}
    [ -n "$name" ] || part=none # This node was never set up.
    [ -z "$(configured NODE_COMMAND)" ] || say "uninstalling also stops the managed op-node"
    [ "$part" != none ] || return 0
    warn_of_lost_vote
    # Without a terminal it goes on, because scripts rely on that.
    [ $dry -eq 0 ] && may_ask || return 0
    prompt 'Uninstall anyway? (yes/no)'
    case $value in [yY]|[yY][eE][sS]) ;; *) die "op-conductor stays installed. Nothing was changed" ;; esac
}

remove_own_files() { "$installed_parts/prerm" remove && paths_in '' | remove_files && { ! has_systemd || systemctl daemon-reload; }; }
uninstall() {
    if [ -z "$before" ]; then say "op-conductor is not installed"; return; fi
    confirm_uninstall
    case $owner in
        dpkg) run_quietly apt remove op-conductor ;;
        rpm) run_quietly rpm -e op-conductor ;;
        script) run_quietly remove_own_files ;;
    esac
    [ $dry -eq 0 ] || return 0
    say "op-conductor is removed. Kept: the Raft log in $state_dir, and $etc"
    [ -z "$(configured NODE_COMMAND)" ] || say "$env_file still holds op-node's secrets, such as the sequencer key"
    [ -n "$name" ] && [ "$part:$voters" != leader:1 ] || return 0
    say "if another node still lists $name, run there: sudo conductorctl remove $name. If that lacks a quorum, first install op-conductor here again"
}
