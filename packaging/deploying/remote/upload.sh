# shellcheck shell=sh
# Stores standard input as a file. The file gets its name only when it is complete, so a call can be repeated.

# The package creates op-conductor's users only later, and then keeps these.
create_user() {
    ! getent passwd "$1" > /dev/null || return 0
    case $1 in
        op-conductor-supervisor|op-conductor-batcher) echo "u $1 - $1 -" ;;
        op-conductor-*|op-execution) echo "u $1 - $1 /var/lib/$1" ;;
    esac | systemd-sysusers - > /dev/null 2>&1
    getent passwd "$1" > /dev/null || { say "there is no user $1"; return 1; }
}
upload() { # upload PATH USER CHECKSUM IS_PROGRAM
    set -e
    create_user "$2"
    umask 022
    mkdir -p "${1%/*}"
    part=$(mktemp "${1%/*}/part.XXXXXX")
    trap 'rm -f "$part"' EXIT
    cat > "$part"
    [ "$(sha256sum < "$part")" = "$3  -" ] || { say "${1##*/} has changed while it was copied"; exit 1; }
    if [ "$4" = yes ]; then
        chmod 755 "$part"
        ! ldd "$part" 2>&1 | grep 'not found' || { say "${1##*/} cannot run here, because it needs these"; exit 1; }
    else
        chown "$2" "$part"
        chmod 400 "$part"
    fi
    sync "$part"
    mv "$part" "$1"
}
