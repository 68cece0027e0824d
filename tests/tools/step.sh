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

# maven ARGUMENT...: one at a time, since all share Maven's local repository.
maven() { flock "$out/../maven.lock" mvn --quiet --batch-mode --no-transfer-progress --strict-checksums "$@"; }

# npm_ci FOLDER: installs exactly the packages of FOLDER/package-lock.json. npm fails if the path has a link.
npm_ci() { npm ci --prefix "$(realpath "$1")" --ignore-scripts --no-audit --no-fund --loglevel=error >&2; }
