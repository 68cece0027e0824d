#!/usr/bin/env bash
# Installs the missing packages that Catamaran needs, on a system with apt-get. If none is missing, it ends quickly.
#
#   deploy/install-deps.sh [build|test|packages|kafka|recipes|kubernetes|platforms|arm64]
# build (default): packages to compile the broker, the client library and the command line, and to pack them.
#   To pack the manual with them, cpack also needs python3-venv (docs/start/install.md).
# test: also what tests/run.sh needs: Go, Java, Maven, Node, and the tools of tests/tools/fetch.sh.
# packages: also what the tests of the packages need.
# kafka: also what the tests with Kafka's own programs need.
# recipes: also what the tests of the recipes need, such as PostgreSQL.
# kubernetes: also what the tests on a real Kubernetes node need.
# platforms: also what makes a tree of another Debian release.
# arm64: also a compiler and an emulator for arm64.
# CATAMARAN_SKIP_DEPS=1 skips the packages, for systems whose packages have other names.
#
# A user other than root needs sudo. The exit code is 3 if this system can't get the packages: it has no apt-get, the
# user lacks the rights, or the distribution doesn't offer them in the necessary versions. No package was changed then.
# The exit code is 1 after other failures, such as those of the network.
set -euo pipefail

readonly EXIT_UNAVAILABLE=3
readonly INSTALL_ATTEMPTS=3

# Each entry is a need: a package, or alternatives with '|' between them. An alternative can have several packages.
# Unless one alternative is installed, the first that the distribution offers is chosen.
readonly BUILD_PACKAGES=(
  ca-certificates ccache cmake dpkg-dev esbuild g++ help2man mold ninja-build pkg-config python3
  libabsl-dev libgrpc++-dev libprotobuf-dev libprotoc-dev libre2-dev protobuf-compiler protobuf-compiler-grpc
  libbz2-dev liblz4-dev libsnappy-dev libzstd-dev zlib1g-dev
  libcli11-dev libfmt-dev libspdlog-dev libtomlplusplus-dev libyaml-dev nlohmann-json3-dev
  'libboost1.81-dev | libboost-dev' libcurl4-openssl-dev libjansson-dev libtinyxml2-dev
  libasio-dev libcpp-httplib-dev libjemalloc-dev librocksdb-dev libssl-dev prometheus-cpp-dev
)
# Upgraded whenever packages for the build are installed. The sanitizers' runtimes need the latest libc, and if its
# headers changed only with the packages for the tests, all that the quickstart has built would be compiled again.
readonly UPGRADED_WITH_BUILD=(libc6-dev)
readonly TEST_PACKAGES=(
  # Another clang-format formats differently, so it is of no use.
  'clang-14 clang-format-14 libclang-rt-14-dev llvm-14 | clang libclang-rt-dev llvm'
  libbenchmark-dev libgmock-dev libgtest-dev
  chromium curl iproute2 kcat openssl procps prometheus python3-grpcio python3-protobuf python3-yaml shellcheck
  python3-jsonschema
)
readonly PACKAGING_PACKAGES=(debootstrap iproute2 lintian openssl python3-yaml)
readonly RECIPE_PACKAGES=(
  'postgresql-15 postgresql-15-wal2json | postgresql-16 postgresql-16-wal2json | postgresql-17 postgresql-17-wal2json'
  postgresql-common python3-venv
)
readonly KUBERNETES_PACKAGES=(
  conntrack containerd containernetworking-plugins git iproute2 iptables openssl runc
  python3-confluent-kafka python3-venv
)
readonly PLATFORM_PACKAGES=(debootstrap rsync)
readonly ARM64_PACKAGES=(g++-aarch64-linux-gnu qemu-user)
# An older version counts neither as installed nor as offered. Where clang is 14, clang-format-14 must come with it.
declare -rA VERSION_MIN=([clang]=15 [cmake]=3.25 [g++]=12 [libboost-dev]=1.81 [libgrpc++-dev]=1.51)
# A command, and the packages that have it. These commands are often installed in other ways.
readonly LANGUAGES=(go:golang-go javac:default-jdk-headless mvn:maven node:nodejs npm:npm)
# Debian's packages start their services. The tests start them themselves, so no service is left running.
readonly SERVICES=(containerd postgresql-common prometheus)
readonly SERVICE_POLICY=/usr/sbin/policy-rc.d
# sudo would remove these from the environment.
readonly PROXY_VARIABLES=http_proxy,https_proxy,no_proxy
readonly APT_GET=(apt-get -o Acquire::Retries=3 -o DPkg::Lock::Timeout=300)

