#include "broker/service/schemas/schema_rule.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/runtime/logging.h"
#include "metadata/image/schema_rules.h"

namespace catamaran::broker {
namespace {

using Strategy = metadata::SchemaDemand::Strategy;
using Validation = metadata::SchemaDemand::Validation;

// Of one batch. It can name any number, and each can be large.
constexpr size_t kNamedSchemasMax = 16;
constexpr char kLacksSchemaKey[] = "unregistered";
constexpr char kSideKey[] = "schema_of";

bool HasErrorKey(const absl::Status& error, std::string_view key) {
  const ErrorMetadata metadata = GetErrorDetail(error).value_or(ErrorDetail()).metadata;
  return std::any_of(metadata.begin(), metadata.end(),
                     [key](const auto& entry) { return entry.first == key; });
}

std::optional<schema::Framed> FramedOf(std::string_view data, std::string_view header_name,
                                       const std::vector<RecordHeader>& headers) {
  return schema::Unframe(data, schema::LastHeader(headers, header_name));
}

}  // namespace

SchemaRule::SchemaRule(const ServiceContext& context, const CatalogTopic& topic)
    : context_(context),
      image_(context.metadata->image()),
      topic_(topic.topic->name),
      key_{"key", schema::kKeyHeader, topic.config.key_schema},
      value_{"value", schema::kValueHeader, topic.config.value_schema} {}

absl::Status SchemaRule::Refuse(int32_t index, const Side& side, const std::string& what,
                                ErrorMetadata metadata) const {
  metadata.emplace_back("record_index", Cat(index));
  metadata.emplace_back(kSideKey, side.name);
  return MakeError(Reason::kInvalidRecord,
                   Cat("Record ", index, " has a ", side.name, " ", what, " Topic '", topic_,
                       "' has schema.validation.", side.name, ", so the record was rejected."),
                   std::move(metadata));
}

absl::Status SchemaRule::RefuseSubject(int32_t index, const Side& side, int32_t id,
                                       const std::string& subject) const {
  return Refuse(index, side,
                Cat("with schema ", id, ", which is no version of ",
                    metadata::SubjectInWords(subject), ". Register it there."),
                {{kLacksSchemaKey, Cat(id)}});
}

absl::Status SchemaRule::Check(int32_t index, const std::optional<std::string_view>& key,
                               const std::optional<std::string_view>& value,
                               const std::vector<RecordHeader>& headers) {
  if (key_.PassesAtOnce(key) && value_.PassesAtOnce(value) && headers.empty()) [[likely]] {
    return absl::OkStatus();
  }
  return CheckBoth(index, key, value, headers);
}

absl::Status SchemaRule::CheckBoth(int32_t index, const std::optional<std::string_view>& key,
                                   const std::optional<std::string_view>& value,
                                   const std::vector<RecordHeader>& headers) {
  if (key_.demand.is_on() && key.has_value()) {
    CATAMARAN_RETURN_IF_ERROR(CheckSide(key_, index, *key, headers));
  }
  if (!value_.demand.is_on() || !value.has_value()) return absl::OkStatus();
  return CheckSide(value_, index, *value, headers);
}

absl::Status SchemaRule::CheckSide(Side& side, int32_t index, std::string_view data,
                                   const std::vector<RecordHeader>& headers) {
  const std::optional<schema::Framed> framed = FramedOf(data, side.header, headers);
  if (!framed.has_value()) [[unlikely]] {
    return Refuse(index, side,
                  Cat("that names no schema. Write it with a serializer for the schema "
                      "registry, or with 'catamaran produce --",
                      side.name, "-subject'."));
  }
  if (side.last == nullptr || (side.last->id != framed->id && side.last->guid != framed->guid)) {
    CATAMARAN_RETURN_IF_ERROR(Resolve(side, index, *framed));
  }
  if (side.demand.strategy != Strategy::kTopic || side.last->subject.empty()) {
    CATAMARAN_RETURN_IF_ERROR(CheckSubject(side, index, framed->payload));
  }
  if (!side.demand.needs_parsing()) side.passing_id = side.last->id;
  if (side.demand.validation < Validation::kFull) return absl::OkStatus();
  const absl::Status fits = side.demand.validation == Validation::kStrict
                                ? side.last->parsed->Validate(framed->payload)
                                : side.last->parsed->Check(framed->payload);
  if (fits.ok()) return fits;
  ErrorMetadata metadata = GetErrorDetail(fits).value_or(ErrorDetail()).metadata;
  metadata.emplace_back("schema_id", Cat(side.last->id));
  const char* const what = ReasonOf(fits) == Reason::kInvalidSchema
                               ? "that can't be checked with schema "
                               : "that doesn't fit schema ";
  return Refuse(index, side, Cat(what, side.last->id, ". ", fits.message()), std::move(metadata));
}

metadata::SchemaRef SchemaRule::SchemaOf(const schema::Framed& framed) const {
  return framed.guid.empty() ? SchemaWithId(image_->schemas(), framed.id)
                             : SchemaWithGuid(image_->schemas(), framed.guid);
}

std::string SchemaRule::TopicSubject(const Side& side) const { return Cat(topic_, "-", side.name); }

// Empty: the record has no name.
std::string SchemaRule::SubjectOf(const Side& side, const schema::Schema* parsed,
                                  const schema::Payload& payload) const {
  if (side.demand.strategy == Strategy::kTopic) return TopicSubject(side);
  const std::string name = parsed->NameOf(payload);
  return side.demand.strategy == Strategy::kRecord || name.empty() ? name : Cat(topic_, "-", name);
}

absl::Status SchemaRule::Resolve(Side& side, int32_t index, const schema::Framed& framed) {
  const metadata::SchemaRef stored = SchemaOf(framed);
  if (stored == nullptr) {
    const std::string name = framed.guid.empty() ? Cat(framed.id) : schema::GuidText(framed.guid);
    return Refuse(index, side,
                  Cat("with schema ", name, ", which isn't in this cluster's registry."),
                  {{kLacksSchemaKey, name}});
  }
  side.last = nullptr;
  if (!MightHaveSubject(side, stored->id)) {  // so no foreign schema is parsed
    const bool is_known = side.demand.strategy == Strategy::kTopic;
    return RefuseSubject(index, side, stored->id,
                         is_known ? TopicSubject(side) : Cat(topic_, "-NAME"));
  }
  if (side.named.size() == kNamedSchemasMax) side.named.clear();
  Named& named = side.named[stored->id];
  named.id = stored->id;
  named.guid = stored->guid;
  if (side.demand.needs_parsing() && named.parsed == nullptr) {
    absl::StatusOr<ParsedSchema> parsed = context_.schemas->Get(image_->schemas(), *stored);
    if (!parsed.ok()) {
      return Refuse(index, side, Cat("whose schema can't be used. ", parsed.status().message()));
    }
    named.parsed = *std::move(parsed);
  }
  side.last = &named;
  return absl::OkStatus();
}

absl::Status SchemaRule::CheckSubject(Side& side, int32_t index, const schema::Payload& payload) {
  Named& named = *side.last;
  std::string subject = SubjectOf(side, named.parsed.get(), payload);
  if (subject.empty()) {
    return Refuse(
        index, side,
        Cat("without the name of a record, which schema.strategy.", side.name, " needs."));
  }
  if (subject != named.subject && !SubjectHasId(image_->schemas(), subject, named.id)) {
    return RefuseSubject(index, side, named.id, subject);
  }
  named.subject = std::move(subject);
  return absl::OkStatus();
}

// Only a parsed schema tells the name of its record.
bool SchemaRule::MightHaveSubject(const Side& side, int32_t id) const {
  const metadata::SchemaState& state = image_->schemas();
  if (side.demand.strategy == Strategy::kTopic) return SubjectHasId(state, TopicSubject(side), id);
  const std::string prefix = side.demand.strategy == Strategy::kRecord ? "" : topic_ + "-";
  const auto use = state.uses.lower_bound({id, prefix, 0});
  return use != state.uses.end() && use->first.id == id && use->first.subject.starts_with(prefix);
}

// If the schema isn't parsed yet, it guesses: a subject that isn't a topic's is the record's.
bool SchemaRule::HasSubject(const Side& side, int32_t id, const schema::Payload& payload) const {
  const metadata::SchemaState& state = image_->schemas();
  if (!MightHaveSubject(side, id)) return false;
  if (side.demand.strategy == Strategy::kTopic) return true;
  if (const ParsedSchema parsed = context_.schemas->Peek(id)) {
    return SubjectHasId(state, SubjectOf(side, parsed.get(), payload), id);
  }
  const std::string& first = state.uses.lower_bound({id, "", 0})->first.subject;
  return !first.ends_with("-key") && !first.ends_with("-value");
}

bool SchemaRule::Knows(const std::optional<std::string_view>& key,
                       const std::optional<std::string_view>& value,
                       const std::vector<RecordHeader>& headers) {
  const auto knows = [&](Side& side, const std::optional<std::string_view>& data) {
    if (!side.demand.is_on() || !data.has_value()) return true;
    const std::optional<schema::Framed> framed = FramedOf(*data, side.header, headers);
    if (!framed.has_value() || (side.known_id != 0 && framed->id == side.known_id)) return true;
    const metadata::SchemaRef stored = SchemaOf(*framed);
    if (stored == nullptr || !HasSubject(side, stored->id, framed->payload)) return false;
    // The messages of one Protobuf file can have different subjects.
    if (side.demand.strategy == Strategy::kTopic) side.known_id = stored->id;
    return true;
  };
  return knows(key_, key) && knows(value_, value);
}

void NoteIfRefusedBySchema(const absl::Status& error, Counters& counters) {
  if (!HasErrorKey(error, kSideKey)) return;
  counters.Add(Counter::kSchemaRefusals);
  static std::atomic<int64_t> logged_in{0};  // the log is the process's, too
  const int64_t second = SystemClock().WallNow().value() / 1'000;
  if (logged_in.exchange(second) == second) return;
  Log(LogLevel::kWarning, "record_rejected_by_schema", FromAbsl(error.message()));
}

bool LacksSchema(const absl::Status& error) { return HasErrorKey(error, kLacksSchemaKey); }

absl::Status SchemasUnconfirmed() {
  return MakeError(Reason::kLeaderUnknown,
                   "A record names a schema that this broker doesn't know, and it can't reach a "
                   "controller to check whether that is new. Retry after a pause.");
}

}  // namespace catamaran::broker
