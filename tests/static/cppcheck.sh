#!/bin/sh
# cppcheck over the product's sources (the tests are clang-tidy's).
set -eu
cd "$(dirname "$0")/../.."
# With this, cppcheck analyzes only the files that have changed since a run in any checkout.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/op-conductor/cppcheck
mkdir -p "$cache"
exec flock "$cache" cppcheck --cppcheck-build-dir="$cache" --quiet --std=c23 --language=c -j "$(nproc)" \
    --error-exitcode=1 --inline-suppr --enable=warning,performance,portability --suppress=missingIncludeSystem \
    --suppress=unknownMacro -I . -D_GNU_SOURCE supervisor consensus healthd rpcd shared packaging
