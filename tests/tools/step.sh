# shellcheck shell=bash
# For scripts that fetch or build something into the folder $out, and only once.

# step NAME FILE...: runs make_NAME, which fills $out/NAME, unless it has succeeded with the same files.
step() (
  local stamp=${out:?}/$1.stamp sum
  sum=$(cat "${@:2}" | sha256sum)
  exec 9>"$out/$1.lock"
  flock 9
  [[ ! -e $out/$1 || ! -e $stamp || $(<"$stamp") != "$sum" ]] || exit 0
  echo "fetch.sh: making $out/$1" >&2
  rm -rf "$stamp" "${out:?}/$1"
  "make_$1"
  echo "$sum" >"$stamp"
)

# Python's packages of requirements.txt, whose hashes pip checks.
make_venv() {
  python3 -m venv "$out/venv"
  "$out/venv/bin/pip" install --quiet --disable-pip-version-check --no-compile --require-hashes \
    --requirement requirements.txt
}

# conda_install FOLDER PACKAGE...: from conda-forge. Debian 12 has no client for conda's packages, so $out/venv must
# have one: rattler, the conda project's own library (tests/deploy/requirements.txt).
conda_install() {
  timeout --verbose 900 "$out/venv/bin/python" - "$@" <<'PYTHON'
import asyncio, os, sys, rattler
records = asyncio.run(rattler.solve(["conda-forge"], sys.argv[2:], virtual_packages=rattler.VirtualPackage.detect()))
asyncio.run(rattler.install(records, sys.argv[1], show_progress=False))
os._exit(0)  # rattler has threads that can crash while Python shuts down
PYTHON
}

# maven ARGUMENT...: one at a time, since all share Maven's local repository.
maven() { flock "$out/../maven.lock" mvn --quiet --batch-mode --no-transfer-progress --strict-checksums "$@"; }

# npm_ci FOLDER: installs exactly the packages of FOLDER/package-lock.json. npm fails if the path has a link.
npm_ci() { npm ci --prefix "$(realpath "$1")" --ignore-scripts --no-audit --no-fund --loglevel=error >&2; }
