# shellcheck shell=sh
# Finds each setting that was not given: in the present configuration, else from the user, else its default.

configured() { read_entry "$env_file" "$1"; }
is_true() { case $1 in 1|[tT]*) ;; *) false ;; esac; }
is_replica() { is_true "$(wanted raft.replica)"; }
becomes_replica() { is_replica && ! is_true "$(configured RAFT_REPLICA)"; }
may_ask() { [ $yes -eq 0 ] && [ -t 0 ]; }
# prompt QUESTION: leaves the answer in $value. A pasted command may go on in the next line.
prompt() {
    printf '%s: ' "$1"
    value=''
    while IFS= read -r line; do
        value=$value$line$NEWLINE
        printf '%s\n' "$line" | grep -q '\\[[:space:]]*$' || break
    done
    [ -n "$value" ] || die "no answer. Nothing was changed"
    value=$(printf '%s' "$value" | tidy)
}
ask() { # ask NAME ENV "question" DEFAULT
    eval "value=\$$1"
    [ -n "$value" ] || value=$(configured "$2")
    if [ -z "$value" ] && may_ask; then prompt "$3${4:+ [$4]}"; fi
    value=${value:-$4}
    [ -n "$value" ] || die "$3: no value; use --$(printf '%s' "$1" | tr 'A-Z_' 'a-z-') (see --help)"
    eval "$1=\$value"
}
first_address() {
    { hostname -I || ip -o address show scope global | awk '{ print $4 }'; } 2> /dev/null | sed -n '1s/[ /].*//p'
}
# The conductor reads this URL by itself. A copy would go stale when op-node gets another one.
node_has_l1() {
    [ -n "$NODE_COMMAND" ] || return 1
    case " $NODE_COMMAND" in
        *[[:space:]]--l1[\ =]*|*[[:space:]]-l1[\ =]*) printf ' %s' "$NODE_COMMAND" | grep -Eq "(^|[[:blank:]])--?l1[ =]+[\"']?(http|ws)s?://" ;;
        *) { configured OP_NODE_L1_ETH_RPC; printf '%s' "$node_variables" | sed -n 's/^OP_NODE_L1_ETH_RPC=//p'; } |
            tail -n 1 | grep -Eq '^(http|ws)s?://' ;;
    esac
}
lacks_l1() { [ -z "$L1_RPC$(configured L1_RPC)" ] && ! is_given l1.rpc && ! node_has_l1; }

