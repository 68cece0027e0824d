#!/usr/bin/env bash
# Makes a user's project: main.cc, and as its whole CMakeLists.txt the block of docs/start/install.md that has a word.
#
#   project.sh WORD FOLDER
set -euo pipefail
here=$(dirname "${BASH_SOURCE[0]}")

mkdir "$2"
cp "$here/main.cc" "$2"
awk -v RS='```' -v word="$1" 'sub(/^cmake\n/, "") && index($0, word)' \
  "$here/../../docs/start/install.md" >"$2/CMakeLists.txt"
