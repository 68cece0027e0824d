#!/usr/bin/env bash
# Cross-compiles base/ for arm64, with base/batch, base/net and base/http, and runs all tests of tests/base under
# qemu-user. Then checks that Crc32c() executes ARM's instruction.
#
# That's all it shows. No other folder is compiled for arm64, and no broker runs. qemu says nothing about speed, and
# keeps the host's order of memory accesses and size of pages. All its processors have the CRC instruction.
#
# Needs `deploy/install-deps.sh arm64`, but no root. Everything goes into build/arm64. The libraries for arm64 are
# unpacked there from the host's sources of apt, and the host's packages stay as they are.
set -euo pipefail
cd "$(dirname "$0")/../.."

readonly out=$PWD/build/arm64
readonly root=$out/root
readonly libraries=(libabsl-dev libasio-dev libc6-dev libcpp-httplib-dev libcurl4-openssl-dev libgmock-dev liblz4-dev
  libsnappy-dev libssl-dev libtomlplusplus-dev libzstd-dev zlib1g-dev)

fail() {
  echo "arm64: $*" >&2
  exit 1
}

# Downloads the libraries and what they depend on into $out/apt/archives, as an apt that has installed nothing.
download_libraries() {
  mkdir -p "$out"/apt/{lists,archives}/partial
  : >"$out/apt/status"
  cat >"$out/apt/config" <<EOF
#clear APT::Architectures;
#clear APT::Update;
APT::Architecture "arm64";
APT::Architectures { "arm64"; };
APT::Sandbox::User "$(id -un)";
Acquire::Languages "none";
Debug::NoLocking "true";
Dir::Cache "$out/apt";
Dir::Cache::archives "$out/apt/archives";
Dir::State "$out/apt";
Dir::State::lists "$out/apt/lists";
Dir::State::status "$out/apt/status";
EOF
  local apt=(apt-get --config-file "$out/apt/config" -qq)
  "${apt[@]}" update || echo "arm64: apt couldn't read all of its sources. The others might be enough." >&2
  "${apt[@]}" install --download-only --no-install-recommends "${libraries[@]}" ||
    fail "apt couldn't download the libraries. Its sources must offer the architecture arm64."
}

unpack_libraries() {
  local package link
  mkdir -p "$root/usr/lib"
  ln -s usr/lib "$root/lib"
  for package in "$out"/apt/archives/*.deb; do
    dpkg-deb --fsys-tarfile "$package" | tar -x --keep-directory-symlink --no-same-owner -C "$root"
  done
  # An absolute link would lead to the host's files.
  while IFS= read -r -d '' link; do
    ln -sfn "$root$(readlink "$link")" "$link"
  done < <(find "$root/usr/lib" -type l -lname '/*' -print0)
}

build() {
  cmake -S tests/platforms/arm64 -B "$out/build" -G Ninja --log-level=WARNING -DCMAKE_SYSTEM_NAME=Linux \
    -DCMAKE_SYSTEM_PROCESSOR=aarch64 -DCMAKE_CXX_COMPILER=aarch64-linux-gnu-g++ -DCMAKE_SYSROOT="$root" \
    -DCMAKE_FIND_ROOT_PATH_MODE_{INCLUDE,LIBRARY,PACKAGE}=ONLY -DCMAKE_FIND_ROOT_PATH_MODE_PROGRAM=NEVER
  cmake --build "$out/build"
}

# The oldest processor with arm64: an instruction of a later one ends the test.
emulate() { timeout 900 qemu-aarch64 -cpu cortex-a53 -L "$root" "$@"; }

run_tests() {
  local program
  while IFS=$'\t' read -r _ program _; do
    echo "arm64: $program"
    emulate "$out/build/tests/base/$program" --gtest_brief=1 </dev/null || fail "$program has failed."
  done <"$out/build/tests.tsv"
}

# The tests of the kernels would also pass with the tables alone.
check_crc_instruction() {
  local program=$out/build/tests/base/base_test listing
  listing=$(emulate "$program" --gtest_list_tests)
  grep -q 'AgreesWithThePortableOne.*/armv8' <<<"$listing" || fail "no test compares ARM's CRC with the portable one."
  emulate -d in_asm -D "$out/executed.txt" "$program" --gtest_filter='Crc32cTest.*' >/dev/null
  grep -qw crc32cx "$out/executed.txt" || fail "Crc32c() didn't execute crc32cx: see $out/executed.txt."
  echo "arm64: Crc32c() executes crc32cx, and agrees with the portable kernel"
}

for tool in aarch64-linux-gnu-g++ qemu-aarch64 cmake ninja apt-get; do
  command -v "$tool" >/dev/null || fail "$tool isn't installed. Run deploy/install-deps.sh arm64."
done
wanted="$root $(aarch64-linux-gnu-g++ -dumpfullversion) ${libraries[*]}"
if [[ ! -f $out/unpacked || $(<"$out/unpacked") != "$wanted" ]]; then
  rm -rf "$out"
  download_libraries
  unpack_libraries
  rm -rf "$out/apt"
  echo "$wanted" >"$out/unpacked"
fi
build
run_tests
check_crc_instruction
