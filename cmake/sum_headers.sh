#!/usr/bin/env bash
# Runs a compiler, and writes the sum of all files that it has read beside its output (CatamaranCompile.cmake).
#
#   sum_headers.sh COMPILER ARGUMENT...
set -euo pipefail
"$@"
while [[ $1 != -o ]]; do shift; done
sed -e '1s/^[^:]*://; s/\\$//' -e "s/['\"]/\\\\&/g" "$2.d" | xargs cat | sha256sum >"$2.sum"
