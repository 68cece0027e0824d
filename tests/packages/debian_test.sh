#!/usr/bin/env bash
# Installs, upgrades, removes and purges the Debian packages in a Debian tree of its own, and uses them as a new user.
#
#   debian_test.sh BUILD [FOLDER]     FOLDER keeps the tree for the next run; default: a temporary one
#
# Needs root, and Debian's packages debootstrap, dpkg-dev, help2man and lintian.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

[[ $# -ge 1 ]] || { sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}" >&2; exit 2; }
build=$(realpath "$1")
folder=${2:-$(mktemp -d)}
tree=$folder/tree
packages=$build/packages
readonly build folder tree packages

say() { printf '== packages: %s\n' "$*"; }
fail() { printf '== packages: %s\n' "$*" >&2; exit 1; }

clean_up() {
  # What still runs in the tree would keep it busy.
  local root
  for root in /proc/[0-9]*/root; do
    [[ $(readlink "$root" 2>/dev/null) != "$tree" ]] || kill -9 "$(cut -d / -f 3 <<<"$root")" || true
  done
  ! mountpoint -q "$tree/proc" || umount "$tree/proc"
  [[ $# -gt 0 || -n ${keep:-} ]] || rm -rf "$folder"
}
keep=${2:+yes}
trap clean_up EXIT

readonly INSIDE=(chroot "$tree" /usr/bin/env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root
  DEBIAN_FRONTEND=noninteractive http_proxy="${http_proxy:-}" https_proxy="${https_proxy:-}")
inside() { "${INSIDE[@]}" "$@" </dev/null; }

# pack VERSION: all packages, as if they were of that version.
pack() {
  rm -rf "$packages"
  cpack --config "$build/CPackConfig.cmake" -R "$1" -D CPACK_DEBIAN_PACKAGE_RELEASE="" >"$build/cpack.log" 2>&1 ||
    { cat "$build/cpack.log" >&2; fail "cpack failed"; }
  rm -rf "$packages/_CPack_Packages"
  mkdir -p "$tree/packages"
  rm -f "$tree"/packages/*
  cp "$packages"/*.deb "$tree/packages/"
}

# install_packages LOG: as a user does, from the files.
install_packages() {
  local files=("$tree"/packages/catamaran_*.deb "$tree"/packages/catamaran-broker_*.deb)
  inside apt-get install -qq -y --no-install-recommends "${files[@]#"$tree"}" >"$folder/$1" 2>&1 ||
    { cat "$folder/$1" >&2; fail "the packages can't be installed"; }
}

version=$(sed -n 's/^set(CPACK_PACKAGE_VERSION "\(.*\)")$/\1/p' "$build/CPackConfig.cmake")

if [[ ! -x $tree/usr/bin/apt-get ]]; then
  say "a new Debian tree"
  # The mirror that this machine uses, whichever it is.
  # shellcheck disable=SC2016
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' | sed -n 1p)
  debootstrap --variant=minbase bookworm "$tree" "$mirror" >"$folder/debootstrap.log"
  cp -r /etc/apt/. "$tree/etc/apt/"
fi
cp /etc/resolv.conf "$tree/etc/resolv.conf"
printf '127.0.0.1 localhost\n' >"$tree/etc/hosts"  # Debian's installer writes it
mountpoint -q "$tree/proc" || mount -t proc proc "$tree/proc"
rm -rf "$tree/run/systemd" "$tree/usr/sbin/policy-rc.d" "$tree/tmp/project"
inside dpkg --purge catamaran catamaran-broker libcatamaran-dev >/dev/null 2>&1
rm -rf "$tree/var/lib/catamaran" "$tree/tmp/dev"
inside apt-get update -qq

say "an older version, and its first record"
pack 0.0.1
install_packages install.log
grep -q 'systemctl enable --now --no-block catamaran' "$folder/install.log" ||
  fail "the installation doesn't say how to start"

# As the service does.
run_broker() {
  (
    exec "${INSIDE[@]}" setpriv --reuid catamaran --regid catamaran --clear-groups env -C /var/lib/catamaran \
      catamarand --config=/etc/catamaran/broker.toml 2>"$folder/broker.log" </dev/null
  ) &
  broker=$!
  inside catamaran cluster info --wait 60s >/dev/null
}
stop_broker() {
  kill "$broker"
  wait "$broker"
}

run_broker
inside catamaran -q topic create kept
inside catamaran -q produce kept --value 'before the upgrade'
stop_broker
sed -i 's/^#connections = .*/connections = 123/' "$tree/etc/catamaran/broker.toml"

# From here on, the tree seems to run systemd, and every call of systemctl fails.
mkdir -p "$tree/run/systemd/system"
printf '#!/bin/sh\necho "$*" >>/run/systemd/calls\nexit 1\n' >"$tree/usr/bin/systemctl"
chmod +x "$tree/usr/bin/systemctl"

# expect_call ARGUMENTS: the only call of systemctl since the last look, besides daemon-reload and show.
expect_call() {
  local calls
  calls=$(sed '/daemon-reload/d; /^show /d' "$tree/run/systemd/calls")
  rm "$tree/run/systemd/calls"
  [[ $calls == "$1" ]] || fail "systemctl was called with '$calls' instead of '$1'"
}

say "the upgrade keeps records and the edited configuration, and doesn't wait for the broker"
pack "$version"
install_packages upgrade.log
expect_call 'try-restart --no-block catamaran.service'
grep -q "the broker wasn't restarted" "$folder/upgrade.log" || fail "the upgrade doesn't report the failed restart"
grep -q '^connections = 123$' "$tree/etc/catamaran/broker.toml" || fail "the edited configuration is gone"
run_broker
[[ $(inside catamaran consume kept --offset start:end) == 'before the upgrade' ]] || fail "the record is gone"
stop_broker

say "a configuration that the new version refuses stops no broker"
cp "$tree/etc/catamaran/broker.toml" "$folder/broker.toml"
sed -i 's/^kafka = .*/kafka = "0.0.0.0:9092"/' "$tree/etc/catamaran/broker.toml"
inside dpkg-reconfigure catamaran-broker 2>"$folder/refusal.log"
expect_call ''
grep -q 'set security.profile=open' "$folder/refusal.log" || fail "the refusal doesn't name the line"
sed -i 's/^#profile = .*/profile = "open"/' "$tree/etc/catamaran/broker.toml"
inside dpkg-reconfigure catamaran-broker 2>/dev/null
expect_call 'try-restart --no-block catamaran.service'
cp "$folder/broker.toml" "$tree/etc/catamaran/broker.toml"

say "the administrator's policy can forbid the restart"
printf '#!/bin/sh\nexit 101\n' >"$tree/usr/sbin/policy-rc.d"
chmod +x "$tree/usr/sbin/policy-rc.d"
inside dpkg-reconfigure catamaran-broker 2>/dev/null
expect_call ''
rm "$tree/usr/sbin/policy-rc.d"

say "a cluster for development"
# shellcheck disable=SC2016
inside bash -c 'catamaran dev start --nodes 1 --base-port 0 --data /tmp/dev --detach >/tmp/dev.log &&
  export CATAMARAN_BROKERS=$(sed -n "s/.*CATAMARAN_BROKERS=//p" /tmp/dev.log) &&
  catamaran -q topic create greetings && echo hello | catamaran -q produce greetings &&
  catamaran consume greetings --offset start:end | grep -x hello && catamaran dev stop --data /tmp/dev' ||
  fail "catamaran dev doesn't work"

say "the manual, man pages and completions"
# dpkg leaves documents out of a minimal tree, so the packages themselves are asked.
content=$(for package in "$packages"/*.deb; do dpkg-deb --contents "$package"; done)
for file in usr/share/man/man1/catamaran.1.gz usr/share/man/man8/catamarand.8.gz usr/share/doc/catamaran/cli.md \
  usr/share/doc/catamaran/html/index.html usr/share/doc/catamaran/html/sections.js \
  usr/share/bash-completion/completions/catamaran usr/share/zsh/vendor-completions/_catamaran \
  usr/share/fish/vendor_completions.d/catamaran.fish lib/systemd/system/catamaran.service; do
  [[ $content == *" ./$file"* ]] || fail "$file is missing"
done

say "removal keeps configuration and records, purge only the records"
inside apt-get remove -qq -y catamaran-broker >/dev/null 2>&1 || fail "the removal fails"
expect_call 'stop catamaran.service'
[[ -s $tree/etc/catamaran/broker.toml ]] || fail "the removal removes the configuration"
inside apt-get purge -qq -y catamaran-broker >"$folder/purge.log" 2>&1 || fail "the purge fails"
[[ ! -e $tree/etc/catamaran ]] || fail "the purge leaves the configuration"
[[ -d $tree/var/lib/catamaran/catamaran-data ]] || fail "the purge removes the records"
grep -q 'records in /var/lib/catamaran are kept' "$folder/purge.log" || fail "the purge doesn't say what it keeps"
rm -r "$tree/run/systemd" "$tree/usr/bin/systemctl"

say "libcatamaran-dev brings all that the CMake lines of docs/start/install.md need"
inside apt-get install -qq -y --no-install-recommends cmake g++ make \
  "/packages/$(basename "$tree"/packages/libcatamaran-dev_*.deb)" >"$folder/dev.log" 2>&1 ||
  { cat "$folder/dev.log" >&2; fail "libcatamaran-dev can't be installed"; }
tests/packages/project.sh find_package "$tree/tmp/project"
inside env -C /tmp/project sh -c 'cmake -B build && cmake --build build' >/dev/null || fail "the program can't be built"

say "lintian"
lintian --allow-root --fail-on error,warning --tag-display-limit 0 "$packages"/*.deb
say "passed"
