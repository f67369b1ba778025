#!/bin/sh
# Every shell script of the project.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck disable=SC2046  # file names without blanks
exec shellcheck -s sh --external-sources --check-sourced $(grep -rlIE '^#!/bin/sh' .ci .github packaging tests) \
    packaging/deploying/remote/*.sh
