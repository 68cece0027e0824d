#!/usr/bin/env bash
# Installs the missing Debian 12 packages that Catamaran needs. If none is missing, it ends quickly.
#
#   deploy/install-deps.sh [build|test|packages|kafka|recipes|kubernetes]
# build (default): packages to compile the broker, the client library and the command line, and to pack them.
#   To pack the manual with them, cpack also needs python3-venv (docs/start/install.md).
# test: also what tests/run.sh needs: Go, Java, Maven, Node, and the tools of tests/tools/fetch.sh.
# packages: also what the tests of the packages need.
# kafka: also what the tests with Kafka's own programs need.
# recipes: also what the tests of the recipes need, such as PostgreSQL.
# kubernetes: also what the tests on a real Kubernetes node need.
# CATAMARAN_SKIP_DEPS=1 skips Debian's packages, for systems whose packages have other names.
set -euo pipefail

readonly INSTALL_ATTEMPTS=3

readonly BUILD_PACKAGES=(
  ca-certificates ccache cmake dpkg-dev esbuild g++ help2man mold ninja-build pkg-config python3
  libabsl-dev libgrpc++-dev libprotobuf-dev libprotoc-dev libre2-dev protobuf-compiler protobuf-compiler-grpc
  libbz2-dev liblz4-dev libsnappy-dev libzstd-dev zlib1g-dev
  libcli11-dev libfmt-dev libspdlog-dev libtomlplusplus-dev libyaml-dev nlohmann-json3-dev
  libboost1.81-dev libcjose-dev libcurl4-openssl-dev libjansson-dev libtinyxml2-dev
  libasio-dev libcpp-httplib-dev libjemalloc-dev librocksdb-dev libssl-dev prometheus-cpp-dev
)
readonly TEST_PACKAGES=(
  clang-14 clang-format-14 libclang-rt-14-dev llvm-14
  libbenchmark-dev libgmock-dev libgtest-dev
  chromium curl iproute2 kcat openssl procps prometheus python3-grpcio python3-protobuf python3-yaml shellcheck
  python3-jsonschema
)
readonly PACKAGING_PACKAGES=(debootstrap iproute2 lintian openssl python3-yaml)
readonly RECIPE_PACKAGES=(postgresql-15 postgresql-15-wal2json postgresql-common python3-venv)
readonly KUBERNETES_PACKAGES=(
  conntrack containerd containernetworking-plugins git iproute2 iptables openssl runc
  python3-confluent-kafka python3-venv
)
# A command, and the packages that have it. These commands are often installed in other ways.
readonly LANGUAGES=(go:golang-go javac:default-jdk-headless mvn:maven node:nodejs npm:npm)
# Debian's packages start their services. The tests start them themselves, so no service is left running.
readonly SERVICES=(containerd postgresql-common prometheus)
readonly SERVICE_POLICY=/usr/sbin/policy-rc.d

say() { printf 'install-deps: %s\n' "$*" >&2; }

# Prints those of its arguments that aren't installed, one per line.
missing_packages() {
  local installed
  # dpkg-query exits with 1 if it doesn't know one of the names. That isn't a failure here.
  # shellcheck disable=SC2016
  installed=$(dpkg-query -W -f '${db:Status-Status} ${Package}\n' "$@" 2>/dev/null |
    sed -n 's/^installed //p' || true)
  comm -23 <(printf '%s\n' "$@" | sort -u) <(sort -u <<<"$installed")
}

# True if the package lists on this machine have all of the packages.
lists_know() {
  local candidates
  candidates=$(apt-cache policy "$@" 2>/dev/null | grep -c 'Candidate: [^(]' || true)
  [[ $candidates -eq $# ]]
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

main() {
  if [[ ${CATAMARAN_SKIP_DEPS:-} == 1 ]]; then
    say "skipped, because CATAMARAN_SKIP_DEPS=1"
    return 0
  fi
  local wanted=("${BUILD_PACKAGES[@]}") languages
  mapfile -t languages < <(language_packages)
  case ${1:-build} in
    build) ;;
    test) wanted+=("${languages[@]}" "${TEST_PACKAGES[@]}") ;;
    packages) wanted+=("${languages[@]}" "${PACKAGING_PACKAGES[@]}") ;;
    kafka) wanted+=("${languages[@]}" kcat) ;;
    recipes) wanted+=("${RECIPE_PACKAGES[@]}") ;;
    kubernetes) wanted+=("${KUBERNETES_PACKAGES[@]}") ;;
    -h | --help)
      sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}"
      return 0
      ;;
    *)
      say "unknown set '$1'; the sets are: build, test, packages, kafka, recipes, kubernetes"
      return 2
      ;;
  esac
  if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
    say "this system has no apt-get. Install the equivalents of these Debian 12 packages, then set"
    say "CATAMARAN_SKIP_DEPS=1:"
    say "${wanted[*]}"
    return 1
  fi

  local missing
  mapfile -t missing < <(missing_packages "${wanted[@]}")
  if [[ ${#missing[@]} -eq 0 ]]; then
    return 0
  fi

  local as_root=()
  if [[ $(id -u) -ne 0 ]]; then
    if ! command -v sudo >/dev/null; then
      say "${#missing[@]} packages are missing, and this user isn't root and has no sudo. Run as root:"
      say "apt-get update && apt-get install --no-install-recommends ${missing[*]}"
      return 1
    fi
    as_root=(sudo)
  fi
  say "installing ${#missing[@]} missing packages: ${missing[*]}"

  local log attempt
  log=$(mktemp)
  # shellcheck disable=SC2064
  trap "rm -f '$log'" EXIT
  for ((attempt = 1; attempt <= INSTALL_ATTEMPTS; attempt++)); do
    # Old lists have files that the mirror no longer has, so the lists are also updated after a failed attempt.
    if ((attempt > 1)) || ! lists_know "${missing[@]}"; then
      say "updating the package lists"
      "${as_root[@]}" apt-get -o Acquire::Retries=3 -o DPkg::Lock::Timeout=300 update >"$log" 2>&1 ||
        tail -n 5 "$log" >&2
    fi
    if with_services_down "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive \
      apt-get -o Acquire::Retries=3 -o DPkg::Lock::Timeout=300 install -y --no-install-recommends --no-remove \
      "${missing[@]}" >"$log" 2>&1 </dev/null; then
      say "installed"
      return 0
    fi
    say "attempt $attempt of $INSTALL_ATTEMPTS failed:"
    tail -n 15 "$log" >&2
  done
  say "could not install: ${missing[*]}. Check the network and /etc/apt/sources.list, then run this again."
  return 1
}

main "$@"
fetch=$(dirname "${BASH_SOURCE[0]}")/../tests/tools/fetch.sh
case ${1:-build} in
  test) "$fetch" python go node typescript ;;
  packages) "$fetch" python go node ;;
  kafka) "$fetch" go ;;
esac
