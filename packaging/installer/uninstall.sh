# shellcheck shell=sh
# Removes the programs. An uninstalled voter still counts towards the size of the quorum, so the cluster must agree.

# with_members STATUS PROGRAM: the program, in awk, has the top-level fields in `own`, the members in `names`, and their
# fields in `of`. conductorctl indents a field by one tab per level.
with_members() {
    printf '%s\n' "$1" | awk -F '\t' '
        NF < 3 { next }
        { depth = NF - 2; key = $(NF - 1); value = $NF; gsub(/[":]/, "", key); gsub(/"|,$/, "", value) }
        depth == 1 && key != "" { section = key; own[key] = value }
        section == "shadow" && depth == 2 && key == "mode" { own["shadow_mode"] = value }
        section == "servers" && depth == 3 && key == "id" { names[name = value] }
        section == "servers" && (depth == 3 || depth == 4) { of[name, key] = value }
        '"$2"
}
# Prints this node's part in the cluster, the number of voters, whether it is drained, and whether Go is in charge.
find_part() {
    with_members "$status" '
        END {
            part = "none"
            for (name in names) {
                if (of[name, "suffrage"] != "0") continue
                voters++
                if (name == own["node"]) part = own["role"] == "leader" ? "leader" : "voter"
            }
            # A removed node may never receive the entry that removes it from its own list.
            if (own["ready_reason"] == "not_a_member" || own["outside_reason"] == "removed") part = "none"
            if (!("servers" in own) || own["role"] == "unknown") part = "unknown"
            print part, voters + 0, of[own["node"], "drained"] == "true", own["shadow_mode"] !~ /^(off)?$/
        }'
}
refuse_uninstall() { die "$1. op-conductor stays installed. To uninstall it anyway, add --force"; }
# The leader refuses to drain a voter that the chain needs. The drain would outlast a new installation, so it is undone.
ask_leader() {
    if [ $dry -eq 1 ]; then say "would refuse unless the leader accepts: conductorctl drain $name"; return; fi
    is_spare=1
    said=$(ctl drain "$name" 2>&1) || is_spare=0
    [ "$is_drained" -eq 1 ] || ctl undrain "$name" > /dev/null 2>&1 || [ $is_spare -eq 0 ] ||
        say "$name stays drained. If you install it again, run: sudo conductorctl undrain $name"
    [ $is_spare -eq 0 ] || return 0
    printf '%s\n' "$said" >&2
    refuse_uninstall "the cluster cannot spare the voter $name, for the reason above"
}
# No voter of so small a cluster is ever spare, but the leader lets operators drain them.
check_size() {
    [ "$voters" -ne 1 ] || refuse_uninstall "$name is the only voter, so THIS CLUSTER WOULD BUILD NO MORE BLOCKS"
    [ "$voters" -eq 2 ] || return 0
    advice="sudo conductorctl remove $name"
    [ "$part" != leader ] || advice="sudo conductorctl transfer && $advice"
    refuse_uninstall "$name is one of two voters, so THE CLUSTER WOULD LOSE ITS QUORUM. First run: $advice"
}
confirm_uninstall() {
    look
    # A removed node keeps its old list of members until they turn it away. A question to the leader waits for that.
    [ $force -eq 1 ] || ctl remove "$(text_of node)" --dry-run < /dev/null > /dev/null 2>&1 || look
    read -r part voters is_drained is_go_in_charge <<EOF
$(find_part)
EOF
    name=$(text_of node)
    name=${name:-$(configured RAFT_SERVER_ID)}
    [ -n "$name" ] || part=none # This node was never set up.
    [ -z "$(configured NODE_COMMAND)" ] || say "uninstalling also stops the managed op-node"
    if [ "$is_go_in_charge" -eq 1 ]; then # The chain does not need our quorum.
        [ $force -eq 1 ] || [ "$(text_of sequencer_active)" != true ] ||
            refuse_uninstall "op-node sequences here, and commits through this conductor. First transfer Go's leadership"
        return
    fi
    [ "$part" != none ] || return 0
    if [ "$part" != unknown ]; then
        [ $force -eq 1 ] || check_size
        say "$name is still a voter, and counts towards the quorum until it is removed: sudo conductorctl remove $name"
    elif [ $force -eq 0 ] && has_systemd && is_active; then # A stopped conductor has no vote to lose.
        refuse_uninstall "the conductor runs, but does not report its members, so the quorum may need $name"
    else
        say "the conductor does not report its members, so $name may still be a voter"
    fi
    if [ $dry -eq 0 ] && may_ask; then
        prompt 'Uninstall anyway? (yes/no)'
        case $value in [yY]|[yY][eE][sS]) ;; *) die "op-conductor stays installed. Nothing was changed" ;; esac
    fi
    [ $force -eq 1 ] || [ "$part" = unknown ] || ask_leader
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
    [ -z "$(configured BATCHER_COMMAND)" ] || say "$env_file still holds op-batcher's variables, such as its key"
    [ -n "$name" ] && [ "$part:$voters" != leader:1 ] || return 0
    say "if another node still lists $name, run there: sudo conductorctl remove $name. If that lacks a quorum, first install op-conductor here again"
}
