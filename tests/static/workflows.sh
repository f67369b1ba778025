#!/bin/sh
# Checks the GitHub workflows with actionlint, which also runs ShellCheck on their commands.
set -eu
cd "$(dirname "$0")/../.."
if ! command -v actionlint > /dev/null; then
    tools=$(tests/kubernetes/get-tools actionlint) || { echo "skipped: actionlint is missing"; exit 77; }
    PATH=$PATH:$tools
fi
exec actionlint .github/workflows/*.yml
