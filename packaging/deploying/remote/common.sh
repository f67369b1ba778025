# shellcheck shell=sh disable=SC2034
# deploy sends the scripts of this folder to a host, after the release's installer/env_file.sh, and calls one of their
# functions as root. They must work with every release that deploy can install.

ENV_FILE=/etc/op-conductor/op-conductor.env
SERVICE=/etc/systemd/system/op-execution.service
STORE=/opt/op-conductor
DATA=/var/lib/op-execution/data
STATE=/var/lib/op-conductor-deploy
# One line for each execution client that has started here, the newest last.
STARTED=$STATE/programs
# One line for each run that has changed or confirmed this host, the newest last (runs.py).
RUNS=$STATE/runs
# The release that the current run installs.
BUNDLE=$STATE/release.tar.gz
# The state before the last change, until that has proved itself. It has the sequencer key, so it stays off the disk.
SAVED=/run/op-conductor-deploy

say() { printf '%s\n' "$*" || true; }
setting() { read_entry $ENV_FILE "$1"; }
# conductorctl of every release gives SUDO_USER as the name of its caller.
conductorctl() { SUDO_USER=${CALLER:-deploy} /usr/bin/conductorctl "$@"; }
has_entries() { [ -n "$(find "$1/" -mindepth 1 -maxdepth 1 ! -name lost+found -print -quit 2> /dev/null)" ]; }