say() { printf 'install-deps: %s\n' "$*" >&2; }

give_up() {
  say "$@"
  exit "$EXIT_UNAVAILABLE"
}

# installed_versions PACKAGE...: prints a line with name and version for each that is installed.
installed_versions() {
  # dpkg-query exits with 1 if it doesn't know one of the names. That isn't a failure here.
  # shellcheck disable=SC2016
  dpkg-query -W -f '${db:Status-Status} ${Package} ${Version}\n' "$@" 2>/dev/null | sed -n 's/^installed //p' || true
}

# offered_versions PACKAGE...: the same for each that the package lists on this machine have.
offered_versions() {
  LC_ALL=C apt-cache policy "$@" 2>/dev/null |
    awk '/^[^ ]/ { name = $1; sub(/:$/, "", name) } $1 == "Candidate:" && $2 != "(none)" { print name, $2 }' || true
}

# usable installed|offered NEED...: prints those of the needs' packages that are so and new enough, each between spaces.
usable() {
  local words=${*:2} packages name version
  read -ra packages <<<"${words//|/}"
  while read -r name version; do
    if [[ -z ${VERSION_MIN[$name]:-} ]] || dpkg --compare-versions "${version#*:}" ge "${VERSION_MIN[$name]}"; then
      printf ' %s ' "$name"
    fi
  done < <("$1_versions" "${packages[@]}")
}

# choose NEED PACKAGES: sets `choice` to the need's first alternative that is among the packages. Fails if none is.
choose() {
  local alternatives alternative package
  IFS='|' read -ra alternatives <<<"$1"
  for alternative in "${alternatives[@]}"; do
    read -ra choice <<<"$alternative"
    for package in "${choice[@]}"; do
      [[ $2 == *" $package "* ]] || continue 2
    done
    return 0
  done
  return 1
}

# Sets `missing` to the packages that meet the needs in `unmet`, and `lacking` to a list of the needs that no offered
# package meets.
choose_missing() {
  local offered need choice package
  offered=$(usable offered "${unmet[@]}")
  missing=()
  lacking=
  for need in "${unmet[@]}"; do
    if choose "$need" "$offered"; then
      for package in "${choice[@]}"; do
        [[ $installed == *" $package "* ]] || missing+=("$package")
      done
    else
      lacking+=${lacking:+, }$(describe "$need")
    fi
  done
}

# describe NEED: such as "libboost1.81-dev or libboost-dev (1.81 or newer)".
describe() {
  local words word text=
  read -ra words <<<"$1"
  for word in "${words[@]}"; do
    text+=" ${word/|/or}${VERSION_MIN[$word]:+ (${VERSION_MIN[$word]} or newer)}"
  done
  printf '%s' "${text# }"
}

# Sets `as_root` to what runs a command as root. Fails if this user can't. Asks for a password only on a terminal.
find_root() {
  as_root=()
  [[ $(id -u) -ne 0 ]] || return 0
  command -v sudo >/dev/null || return 1
  as_root=(sudo "--preserve-env=$PROXY_VARIABLES")
  ! "${as_root[@]}" --non-interactive true 2>/dev/null || return 0
  # Otherwise sudo would ask this user for a password, refuse, and report the attempt to the administrator.
  [[ $(LC_ALL=C sudo --non-interactive --validate 2>&1) != *'may not run sudo'* ]] || return 1
  { : </dev/tty; } 2>/dev/null || return 1
  "${as_root[@]}" --prompt='install-deps: packages are missing. Password of %p for sudo: ' true
}

# Fails if a list couldn't be fetched. Without the option, apt-get only warns of that.
update_lists() {
  say "updating the package lists"
  "${as_root[@]}" "${APT_GET[@]}" -o APT::Update::Error-Mode=any update >"$log" 2>&1 </dev/null && return
  tail -n 5 "$log" >&2
  return 1
}