ask_identity() {
    if [ -n "$INVITED" ]; then
        known=${ID:-$(configured RAFT_SERVER_ID)}
        [ "${known:-$INVITED}" = "$INVITED" ] ||
            die "the invitation is for $INVITED, but this node is $known: on the first node, run conductorctl invite $known"
        ID=$INVITED
    fi
    ask ID RAFT_SERVER_ID "Name of this node in the cluster" "$(uname -n | cut -d. -f1)"
    storage=$(configured RAFT_STORAGE_DIR)
    storage=${storage:-$state_dir}/$ID
    is_new=1
    [ ! -e "$storage" ] || is_new=0
    if [ -z "$mode" ] && [ $is_new -eq 1 ] && may_ask; then
        prompt 'Any member of the cluster to join, as HOST[:PORT] (leave empty to start a new cluster)'
        join=$value
        if [ -n "$join" ]; then set_mode join; else set_mode bootstrap; fi
    fi
    [ -n "$mode" ] || [ $is_new -eq 0 ] ||
        die "use --members or --bootstrap to start a new cluster, or --join to join one (see --help)"
    [ -n "$mode$(configured RAFT_SERVER_ID)" ] ||
        say "$ID has a Raft log, but no configuration. If its cluster has certificates, give --join FILE, or --members with --keys"
    [ "$mode" != bootstrap ] || [ $is_new -eq 1 ] || [ -n "$(configured RAFT_SERVER_ID)" ] ||
        die "$storage is the storage of a member: use --join with an invitation. If its cluster is gone, delete it first"
}
listed_address() { printf '%s\n' "$1" | tr ', ' '[\n*]' | NAME=$ID awk -F= '$1 == ENVIRON["NAME"] { print $2; exit }'; }
find_own_entry() {
    entry=$(listed_address "$MEMBERS")
    case $entry in
        \[*\]:*) everywhere=:: ;;
        ?*:?*) everywhere=0.0.0.0 ;;
        *) refuse_value "$ID$MEMBERS" "--members has no entry $ID=HOST:PORT for this machine. If it has another name there, give --id" ;;
    esac
    # The listed address may be a translated one, or a name that /etc/hosts maps to loopback.
    CONSENSUS_ADDR=${CONSENSUS_ADDR:-$everywhere} CONSENSUS_PORT=${CONSENSUS_PORT:-${entry##*:}}
}
# systemd takes a trailing comment as part of the value. op-conductor --check reports that, but it does not know op-node's
# key, and the other values would mislead the installer before the check runs.
check_comments() {
    [ -r "$env_file" ] || return 0
    name=$(with_entry "$env_file" '' 'for (key in values)
        if (key ~ /^OP_CONDUCTOR_(RAFT_SERVER_ID|RAFT_STORAGE_DIR|CONSENSUS_ADDR|.*_PORT|.*_COUNT)$|_SEQUENCER_KEY$/ &&
            values[key] ~ /[ \t][#;]/) { print key; exit }')
    [ -z "$name" ] || die "$name in $env_file has a comment, which counts as part of the value: put it on its own line"
}
ask_questions() {
    # A line that is not read would make a member look like a new machine.
    problem=$([ ! -r "$env_file" ] || with_entry "$env_file" '' 'print problem')
    [ -z "$problem" ] || die "$problem. Nothing was changed"
    check_comments
    ask_identity
    if [ "$mode" = members ]; then
        find_own_entry
        check_keys
    fi
    ask CONSENSUS_ADDR CONSENSUS_ADDR "Address at which the other conductors reach this machine" "$(first_address)"
    ask CONSENSUS_PORT CONSENSUS_PORT "Port for connections between conductors" 50050
    ask RPC_PORT RPC_PORT "Port of the conductor's JSON-RPC" 8547
    if [ "$mode" = join ] && [ -z "$INVITED$(wanted rpc.jwt-secret)$(wanted rpc.addr)" ] && may_ask; then
        prompt "Address of the conductor's JSON-RPC. It has no tokens, so whoever reaches it can stop the chain"
        [ -z "$value" ] || add_setting "rpc.addr=$value"
    fi
    [ -n "$NODE_COMMAND" ] || NODE_COMMAND=$(wanted node.command)
    if [ -z "$NODE_COMMAND" ] && [ -z "$(configured NODE_RPC)$NODE_RPC" ] && may_ask; then
        prompt 'Command line of op-node, if op-conductor is to run it (leave empty if it runs on its own)'
        NODE_COMMAND=$value
    fi
    ask NODE_RPC NODE_RPC "op-node's RPC" http://127.0.0.1:9545
    ask EXECUTION_RPC EXECUTION_RPC "The execution client's RPC" http://127.0.0.1:8545
    ask MIN_PEER_COUNT HEALTHCHECK_MIN_PEER_COUNT "Number of peers below which op-node counts as unhealthy" 1
    if lacks_l1 && [ $is_new -eq 1 ] && may_ask; then
        prompt 'HTTP(S) or WebSocket URL of an L1 node, to prove reorgs of L1 (leave empty to do without)'
        L1_RPC=$value
    fi
}

env_name() { printf '%s' "$1" | tr 'a-z.-' 'A-Z__'; }
wanted() { # wanted FLAG: its value after this run
    if is_given "$1"; then printf '%s' "$settings" | sed -n "s/^$1=//p" | tail -n 1; else configured "$(env_name "$1")"; fi
}
check_port() {
    case $2 in *[!0-9]*|''|0*|??????*) refuse_value "$2" "--$1 $2 is not a port (1 to 65535)" ;; esac
    [ "$2" -le 65535 ] || die "--$1 $2 is not a port (1 to 65535)"
}
check_endpoint() {
    case $2 in http://?*|https://?*|ws://?*|wss://?*|[./]*|*.ipc) ;; *) refuse_value "$2" "--$1 is not a URL, nor the path of an IPC socket" ;; esac
}
check_replica() {
    [ "$mode" != bootstrap ] || die "a replica cannot start a cluster: use --join"
    [ -z "$MEMBERS" ] || [ "$MEMBERS" = "$ID=$entry" ] ||
        die "a replica is not an initial member: leave it out of the others' --members, and list only $ID=$entry here"
    becomes_replica && [ $is_new -eq 0 ] || return 0
    look
    case $(find_part) in
        voter*|leader*) die "$ID is a voter, which a replica must not be: first run sudo conductorctl demote $ID" ;;
    esac
}
# op-conductor --check has the last word. These come first, because a checkout takes minutes to build.
check_answers() {
    for name in NODE_RPC EXECUTION_RPC L1_RPC join; do lower_scheme $name; done
    case $ID in *[@/[:space:]]*) refuse_value "$ID" "--id '$ID': a name must not contain '@', '/' or a space" ;; esac
    ! is_replica || check_replica
    case $CONSENSUS_ADDR in */*|*' '*|\[*)
        refuse_value "$CONSENSUS_ADDR" "--consensus-addr $CONSENSUS_ADDR is not a host name or an IP address, without scheme and brackets" ;;
    esac
    check_port consensus-port "$CONSENSUS_PORT"
    check_port rpc-port "$RPC_PORT"
    check_endpoint node-rpc "$NODE_RPC"
    check_endpoint execution-rpc "$EXECUTION_RPC"
    case $L1_RPC in ''|none|http://?*|https://?*|ws://?*|wss://?*) ;; *)
        refuse_value "$L1_RPC" "--l1-rpc is not an HTTP(S) or WebSocket URL, or none" ;;
    esac
    case $MIN_PEER_COUNT in *[!0-9]*) refuse_value "$MIN_PEER_COUNT" "--min-peer-count $MIN_PEER_COUNT is not a number" ;; esac
    case $NODE_COMMAND in
        /home/*|/root/*|/tmp/*) die "--node-command: the service cannot read /home, /root and /tmp; install op-node in /usr/local/bin" ;;
    esac
    if [ -z "$NODE_COMMAND" ] && printf '%s' "$node_variables" | grep -q '=.'; then
        die "op-node's variables need a managed op-node: give --node-command (NODE_COMMAND), or leave them out"
    fi
    case $BATCHER_COMMAND in
        /home/*|/root/*|/tmp/*) die "--batcher-command: the service cannot read /home, /root and /tmp; install op-batcher in /usr/local/bin" ;;
    esac
    if [ -z "$BATCHER_COMMAND$(wanted batcher.command)" ] && printf '%s' "$batcher_variables" | grep -q '=.'; then
        die "op-batcher's variables need a managed op-batcher: give --batcher-command (BATCHER_COMMAND), or leave them out"
    fi
    warn_of_path --join "${join##*@}" # A member does not use the address, so even a wrong one is no error here.
    join=${join%/}
    case $join in
        ''|https://*|http://*:*) ;;
        [!h]*@*/*) die "--join: give a file, HOST, HOST:PORT, or a URL that begins with http" ;;
        [!h]*/*) die "--join $join: there is no such file" ;;
        http://*) join=$join:$RPC_PORT ;;
        *']':*) join=http://$join ;;
        *:*:*) join=${join#\[} join=http://[${join%\]}]:$RPC_PORT ;; # an IPv6 address
        *:*) join=http://$join ;;
        *) join=http://$join:$RPC_PORT ;;
    esac
    for flag in $(printf '%s' "$settings" | cut -d= -f1); do
        is_option "$flag" || die "--set $flag: op-conductor has no option $flag"
    done
}
