#!/usr/bin/env bash
# Installs the package outside of the tree in each way that README.md shows, and runs its examples with real brokers.
#
#   client/node/install_test.sh BUILD      # a build of the project, such as build/release
set -euo pipefail

readonly AVSC=avsc@5.7.9 # for the README's record with a schema
package=$(cd -P "$(dirname "${BASH_SOURCE[0]}")" && pwd)
catamaran=$(cd "$1" && pwd)/client/cli/catamaran
folder=$(mktemp -d)
clusters=()
trap 'kill "${clusters[@]}" 2>/dev/null || true; wait; rm -rf "$folder"' EXIT
export npm_config_audit=false npm_config_fund=false npm_config_loglevel=error npm_config_prefer_offline=true

# address_of NAME: waits for that cluster.
address_of() {
  "$catamaran" --quiet dev status --data "$folder/$1" --wait=60s --output=json |
    node -p 'JSON.parse(fs.readFileSync(0)).brokers[0].client_address'
}
"$catamaran" --quiet dev start --nodes=1 --base-port=0 --data "$folder/open" >/dev/null &
clusters+=($!)
"$catamaran" --quiet dev start --nodes=1 --base-port=0 --data "$folder/closed" --secure >/dev/null &
clusters+=($!)
open=$(address_of open)
closed=$(address_of closed)

# example NUMBER ADDRESS: writes that example of README.md into a file.
example() {
  awk -v wanted="$1" '/^```$/ { copies = 0 } copies; /^```js$/ { copies = ++seen == wanted }' "$package/README.md" |
    sed "s/localhost:7400/$2/" >"example-$1.mjs"
}

# expect NUMBER ADDRESS PATTERN: the example ends by itself, and prints a line with the pattern.
expect() {
  example "$1" "$2"
  timeout 100 node "example-$1.mjs" | tee output
  grep -q "$3" output
}

# try WAY SOURCE: installs the package into a new folder, and runs the examples there.
try() {
  echo "== from $1"
  mkdir "$folder/$1"
  cd "$folder/$1"
  echo '{"type": "module"}' >package.json
  npm install "$2" "$AVSC"
  cp "$folder"/closed/secrets/{ca.pem,admin.password} .
  expect 1 "$open" '^cars has 6 partitions$'
  expect 2 "$open" '^stored in cars-[0-5] at offset 0$'
  # This one reads until Ctrl-C.
  example 3 "$open"
  mkfifo records
  timeout --foreground 100 node example-3.mjs >records &
  [[ $(head -n 1001 records | grep -c -E '^car-[0-9]+ is (parked|driving)$') -eq 1001 ]]
  kill -INT $!
  wait $!
  expect 4 "$open" '^the order is confirmed$'
  expect 5 "$open" '^washed car-[0-9]* in attempt 1$'
  expect 6 "$open" '^scheduled for 2'
  "$catamaran" --quiet --brokers "$open" consume cars --offset start:end --output json |
    grep -E 'catamaran.deliver-at"[^0-9]*[0-9]{13}"' >/dev/null
  expect 7 "$open" '^a car was sold$'
  expect 8 "$open" '^stored a car with schema 1$'
  [[ $("$catamaran" --quiet --brokers "$open" consume plates --offset start:end) == '{"plate":"TX-7"}' ]]
  "$catamaran" --quiet --brokers "$open" table create config >/dev/null
  expect 9 "$open" '^the limit is 80$'
  expect 10 "$closed" '^logged in, and found 0 topics$'
  "$catamaran" --quiet --brokers "$open" queue delete wash --yes >/dev/null
  for topic in cars config dlq.wash plates; do
    "$catamaran" --quiet --brokers "$open" topic delete "$topic" --yes >/dev/null
  done
}

if [[ $(grep -c '^```js$' "$package/README.md") -ne 10 ]]; then
  echo "This test must run each example of README.md." >&2
  exit 1
fi

try folder "$package"

try file "$folder/$(cd "$folder" && npm pack --silent "$package" | tail -n 1)"
"$package/../../tests/tools/fetch.sh" typescript
modules=$package/../../build/tools/typescript/node_modules
cp "$package/test/usage.ts" .
"$modules/.bin/tsc" --noEmit --strict --module node16 --lib es2022 --typeRoots "$modules/@types" --types node usage.ts

# A repository with the files as they are now, also those that aren't committed.
mkdir -p "$folder/repository/client/node"
cd "$folder/repository"
tar -C "$package" --exclude=node_modules -c . | tar -C client/node -x
git init --quiet
git config user.name test
git config user.email test@example.com
git add .
git commit --quiet --message 'The project'
git branch node "$(git commit-tree -m 'The package for Node' HEAD:client/node)"
try git "git+file://$folder/repository#node"
