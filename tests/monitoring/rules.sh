#!/bin/sh
# Checks the alert rules and runs their unit tests with promtool. Skipped without promtool (see get-promtool).
set -eu
cd "$(dirname "$0")"
PATH=$PATH:$PWD/../../build/tools
command -v promtool > /dev/null 2>&1 || { echo "skipped: promtool is missing (run tests/monitoring/get-promtool)"; exit 77; }
promtool check rules ../../packaging/prometheus/op-conductor-alerts.yml
promtool test rules alerts_test.yml slow_alerts_test.yml
python3 situations.py
