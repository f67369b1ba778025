# shellcheck shell=sh
# Retires the units with which a single sequencer ran before deploy came.

drop_in_of() { say "/etc/systemd/system/$(systemctl show -p Id "$1" | cut -d = -f 2-).d/replaced-by-op-conductor.conf"; }
# The units keep running, but cannot start again. A restarted op-node would sequence beside the cluster.
# systemd before 243 ignores ExecCondition.
forbid_starts() { # forbid_starts UNIT...
    for unit; do
        file=$(drop_in_of "$unit") && mkdir -p "${file%/*}" || return
        printf '%s\n' '# deploy wrote this file. This unit must not start while the cluster sequences: that would fork the chain.' \
            '[Service]' 'ExecCondition=/bin/false' 'ExecStartPre=/bin/false' > "$file" && sync "$file" || return
    done
    systemctl daemon-reload
}
allow_starts() { # allow_starts UNIT...
    for unit; do rm -f "$(drop_in_of "$unit")"; done
    systemctl daemon-reload
}
# One call does all of it, so that an interrupted deploy cannot leave the only sequencer unable to restart. The abort
# succeeds only if the old op-node sequences and the cluster has no block.
switch_to_cluster() { # switch_to_cluster UNIT...
    forbid_starts "$@" && conductorctl unpause --all > /dev/null && conductorctl --yes migrate && return
    ! conductorctl --yes migrate --abort > /dev/null 2>&1 || allow_starts "$@"
    return 1
}
mount_of() { stat -c %m "$1"; }
# Data on another disk stays there, because a copy could take hours or fill the disk.
adopt_data() { # adopt_data DIRECTORY
    if has_entries "$DATA"; then
        [ -z "$(print_if_other_data "$1")" ] || { say "both $1 and $DATA have data: move one of them away"; return 1; }
    else
        old=$(readlink -e "$1") || { say "there is no $1"; return 1; }
        mkdir -p "$DATA" || return
        if [ "$(mount_of "$old")" = "$(mount_of "$DATA")" ] && mv -T "$old" "$DATA" 2> /dev/null; then
            say "moved $1 to $DATA"
        else
            mount=$(systemd-escape --path --suffix=mount "$DATA")
            printf '%s\n' '# deploy wrote this file.' '[Unit]' "RequiresMountsFor=$old" \
                '[Mount]' "What=$old" "Where=$DATA" 'Type=none' 'Options=bind' > "/etc/systemd/system/$mount" &&
                systemctl daemon-reload && systemctl start "$mount" || return
            say "mounted $1 at $DATA, because it is on another disk. Never delete it"
        fi
    fi
    chown -R op-execution: "$DATA"
}
retire_units() { # retire_units DIRECTORY UNIT...: DIRECTORY may be empty.
    directory=$1
    shift
    forbid_starts "$@" && systemctl --quiet disable --now "$@" || return
    say "stopped and disabled $*"
    [ -z "$directory" ] || { create_user op-execution && adopt_data "$directory"; }
}
