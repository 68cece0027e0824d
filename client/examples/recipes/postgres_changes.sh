#!/usr/bin/env bash
# Copies the changes of a PostgreSQL database into a topic, at least once, until it's stopped (docs/develop/recipes.md).
#
#   postgres_changes.sh SLOT TOPIC
#
# SLOT is a logical replication slot with the plugin wal2json. A record's key is SCHEMA.TABLE, and its value is the
# change in wal2json's format 2. The variables of psql and catamaran apply, such as PGDATABASE and CATAMARAN_BROKERS.
set -euo pipefail

[[ $# -eq 2 ]] || { sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}" >&2; exit 2; }
readonly slot=$1 topic=$2
export PGCLIENTENCODING=UTF8

# sql STATEMENT [POSITION]: prints the rows. With FETCH_COUNT, psql doesn't keep a whole backlog in memory.
sql() {
  psql --no-psqlrc --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1 --set=FETCH_COUNT=1000 \
    --set=slot="$slot" --set=position="${2:-}" <<<"$1"
}

# Peeking leaves the changes in the slot. As JSON, a line that was cut off is rejected instead of stored.
readonly PEEK="
  SELECT json_build_object('key', (data::json->>'schema') || '.' || (data::json->>'table'), 'value', data)
  FROM pg_logical_slot_peek_changes(:'slot', :'position', NULL, 'format-version', '2', 'include-transaction', 'false')"

# The slot advances only after the brokers have acknowledged every change up to the position.
copy_changes() {
  local position
  position=$(sql "SELECT pg_current_wal_flush_lsn()") &&
    sql "$PEEK" "$position" | catamaran --quiet produce "$topic" --json >/dev/null &&
    sql "SELECT pg_replication_slot_advance(:'slot', :'position')" "$position" >/dev/null
}

while true; do
  copy_changes || echo "Copying failed. The changes stay in the slot $slot for the next attempt." >&2
  sleep 1
done
