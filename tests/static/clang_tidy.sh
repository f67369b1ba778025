#!/bin/sh
# clang-tidy over the product's sources, or with "all" over the tests' as well: clang_tidy.sh BUILD_DIR [all]
# (tests/run has time for the former only).
set -eu
build=$1
folders='supervisor|consensus|healthd|rpcd|shared'
[ "${2:-}" != all ] || folders="$folders|tests"
cd "$(dirname "$0")/../.."
temp=$(mktemp -d)
trap 'rm -rf "$temp"' EXIT
out=$temp/out
runner=$(command -v run-clang-tidy || command -v run-clang-tidy-14) || { echo "run-clang-tidy is missing: packaging/install-deps --tests" >&2; exit 1; }
# Some tests compile a file once more, and clang-tidy would check it once more. Only other macros make it other code.
python3 - "$build/compile_commands.json" > "$temp/compile_commands.json" << 'END'
import json, re, sys
first = {}
for entry in json.load(open(sys.argv[1])):
    first.setdefault((entry["file"], *sorted(re.findall(r" -[DU]\S+", entry["command"]))), entry)
json.dump(list(first.values()), sys.stdout)
END
# The analyzer walks through a large heap. It is a fifth faster if malloc takes that in large steps and huge pages.
export GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864:glibc.malloc.mmap_threshold=33554432
# Only our own sources: the HTTP parser of Debian's package is in the compilation database too.
if ! nice -n 12 "$runner" -quiet -p "$temp" -j "$(nproc)" "$PWD/($folders)/.*" > "$out" 2>&1; then
    grep -E 'error:|warning:|note:' "$out" || tail -n 40 "$out"
    exit 1
fi
echo "clang-tidy: no finding"
