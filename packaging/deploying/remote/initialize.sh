#!/bin/sh
# initialize.sh DATA COMMAND...: runs EXECUTION_INIT, which writes to DATA/.initializing, unless there is data already.
# op-geth takes a directory without a genesis for Ethereum's, so the files are moved only when they are complete. DATA
# may be a mount point, which cannot be renamed. The unit op-execution has this script in one line, so each line below
# is a whole command.
set -e
data=$1
shift
mkdir -p "$data"
rm -rf "$data/.initializing"
[ -n "$(find "$data/" -mindepth 1 -maxdepth 1 ! -name lost+found)" ] || { "$@"; mv "$data/.initializing" "$data/.initialized"; }
[ ! -e "$data/.initialized" ] || { find "$data/.initialized" -mindepth 1 -maxdepth 1 -exec mv -t "$data" {} +; rmdir "$data/.initialized"; }
