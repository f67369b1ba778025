# shellcheck shell=sh
# The lock that keeps two runs apart. It is a file and not a process, so it survives a dropped connection.
#
# The file names the last run that took the lock, and its modification time says when that run was last heard. The name
# stays after the run has ended. Suppose that a laptop sleeps in the middle of a run, and another run comes and goes
# meanwhile. The first run must not continue when it wakes, because its plan is outdated.

LOCK_DIR=/run/op-conductor-deploy-lock
HOLDER=$LOCK_DIR/holder
LOCK_S=120
LOCKED_OUT=73
# A change holds this file until it has finished, even if its run is gone.
CHANGING=/run/op-conductor-deploy.lock

open_holder() { install -d -m 700 $LOCK_DIR && exec 7>> $HOLDER && flock 7; }
is_holder() { [ ! -s $HOLDER ] || [ "$(head -n 1 $HOLDER)" = "$1" ]; } # is_holder RUN
# Prints who holds the lock, or nothing.
print_holder() {
    [ -s $HOLDER ] || return 0
    silent_s=$(($(date +%s) - $(stat -c %Y $HOLDER)))
    silent_s=${silent_s#-} # The clock may have been set back.
    [ "$silent_s" -ge $LOCK_S ] || say "$(tail -n 1 $HOLDER), which was last heard $silent_s s ago"
}
take_lock() { # take_lock RUN DESCRIPTION
    open_holder || return
    holder=$(is_holder "$1" || print_holder)
    if [ -z "$holder" ] && ! flock -n $CHANGING true; then
        holder=$(tail -n 1 $HOLDER)
        holder="${holder:-an earlier run}, whose last change there has not finished yet"
    fi
    [ -z "$holder" ] || { say "$holder"; return $LOCKED_OUT; }
    rm -f $LOCK_DIR/call.*
    printf '%s\n' "$1" "$2" > $HOLDER
}
# After a reboot, this takes the lock again.
renew_lock() { # renew_lock RUN DESCRIPTION
    (
        open_holder || exit
        is_holder "$1" || { tail -n 1 $HOLDER; exit $LOCKED_OUT; }
        printf '%s\n' "$1" "$2" > $HOLDER
    )
}
release_lock() { # release_lock RUN
    open_holder && is_holder "$1" || return 0
    rm -f "$BUNDLE"
    rmdir "$STATE" 2> /dev/null
    touch -d @0 $HOLDER
}
# Runs a function that changes something, if the run still has the lock. deploy repeats a call whose connection has
# failed. If that call had begun, the repetition waits for it and returns its result.
once() { # once RUN DESCRIPTION NUMBER FUNCTION...
    renew_lock "$1" "$2" || return
    result=$LOCK_DIR/call.$1.$3
    shift 3
    exec 8> $CHANGING && flock 8 || return
    if [ ! -e "$result" ]; then
        ("$@") > "$result" 2>&1 < /dev/null 8>&-
        echo $? > "$result.code"
    fi
    cat "$result"
    [ -s "$result.code" ] || { say "this step was killed before it had finished"; return 1; }
    return "$(cat "$result.code")"
}
