# shellcheck shell=sh
# Going back to the first release, whose service has one user and lacks some features.

is_first_package() { is_first_unit "$work/package$unit_file"; }
is_going_to_first_release() { ! is_first_unit "$unit_file" && is_first_package; }
check_first_release_fits() {
    lacking=''
    for flag in consensus.tls.ca consensus.tls.cert consensus.tls.key rpc.jwt-secret rpc.tls.cert rpc.tls.key rollupboost.ws-url; do
        [ -z "$(wanted $flag)" ] || lacking="$lacking --set $flag="
    done
    # That release ignores this one, but later ones do not start with it unless they have certificates.
    case $(wanted consensus.tls.ca):$(wanted consensus.tls.allow-plain) in
        ?*:*|:1|:[tT]*) lacking="$lacking --set consensus.tls.allow-plain=false" ;;
    esac
    case $(wanted reorg-recovery.enabled) in 1|[tT]*) lacking="$lacking --set reorg-recovery.enabled=false" ;; esac
    [ -z "$lacking" ] || die "$deb lacks features that this node uses; nothing was changed. To do without them, give$lacking"
    [ -n "$NODE_COMMAND" ] && ! has_chosen_user || return 0
    node_user=$(wanted node.user)
    [ -n "$node_user" ] || [ ! -r "$env_file" ] || node_user=$(node_user_aside "$env_file")
    [ -n "$node_user" ] || ! getent passwd op-conductor-node > /dev/null || node_user=op-conductor-node
    [ "${node_user:-op-conductor}" = op-conductor ] ||
        die "$deb runs op-node as op-conductor, not as $node_user; nothing was changed. Hand all its files over, as root:
    systemctl stop op-conductor
    chown -R op-conductor: $state_dir-node/* && mv $state_dir-node/* $state_dir/
Then run this again with --set node.user=op-conductor. If op-node's command line names $state_dir-node, correct it"
}
# Our postrm does this too, but that of the second release does not.
set_node_user_aside() {
    [ "$(configured NODE_USER)" = op-conductor ] && ! has_chosen_user || return 0
    run put_node_user_aside "$env_file"
    was_active=0 # so that it is started anew
}
