#!/usr/bin/env bash
# Installs the compiler and the libraries of deploy/environment.yml from conda-forge in build/conda-forge, without
# root. If they are up to date, it ends quickly.
#
#   deploy/install-conda.sh
#
# Needs micromamba, mamba or conda, and Linux on x86-64 with glibc 2.28 or newer. Your settings of proxies and mirrors
# apply, and those of channels don't.
set -euo pipefail

readonly GLIBC_MIN=2.28

say() { printf 'install-conda: %s\n' "$*" >&2; }
fail() {
  say "$*"
  exit 1
}

check_system() {
  local system libc
  system=$(uname -sm)
  [[ $system == 'Linux x86_64' ]] || fail "the build from conda-forge needs Linux on x86-64, and this is $system."
  libc=$(getconf GNU_LIBC_VERSION 2>/dev/null) ||
    fail "the build from conda-forge needs glibc, and this system has another C library, such as musl."
  printf '%s\n' "$GLIBC_MIN" "${libc#glibc }" | sort -C -V ||
    fail "the build from conda-forge needs glibc $GLIBC_MIN or newer, and this system has $libc."
}

# The installers of mamba and conda set up a shell function, which a script doesn't see, and these variables.
find_installer() {
  local name
  for name in micromamba mamba "${MAMBA_EXE:-}" conda "${CONDA_EXE:-}"; do
    if type -P "$name"; then return 0; fi
  done
  say "this needs micromamba, mamba or conda, and none of them is on the PATH. Install your distribution's package"
  say "of one of them, or follow \"Micromamba Installation\" in the documentation of Mamba: micromamba is a single"
  fail "program, and needs no root. Then run this again."
}

if [[ $# -gt 0 ]]; then
  sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}"
  [[ $1 == -h || $1 == --help ]] || exit 2
  exit 0
fi
check_system
cd -P "$(dirname "${BASH_SOURCE[0]}")/.."
readonly prefix=$PWD/build/conda-forge
readonly stamp=$prefix/catamaran.stamp

# As arguments, since `conda env create` has no option that overrides the user's channels.
mapfile -t packages < <(sed -n '/^dependencies:/,$s/^ *- *\([^ #]*\).*/\1/p' deploy/environment.yml)
# An environment works only at the path where it was installed.
wanted=$(printf '%s\n' "$prefix" "${packages[@]}")
[[ ! -f $stamp || $(<"$stamp") != "$wanted" ]] || exit 0

installer=$(find_installer)
options=(--yes --quiet --prefix "$prefix" --override-channels --channel conda-forge --no-pin)
[[ ${installer##*/} != conda ]] || options+=(--no-default-packages)
say "installing ${#packages[@]} packages and what they need with ${installer##*/}: 1.5 GiB in build/conda-forge"
# The stamp goes first and comes last. The build goes, too: new headers have old times, so ninja would miss them.
rm -f "$stamp"
rm -rf "$prefix" build/conda
mkdir -p build
# The packages must also run on older systems and processors than this one, where the archive is unpacked.
CONDA_OVERRIDE_GLIBC=$GLIBC_MIN CONDA_OVERRIDE_ARCHSPEC=x86_64 \
  "$installer" create "${options[@]}" "${packages[@]}" </dev/null >&2 ||
  fail "${installer##*/} couldn't install the packages. Check the network and the free space, then run this again."
printf '%s\n' "$wanted" >"$stamp"
say "installed"
