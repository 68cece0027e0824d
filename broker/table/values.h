// What a table stores, and the requests that change it. proto/catamaran/v1/table_service.proto
// explains the fields.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"

namespace catamaran::broker {

// The version and the token of a key that doesn't exist.
inline constexpr Offset kNoVersion{-1};

// Fixed by the API.
inline constexpr size_t kKeysPerWriteMax = 128;
inline constexpr size_t kTableKeyBytesMax = 4096;
inline constexpr int32_t kLeaseMsMin = 1'000;
inline constexpr int32_t kLeaseMsMax = 600'000;

// The last record of a key.
struct KeyState {
  std::optional<std::string> value;  // none: a tombstone
  Offset version{0};                 // the record's offset
  Offset token{0};
  TimestampMs timestamp{0};
  int32_t ttl_ms = 0;  // 0: it isn't a lease
};

struct KeyCondition {
  enum class Kind : uint8_t { kAbsent, kPresent, kVersion, kToken };
  std::string key;
  Kind kind = Kind::kAbsent;
  Offset number{0};  // the version or the token
};

struct KeyChange {
  std::string key;
  std::optional<std::string> value;  // none: a deletion
  int32_t ttl_ms = 0;
};

// A hash of a request's principal, id and content. So only a true repetition has the same one.
struct WriteId {
  uint64_t high = 0;
  uint64_t low = 0;
  auto operator<=>(const WriteId&) const = default;
};

// Changes that take effect together, if all conditions hold. No key is changed twice.
struct TableWrite {
  std::vector<KeyCondition> conditions;
  std::vector<KeyChange> changes;
  std::optional<WriteId> id = {};
};

struct WriteReceipt {
  struct Result {
    Offset version{0};
    Offset token{0};
  };
  std::vector<Result> results;  // one for each change
  bool duplicate = false;
};

}  // namespace catamaran::broker
