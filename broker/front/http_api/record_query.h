// The parameters of GET /api/topics/NAME/records (docs/http.md). Pure.
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "broker/front/http/http_message.h"

namespace re2 {
class RE2;
}  // namespace re2

namespace catamaran::broker {

inline constexpr int64_t kNoQueryLimit = std::numeric_limits<int64_t>::max();

// Where a read begins or ends.
struct QueryPoint {
  enum class Kind : uint8_t { kStart, kEnd, kLast, kTime, kOffset, kOffsets };
  Kind kind = Kind::kStart;
  // kLast: how many offsets. kTime: milliseconds since 1970. kOffset: one for all partitions.
  // kOffsets: one for each.
  std::vector<int64_t> values;
};

// A record must meet all conditions. The time to check that is linear in the record's size.
struct QueryFilter {
  std::optional<std::string> key;
  std::string text;
  std::shared_ptr<const re2::RE2> pattern;
  // Where `text` and `pattern` can occur.
  bool in_key = true;
  bool in_value = true;
  bool in_headers = true;
  std::vector<std::string> path;  // to a part of a JSON value, which must be `wanted`
  std::string wanted;

  bool empty() const { return !key.has_value() && text.empty() && !pattern && path.empty(); }
  bool Accepts(const Record& record) const;
};

struct RecordQuery {
  enum class Format : uint8_t { kJson, kValue, kRaw, kEvents };

  // In the order given, at most kPartitionsPerRequestMax. Empty means all partitions.
  std::vector<int32_t> partitions;
  QueryPoint from;
  QueryPoint until = {QueryPoint::Kind::kEnd};
  bool follow = false;
  bool uncommitted = false;
  bool download = false;
  bool decode = true;
  bool decode_all = false;  // also what schema::IsWrittenWith rejects
  int64_t limit = kNoQueryLimit;
  int64_t scan_bytes = kNoQueryLimit;
  int64_t cut = kNoQueryLimit;
  int64_t newest = kNoQueryLimit;
  Format format = Format::kJson;
  QueryFilter filter;
};

// Also looks at the headers Accept and Last-Event-ID. "@-1h" is relative to `now`.
// Fails with kInvalidArgument.
absl::StatusOr<RecordQuery> ParseRecordQuery(const HttpRequest& request, TimestampMs now);

}  // namespace catamaran::broker
