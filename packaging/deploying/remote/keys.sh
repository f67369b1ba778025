# shellcheck shell=sh
# Reads and replaces the keys of a running conductor.

print_key_files() { # print_key_files VARIABLE...
    for name; do
        path=$(setting "$name")
        [ ! -f "$path" ] || say "$name=$(base64 -w 0 < "$path")"
    done
}
# Prints the names of the programs here that were started with a token of the second JWT secret.
find_old_tokens() {
    umask 077 && place=$(mktemp -d /run/op-conductor-deploy.XXXXXX) || return
    grep '[[:alnum:]]' "$(setting RPC_JWT_SECRET)" | sed -n 2p > "$place/secret"
    for role in node batcher; do
        OP_CONDUCTOR_RPC_JWT_SECRET=$place/secret /usr/bin/conductorctl token $role 2> /dev/null
    done > "$place/tokens"
    grep -lsFf "$place/tokens" /proc/[0-9]*/cmdline /proc/[0-9]*/environ | while read -r file; do
        say "caller=$(cat "${file%/*}/comm")"
    done
    rm -rf "$place"
}
# A certificate and its key must fit each other, so both are written before either is replaced.
swap_key_files() { # swap_key_files VARIABLE=BASE64...
    for entry; do
        printf '%s' "${entry#*=}" | base64 -d | stage "$(readlink -f "$(setting "${entry%%=*}")")" || return
    done
    for entry; do
        target=$(readlink -f "$(setting "${entry%%=*}")") && mv "$target.new" "$target" || return
    done
    systemctl is-active --quiet op-conductor || return 0
    conductorctl reload > /dev/null || return
    case $* in *_TLS_*) sleep 2 ;; *) return 0 ;; esac # The workers try certificates only after the reload has returned.
    status=$(conductorctl status --json) || return
    printf '%s' "$status" | grep -q '"certificates_refused":[[:space:]]*true' || return 0
    journalctl -q -u op-conductor -n 2000 -o cat | grep 'stay in use' | tail -n 1
    return 1
}
put_key_files() { # put_key_files VARIABLE=BASE64...
    before=$(for entry; do print_key_files "${entry%%=*}"; done)
    swap_key_files "$@" && return
    # shellcheck disable=SC2086 # one word for each file
    swap_key_files $before > /dev/null 2>&1
    say "the conductor has not accepted the new files, and keeps the old ones"
    return 1
}
