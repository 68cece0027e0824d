#!/usr/bin/env bash
# Runs a compiler's command line after it has removed the command's output. When GCC precompiles a header again, ccache
# would look up the old precompiled header in the place of the changed sources, and could return an outdated result.
set -euo pipefail
previous=
for argument; do
  if [[ $previous == -o ]]; then rm -f -- "$argument"; fi
  previous=$argument
done
exec "$@"
