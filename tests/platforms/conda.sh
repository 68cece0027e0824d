#!/usr/bin/env bash
# Tests the build from conda-forge, and the archive that is made of it.
#
#   tests/platforms/conda.sh [PART...]     default: all, in this order
#
# installer:  how deploy/install-conda.sh refuses, fails and resumes
# quickstart: the quickstart as a plain user, in a tree without a compiler, Python and package manager
# build:      the preset conda
# test:       its tests, without the matrices and the labels lint and sim
# pack:       the archive, in build/conda/packages
# archive:    that archive in bare trees of Debian 12 and 13
# mixed:      that archive and the programs of build/release in one cluster
#
# Needs micromamba, and a Debian machine for the trees. They need root, and are kept in build/platforms, as is the plain
# user's home folder with its caches.
set -euo pipefail
cd -P "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly PARTS=(installer quickstart build test pack archive mixed)
readonly RELEASES=(bookworm trixie)
readonly KEPT=$PWD/build/platforms
readonly TOOLS=build/conda-forge/bin
readonly USER_ID=1000
readonly CERTIFICATES=/etc/ssl/certs/ca-certificates.crt

say() { printf '== conda: %s\n' "$*"; }
fail() { say "$@" >&2 && exit 1; }
refuse() { say "$@" >&2 && exit 77; }

# make_bare_tree RELEASE: in $KEPT/bare-RELEASE, unless it exists.
make_bare_tree() {
  local tree=$KEPT/bare-$1 mirror
  [[ $EUID -eq 0 ]] || refuse "this part needs root, to make a tree and to enter it."
  [[ ! -d $tree ]] || return 0
  deploy/install-deps.sh platforms
  # The mirror that this machine uses, whichever it is.
  # shellcheck disable=SC2016
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Label: Debian' | sed -n 1p)
  [[ -n $mirror ]] || fail "apt knows no mirror of Debian. Run apt-get update, on a Debian machine."
  say "a new tree in $tree"
  install -d -m 700 "$KEPT"
  # An interrupted run must leave nothing that looks like a tree.
  rm -rf "$tree.new"
  debootstrap --variant=minbase "$1" "$tree.new" "$mirror" >"$tree.log" 2>&1 ||
    fail "debootstrap failed: $(tail -n 3 "$tree.log")"
  rm -f "$tree.new"/var/cache/apt/archives/*.deb
  mv "$tree.new" "$tree"
}

# Sets `archive` to the newest one.
find_archive() {
  local file
  archive=
  for file in build/conda/packages/catamaran-*.tar.gz; do
    [[ ! $file -nt $archive ]] || archive=$file
  done
  [[ -n $archive ]] || fail "build/conda/packages has no archive. Run tests/platforms/conda.sh build pack."
}

part_installer() { python3 tests/platforms/install_conda_test.py; }

part_quickstart() {
  local tree=$KEPT/conda-quickstart home=$KEPT/conda-home micromamba name
  # Each run installs the compiler again, with a new time, by which the compiler cache would take it for another one.
  local variables=(CCACHE_COMPILERCHECK=content)
  micromamba=$(type -P micromamba) || refuse "this part needs micromamba on the PATH."
  make_bare_tree trixie
  rm -rf "$tree"
  cp --archive "$KEPT/bare-trixie" "$tree"
  # What the smallest systems of other distributions lack.
  rm -f "$tree"/usr/bin/{apt*,dpkg*,perl*,*awk,cmp,diff} "$tree/var/log/dpkg.log"
  install "$micromamba" "$tree/usr/local/bin/micromamba"
  install -D -m 644 "$CERTIFICATES" "$tree$CERTIFICATES"
  cp --remove-destination /etc/resolv.conf "$tree/etc/resolv.conf"
  printf '127.0.0.1 localhost\n' >"$tree/etc/hosts"
  printf 'tester:x:%d:%d::/home/tester:/bin/bash\n' "$USER_ID" "$USER_ID" >>"$tree/etc/passwd"
  install -d -o "$USER_ID" -g "$USER_ID" "$home" "$tree/home/tester" "$tree$PWD"
  git ls-files -z --cached --others --exclude-standard |
    tar -c --null --files-from=- --ignore-failed-read --owner="$USER_ID" --group="$USER_ID" --numeric-owner |
    tar -x -C "$tree$PWD"
  for name in {http,https,no}_proxy {HTTP,HTTPS,NO}_PROXY LANG; do
    [[ ! -v $name ]] || variables+=("$name=${!name}")
  done
  # Every mount and every process ends with unshare.
  # shellcheck disable=SC2016
  unshare --mount --pid --fork --kill-child --mount-proc="$tree/proc" sh -ec '
      mount --rbind /dev "$0/dev"
      mount --bind "$1" "$0/home/tester"
      shift
      exec "$@"' "$tree" "$home" \
    chroot --userspec="$USER_ID:$USER_ID" "$tree" env --ignore-environment "${variables[@]}" HOME=/home/tester \
    PATH=/usr/local/bin:/usr/bin SSL_CERT_FILE="$CERTIFICATES" "$PWD/deploy/quickstart.sh" </dev/null
  rm -rf "$tree"
}

part_build() {
  deploy/install-conda.sh
  "$TOOLS/cmake" --preset conda --log-level=WARNING
  "$TOOLS/cmake" --build --preset conda
}

part_test() {
  local matrices
  deploy/install-deps.sh test
  matrices=$(python3 tests/runner/matrices.py)
  "$TOOLS/ctest" --preset conda --label-exclude '^(lint|sim)$' --exclude-regex "$matrices" \
    --parallel $((2 * $(nproc))) --no-tests=error --no-label-summary
}

part_pack() { deploy/pack-archive.sh; }

part_archive() {
  local archive release
  find_archive
  for release in "${RELEASES[@]}"; do
    make_bare_tree "$release"
    say "$archive on Debian $(<"$KEPT/bare-$release/etc/debian_version")"
    python3 tests/platforms/archive_test.py "$archive" "$KEPT/bare-$release"
  done
}

part_mixed() {
  local archive unpacked=$PWD/build/conda/packages/unpacked
  local broker=build/release/broker/catamarand cli=build/release/client/cli/catamaran
  [[ -x $broker && -x $cli ]] || fail "build/release lacks the programs. Run tests/run.sh --only build."
  find_archive
  tests/kafka/fetch.sh python
  rm -rf "$unpacked"
  mkdir "$unpacked"
  tar -xf "$archive" -C "$unpacked" --strip-components=1
  ARCHIVE=$unpacked build/kafka/venv/bin/python tests/platforms/mixed_test.py --catamarand "$broker" --catamaran "$cli"
  rm -r "$unpacked"
}

for part in "$@"; do
  [[ " ${PARTS[*]} " != *" $part "* ]] || continue
  sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' tests/platforms/conda.sh
  [[ $part == -h || $part == --help ]] && exit 0 || exit 2
done
[[ $# -gt 0 ]] || set -- "${PARTS[@]}"
for part in "$@"; do
  say "$part"
  "part_$part"
done
say "passed: $*"
