# shellcheck shell=sh
# Starts the service and waits for it. If it does not come up, goes back to what ran before.

was_active=0 was_well=0

ctl() { OP_CONDUCTOR_RPC_JWT_SECRET=$(configured RPC_JWT_SECRET) CONDUCTORCTL_RPC='' /usr/bin/conductorctl "$@"; }
text_of() { ctl status --json 2> /dev/null | sed -n 's/^[[:space:]]*"'"$1"'":[[:space:]]*"\{0,1\}\([^",]*\).*/\1/p' | head -n 1; }
is_active() { systemctl is-active --quiet op-conductor; }
is_set_aside() { case $(text_of ready_reason) in paused|drained) ;; *) false ;; esac; }
is_well() {
    ctl leader > /dev/null 2>&1 || return
    case $(text_of ready_reason) in ready|witness) ;; paused|drained|held_down) [ "$(text_of healthy)" = true ] ;; *) false ;; esac
}
# The earlier releases do not say theirs. The first shares a cluster with no other, so a node is alone after that step.
level() { if is_first_unit "$unit_file"; then echo 1; else text_of level | grep '[3-9]\|..' || echo 2; fi; }
look_at_service() {
    [ $dry -eq 0 ] && has_systemd && is_active || return 0
    was_active=1 began=$(date +%s) level_before=$(level)
    ! is_well || was_well=1
}
set_deadline() { deadline=$(($(date +%s) + wait_s)); }
time_left() { [ "$(date +%s)" -lt "$deadline" ]; }

show_last_words() {
    log=$(journalctl -q -u op-conductor ${began:+--since "@$began"} -n 200 -o cat)
    words=$(printf '%s\n' "$log" | sed -n '/lvl=error\|lvl=crit\|^op-conductor: /p')
    printf '%s\n' "${words:-$log}" | tail -n 4 >&2 || true
}
restart() { systemctl reset-failed op-conductor 2> /dev/null; systemctl restart op-conductor 2> /dev/null; }
# fail WHY: goes back if something ran before, and ends.
fail() {
    if [ $was_active -eq 0 ] || [ $keep -eq 1 ] || { [ -z "$applied" ] && [ $replaced -eq 0 ]; }; then
        has_systemd || take_draft_back
        die "$1; journalctl -u op-conductor shows more"
    fi
    complain "$1"
    what=settings
    if [ $replaced -eq 1 ] && has_old_programs; then
        what="programs and settings"
        systemctl stop op-conductor || true
        quietly restore_programs || die "could not go back to op-conductor $before: install it again"
    elif [ $replaced -eq 1 ]; then
        complain "rpm cannot go back by itself. If the programs are the cause, give the package of $before with --rpm"
    fi
    take_draft_back
    [ "${2:-}" = untouched ] && is_active || restart || die "the service does not start with the earlier $what either"
    set_deadline
    while [ $was_well -eq 1 ] && ! is_well && time_left; do sleep 0.2; done
    [ $was_well -eq 0 ] || is_well || die "went back to the earlier $what, but $ID is not ready yet: run sudo conductorctl doctor"
    die "went back to the earlier $what, and $ID runs as before. --keep keeps a change in any case; --wait waits longer"
}

# Fails if a change needs more than that, and with an earlier release.
reload_service() {
    if answer=$(ctl call conductor_reload '[]' 2>&1); then
        printf '%s' "$answer" | tr -d ' \t\n' | grep -qF '"needs_restart":[],"notes":[]'
        return
    fi
    # The running conductor has read the files with its own rights, so a start would fail as well.
    case $answer in *'ermission denied'*) fail "the service cannot use the new settings: ${answer#conductorctl: }" untouched ;; esac
    false
}
bring_into_effect() {
    if [ $was_active -eq 0 ]; then restart; return; fi
    if [ $replaced -eq 1 ]; then is_active; return; fi # postinst has restarted it
    [ $changed -eq 1 ] || return 0
    if reload_service; then say "the changed configuration is in effect, without a restart"; return; fi
    say "restarting with the changed configuration (the conductor hands leadership over first)"
    restart
}
start_service() {
    run systemctl --quiet enable op-conductor
    [ $dry -eq 0 ] || return 0
    bring_into_effect || { show_last_words; fail "the service did not start. Its last messages are above"; }
    set_deadline
    until ctl call conductor_active > /dev/null 2>&1; do
        is_active || { show_last_words; fail "the service has ended. Its last messages are above"; }
        time_left || fail "op-conductor did not answer within $wait_s s"
        sleep 0.2
    done
}

