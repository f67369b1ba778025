# shellcheck shell=sh
# Takes the answers that are given: flags, a file, an invitation. No message repeats a value that may hold a key.

ID='' CONSENSUS_ADDR='' CONSENSUS_PORT='' RPC_PORT='' NODE_RPC='' EXECUTION_RPC='' NODE_COMMAND='' MIN_PEER_COUNT=''
MEMBERS='' KEYS='' L1_RPC='' NODE_ENV_FILE='' BATCHER_COMMAND='' BATCHER_ENV_FILE='' batcher_variables=''
INVITED='' TLS_CA='' TLS_CERT='' TLS_KEY='' RPC_SECRET='' SHA256='' # from an invitation
mode='' join='' deb='' rpm='' yes=0 force=0 upgrade=0 keep=0 may_restart=1 wait_s=60 plan='' is_brief=0 settings='' node_variables=''
NEWLINE='
'

# Drops what editors, mail and terminals add: a byte order mark, and blanks or CR at the ends of lines. Joins a line that
# ends in a backslash with the next, as a shell does, and leaves an empty line so that the numbers stay.
tidy() {
    LC_ALL=C awk '
        NR == 1 { sub(/^\357\273\277/, "") }
        { sub(/[ \t\r]+$/, "") }
        held == "" { sub(/^[ \t]+/, "") }
        held == "" && /^#/ { print; next }
        match($0, /\\+$/) && RLENGTH % 2 { held = held substr($0, 1, length($0) - 1); gaps = gaps "\n"; next }
        { print held $0 gaps; held = gaps = "" }
        END { if (held != "") print held }'
}
# logical_lines TITLE: like tidy, but for a file, which may have comments. Prints each line after its number. It agrees
# with deploying/syntax.py.
logical_lines() {
    TITLE=$1 LC_ALL=C awk '
        function refuse(why) {
            print "install: error: line " first " of " ENVIRON["TITLE"] " " why | "cat >&2"
            held = ""
            exit 1
        }
        function is_hook(line) { return line ~ /^SET[ \t]*=[ \t]*hook\./ } # A hook is a shell command.
        function is_next_entry(line) {
            if (!is_hook(held) && held !~ /[=\/ "\047](env|sh|bash)[ \t]/) return line ~ /^[A-Z][A-Z0-9_]*[ \t]*=/
            return line ~ /^(SET|ID|KEYS|MEMBERS|JOIN|BOOTSTRAP|(NODE|BATCHER)_(COMMAND|ENV_FILE)|(NODE|EXECUTION|L1)_RPC|RPC_PORT|CONSENSUS_(ADDR|PORT)|MIN_PEER_COUNT)[ \t]*=/
        }
        function strip_comment(line,   i, c, quote, comment) {
            comment = is_hook(line) ? "^[ \t]#" : "^[ \t][#;]"
            for (i = 1; i <= length(line); i++) {
                c = substr(line, i, 1)
                if (substr(line, i, 2) ~ comment) { if (quote == "") return substr(line, 1, i); is_ambiguous = 1 }
                else if (c == "\\" && quote != "\047") i += substr(line, i + 1, 2) !~ comment
                else if (c == quote) { quote = ""; is_ambiguous = 0 }
                else if (quote == "" && c ~ /["\047]/) quote = c
            }
            return line
        }
        function take(line) {
            sub(/^[ \t]+/, "", line)
            is_ambiguous = 0
            line = strip_comment(line)
            sub(/[ \t\r]+$/, "", line)
            held = match(line, /\\+$/) && RLENGTH % 2 ? substr(line, 1, length(line) - 1) : ""
            if (held != "" || line == "") return
            if (is_ambiguous) refuse("has a comment inside an unclosed quote: put the comment on its own line")
            print first, line
        }
        NR == 1 { sub(/^\357\273\277/, "") }
        /\r[^\r]/ { first = NR; refuse("has a carriage return (CR) in mid-line: save the file as UTF-8, with LF or CRLF line ends") }
        /^[ \t]*#/ || (/^[ \t]*;/ && !is_hook(held)) { next }
        held == "" { first = NR }
        held != "" && is_next_entry($0) { refuse("continues into line " NR ": remove the last backslash, or indent that line") }
        { take(held $0) }
        END { take(held) }'
}
# find_mistake VALUE: prints what typing or pasting has probably done to a value, or nothing. op-conductor --check does
# this for the settings (shared/base/typing_mistakes.c), so this serves only the values that never get that far. It
# agrees with deploying/syntax.py.
find_mistake() {
    VALUE=$1 LC_ALL=C awk 'BEGIN {
        v = ENVIRON["VALUE"]
        if (v ~ /[\001-\010\012-\037]|\302\240|\342\200[\200-\217]|\357\273\277/)
            print "has an invisible character, such as a carriage return or a no-break space: type it again"
        else if (v ~ /\342\200[\220-\225\230-\237]/) print "has a typographic quote or dash: replace it with ASCII"
        else if (v ~ /^~/) print "begins with ~, which is not expanded here: write the full path"
        else if (v ~ /\$[A-Za-z_{(]/) print "has a shell variable or command, which is not expanded here: write its value instead"
        else if (v ~ /<[A-Za-z0-9_. -]+>|[{][{]/) print "seems to have a placeholder: replace it with the real value"
        else if (v ~ /^[ \t"\047]|[ \t"\047]$/) print "begins or ends with a quote or whitespace: remove it"
    }'
}
warn_of_path() { # warn_of_path OPTION PATH
    [ -z "$2" ] || [ -e "$2" ] || { cause=$(find_mistake "$2") && [ -z "$cause" ]; } || say "warning: $1 $cause"
}
refuse_value() { # refuse_value VALUE MESSAGE
    cause=$(find_mistake "$1")
    die "$2${cause:+. It $cause}"
}
lower_case() { printf '%s' "$1" | tr '[:upper:]' '[:lower:]'; }
lower_scheme() { # lower_scheme NAME: changes the variable, if it holds a URL
    eval "value=\$$1"
    case ${value%%://*} in "$value"|*[!A-Za-z]*) ;; *) eval "$1=$(lower_case "${value%%://*}")://\${value#*://}" ;; esac
}
# Sets $name and $value. The name is empty unless the line is NAME=VALUE.
split_entry() {
    name='' value=${1#*=}
    case $1 in *=*) name=${1%%=*} ;; esac
    name=${name%"${name##*[![:blank:]]}"} value=${value#"${value%%[![:blank:]]*}"}
    case $value in \"*\"*\"|\'*\'*\') ;; \"*\"|\'*\') value=${value#?} value=${value%?} ;; esac
}
add_variable() { # add_variable NAME VALUE
    case $1=$2 in
        *_NODE_P2P_SEQUENCER_KEY=?*|OP_BATCHER_PRIVATE_KEY=?*)
            printf '%s\n' "$2" | grep -Eqx '(0x)?[0-9a-fA-F]{64}' || refuse_value "$2" "$1 must be 64 hex digits" ;;
    esac
    if is_batcher_variable "$1"; then batcher_variables=$batcher_variables$1=$2$NEWLINE; else node_variables=$node_variables$1=$2$NEWLINE; fi
}
has_public_mode() { case $(stat -Lc %A "$1" 2> /dev/null) in -??????r??) ;; *) false ;; esac; }
# For a secret file that no other program depends on.
tighten() {
    has_public_mode "$1" || return 0
    run chmod o-rwx "$1" 2> /dev/null || die "every user can read the secrets in $1, and its mode cannot be changed: use a private copy"
    [ "$dry" -eq 1 ] || say "every user could read the secrets in $1, so its mode is now $(stat -Lc %a "$1")"
}
# Whether a file has a key, or a URL with a password or an API key. It agrees with deploying/secret_files.py.
has_secrets() {
    [ -f "$1" ] && grep -aqiE '^[^#]*((sequencer[._]key|private[_-]key|mnemonic|priv[._]raw|[._]header|secret[._-]encoded|tls_key|rpc_secret)[ =]+[^ ]|://[^/ ]*:[^/ ]*@|://[^ ]*[/=][[:alnum:]_-]{20})' "$1"
}
read_env_file() { # read_env_file node|batcher FILE EXAMPLE
    if [ ! -r "$2" ] || [ -d "$2" ]; then refuse_value "$2" "--$1-env-file $(shown "$2") cannot be read"; fi
    tighten "$2"
    (umask 077 && logical_lines "--$1-env-file" < "$2" > "$work/variables")
    while read -r number line; do
        split_entry "${line#export[[:blank:]]}"
        "is_$1_variable" "$name" || die "line $number of --$1-env-file is not a variable of op-$1, such as $3=KEY"
        add_variable "$name" "$value"
    done < "$work/variables"
}
add_setting() {
    ! is_node_variable "${1%%=*}" || die "${1%%=*} is not a flag of op-conductor: put it in the file of --node-env-file (NODE_ENV_FILE)"
    ! is_batcher_variable "${1%%=*}" || die "${1%%=*} is not a flag of op-conductor: put it in the file of --batcher-env-file (BATCHER_ENV_FILE)"
    case ${1%%=*} in
        "$1"|''|[!a-z]*|*[!a-z0-9.-]*) refuse_value "${1%%=*}" "write --set as FLAG=VALUE, for example --set metrics.enabled=true" ;;
    esac
    setting=$1
    case $setting in *"$NEWLINE"*) setting=$(printf '%s\n' "$setting" | tidy) ;; esac
    case $setting in *"$NEWLINE"*) die "--set ${1%%=*}: end each line of the value but the last with a backslash" ;; esac
    settings=$settings$setting$NEWLINE
}
is_given() { case $NEWLINE$settings in *"$NEWLINE$1="*) ;; *) false ;; esac; }
set_mode() {
    [ -z "$mode" ] || [ "$mode" = "$1" ] || die "--$mode and --$1 cannot be combined"
    mode=$1
}
read_answers() {
    (umask 077 && logical_lines 'the answers' > "$work/answers")
    while read -r number line; do
        split_entry "$line"
        if is_client_variable "$name"; then add_variable "$name" "$value"; continue; fi
        case $name in
            BOOTSTRAP) case $(lower_case "$value") in
                true) set_mode bootstrap ;;
                false) ;;
                *) refuse_value "$value" "the answer BOOTSTRAP=$value must be true or false" ;;
            esac ;;
            JOIN) set_mode join; join=$value ;;
            SET) add_setting "$value" ;;
            INVITED|TLS_CA|TLS_CERT|TLS_KEY|RPC_SECRET|SHA256|MEMBERS|KEYS|ID|CONSENSUS_ADDR|CONSENSUS_PORT|RPC_PORT|NODE_RPC|EXECUTION_RPC|NODE_COMMAND|NODE_ENV_FILE|BATCHER_COMMAND|BATCHER_ENV_FILE|L1_RPC|MIN_PEER_COUNT)
                # A flag on the command line wins, wherever it stands.
                eval "[ -n \"\$$name\" ] || $name=\$value" ;;
            export\ *) die "line $number of the answers begins with \"export\": remove this word" ;;
            ''|*[!A-Z_]*) refuse_value "$name" \
                "line $number of the answers is not NAME=VALUE in UTF-8 with an upper-case NAME, or the line before it lacks a backslash" ;;
            *) die "unknown name '$name' in line $number of the answers (see --help)" ;;
        esac
    done < "$work/answers"
}
read_invitation() {
    join='' invitation=$(tidy)
    # Whoever wrote it must not choose op-node's command here.
    ! printf '%s\n' "$invitation" | grep -qv '^\(#.*\|\|\(INVITED\|JOIN\|TLS_[A-Z]*\|RPC_SECRET\|SHA256\)=.*\)$' ||
        die "this is no invitation: conductorctl invite prints no such lines"
    read_answers <<END
$invitation
END
    # All other lines, as conductorctl invite prints them.
    sum=$(printf 'INVITED=%s\nJOIN=%s\nTLS_CA=%s\n%sTLS_CERT=%s\nTLS_KEY=%s\n' "$INVITED" "$join" "$TLS_CA" \
        "${RPC_SECRET:+RPC_SECRET=$RPC_SECRET$NEWLINE}" "$TLS_CERT" "$TLS_KEY" | sha256sum)
    [ "${sum%% *}" = "$SHA256" ] ||
        die "this invitation is damaged or not complete. On the first node, sudo conductorctl invite NAME prints one"
}

