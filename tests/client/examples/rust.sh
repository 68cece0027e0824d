#!/usr/bin/env bash
# Checks and builds client/examples/rust in build/rust, and runs its programs against real brokers.
#
#   tests/client/examples/rust.sh BUILD [unittest arguments]
set -euo pipefail
build=$(realpath "${1:?usage: $0 BUILD [unittest arguments]}")
cd -P "$(dirname "${BASH_SOURCE[0]}")/../../../client/examples/rust"
root=$(cd ../../.. && pwd)
export CARGO_TARGET_DIR=$root/build/rust

needed=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
if ! { cargo fmt --version && cargo clippy --version && rustc --version; } &>/dev/null ||
  ! printf '%s\n' "$needed" "$(rustc --version | cut -d' ' -f2)" | sort --check=quiet --version-sort; then
  echo "rust.sh: Rust $needed or newer is needed, with cargo, rustfmt and clippy. Install it with rustup, or on" \
    "Debian 12 with: sudo apt-get install cargo-web rustc-web rustfmt-web rust-web-clippy" >&2
  exit 77
fi

cargo fmt --check
cargo clippy --quiet -- --deny warnings
cargo build --quiet
RUST_EXAMPLES=$CARGO_TARGET_DIR/debug python3 "$root/tests/client/examples/stubs_test.py" \
  --catamarand "$build/broker/catamarand" --catamaran "$build/client/cli/catamaran" "${@:2}"