# The leader's RPC: the member itself if it leads, else the host that it names, on the same port.
leader_rpc() {
    if [ "$(ctl --rpc "$1" call conductor_leader '[]' 2> /dev/null)" = true ]; then printf '%s' "$1"; return; fi
    address=$(ctl --rpc "$1" leader 2> /dev/null | sed -n 's/^[^ ]* //p')
    [ -n "$address" ] && [ "$address" != - ] || return 1
    url=http://${address%:*}:${1##*:}
    [ "$(ctl --rpc "$url" call conductor_leader '[]' 2> /dev/null)" = true ] && printf '%s' "$url"
}
own_host() { case $CONSENSUS_ADDR in *:*) echo "[$CONSENSUS_ADDR]" ;; *) echo "$CONSENSUS_ADDR" ;; esac; }
join_cluster() {
    shown=$(printf '%s' "$join" | sed 's|//.*@|//|')
    if [ $dry -eq 1 ]; then run conductorctl --rpc "$shown" add-voter "$ID" "$(own_host):$CONSENSUS_PORT"; return; fi
    say "$ID joins the cluster and catches up"
    until leader=$(leader_rpc "$join") && [ -n "$leader" ] &&
        message=$(ctl --rpc "$leader" add-voter "$ID" "$(own_host):$CONSENSUS_PORT" 2>&1); do
        time_left || give_up "$shown: ${message:-no leader was found there. Is this the RPC of a member, is its port open, and does the cluster need an invitation (see --help)?}"
        sleep 0.5
    done
    say "$ID is now a voter; the leader is $(ctl --rpc "$leader" leader 2> /dev/null | sed -n 's/ .*//p')"
}

# Once the cluster is at another level, the old programs cannot follow it.
give_up() {
    is_active || fail "$1"
    if [ $was_well -eq 1 ] && ! is_well && { [ $replaced -eq 0 ] || [ "$(level)" = "$level_before" ]; }; then fail "$1"; fi
    die "$1; for more, run: sudo conductorctl doctor"
}
# A new cluster is paused until an operator resumes it, so there a healthy node is enough.
wait_for_node() {
    if [ $is_new -eq 1 ] && [ -z "$NODE_COMMAND" ] && [ -n "$(configured RPC_JWT_SECRET)" ] && [ "$(configured RAFT_WITNESS)" != true ]; then
        say "$ID runs. op-node takes part when it is started like this (sudo conductorctl token node prints TOKEN):"
        say "    OP_NODE_CONDUCTOR_RPC=http://any:TOKEN@127.0.0.1:$RPC_PORT op-node --sequencer.enabled --sequencer.stopped --rpc.enable-admin --conductor.enabled ..."
    elif [ -n "$(configured RAFT_INITIAL_MEMBERS)" ] && [ $was_well -eq 0 ] && [ "$(text_of paused)" = true ]; then
        for _ in 1 2 3 4 5 6 7 8 9 10; do # by then it has asked the others
            ! ctl leader > /dev/null 2>&1 || break
            sleep 0.2
        done
        outside=$(text_of outside)
        say "$ID runs${outside:+, but is not a member yet: $outside}"
    elif [ "$(ctl call conductor_paused '[]' 2> /dev/null)" = true ] || is_set_aside; then
        until [ "$(text_of healthy)" = true ] && { [ $was_well -eq 0 ] || is_well; }; do
            time_left || { problem="$ID is not healthy after $wait_s s: $(text_of health_text) (an old head is normal on a new chain)"; return; }
            sleep 0.5
        done
        say "$ID runs, and is $(text_of ready_reason). A new cluster starts paused: when all nodes have joined, run here: sudo conductorctl resume"
    elif problem=$(ctl wait-ready --timeout $((deadline > $(date +%s) ? deadline - $(date +%s) + 1 : 1)) 2>&1); then
        problem=''
        say "$ID runs and is ready"
    fi
}
name_next_steps() {
    say "configuration: $env_file   log: journalctl -u op-conductor   status: sudo conductorctl status"
    [ $is_new -eq 1 ] || return 0
    if [ -n "$(configured RAFT_INITIAL_MEMBERS)" ]; then
        [ "$(configured RAFT_START_ACTIVE)" = true ] || [ "$(text_of paused)" != true ] ||
            say "a new cluster starts paused: when all members run, run on one of them: sudo conductorctl resume"
        [ -z "$KEYS" ] || [ ! -e "$KEYS/ca.key" ] || say "keep one copy of $KEYS in a safe place, for new machines. This one no longer needs it"
        return
    fi
    with_package=${deb:+ --deb ${deb##*/}}${rpm:+ --rpm ${rpm##*/}}
    say "on the next machine, which must reach TCP ports $CONSENSUS_PORT and $RPC_PORT here, run:"
    if [ -n "$(configured CONSENSUS_TLS_CA)" ]; then
        first=${shown:-} first=${first#http://} first=${first%:*} first=${first#\[} first=${first%\]} # where the invitation came from
        [ ! -e "$etc/tls/ca.key" ] || first=$CONSENSUS_ADDR
        say "    ssh ${first:-FIRST-NODE} sudo conductorctl invite \$(hostname) | sudo $0 --join -$with_package"
    else
        say "    sudo $0 --join $(own_host):$RPC_PORT$with_package"
    fi
    [ "$mode" != bootstrap ] || [ ! -e "$etc/tls/ca.key" ] ||
        say "keep a copy of $etc/tls/ca.key in a safe place: without it, no node can join later"
    [ -z "$deb" ] || say "    (first copy $0 and $deb there)"
}
finish() {
    problem=''
    wait_for_node
    problem=$(printf '%s' "$problem" | tail -n 1)
    is_active || { show_last_words; fail "the service has ended. Its last messages are above"; }
    if [ -z "$problem" ] || [ $is_new -eq 1 ]; then name_next_steps; fi
    [ -z "$problem" ] || give_up "${problem#conductorctl: }"
}
