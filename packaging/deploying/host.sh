#!/bin/sh
# What deploy does on a host besides running the installer: it runs the execution client, takes a change back, and
# replaces keys. It needs read_entry of installer/env_file.sh, and must work with every release that deploy can install.

env_file=/etc/op-conductor/op-conductor.env
service=/etc/systemd/system/op-execution.service
store=/opt/op-conductor
# One line for each execution client that has started here, the newest last.
started=/var/lib/op-conductor-deploy/programs
# The state before the last change, until that has proved itself. It has the sequencer key, so it stays off the disk.
saved=/run/op-conductor-deploy

say() { printf '%s\n' "$*" || true; }
is_same() { [ "$(sha256sum 2> /dev/null < "$1")" = "$(sha256sum 2> /dev/null < "$2")" ]; }
# stage PATH: writes standard input to PATH.new, with the owner and the mode of PATH.
stage() {
    if [ -e "$1" ]; then cp -p "$1" "$1.new"; else install -m 600 /dev/null "$1.new"; fi && cat > "$1.new" && sync "$1.new"
}
replace() { target=$(readlink -f "$1") && stage "$target" && mv "$target.new" "$target"; }
lock() {
    command -v flock > /dev/null || return 0
    exec 8> /run/op-conductor-deploy.lock
    flock -n 8 || { say "another deploy is still changing this host: wait until it has finished"; exit 1; }
}

# ---- the execution client ----
program_of() { sed -n 's/^# Program: //p' "$1"; }
# op-node is restarted too, so that the next sign of health comes from this client and not from its predecessor.
start_execution() { # start_execution UNIT
    say "starting the execution client"
    mkdir -p "${started%/*}" && program_of "$1" >> $started && sync $started &&
        replace $service < "$1" && chmod 644 $service && systemctl daemon-reload &&
        systemctl --quiet enable op-execution && systemctl restart op-execution || return
    systemctl try-restart op-conductor 2> /dev/null || true
}
# show_log UNIT TITLE COUNT REGEX: prints the last such lines since the change began.
show_log() {
    lines=$(journalctl -q -u "$1" --since "@$began" -n 2000 -o cat | grep -aE "$4" | grep -v 'interrupt signal' | tail -n "$3" | cut -c -500)
    [ -z "$lines" ] || printf '%s (journalctl -u %s):\n%s\n' "$2" "$1" "$lines" | sed '2,$s/^/    /'
}
show_errors() {
    show_log op-conductor "op-node's last error" 1 '^\[op-node\] .*(lvl=crit|Incorrect Usage)'
    show_log op-execution "the execution client's last errors" 6 '^(Fatal|[Ee]rror|ERROR|CRIT|panic|flag provided)| ERROR |process exited'
}

# ---- a change, and the way back ----
save() {
    rm -rf $saved
    [ -e $env_file ] || return 0
    mkdir -m 700 $saved && cp $env_file $saved/env && { [ ! -e $service ] || cp $service $saved/service; }
}
explain_kept_client() {
    say "the new execution client stays, because it may have migrated its database. To go back to the old one:"
    say "  1. Unless its release notes allow a downgrade, stop op-execution here, and put a snapshot in place of /var/lib/op-execution/data."
    say "  2. Put the old program back next to cluster.ini. This host has kept it: $(sed -n 's/^ExecStart=\([^ ]*\).*/\1/p' $saved/service)"
    say "  3. Run deploy with --allow-downgrade."
}
undo() { # undo SECONDS
    if [ ! -e $saved/env ] || ! is_same $saved/changed-env $env_file; then
        say "it keeps the new settings, because they have been edited since"
        return
    fi
    restored=''
    if ! is_same $saved/env $env_file; then replace $env_file < $saved/env && restored='op-node, settings and files' || return; fi
    if [ -e $saved/service ] && [ "$(program_of $saved/service)" != "$(program_of $service)" ]; then
        explain_kept_client
    elif [ -e $saved/service ] && ! is_same $saved/service $service; then
        start_execution $saved/service || return
        restored=${restored:-settings and files}
    fi
    rm -rf $saved
    [ -n "$restored" ] || return 0
    systemctl restart op-conductor || return
    say "it has its old $restored back"
    /usr/bin/conductorctl wait-ready --timeout "$1" > /dev/null 2>&1 || say "it is not ready yet: run sudo conductorctl doctor there"
}
run_installer() {
    ./install --yes --answers answers --wait "$@"
    code=$?
    [ ! -e $saved ] || cp $env_file $saved/changed-env
    return $code
}
# change WAS_WELL SECONDS FLAGS...: runs the installer, and starts the execution client if there is a file `service`.
change() {
    was_well=$1
    shift
    lock
    began=$(date +%s)
    save || return
    # A new execution client cannot be taken back, so a host that works first proves the rest of the change.
    if [ "$was_well" = yes ] || [ ! -e service ]; then
        run_installer "$@" || { show_errors; rm -rf $saved; return 1; }
        [ -e service ] || return 0
    fi
    start_execution service && run_installer "$@" && return
    show_errors
    [ "$was_well" != yes ] || undo "$1"
    rm -rf $saved
    return 1
}
# Deletes the files that nothing names any more, except for the programs that ran before this change.
settle() {
    lock
    find $store -mindepth 3 -type f 2> /dev/null | while read -r file; do
        ! grep -qsF "$file" $env_file $service || continue
        if [ ! -x "$file" ] || ! grep -qsF "$file" $saved/env $saved/service; then rm -f "$file"; fi
    done
    find $store -mindepth 2 -type d -empty -delete 2> /dev/null
    rm -rf $saved
}

# ---- keys ----
print_key_files() { # print_key_files VARIABLE...
    for name; do
        path=$(read_entry $env_file "$name")
        [ ! -f "$path" ] || say "$name=$(base64 -w 0 < "$path")"
    done
}
# Prints the names of the programs here that were started with a token of the second JWT secret.
find_old_tokens() {
    umask 077 && place=$(mktemp -d /run/op-conductor-deploy.XXXXXX) || return
    grep '[[:alnum:]]' "$(read_entry $env_file RPC_JWT_SECRET)" | sed -n 2p > "$place/secret"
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
        printf '%s' "${entry#*=}" | base64 -d | stage "$(readlink -f "$(read_entry $env_file "${entry%%=*}")")" || return
    done
    for entry; do
        target=$(readlink -f "$(read_entry $env_file "${entry%%=*}")") && mv "$target.new" "$target" || return
    done
    systemctl is-active --quiet op-conductor || return 0
    /usr/bin/conductorctl reload > /dev/null || return
    case $* in *_TLS_*) sleep 2 ;; *) return 0 ;; esac # The workers try certificates only after the reload has returned.
    status=$(/usr/bin/conductorctl status --json) || return
    printf '%s' "$status" | grep -q '"certificates_refused":[[:space:]]*true' || return 0
    journalctl -q -u op-conductor -n 2000 -o cat | grep 'stay in use' | tail -n 1
    return 1
}
put_key_files() { # put_key_files VARIABLE=BASE64...
    lock
    before=$(for entry; do print_key_files "${entry%%=*}"; done)
    swap_key_files "$@" && return
    # shellcheck disable=SC2086 # one word for each file
    swap_key_files $before > /dev/null 2>&1
    say "the conductor has not accepted the new files, and keeps the old ones"
    return 1
}
