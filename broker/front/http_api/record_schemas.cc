#include "broker/front/http_api/record_schemas.h"

#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "schema/subjects.h"

namespace catamaran::broker {
namespace {

constexpr size_t kDecodersKeptMax = 16;
// An encoder takes about ten times as much memory.
constexpr size_t kPostedJsonBytesMax = 8 << 20;
// Defaults can make a record much longer than its JSON.
constexpr size_t kEncodedPostBytesMax = 64 << 20;

// Encodes the keys, or the values.
absl::Status EncodePostedSide(const SchemaReader& reader, const std::string& side,
                              std::map<std::string, std::string>* parameters,
                              std::vector<PostedRecord>* records) {
  const auto subject = parameters->extract(side + "_subject");
  const auto id = parameters->extract(side + "_schema_id");
  if (subject.empty() == id.empty()) {
    if (subject.empty()) return absl::OkStatus();
    return MakeError(Reason::kInvalidArgument,
                     Cat("Use `", subject.key(), "` or `", id.key(), "`, not both."));
  }
  const auto message = parameters->extract(side + "_message");
  metadata::SchemaRef stored;
  if (subject.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(stored, reader.ById(ParseNumber<int32_t>(id.mapped()).value_or(0)));
  } else {
    CATAMARAN_ASSIGN_OR_RETURN(const metadata::SubjectVersion* latest,
                               reader.VersionOf(subject.mapped(), metadata::kLatestVersion, false));
    stored = reader.SchemaOf(*latest);
  }
  CATAMARAN_ASSIGN_OR_RETURN(const ParsedSchema parsed, reader.Parsed(*stored));
  size_t bytes = 0;
  for (size_t i = 0; i < records->size(); ++i) {
    v1::Record& record = (*records)[i].record;
    if (!(side == "key" ? record.has_key() : record.has_value())) continue;
    std::string& data = side == "key" ? *record.mutable_key() : *record.mutable_value();
    if (data.size() > kPostedJsonBytesMax) {
      return MakeError(
          Reason::kRecordTooLarge,
          Cat("Record ", i + 1, " has more than 8 MiB of JSON. No record was stored."));
    }
    const absl::StatusOr<std::string> encoded =
        parsed->FromJson(data, message.empty() ? "" : message.mapped());
    if (!encoded.ok()) {
      ErrorMetadata metadata = GetErrorDetail(encoded.status()).value_or(ErrorDetail()).metadata;
      metadata.emplace_back("record_index", Cat(i));
      return MakeError(Reason::kInvalidRecord,
                       Cat("Record ", i + 1, " has a ", side, " that doesn't fit schema ",
                           stored->id, ". ", encoded.status().message(), " No record was stored."),
                       std::move(metadata));
    }
    data = schema::Frame(stored->id, *encoded);
    if ((bytes += data.size()) <= kEncodedPostBytesMax) continue;
    return MakeError(Reason::kRequestTooLarge,
                     "The encoded records have more than 64 MiB. No record was stored. Send them "
                     "in several requests.");
  }
  return absl::OkStatus();
}

}  // namespace

DecodedRecord RecordDecoder::operator()(const Record& record) {
  return {Decode(record.key, schema::kKeyHeader, "key", record),
          Decode(record.value, schema::kValueHeader, "value", record),
          std::exchange(needed_schema_, false)};
}

std::optional<DecodedPart> RecordDecoder::Decode(std::optional<std::string_view> data,
                                                 std::string_view header, const char* side,
                                                 const Record& record) {
  const std::optional<schema::Framed> framed =
      data ? schema::Unframe(*data, schema::LastHeader(record.headers, header)) : std::nullopt;
  const int32_t id = framed.has_value() ? reader_.IdOf(*framed) : 0;
  if (id == 0) return std::nullopt;
  if (parsed_.size() == kDecodersKeptMax) parsed_.clear();
  const auto [entry, is_new] = parsed_.try_emplace(id);
  if (is_new) entry->second = reader_.ParsedIfReadable(id);
  if (entry->second == nullptr) return std::nullopt;
  needed_schema_ = true;
  const metadata::SchemaRef stored = SchemaWithId(reader_.image().schemas(), id);
  const auto is_in = [&](const std::string& subject) {
    return reader_.UseIn(subject, *stored, /*with_deleted=*/true) != nullptr;
  };
  if (!decodes_all_ &&
      !schema::IsWrittenWith(*entry->second, *framed, topic_, side, record.headers, is_in)) {
    return std::nullopt;
  }
  return DecodedPart{id, entry->second->ToJson(framed->payload)};
}

absl::Status EncodePostedRecords(const SchemaReader& reader,
                                 const std::map<std::string, std::string>& parameters,
                                 std::vector<PostedRecord>* records) {
  std::map<std::string, std::string> rest = parameters;
  for (const char* side : {"key", "value"}) {
    CATAMARAN_RETURN_IF_ERROR(EncodePostedSide(reader, side, &rest, records));
  }
  if (rest.empty()) return absl::OkStatus();
  return MakeError(
      Reason::kInvalidArgument,
      Cat("The parameter `", Shown(rest.begin()->first.substr(0, 50)),
          "` has no meaning here. A POST of records takes value_subject or "
          "value_schema_id, with value_message, and the same for keys. Put \"key\" and "
          "\"partition\" into each record."));
}

}  // namespace catamaran::broker
