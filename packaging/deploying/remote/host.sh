# shellcheck shell=sh
# Changes a host, runs its execution client, and takes a change back.

is_same() { [ "$(sha256sum 2> /dev/null < "$1")" = "$(sha256sum 2> /dev/null < "$2")" ]; }
# stage PATH: writes standard input to PATH.new, with the owner and the mode of PATH.
stage() {
    if [ -e "$1" ]; then cp -p "$1" "$1.new"; else install -m 600 /dev/null "$1.new"; fi && cat > "$1.new" && sync "$1.new"
}
replace() { target=$(readlink -f "$1") && stage "$target" && mv "$target.new" "$target"; }

# ---- the execution client ----
program_of() { sed -n 's/^# Program: //p' "$1"; }
# op-node is restarted too, so that the next sign of health comes from this client and not from its predecessor.
start_execution() { # start_execution UNIT
    say "starting the execution client"
    mkdir -p "$STATE" && program_of "$1" >> "$STARTED" && sync "$STARTED" &&
        replace "$SERVICE" < "$1" && chmod 644 "$SERVICE" && systemctl daemon-reload &&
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
    explain_other_genesis
}
# The last message is op-reth's, and the others are op-node's.
explain_other_genesis() {
    journalctl -q -u op-conductor -u op-execution --since "@$began" -n 2000 -o cat |
        grep -aqE 'expected L2 genesis hash to match|incorrect L2 genesis block hash|genesis hash in the storage does not match' &&
        has_entries "$DATA" || return 0
    say "the data in $DATA has another genesis than the rollup config, and deploy never deletes it. To start afresh:"
    say "  1. Check that genesis.json and rollup.json belong together."
    say "  2. Stop op-execution here, and move that data away."
    say "  3. Run deploy with --force."
}

# ---- a change, and the way back ----
save() {
    rm -rf "$SAVED"
    [ -e "$ENV_FILE" ] || return 0
    mkdir -m 700 "$SAVED" && { cat "$RUNS" > "$SAVED/runs" 2> /dev/null || true; } &&
        cp "$ENV_FILE" "$SAVED/env" && cp "$ENV_FILE" "$SAVED/changed-env" &&
        { [ ! -e "$SERVICE" ] || cp "$SERVICE" "$SAVED/service"; }
}
explain_kept_client() {
    say "the new execution client stays, because it may have migrated its database. To go back to the old one:"
    say "  1. Unless its release notes allow a downgrade, stop op-execution here, and put a snapshot in place of $DATA."
    say "  2. Put the old program back next to cluster.ini. This host has kept it: $(sed -n 's/^ExecStart=\([^ ]*\).*/\1/p' "$SAVED/service")"
    say "  3. Run deploy with --allow-downgrade."
}
undo() { # undo SECONDS
    if [ ! -e "$SAVED/env" ] || ! is_same "$SAVED/changed-env" "$ENV_FILE"; then
        say "it keeps the new settings, because they have been edited since"
        return
    fi
    restored=''
    if ! is_same "$SAVED/env" "$ENV_FILE"; then replace "$ENV_FILE" < "$SAVED/env" && restored='op-node, settings and files' || return; fi
    if [ -e "$SAVED/service" ] && [ "$(program_of "$SAVED/service")" != "$(program_of "$SERVICE")" ]; then
        explain_kept_client
    elif [ -e "$SAVED/service" ] && ! is_same "$SAVED/service" "$SERVICE"; then
        start_execution "$SAVED/service" || return
        restored=${restored:-settings and files}
    fi
    [ ! -e "$SAVED/runs" ] || replace "$RUNS" < "$SAVED/runs"
    rm -rf "$SAVED"
    [ -n "$restored" ] || return 0
    systemctl restart op-conductor || return
    say "it has its old $restored back"
    conductorctl wait-ready --timeout "$1" > /dev/null 2>&1 || say "it is not ready yet: run sudo conductorctl doctor there"
}
# The file `runs` has the earlier runs and this one.
remember_run() { mkdir -p "$STATE" && replace "$RUNS" < runs; }
# A host that did not work before keeps a change that has failed, and the run that brought it is remembered, too.
run_installer() { # run_installer SECONDS FLAG...
    before=$(sha256sum "$ENV_FILE" 2> /dev/null)
    installer --wait "$@"
    code=$?
    [ ! -e "$SAVED" ] || cp "$ENV_FILE" "$SAVED/changed-env"
    if [ $code -eq 0 ] || [ "$before" != "$(sha256sum "$ENV_FILE" 2> /dev/null)" ]; then remember_run; fi
    return $code
}

# deploy calls the next four in the directory that `unpacked` has made.
reload_conductor() { # reload_conductor SECONDS FLAG...
    began=$(($(date +%s) - 60)) # A reload does not restart an op-node that keeps exiting, and its last attempt may be old.
    run_installer "$@" && return
    [ $code -ne 1 ] || show_errors
    return $code
}
change_conductor() { # change_conductor SECONDS FLAG...
    began=$(date +%s)
    save || return
    run_installer "$@" && return
    show_errors
    rm -rf "$SAVED"
    return 1
}
# Starts the execution client from the file `service`. IS_FIRST is "no" if change_conductor has just saved the state.
change_execution() { # change_execution IS_FIRST MAY_UNDO SECONDS FLAG...
    is_first=$1 may_undo=$2
    shift 2
    began=$(date +%s)
    [ "$is_first" = no ] || save || return
    start_execution service && run_installer "$@" && return
    show_errors
    [ "$may_undo" = no ] || undo "$1"
    rm -rf "$SAVED"
    return 1
}
# For a new execution client that the running conductor cannot use. If that client takes over the old one's port, but
# has no miner API there, the conductor passes on an error that ends op-batcher.
change_both() { # change_both MAY_UNDO SECONDS FLAG...
    systemctl stop op-conductor || return
    change_execution yes "$@" && return
    systemctl start op-conductor
    return 1
}
# For a host that has left the cluster. Its conductor has the key in memory, too.
forget_batcher() { # forget_batcher VARIABLE...
    target=$(readlink -f "$ENV_FILE") && stage "$target" < "$ENV_FILE" || return
    for name in BATCHER_COMMAND BATCHER_USER "$@"; do delete_entry "$target.new" "$name" || return; done
    sync "$target.new" && mv "$target.new" "$target" && rm -rf "$SAVED" && settle '' || return
    systemctl try-restart op-conductor 2> /dev/null || true
}
# Deletes the files that nothing names any more, except for the programs that ran before this change.
settle() { # settle PATH...: these are kept in any case, because a later step of this run needs them.
    find "$STORE" -mindepth 3 -type f 2> /dev/null | while read -r file; do
        case " $* " in *" $file "*) continue ;; esac
        ! grep -qsF "$file" "$ENV_FILE" "$SERVICE" || continue
        if [ ! -x "$file" ] || ! grep -qsF "$file" "$SAVED/env" "$SAVED/service"; then rm -f "$file"; fi
    done
    find "$STORE" -mindepth 2 -type d -empty -delete 2> /dev/null
    rm -rf "$SAVED"
}