# with_services_down COMMAND...: runs the command while packages can't start services.
with_services_down() {
  local status=0 service
  if [[ -e $SERVICE_POLICY ]]; then
    "$@"
    return
  fi
  # An interrupted installation must leave nothing behind: other packages would start no services either.
  # shellcheck disable=SC2064
  trap "rm -f '$log'; ${as_root[*]} rm -f '$SERVICE_POLICY'" EXIT
  printf '#!/bin/sh\nexit 101\n' | "${as_root[@]}" tee "$SERVICE_POLICY" >/dev/null
  "${as_root[@]}" chmod 755 "$SERVICE_POLICY"
  "$@" || status=$?
  "${as_root[@]}" rm -f "$SERVICE_POLICY"
  # shellcheck disable=SC2064
  trap "rm -f '$log'" EXIT
  for service in "${SERVICES[@]}"; do
    if [[ " ${missing[*]} " == *" $service "* ]] && command -v systemctl >/dev/null; then
      "${as_root[@]}" systemctl disable "${service%-common}" >/dev/null 2>&1 || true
    fi
  done
  return "$status"
}

# Prints the packages that the clients in other languages need, one per line.
language_packages() {
  local language
  printf '%s\n' git python3-venv
  for language in "${LANGUAGES[@]}"; do
    command -v "${language%:*}" >/dev/null || echo "${language#*:}"
  done
}

# Installs the packages for the needs in `unmet`, and upgrades those in `upgraded`.
install_unmet() {
  local missing lacking attempt are_lists_new=no
  choose_missing
  for ((attempt = 1; attempt <= INSTALL_ATTEMPTS; attempt++)); do
    # Old lists have files that the mirror no longer has, so the lists are also updated after a failed attempt.
    if ((attempt > 1)) || [[ -n $lacking ]]; then
      ! update_lists || are_lists_new=yes
      choose_missing
    fi
    if [[ -n $lacking ]]; then
      [[ $are_lists_new == no ]] || give_up "this distribution doesn't offer $lacking. Nothing was installed."
      continue
    fi
    say "installing ${#missing[@]} missing packages: ${missing[*]}"
    if with_services_down "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive \
      "${APT_GET[@]}" install -y --no-install-recommends --no-remove "${missing[@]}" "${upgraded[@]}" \
      >"$log" 2>&1 </dev/null; then
      say "installed"
      return 0
    fi
    say "attempt $attempt of $INSTALL_ATTEMPTS failed:"
    tail -n 15 "$log" >&2
  done
  say "the missing packages couldn't be installed. Check the network and apt's sources, then run this again."
  return 1
}

main() {
  if [[ ${CATAMARAN_SKIP_DEPS:-} == 1 ]]; then
    say "skipped, because CATAMARAN_SKIP_DEPS=1"
    return 0
  fi
  local wanted=("${BUILD_PACKAGES[@]}") upgraded=() languages
  mapfile -t languages < <(language_packages)
  case ${1:-build} in
    build) upgraded=("${UPGRADED_WITH_BUILD[@]}") ;;
    test) wanted+=("${languages[@]}" "${TEST_PACKAGES[@]}") ;;
    packages) wanted+=("${languages[@]}" "${PACKAGING_PACKAGES[@]}") ;;
    kafka) wanted+=("${languages[@]}" kcat) ;;
    recipes) wanted+=("${RECIPE_PACKAGES[@]}") ;;
    kubernetes) wanted+=("${KUBERNETES_PACKAGES[@]}") ;;
    platforms) wanted+=("${PLATFORM_PACKAGES[@]}") ;;
    arm64) wanted+=("${ARM64_PACKAGES[@]}") ;;
    -h | --help)
      sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}"
      return 0
      ;;
    *)
      say "unknown set '$1'; the sets are: build, test, packages, kafka, recipes, kubernetes, platforms, arm64"
      return 2
      ;;
  esac
  if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
    give_up "this system has no apt-get. To build with its own packages, install the equivalents of those that" \
      "${BASH_SOURCE[0]} lists, and set CATAMARAN_SKIP_DEPS=1."
  fi

  local installed need choice unmet=()
  installed=$(usable installed "${wanted[@]}")
  for need in "${wanted[@]}"; do
    choose "$need" "$installed" || unmet+=("$need")
  done
  [[ ${#unmet[@]} -gt 0 ]] || return 0

  local as_root log
  find_root || give_up "packages are missing, such as $(describe "${unmet[0]}"), and this user is neither root nor" \
    "able to use sudo. To install them, run ${BASH_SOURCE[0]} ${1:-build} as root."
  log=$(mktemp)
  # shellcheck disable=SC2064
  trap "rm -f '$log'" EXIT
  install_unmet
}

main "$@"
fetch=$(dirname "${BASH_SOURCE[0]}")/../tests/tools/fetch.sh
case ${1:-build} in
  test) "$fetch" python go node typescript ;;
  packages) "$fetch" python go node ;;
  kafka) "$fetch" go ;;
esac
