#include "client/cli/record/record_decoder.h"

#include "client/cli/registry/schema_text.h"
#include "client/cli/text.h"
#include "schema/subjects.h"

namespace catamaran::cli {
namespace {

std::string NameOfData(const client::ConsumedRecord& record, const char* side) {
  return Cat("The ", side, " at offset ", record.offset.value(), " of ", record.topic, "-",
             record.partition.value());
}

}  // namespace

const DecodedData* RecordDecoder::DecodeSide(const client::ConsumedRecord& record,
                                             std::string_view data, Side* side) {
  if (fetch_ == nullptr) return nullptr;
  const std::optional<schema::Framed> framed =
      schema::Unframe(data, schema::LastHeader(record.headers, side->header));
  if (!framed.has_value() || (framed->guid.empty() && framed->id < 1)) return nullptr;
  Cached* const cached = Find(*framed, record.topic, side);
  if (cached == nullptr) return nullptr;
  const auto is_in = [&](const std::string& subject) { return cached->subjects.contains(subject); };
  if (!decodes_all_ && cached->schema.ok() &&
      !schema::IsWrittenWith(**cached->schema, *framed, record.topic, side->name, record.headers,
                             is_in)) {
    cached->is_doubted = true;
    if (std::exchange(has_noted_doubt_, true)) return nullptr;
    note_(Cat(NameOfData(record, side->name), " seems to name schema ", cached->id,
              ", which is neither in the subject ", record.topic, "-", side->name,
              " nor in one for its record's name. Such data is printed as it is stored. "
              "--decode-all decodes it."));
    return nullptr;
  }
  absl::StatusOr<std::string> json =
      cached->schema.ok() ? (*cached->schema)->ToJson(framed->payload) : cached->schema.status();
  if (!json.ok()) {
    NoteOnce(record, *side, json.status());
    return nullptr;
  }
  side->decoded = {cached->id, *std::move(json)};
  return &side->decoded;
}

RecordDecoder::Cached* RecordDecoder::Find(const schema::Framed& framed, std::string_view topic,
                                           Side* side) {
  const Name name(framed.id, framed.guid, topic, side == &key_);
  const auto found = cache_.find(name);
  Cached* const known =
      found != cache_.end() && found->second.schema.ok() ? &found->second : nullptr;
  if (known != nullptr && !known->is_doubted) return known;
  const MonotonicTime now = clock_->Now();
  if (found != cache_.end() && now < found->second.retry_at) return known;
  if (now < paused_until_ || side->misses_paid_at >= now + kMissesAtOnce * kMissInterval) {
    return known;
  }
  if (cache_.size() >= kCachedSchemasMax || cached_text_bytes_ >= kCachedTextBytesMax) {
    cache_.clear();
    cached_text_bytes_ = 0;
  }
  Cached& cached = cache_[decltype(cache_)::key_type(name)] =
      LookUp(framed, Cat(topic, "-", side->name));
  if (cached.schema.ok()) return &cached;
  side->misses_paid_at = std::max(side->misses_paid_at, now) + kMissInterval;
  const Reason reason = ReasonOf(cached.schema.status());
  const bool is_about_schema = reason == Reason::kUnknownSchema ||
                               reason == Reason::kInvalidSchema ||
                               reason == Reason::kPermissionDenied;
  if (!is_about_schema) paused_until_ = cached.retry_at;
  return &cached;
}

RecordDecoder::Cached RecordDecoder::LookUp(const schema::Framed& framed,
                                            const std::string& subject) {
  const absl::StatusOr<client::SchemaDescription> found =
      fetch_({.guid = framed.guid.empty() ? "" : schema::GuidText(framed.guid),
              .id = framed.id,
              .subject = subject,  // the list of uses can be cut
              .include_deleted = true,
              .with_dependencies = true,
              .with_uses = !decodes_all_ && framed.guid.empty()});
  const MonotonicTime retry_at = clock_->Now() + kRetryAfter;
  if (!found.ok()) return {found.status(), 0, retry_at};
  cached_text_bytes_ += found->schema.text.size();
  for (const auto& [name, text] : found->dependencies) cached_text_bytes_ += text.size();
  Cached cached = {ParseDescribed(*found), found->schema.id, retry_at};
  if (found->version.has_value()) cached.subjects.insert(found->version->subject);
  for (const client::SchemaVersion& use : found->uses) cached.subjects.insert(use.subject);
  for (const std::string& each : cached.subjects) cached_text_bytes_ += sizeof(each) + each.size();
  return cached;
}

void RecordDecoder::NoteOnce(const client::ConsumedRecord& record, const Side& side,
                             const absl::Status& why) {
  if (!noted_.insert(ReasonOf(why)).second) return;
  note_(Cat(NameOfData(record, side.name), " seems to name a schema, but can't be decoded. ",
            Printable(FromAbsl(why.message())),
            " Such data is printed as it is stored. --raw turns decoding off."));
}

}  // namespace catamaran::cli
