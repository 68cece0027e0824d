#include "client/cli/command/record_encoder.h"

#include "client/cli/command/validation_advice.h"
#include "client/cli/record/input_notes.h"
#include "client/cli/registry/schema_text.h"
#include "schema/json_text.h"
#include "schema/wire.h"

namespace catamaran::cli {

void RecordEncoder::Define(Flags& flags) {
  const Flag id = flags.Number(Cat("--", side_, "-schema-id"), &id_, 1, INT32_MAX,
                               Cat("Each ", side_, " is JSON: encode it with this schema"));
  flags
      .Plain(Cat("--", side_, "-subject"), "SUBJECT", &query_.subject,
             Cat("Each ", side_,
                 " is JSON: encode it with the latest schema of this subject. "
                 "A JSON Schema is applied only by a topic with schema.validation.",
                 side_, "=strict"))
      .Completes(Names::kSubjects)
      .Excludes({id});
  flags.Plain(Cat("--", side_, "-message"), "NAME", &message_,
              Cat("The message of the ", side_, "'s Protobuf schema. Default: its first"));
}

absl::Status RecordEncoder::Validate() const {
  if (message_.empty() || is_on()) return absl::OkStatus();
  return WrongUsage(
      Cat("--", side_, "-message needs --", side_, "-subject or --", side_, "-schema-id."));
}

absl::Status RecordEncoder::Open(const GlobalOptions& global, const std::string& topic,
                                 Console* console) {
  if (!is_on()) return absl::OkStatus();
  query_.id = id_.value_or(0);
  CATAMARAN_ASSIGN_OR_RETURN(const auto registry, OpenRegistry(global));
  CATAMARAN_ASSIGN_OR_RETURN(const client::SchemaDescription found, registry->GetSchema(query_));
  if (!message_.empty() && found.schema.format != client::SchemaFormat::kProtobuf) {
    return WrongUsage(Cat("--", side_, "-message is only for Protobuf, and schema ",
                          found.schema.id, " has the format ", WordOf(found.schema.format), "."));
  }
  id_ = found.schema.id;
  CATAMARAN_ASSIGN_OR_RETURN(schema_, ParseDescribed(found));
  if (found.schema.format != client::SchemaFormat::kJson) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(const auto admin, OpenAdmin(global));
  const auto described = admin->DescribeTopic(topic);
  if (described.ok() && ValidationOf(*described, side_) == "strict") return absl::OkStatus();
  console->Note(Cat("warning: Schema ", *id_, " is a JSON Schema. Without schema.validation.",
                    side_, "=strict, each ", side_,
                    " is only checked to be valid JSON, not to fit the schema."));
  return absl::OkStatus();
}

absl::Status RecordEncoder::Encode(std::optional<std::string_view>* data,
                                   std::span<const RecordHeader> headers, int64_t number,
                                   int64_t line) {
  if (schema_ == nullptr || !data->has_value()) return absl::OkStatus();
  absl::StatusOr<std::string> encoded = schema_->FromJson(**data, message_);
  if (schema::LastHeader(headers, header_).has_value()) {
    encoded = MakeError(Reason::kInvalidRecord, Cat("Readers would use the schema that its header ",
                                                    header_, " names. Remove that header."));
  }
  if (encoded.ok()) {
    *data = encoded_ = schema::Frame(*id_, *encoded);
    return absl::OkStatus();
  }
  Failure failure = DescribeFailure(encoded.status());
  failure.metadata.emplace_back("record_number", Cat(number));
  if (line > 0) failure.metadata.emplace_back("line_number", Cat(line));
  const absl::Status refusal =
      MakeError(Reason::kInvalidRecord,
                Cat(NameInput(number, line), " has a ", side_,
                    " that can't be encoded with schema ", *id_, ". ", failure.message),
                std::move(failure.metadata));
  const std::string_view text = **data;
  const bool might_continue = line > 0 && side_ == "value" &&
                              (text.starts_with('{') || text.starts_with('[')) && !IsJson(text);
  if (!might_continue) return refusal;
  return WithHint(refusal,
                  "The input must have one record per line. If the JSON has several lines, pipe it "
                  "through jq -c, or pass a single record with --value-file.");
}

}  // namespace catamaran::cli
