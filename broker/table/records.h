// A table's records in its log. Headers have what a `write` table needs besides keys and values
// (docs/formats.md). All functions are pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/batch/batch.h"
#include "broker/table/values.h"

namespace catamaran::broker {

struct TableRecord {
  std::string key;
  KeyState state;
  // These two are on the first record of a request that has an id.
  std::optional<WriteId> id = {};
  Offset ids_from{0};      // its leader had forgotten the ids of the records below this offset
  bool is_expiry = false;  // a tombstone that no request has asked for. Only consumers read this
};

// Of a record that has a key. Only a `write` table reads the headers. It ignores invalid ones,
// since any producer might have written to the topic before.
TableRecord ToTableRecord(const Record& record, bool reads_headers);
void AddToBatch(const TableRecord& record, BatchBuilder* batch);

// Upper bounds of the bytes in a batch.
size_t BatchBytesOf(const std::string& key, const std::optional<std::string>& value);
size_t BatchBytesOf(const std::vector<KeyChange>& changes);

}  // namespace catamaran::broker
