#include "client/cli/record/record_decoder.h"

#include "client/cli/registry/schema_text.h"
#include "client/cli/text.h"

namespace catamaran::cli {

const DecodedData* RecordDecoder::DecodeSide(const client::ConsumedRecord& record,
                                             std::string_view data, Side* side) {
  if (fetch_ == nullptr) return nullptr;
  const std::optional<schema::Framed> framed =
      schema::Unframe(data, schema::LastHeader(record.headers, side->header));
  if (!framed.has_value() || (framed->guid.empty() && framed->id < 1)) return nullptr;
  const Cached* cached = Find(*framed, side);
  if (cached == nullptr) return nullptr;
  absl::StatusOr<std::string> json =
      cached->schema.ok() ? (*cached->schema)->ToJson(framed->payload) : cached->schema.status();
  if (!json.ok()) {
    NoteOnce(record, *side, json.status());
    return nullptr;
  }
  side->decoded = {cached->id, *std::move(json)};
  return &side->decoded;
}

const RecordDecoder::Cached* RecordDecoder::Find(const schema::Framed& framed, Side* side) {
  std::pair<int32_t, std::string> name(framed.id, framed.guid);
  const auto found = cache_.find(name);
  if (found != cache_.end() && found->second.schema.ok()) return &found->second;
  const MonotonicTime now = clock_->Now();
  if (found != cache_.end() && now < found->second.retry_at) return nullptr;
  if (now < paused_until_ || side->misses_paid_at >= now + kMissesAtOnce * kMissInterval) {
    return nullptr;
  }
  if (cache_.size() >= kCachedSchemasMax || cached_text_bytes_ >= kCachedTextBytesMax) {
    cache_.clear();
    cached_text_bytes_ = 0;
  }
  const Cached& cached = cache_[std::move(name)] = LookUp(framed);
  if (cached.schema.ok()) return &cached;
  side->misses_paid_at = std::max(side->misses_paid_at, now) + kMissInterval;
  const Reason reason = ReasonOf(cached.schema.status());
  if (reason == Reason::kNotSupported) {  // a broker without a registry
    fetch_ = nullptr;
    return nullptr;
  }
  const bool is_about_schema = reason == Reason::kUnknownSchema ||
                               reason == Reason::kInvalidSchema ||
                               reason == Reason::kPermissionDenied;
  if (!is_about_schema) paused_until_ = cached.retry_at;
  return &cached;
}

RecordDecoder::Cached RecordDecoder::LookUp(const schema::Framed& framed) {
  const absl::StatusOr<client::SchemaDescription> found =
      fetch_({.guid = framed.guid.empty() ? "" : schema::GuidText(framed.guid),
              .id = framed.id,
              .include_deleted = true,
              .with_dependencies = true});
  const MonotonicTime retry_at = clock_->Now() + kRetryAfter;
  if (!found.ok()) return {found.status(), 0, retry_at};
  cached_text_bytes_ += found->schema.text.size();
  for (const auto& [name, text] : found->dependencies) cached_text_bytes_ += text.size();
  return {ParseDescribed(*found), found->schema.id, retry_at};
}

void RecordDecoder::NoteOnce(const client::ConsumedRecord& record, const Side& side,
                             const absl::Status& why) {
  if (!noted_.insert(ReasonOf(why)).second) return;
  note_(Cat("The ", side.name, " at offset ", record.offset.value(), " of ", record.topic, "-",
            record.partition.value(), " seems to name a schema, but can't be decoded. ",
            Printable(FromAbsl(why.message())),
            " Such data is printed as it is stored. --raw turns decoding off."));
}

}  // namespace catamaran::cli
