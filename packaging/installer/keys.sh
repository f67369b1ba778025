# shellcheck shell=sh
# Drafts this node's certificate and the RPC's secret.

SUPERVISOR=op-conductor-supervisor
new_keys=$work/new-keys

check_keys() {
    [ -n "$KEYS$(configured RAFT_SERVER_ID)" ] || is_given consensus.tls.ca ||
        die "--members needs --keys DIR, or --set consensus.tls.ca= for a cluster without TLS and tokens"
    [ -n "$KEYS" ] || return 0
    ! is_given consensus.tls.ca || [ -n "$(wanted consensus.tls.ca)" ] || is_given consensus.tls.cert ||
        die "--keys enables mTLS, but --set consensus.tls.ca= disables it: remove one of them"
    if [ ! -e "$KEYS" ]; then
        # A member needs none of it, and new keys would lock it out.
        [ $is_new -eq 1 ] && [ -z "$(configured CONSENSUS_TLS_CA)" ] && return
        [ -n "$(configured CONSENSUS_TLS_CA)" ] || die "--keys $KEYS does not exist, and new keys would lock this member out: leave --keys out"
        say "--keys $KEYS does not exist: this node keeps its keys"
        KEYS=''
        return
    fi
    for file in ca.crt jwt.hex; do [ -r "$KEYS/$file" ] || die "--keys $KEYS has no $file: copy it from the machine that made the keys"; done
    for file in "$KEYS"/*.key "$KEYS"/*.hex; do tighten "$file"; done
    has_own_certificate || [ -r "$KEYS/ca.key" ] ||
        die "--keys $KEYS has neither $ID.crt with $ID.key, nor ca.key. Where ca.key is, run: conductorctl pki issue $ID DIR"
}
has_own_certificate() { [ -r "$KEYS/$ID.crt" ] && [ -r "$KEYS/$ID.key" ]; }

# A dry run of a checkout that was never built has no programs, and checks nothing.
pki() { # pki init DIR, or pki issue NAME DIR
    if [ -n "$tools" ]; then quietly "$tools/conductorctl" pki "$@"; return; fi
    [ $dry -eq 1 ] || die "no conductorctl runs here to make the keys: install the package first, then run op-conductor-install"
    if [ "$1" = init ]; then mkdir -p "$2" && touch "$2/ca.crt" "$2/ca.key"; else touch "$3/$2.crt" "$3/$2.key"; fi
}
new_secret() { od -An -v -tx1 -N32 /dev/urandom | tr -d ' \n' && echo; }
is_same_secret() { [ "$(tr -d '\357\273\277[:space:]' < "$1")" = "$(tr -d '\357\273\277[:space:]' < "$2")" ]; }
use_certificate() { # use_certificate DIR
    for file in "$ID.crt" "$ID.key" ca.crt; do draft_file "tls/$file" "$1/$file"; done
    set_option CONSENSUS_TLS_CA "$etc/tls/ca.crt"
    set_option CONSENSUS_TLS_CERT "$etc/tls/$ID.crt"
    set_option CONSENSUS_TLS_KEY "$etc/tls/$ID.key"
}
issue_certificate() { # issue_certificate DIR, which has the CA
    mkdir "$work/issued"
    cp "$1/ca.crt" "$1/ca.key" "$work/issued"
    pki issue "$ID" "$work/issued"
    use_certificate "$work/issued"
}
use_secret() {
    draft_file jwt.hex "$1"
    end_last_line "$draft/jwt.hex"
    set_option RPC_JWT_SECRET "$etc/jwt.hex"
}

accept_invitation() {
    mkdir "$work/invited"
    printf '%s' "$TLS_CA" | base64 -d > "$work/invited/ca.crt"
    printf '%s' "$TLS_KEY" | base64 -d > "$work/invited/$ID.key"
    printf '%s' "$TLS_CERT" | base64 -d > "$work/invited/$ID.crt"
    use_certificate "$work/invited"
    # Whoever renews a certificate may have no tokens.
    if [ -z "$RPC_SECRET" ] || { [ $is_new -eq 0 ] && [ -z "$(configured RPC_JWT_SECRET)" ]; }; then return; fi
    printf '%s' "$RPC_SECRET" | base64 -d > "$work/invited/jwt.hex"
    use_secret "$work/invited/jwt.hex"
}
make_certificate() {
    if [ -r "$etc/tls/ca.key" ]; then issue_certificate "$etc/tls"; return; fi
    [ $dry -eq 1 ] || [ ! -e "$etc/tls/ca.crt" ] || die "$etc/tls has a CA without its key: use an invitation, or delete that directory"
    pki init "$work/ca"
    issue_certificate "$work/ca"
    draft_file tls/ca.key "$work/ca/ca.key"
}
make_secret() {
    if [ -s "$etc/jwt.hex" ]; then set_option RPC_JWT_SECRET "$etc/jwt.hex"; return; fi
    new_secret > "$work/jwt.hex"
    use_secret "$work/jwt.hex"
}
# The directory is from the cluster's first day, and the cluster may have rotated its secret or its CA since. So a node
# keeps its own, unless it was given the keys of another cluster and never had a block.
take_keys() {
    keys=$KEYS
    if [ ! -e "$KEYS" ]; then
        keys=$new_keys
        pki init "$keys"
        (umask 077 && new_secret > "$keys/jwt.hex")
    fi
    own_ca=$(configured CONSENSUS_TLS_CA) own_secret=$(configured RPC_JWT_SECRET)
    if [ -r "$own_ca" ] && ! is_same_file "$keys/ca.crt" "$own_ca"; then
        if [ -e "$storage.joined" ]; then
            say "this member keeps its keys, which are not those of $KEYS. To replace them, delete $own_ca${own_secret:+ and $own_secret} first"
            return
        fi
        own_secret=''
    fi
    if has_own_certificate; then use_certificate "$keys"; else issue_certificate "$keys"; fi
    if [ ! -r "$own_secret" ]; then
        use_secret "$keys/jwt.hex"
    elif ! is_same_secret "$keys/jwt.hex" "$own_secret"; then
        say "this node keeps its secret, which is not that of $KEYS. For new machines, copy $own_secret to $KEYS/jwt.hex"
    fi
}
draft_keys() {
    [ -z "$KEYS" ] || take_keys
    [ -z "$INVITED" ] || accept_invitation
    # A node that runs already keeps what it has, until it is told to change over to TLS.
    if [ "$mode" = bootstrap ] && [ $is_new -eq 1 ]; then
        is_given consensus.tls.ca || make_certificate
        is_given rpc.jwt-secret || make_secret
    elif is_given consensus.tls.allow-plain && [ -z "$INVITED$KEYS$(configured CONSENSUS_TLS_CA)" ]; then
        case $(wanted consensus.tls.allow-plain) in 1|[tT]*) is_given consensus.tls.ca || make_certificate ;; esac
    fi
}
save_new_keys() {
    [ -d "$new_keys" ] || return 0
    cp -Rp "$new_keys" "$KEYS"
    chown -R "${SUDO_UID:-0}" "$KEYS"
    say "made NEW keys in $KEYS. Each other machine needs ca.crt, jwt.hex and its own certificate (/usr/share/doc/op-conductor/install.md)"
}

# ---- who may read them ----
KEY_FLAGS='consensus.tls.ca consensus.tls.cert consensus.tls.key rpc.tls.cert rpc.tls.key rpc.jwt-secret'
given_key_files() { for flag in $KEY_FLAGS; do if is_given "$flag"; then wanted "$flag"; fi; done; }
check_key_places() {
    for flag in $KEY_FLAGS; do
        is_given "$flag" || continue
        case $(wanted "$flag") in
            /home/*|/root/*|/tmp/*) die "--set $flag: the service cannot read /home, /root and /tmp; put the file in $etc/tls" ;;
            [!/]*) die "--set $flag: give the whole path of a file" ;;
        esac
    done
}
is_public() {
    has_public_mode "$1" && folder=$(readlink -f "$1") || return
    while folder=${folder%/*} && [ -n "$folder" ]; do
        case $(stat -c %A "$folder") in *[xt]) ;; *) return 1 ;; esac
    done
}
list_secret_files() {
    for name in RPC_JWT_SECRET ENGINE_JWT_SECRET CONSENSUS_TLS_KEY RPC_TLS_KEY; do read_entry "$draft_env" $name; done
    read_entry "$draft_env" OP_BATCHER_SIGNER_TLS_KEY
    read_entry "$draft_env" BATCHER_COMMAND | grep -oE -- "-signer\.tls\.key[= ]+[\"']?/[^ \"']+" | sed 's|^[^/]*||'
    [ -n "$(read_entry "$draft_env" NODE_COMMAND)" ] || return 0
    for name in L2_ENGINE_AUTH P2P_PRIV_PATH SIGNER_TLS_KEY; do read_entry "$draft_env" OP_NODE_$name; done
    read_entry "$draft_env" NODE_COMMAND |
        grep -oE -- "-(l2\.jwt-secret|p2p\.priv\.path|p2p\.sequencer\.key\.path|signer\.tls\.key)[= ]+[\"']?/[^ \"']+" | sed 's|^[^/]*||'
}
# Another program, such as the execution client, may depend on the mode of these files, so the operator must change it.
# own_keys tightens the installer's own files.
check_secret_files() {
    list_secret_files > "$work/secret-files"
    while read -r file; do
        case $file in "$etc/jwt.hex"|"$etc/tls/$ID.key"|[!/]*|'') continue ;; esac
        ! is_public "$file" ||
            die "every user can read the secret in $file. Give the programs that need it access as its owner or group, and run: chmod o-rwx $file. Nothing was changed"
    done < "$work/secret-files"
}
can_service_read() { setpriv --reuid $SUPERVISOR --regid op-conductor --init-groups test -r "$1"; }
own_keys() {
    # The supervisor may have read these only as one of all users.
    for file in "$env_file" "$etc/jwt.hex" "$etc/tls/$ID.key"; do
        has_public_mode "$file" || continue
        ! getent passwd $SUPERVISOR > /dev/null || run chown $SUPERVISOR "$file"
        tighten "$file"
    done
    tighten "$etc/tls/ca.key"
    [ $dry -eq 0 ] && getent passwd $SUPERVISOR > /dev/null || return 0
    for file in $drafted jwt.hex; do # the secret may have been copied here
        case $file in op-conductor.env|tls/ca.key) continue ;; esac
        [ ! -f "$etc/$file" ] || { chown $SUPERVISOR "$etc/$file" && chmod 600 "$etc/$file"; }
    done
    # These may serve others, too: they keep their group and their mode.
    given_key_files | while read -r file; do
        [ ! -f "$file" ] || can_service_read "$file" || chown $SUPERVISOR "$file"
    done
}
