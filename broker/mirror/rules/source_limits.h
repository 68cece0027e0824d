// Which records a source's topic takes, by its settings. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/batch/batch.h"
#include "metadata/image/config_values.h"

namespace catamaran::broker::mirror {

// What some records need of a topic that is to take them.
struct RecordDemands {
  int64_t records = 0;
  size_t batch_bytes = 0;  // of the largest one that was packed alone
  TimestampMs oldest{INT64_MAX};
  TimestampMs newest{INT64_MIN};
  bool lacks_key = false;  // at least one does
};

struct SourceLimits {
  // The names to ask the source for. A setting that it doesn't show sets no limit.
  static std::vector<std::string> Settings();
  static SourceLimits Of(const metadata::ConfigValues& settings);

  // A sentence for each reason for which the source would refuse the records, with its cure.
  std::vector<std::string> Refusals(const RecordDemands& demands, TimestampMs now) const;
  bool operator==(const SourceLimits&) const = default;

  size_t batch_bytes = kBatchBytesLimit;
  std::optional<Codec> codec;  // in which it stores all batches, and measures them
  int64_t age_ms = INT64_MAX;  // of a record's timestamp
  int64_t ahead_ms = INT64_MAX;
  bool needs_keys = false;
  bool has_old_format = false;  // from before Kafka 0.11, without producer ids and headers
};

inline constexpr char kOldFormatRefusal[] =
    "The source stores records in a format from before Kafka 0.11, so it can't take a return. Set "
    "the topic's message.format.version there to the version of its brokers.";

}  // namespace catamaran::broker::mirror
