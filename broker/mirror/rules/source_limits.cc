#include "broker/mirror/rules/source_limits.h"

#include "base/text.h"
#include "broker/mirror/rules/settings.h"
#include "metadata/image/batch_limit.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker::mirror {
namespace {

// Records grow older while a return runs. So a tenth of the source's limit must be left, or this.
constexpr int64_t kAgeMarginMs = 3'600'000;

}  // namespace

std::vector<std::string> SourceLimits::Settings() {
  return {"cleanup.policy",
          "compression.type",
          "max.message.bytes",
          "message.format.version",
          "message.timestamp.after.max.ms",
          "message.timestamp.before.max.ms",
          "message.timestamp.type",
          "segment.bytes",
          kOldTimestampLimit,
          metadata::kBatchLimitName,
          metadata::kWritesName};
}

SourceLimits SourceLimits::Of(const metadata::ConfigValues& settings) {
  const auto text = [&](const char* name) {
    return settings.contains(name) ? settings.at(name) : std::string();
  };
  const auto limit = [&](const char* name) {
    const int64_t number = ParseNumber<int64_t>(text(name)).value_or(-1);
    return number < 0 ? INT64_MAX : number;
  };
  // Kafka 3.6 to 3.9 have both settings, and use the old one while the new one has its default.
  const bool is_catamaran = settings.contains(metadata::kWritesName);
  const auto time_limit = [&](const char* name) {
    return limit(name) < INT64_MAX || is_catamaran ? limit(name) : limit(kOldTimestampLimit);
  };
  const int64_t of_cluster = settings.contains(metadata::kBatchLimitName)
                                 ? limit(metadata::kBatchLimitName)
                                 : metadata::kBatchLimitMax;
  SourceLimits limits;
  limits.batch_bytes = static_cast<size_t>(
      std::min({limit("max.message.bytes"), limit("segment.bytes"), of_cluster}));
  const std::string compression = text("compression.type");
  limits.codec = compression == "uncompressed" ? Codec::kNone : CodecFromName(compression);
  if (text("message.timestamp.type") != "LogAppendTime") {
    limits.age_ms = time_limit("message.timestamp.before.max.ms");
    limits.ahead_ms = time_limit("message.timestamp.after.max.ms");
  }
  limits.needs_keys = text("cleanup.policy").find("compact") != std::string::npos;
  const std::string format = text("message.format.version");
  limits.has_old_format = !is_catamaran && format.starts_with("0.") && !format.starts_with("0.11");
  return limits;
}

std::vector<std::string> SourceLimits::Refusals(const RecordDemands& demands,
                                                TimestampMs now) const {
  std::vector<std::string> refusals;
  if (demands.records == 0) return refusals;
  if (has_old_format) refusals.push_back(kOldFormatRefusal);
  if (demands.batch_bytes > batch_bytes)
    refusals.push_back(Cat("A record is too large for the source, which takes ", batch_bytes,
                           " bytes. Raise the topic's max.message.bytes there to ",
                           demands.batch_bytes,
                           " or more, and keep its segment.bytes above that. In Catamaran, "
                           "limits.batch_bytes must allow it, too."));
  const auto too_far = [&](const char* how, int64_t distance_ms, const char* setting) {
    refusals.push_back(Cat("A record's timestamp is too ", how,
                           " for the source. Raise the topic's ", setting, " there well above ",
                           distance_ms, ", or before Kafka 3.6 its ", kOldTimestampLimit, "."));
  };
  // Clients choose timestamps, so the first subtraction must not overflow.
  const int64_t age = now.value() - std::max(demands.oldest.value(), now.value() - INT64_MAX);
  if (age_ms < INT64_MAX && age > age_ms - std::min(age_ms / 10, kAgeMarginMs))
    too_far("old", age, "message.timestamp.before.max.ms");
  if (demands.newest > now && demands.newest - now > ahead_ms)
    too_far("far ahead", demands.newest - now, "message.timestamp.after.max.ms");
  if (needs_keys && demands.lacks_key)
    refusals.push_back(
        "A record has no key, and the source compacts the topic, so it would refuse that record. "
        "Copy the topic with another tool, and name only the other topics.");
  return refusals;
}

}  // namespace catamaran::broker::mirror
