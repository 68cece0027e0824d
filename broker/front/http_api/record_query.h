// The parameters of GET /api/topics/NAME/records (docs/develop/http.md). Pure.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/front/http/http_message.h"
#include "schema/record_filter.h"

namespace catamaran::broker {

inline constexpr int64_t kNoQueryLimit = std::numeric_limits<int64_t>::max();

// Where a read begins or ends.
struct QueryPoint {
  enum class Kind : uint8_t { kStart, kEnd, kLast, kTime, kOffset, kOffsets };
  Kind kind = Kind::kStart;
  // kLast: how many records. kTime: milliseconds since 1970. kOffset: one for all partitions.
  // kOffsets: one for each.
  std::vector<int64_t> values;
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
  RecordFilter filter;
  // The watch of a table: the topic must have this id, and all tombstones from `from` on.
  std::optional<Uuid> watch;
  std::string warning;  // about `from` and `until`: printable ASCII. Empty: none
};

// Also looks at the headers Accept and Last-Event-ID. "@-1h" is relative to `now`.
// Fails with kInvalidArgument.
absl::StatusOr<RecordQuery> ParseRecordQuery(const HttpRequest& request, TimestampMs now);

}  // namespace catamaran::broker