need() { case ${2---} in --*) die "$1 needs a value (see --help)" ;; esac; }
# Only warns, because scripts written for 0.6.0 may pass both.
agree() { # agree OPTION VALUE FLAG
    [ -z "$2" ] || ! is_given "$3" || [ "$(wanted "$3")" = "$2" ] ||
        say "warning: --$1 contradicts --set $3, which takes precedence: remove one of them"
}
check_options_agree() {
    agree id "$ID" raft.server.id
    agree consensus-addr "$CONSENSUS_ADDR" consensus.addr
    agree consensus-port "$CONSENSUS_PORT" consensus.port
    agree rpc-port "$RPC_PORT" rpc.port
    agree node-rpc "$NODE_RPC" node.rpc
    agree execution-rpc "$EXECUTION_RPC" execution.rpc
    agree node-command "$NODE_COMMAND" node.command
    agree batcher-command "$BATCHER_COMMAND" batcher.command
    agree l1-rpc "$L1_RPC" l1.rpc
    agree min-peer-count "$MIN_PEER_COUNT" healthcheck.min-peer-count
    [ $force -eq 0 ] || [ "$mode" = uninstall ] || die "--force needs --uninstall"
    [ $may_restart -eq 1 ] || [ "$upgrade$deb$rpm" = 0 ] || die "--no-restart cannot be combined with --upgrade, --deb or --rpm"
}
read_arguments() {
    answers=''
    while [ $# -gt 0 ]; do
        case $1 in
            --bootstrap) set_mode bootstrap ;;
            --join) need "$@"; set_mode join; join=$2; shift ;;
            --members) need "$@"; MEMBERS=$2; shift ;;
            --keys) need "$@"; KEYS=$2; shift ;;
            --uninstall) set_mode uninstall ;;
            --id) need "$@"; ID=$2; shift ;;
            --consensus-addr) need "$@"; CONSENSUS_ADDR=$2; shift ;;
            --consensus-port) need "$@"; CONSENSUS_PORT=$2; shift ;;
            --rpc-port) need "$@"; RPC_PORT=$2; shift ;;
            --node-rpc) need "$@"; NODE_RPC=$2; shift ;;
            --execution-rpc) need "$@"; EXECUTION_RPC=$2; shift ;;
            --node-command) need "$@"; NODE_COMMAND=$(printf '%s\n' "$2" | tidy); shift ;;
            --node-env-file) need "$@"; NODE_ENV_FILE=$2; shift ;;
            --batcher-command) need "$@"; BATCHER_COMMAND=$(printf '%s\n' "$2" | tidy); shift ;;
            --batcher-env-file) need "$@"; BATCHER_ENV_FILE=$2; shift ;;
            --l1-rpc) need "$@"; L1_RPC=$2; shift ;;
            --min-peer-count) need "$@"; MIN_PEER_COUNT=$2; shift ;;
            --set) need "$@"; add_setting "$2"; shift ;;
            --answers) need "$@"; answers=$2; shift ;;
            --deb) need "$@"; deb=$2; shift ;;
            --rpm) need "$@"; rpm=$2; shift ;;
            --upgrade) upgrade=1 ;;
            --wait) need "$@"; wait_s=$2; shift ;;
            --keep) keep=1 ;;
            --no-restart) may_restart=0 ;;
            --dry-run) ;; # known already
            --plan) need "$@"; plan=$2; shift ;;
            --brief) is_brief=1 ;;
            --yes) yes=1 ;;
            --force) force=1 ;;
            -*=*) die "unknown option '${1%%=*}=...'. A value follows its option after a space (see --help)" ;;
            -*) die "unknown option '${1%%[[:space:]]*}' (see --help)" ;;
            *) refuse_value "$1" "a word belongs to no option. Put a value that has spaces into quotes (see --help)" ;;
        esac
        shift
    done
    check_options_agree
    case "$NODE_COMMAND $settings" in *-p2p.sequencer.key[\ =]*|*-p2p.priv.raw[\ =]*)
        die "every user can read a key on this command line, and sudo logs it. Replace that key, and put it in the file of --node-env-file, in a line like OP_NODE_P2P_SEQUENCER_KEY=KEY" ;;
    esac
    case "$BATCHER_COMMAND $settings" in *-private-key[\ =]*|*-mnemonic[\ =]*)
        die "every user can read a key on this command line, and sudo logs it. Replace that key, and put it in the file of --batcher-env-file, in a line like OP_BATCHER_PRIVATE_KEY=KEY" ;;
    esac
    if [ -n "$answers" ]; then
        if [ ! -r "$answers" ] || [ -d "$answers" ]; then refuse_value "$answers" "--answers $answers cannot be read"; fi
        ! has_secrets "$answers" || tighten "$answers"
        read_answers < "$answers"
    fi
    [ -z "$NODE_ENV_FILE" ] || read_env_file node "$NODE_ENV_FILE" OP_NODE_P2P_SEQUENCER_KEY
    [ -z "$BATCHER_ENV_FILE" ] || read_env_file batcher "$BATCHER_ENV_FILE" OP_BATCHER_PRIVATE_KEY
    [ -z "$MEMBERS" ] || set_mode members
    [ -z "$KEYS" ] || [ -n "$MEMBERS" ] || die "--keys needs --members"
    warn_of_path --keys "$KEYS" # A missing directory is created, with new keys.
    if [ "$join" = - ]; then
        read_invitation
        # What is left to ask, the terminal answers.
        if (: < /dev/tty) 2> /dev/null; then exec < /dev/tty; fi
    elif [ -f "$join" ]; then
        tighten "$join"
        read_invitation < "$join"
    fi
    case $wait_s in ''|0?*|*[!0-9]*) die "--wait $wait_s is not a number of seconds" ;; esac
    if [ -n "$plan" ]; then
        [ $dry -eq 1 ] || die "--plan needs --dry-run"
        (: > "$plan") 2> /dev/null || die "--plan $plan cannot be written"
    fi
    [ -z "$deb" ] || [ -z "$rpm" ] || die "--deb and --rpm cannot be combined"
    [ -z "$deb" ] || [ -r "$deb" ] || refuse_value "$deb" "--deb $deb cannot be read"
    [ -z "$rpm" ] || [ -r "$rpm" ] || refuse_value "$rpm" "--rpm $rpm cannot be read"
}
