#!/usr/bin/env bash
# Runs the quickstart and tests/run.sh in a minimal tree of a Debian release, as a plain user with sudo.
#
#   tests/platforms/debian.sh [RELEASE [COMMAND...]]
#
# RELEASE: its code name. Default: trixie, which is Debian 13.
# COMMAND: runs in place of the two, such as: ctest --preset release --rerun-failed
#
# The tree is build/platforms/RELEASE, with a copy of this checkout's files in /home/tester/catamaran. Its packages,
# compiler cache and build folder are kept, so the next run compiles only what has changed. To start over, delete it.
# Needs root, and `deploy/install-deps.sh platforms`.
set -euo pipefail
cd -P "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly release=${1:-trixie}
readonly tree=$PWD/build/platforms/$release
readonly TESTER=tester TESTER_ID=1000
readonly TESTER_HOME=/home/$TESTER
readonly COPY=$TESTER_HOME/catamaran
readonly CERTIFICATES=/etc/ssl/certs/ca-certificates.crt
# Where this machine says how to reach the package sources: files in the home folder, and variables.
readonly SETTINGS_FILES=(.config/go/env .config/pip/pip.conf .m2/settings.xml .npmrc)
readonly SETTINGS_VARIABLES=(
  {http,https,no}_proxy {HTTP,HTTPS,NO}_PROXY GOPROXY GOSUMDB NPM_CONFIG_REGISTRY PIP_INDEX_URL
)

say() { printf '== %s: %s\n' "$release" "$*"; }
fail() { say "$@" >&2 && exit 1; }
refuse() { say "$@" >&2 && exit 77; }

make_tree() {
  local mirror
  # The mirror that this machine uses, whichever it is.
  # shellcheck disable=SC2016
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Label: Debian' | sed -n 1p)
  [[ -n $mirror ]] || fail "apt knows no mirror of Debian. Run apt-get update, on a Debian machine."
  say "a new tree in $tree"
  # An interrupted run must leave nothing that looks like a tree.
  rm -rf "$tree.new"
  debootstrap --variant=minbase --include=ca-certificates,sudo "$release" "$tree.new" "$mirror" >"$tree.log" 2>&1 ||
    fail "debootstrap failed: $(tail -n 3 "$tree.log")"
  chroot "$tree.new" useradd --create-home --uid "$TESTER_ID" --shell /bin/bash "$TESTER"
  echo "$TESTER ALL=(ALL) NOPASSWD: ALL" >"$tree.new/etc/sudoers.d/$TESTER"
  # As in a container's image, so the quickstart must fetch them.
  rm -rf "$tree.new"/var/lib/apt/lists/*
  mv "$tree.new" "$tree"
}

# Gives the tree this machine's way to the package sources.
copy_settings() {
  local file
  cp --remove-destination /etc/resolv.conf "$tree/etc/resolv.conf"
  printf '127.0.0.1 localhost %s\n' "$HOSTNAME" >"$tree/etc/hosts" # Debian's installer writes it
  apt-config dump | sed -nE '/^Acquire::(https?::|Check-)/Ip' >"$tree/etc/apt/apt.conf.d/90host"
  [[ ! -e /etc/pip.conf ]] || cp /etc/pip.conf "$tree/etc/pip.conf"
  for file in "${SETTINGS_FILES[@]}"; do
    [[ -e $HOME/$file ]] || continue
    rsync --copy-links --relative --chown="$TESTER_ID:$TESTER_ID" -og "$HOME/./$file" "$tree$TESTER_HOME/"
  done
  if [[ -n $(rsync -rL --checksum --delete --itemize-changes {,"$tree"}/usr/local/share/ca-certificates/) ]]; then
    chroot "$tree" update-ca-certificates >/dev/null
  fi
}

# A changed file gets the time of now. With its own time, it could seem older than what was compiled from its last copy.
copy_checkout() {
  rsync --recursive --links --perms --checksum --delete-after --chown="$TESTER_ID:$TESTER_ID" -og \
    --exclude=/.git --filter=':- .gitignore' ./ "$tree$COPY/"
}

# Makes the tree the root of this process. After a chroot, the kernel would refuse the user namespaces of the tests.
enter_tree() {
  mount --bind "$tree" "$tree"
  mount -t proc proc "$tree/proc"
  mount --rbind /dev "$tree/dev"
  mount --rbind /sys "$tree/sys"
  mount -t tmpfs tmpfs "$tree/tmp" # as Debian 13 does when it boots
  cd "$tree"
  pivot_root . mnt
  hash -r
  PATH=/usr/sbin:/usr/bin
  umount --lazy /mnt
  cd "$COPY"
}

as_tester() {
  local name variables=()
  for name in "${SETTINGS_VARIABLES[@]}" "${!CATAMARAN_@}"; do
    [[ ! -v $name ]] || variables+=("$name=${!name}")
  done
  # pip and Node have their own certificates.
  setpriv --reuid="$TESTER" --regid="$TESTER" --init-groups env --ignore-environment "${variables[@]}" \
    HOME="$TESTER_HOME" USER="$TESTER" PATH=/usr/local/bin:/usr/bin:/bin LANG=C.UTF-8 \
    PIP_CERT="$CERTIFICATES" NODE_EXTRA_CA_CERTS="$CERTIFICATES" "$@"
}

# The quickstart tolerates warnings. tests/run.sh takes the same objects from the compiler cache, so it would, too.
run_quickstart() {
  as_tester deploy/quickstart.sh </dev/null 2>&1 | tee /tmp/quickstart.log
  grep ': warning: ' /tmp/quickstart.log || return 0
  rm build/release/.ninja_log # so that the next run shows them again
  fail "the quickstart's build has the warnings above."
}

if [[ ! $release =~ ^[a-z]+$ ]]; then
  sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' tests/platforms/debian.sh
  [[ $release == -h || $release == --help ]] && exit 0 || exit 2
fi
[[ $EUID -eq 0 ]] || refuse "this test needs root, to make a tree and to enter it."
if [[ -z ${IS_UNSHARED:-} ]]; then
  for program in debootstrap rsync; do
    command -v "$program" >/dev/null || refuse "$program is missing. Run deploy/install-deps.sh platforms."
  done
  # Every mount and every process ends with this script, however that ends.
  IS_UNSHARED=yes exec unshare --mount --pid --fork --kill-child --mount-proc tests/platforms/debian.sh "$@"
fi

# No other user of this machine must reach the tree's sudo, or the copied settings.
install -d -m 700 "${tree%/*}"
[[ -d $tree ]] || make_tree
copy_settings
copy_checkout
enter_tree
if [[ $# -gt 1 ]]; then
  as_tester "${@:2}"
else
  say "the quickstart, on Debian $(</etc/debian_version)"
  run_quickstart
  say "tests/run.sh"
  as_tester tests/run.sh </dev/null
  say "passed"
fi
