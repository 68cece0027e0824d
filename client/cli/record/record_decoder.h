// Decodes the keys and values that name a schema, for `consume`. One thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "base/clock.h"
#include "base/error.h"
#include "client/cli/record/record_template.h"
#include "client/schema_registry.h"
#include "schema/wire.h"

namespace catamaran::cli {

class RecordDecoder {
 public:
  // When one of these is reached, the cache starts empty again.
  static constexpr size_t kCachedSchemasMax = 10'000;
  static constexpr size_t kCachedTextBytesMax = 32 << 20;
  // Other binary data can seem to name a new schema in every record. So only so many look-ups can
  // fail at once, and then one in each interval. Keys and values are counted separately.
  static constexpr int kMissesAtOnce = 100;
  static constexpr Duration kMissInterval = std::chrono::milliseconds(100);
  // How long a failure is remembered, and that no subject of a schema fits the topic.
  static constexpr Duration kRetryAfter = std::chrono::seconds(30);

  using Fetch =
      std::function<absl::StatusOr<client::SchemaDescription>(const client::SchemaQuery&)>;
  using Note = std::function<void(std::string_view)>;

  // Without `fetch`, it decodes nothing. `note` gets the first failure of each kind.
  // `decodes_all`: also what schema::IsWrittenWith rejects.
  RecordDecoder(Fetch fetch, Note note, Clock* clock, bool decodes_all = false)
      : fetch_(std::move(fetch)),
        note_(std::move(note)),
        clock_(clock),
        decodes_all_(decodes_all) {}

  // The view is valid until the next call. What can't be decoded stays as it is.
  RecordView Decode(const client::ConsumedRecord& record) {
    // Inline, so that most records without a schema cost no call.
    const auto decode = [&](const std::optional<std::string_view>& data, Side* side) {
      const bool might_name_one =
          data.has_value() &&
          (!record.headers.empty() || schema::Unframe(*data, std::nullopt).has_value());
      return might_name_one ? DecodeSide(record, *data, side) : nullptr;
    };
    return {record.topic,
            record.partition,
            record.offset,
            record.leader_epoch,
            record.timestamp,
            record.key,
            record.value,
            record.headers,
            decode(record.key, &key_),
            decode(record.value, &value_)};
  }

 private:
  struct Side {
    const char* name;
    std::string_view header;
    DecodedData decoded;
    MonotonicTime misses_paid_at;  // each miss moves it on by kMissInterval
  };
  struct Cached {
    absl::StatusOr<std::shared_ptr<const schema::Schema>> schema;
    int32_t id = 0;
    MonotonicTime retry_at;               // of a failure
    std::set<std::string> subjects = {};  // that have it
    bool is_doubted = false;              // none of them fitted a record, which is a failure
  };
  using Name = std::tuple<int32_t, std::string_view, std::string_view, bool>;
  struct ByName {  // std::less<> can't compare the two kinds of tuples with clang 14
    using is_transparent = void;
    bool operator()(const Name& a, const Name& b) const { return a < b; }
  };

  const DecodedData* DecodeSide(const client::ConsumedRecord& record, std::string_view data,
                                Side* side);
  // Null: the registry can't be asked now.
  Cached* Find(const schema::Framed& framed, std::string_view topic, Side* side);
  Cached LookUp(const schema::Framed& framed, const std::string& subject);
  void NoteOnce(const client::ConsumedRecord& record, const Side& side, const absl::Status& why);

  Fetch fetch_;
  const Note note_;
  Clock* const clock_;
  const bool decodes_all_;
  Side key_{"key", schema::kKeyHeader};
  Side value_{"value", schema::kValueHeader};
  // By id, GUID, topic and side: a schema can join another subject after its first look-up.
  std::map<std::tuple<int32_t, std::string, std::string, bool>, Cached, ByName> cache_;
  size_t cached_text_bytes_ = 0;
  MonotonicTime paused_until_;  // after a look-up without an answer
  std::set<Reason> noted_;
  bool has_noted_doubt_ = false;
};

}  // namespace catamaran::cli
