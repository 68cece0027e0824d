#!/usr/bin/env bash
# Installs the module outside of the checkout in three ways, as a user would, and runs the README's examples with a
# broker. The program also has stubs of its own. Needs git and protoc.
#
#   client/go/install_test.sh [BUILD]    BUILD: a build of the project; default: build/release
set -euo pipefail
module=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
build=$(cd "${1:-$module/../../build/release}" && pwd)
folder=$(mktemp -d)
broker=
trap '[[ -z $broker ]] || { kill "$broker" && wait "$broker"; } || true; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
readonly REPOSITORY=github.com/catamaran-log/catamaran
readonly MODULE=$REPOSITORY/client/go
readonly GOAVRO=github.com/linkedin/goavro/v2@v2.15.0 # for the README's record with a schema

read -r client peer http < <(python3 -c '
import socket
listeners = [socket.create_server(("127.0.0.1", 0)) for _ in range(3)]
print(*(listener.getsockname()[1] for listener in listeners))')
readonly ADDRESS=127.0.0.1:$client

# Each Go example of the README becomes a function, with the first word of its heading as the name. The one for TLS is
# only compiled: security_test.go runs it.
write_program() {
  cat <<PROGRAM
package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"time"

	_ "example.com/program/own"
	catamaran "$MODULE"
	"$MODULE/catamaranv1"
	"${GOAVRO%@*}"
)

var caFile, password, brokers = "", "", []string{}
var admin, _ = catamaran.NewAdmin("$ADDRESS")
var producer, _ = catamaran.NewProducer(catamaran.ProducerOptions{Brokers: []string{"$ADDRESS"}})

func main() {
	defer producer.Close(context.Background())
	for _, example := range []func(context.Context) error{
		Manage, Store, Read, Any, Write, Process, Work, Schedule, Tables, A,
	} {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
		if err := example(ctx); err != nil && !errors.Is(err, context.Canceled) {
			panic(err)
		}
		stop()
	}
}
PROGRAM
  awk '/^## / { name = $2 }
       /^```$/ && inside { inside = 0; print "}" }
       inside { print }
       /^```go$/ { inside = 1; print "func " name "(ctx context.Context) error {" }' "$module/README.md" |
    sed "s/127.0.0.1:7400/$ADDRESS/"
}

from_checkout() { go mod edit -replace "$MODULE=$module"; }

from_proxy_folder() {
  local versions=$folder/proxy/$MODULE/@v version=v0.0.1
  mkdir -p "$versions"
  cp "$module/go.mod" "$versions/$version.mod"
  echo "{\"Version\": \"$version\"}" >"$versions/$version.info"
  git -C "$folder/repository" archive --prefix="$MODULE@$version/" -o "$versions/$version.zip" HEAD:client/go
  GOPROXY=file://$folder/proxy go mod download "$MODULE@$version"
  go mod edit -require "$MODULE@$version"
}

from_git() {
  local commit
  commit=$(git -C "$folder/repository" rev-parse HEAD)
  git config --global "url.file://$folder/repository.insteadOf" "https://$REPOSITORY"
  GOPRIVATE=${REPOSITORY%/*} go get "$MODULE@$commit"
}

catamaran() { timeout 120 "$build/client/cli/catamaran" --brokers "$ADDRESS" --quiet "$@"; }

# run_program NUMBER: the examples of the consumer, the loop and the queue run until they are interrupted.
run_program() {
  local line printed=
  coproc exec setpriv --pdeathsig KILL ./program # `timeout` would pass on only the first interrupt
  local pid=$COPROC_PID
  exec 3<&"${COPROC[0]}"
  while read -r -t 60 line <&3; do
    printed+="$line; "
    [[ $line != transaction* ]] || printed+="$(catamaran consume invoices --offset start --num 1); "
    [[ $line != "car-1 is parked" && $line != transaction* && $line != attempt* ]] || kill -INT "$pid"
  done
  local expected="stored in partition 0 at offset 0; car-1 is parked; group billing; "
  if [[ $printed != "${expected}transaction $1 ended at line 2; due; attempt 1 for car-2; the limit is 80; " ]]; then
    echo "The program printed: $printed" >&2
    exit 1
  fi
  wait "$pid"
}

GOBIN=$folder/bin go -C "$module" install google.golang.org/protobuf/cmd/protoc-gen-go
go -C "$module" mod download

# The user's settings of git and the user's module cache stay as they are. That cache serves the dependencies.
GOPROXY=file://$(go env GOMODCACHE)/cache/download,$(go env GOPROXY)
export GOPROXY GOMODCACHE=$folder/modules GOSUMDB=off GOFLAGS="-trimpath -buildvcs=false"
export GIT_CONFIG_GLOBAL=$folder/gitconfig GIT_ALLOW_PROTOCOL=file

mkdir -p "$folder/repository/client"
cp -r "$module" "$folder/repository/client/go"
git -C "$folder/repository" init --quiet --initial-branch=main
git -C "$folder/repository" add .
git -C "$folder/repository" -c user.name=test -c user.email=test@example.com commit --quiet --message="The module"

"$build/broker/catamarand" --data.directory="$folder/data" --listen.client="$ADDRESS" \
  --listen.peer="127.0.0.1:$peer" --listen.http="127.0.0.1:$http" >"$folder/log" 2>&1 &
broker=$!
catamaran cluster info --wait 60s >/dev/null
catamaran table create config >/dev/null

runs=0
for way in from_checkout from_proxy_folder from_git; do
  mkdir -p "$folder/$way"
  cd "$folder/$way"
  go mod init example.com/program 2>/dev/null
  write_program >main.go
  PATH=$folder/bin:$PATH protoc -I "$module/../../proto" --go_out=. --go_opt=module=example.com/program \
    --go_opt=Mcatamaran/v1/records.proto=example.com/program/own catamaran/v1/records.proto
  "$way"
  go mod edit -require "$GOAVRO"
  go mod tidy
  go build -o program .
  catamaran topic create invoices
  run_program $((++runs))
  [[ $(catamaran consume cars --offset start:end --grep TX-7) == '{"plate":"TX-7"}' ]]
  catamaran consume invoices --offset start:end --output json |
    grep -E 'catamaran.deliver-at"[^0-9]*[0-9]{13}"' >/dev/null
  catamaran queue delete billing-jobs --yes
  for topic in cars invoices dlq.billing-jobs; do catamaran topic delete "$topic" --yes; done
  catamaran group delete sales --yes
  echo "$way: the README's examples have run."
done
