#include "broker/service/schemas/drafts.h"

#include <openssl/evp.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/security/scram.h"
#include "metadata/image/schema_rules.h"
#include "schema/json_text.h"
#include "schema/wire.h"

namespace catamaran::broker {
namespace {

using metadata::Compatibility;
using metadata::SchemaCode;
using metadata::SchemaError;
using metadata::SchemaReference;
using metadata::StoredSchema;

// For all versions that one schema is compared with.
constexpr Duration kJudgingTimeMax = std::chrono::seconds(5);

absl::Status ResolveReferences(const metadata::SchemaState& state, bool with_deleted,
                               StoredSchema* stored) {
  std::set<std::string_view> names;
  for (SchemaReference& reference : stored->references) {
    const auto refuse = [&reference](std::string_view why) {
      return SchemaError(SchemaCode::kBadSchema,
                         Cat("The reference '", reference.name, "' isn't valid. ", why));
    };
    if (!names.insert(reference.name).second) return refuse("Name it only once.");
    const auto version = FindVersion(state, reference.subject, reference.version, with_deleted);
    if (!version.ok()) return refuse(FromAbsl(version.status().message()));
    reference.version = (*version)->version;
    reference.id = (*version)->id;
    if (SchemaWithId(state, reference.id)->format != stored->format) {
      return refuse("It leads to a schema of another format.");
    }
  }
  return absl::OkStatus();
}

absl::Status CompactExtras(StoredSchema* stored) {
  for (std::string* json : {&stored->metadata, &stored->rule_set}) {
    if (json->empty()) continue;
    if (IsJson(*json) && (*json = CompactJson(*json)).starts_with('{')) continue;
    return SchemaError(SchemaCode::kBadSchema, "The metadata and the rules must be JSON objects.");
  }
  return absl::OkStatus();
}

// Stored: never change what goes into it.
std::string FingerprintOfSchema(const StoredSchema& stored) {
  std::string all(1, static_cast<char>(stored.format));
  const auto add = [&all](std::string_view part) { all += Cat(part.size(), ":", part); };
  add(stored.text);
  add(stored.metadata);
  add(stored.rule_set);
  for (const SchemaReference& reference : stored.references) {
    add(reference.name);
    add(reference.subject);
    add(Cat(reference.version, " ", reference.id));
  }
  return Digest(ScramHash::kSha256, all);
}

// As Confluent computes it for a schema without metadata and rules.
std::string GuidOfSchema(const StoredSchema& stored) {
  std::string all = stored.text;
  for (const SchemaReference& reference : stored.references) {
    AppendBigEndian(&all.append(reference.name).append(reference.subject), reference.version);
  }
  all.append(stored.metadata).append(stored.rule_set);
  std::string guid = stored.fingerprint.substr(0, schema::kGuidBytes);  // if OpenSSL lacks MD5
  EVP_Digest(all.data(), all.size(), reinterpret_cast<unsigned char*>(guid.data()), nullptr,
             EVP_md5(), nullptr);
  return guid;
}

// Without a format, a schema is read as Avro.
std::string HintAtOtherFormat(const StoredSchema& stored) {
  using enum schema::Format;
  for (const auto& [format, name] :
       {std::pair(kAvro, "AVRO"), std::pair(kProtobuf, "PROTOBUF"), std::pair(kJson, "JSON")}) {
    // Almost any object is a JSON Schema, and an empty text is a Protobuf file.
    const bool can_be = format == kJson ? JsonPartOf(stored.text, "properties").has_value()
                                        : stored.text.find('{') != std::string::npos;
    if (format == stored.format || !can_be || !schema::Parse({format, stored.text}).ok()) continue;
    return Cat("The schema seems to have the format ", name,
               ". Say so with --format or \"schemaType\". ");
  }
  return "";
}

void CompareSchemas(const schema::Schema& fresh, const schema::Schema& old, bool is_lenient,
                    SchemaVerdict* verdict) {
  const bool is_full = verdict->rule >= Compatibility::kFull;
  const bool is_backward = is_full || verdict->rule <= Compatibility::kBackwardTransitive;
  if (fresh.format() != old.format()) {
    (is_backward ? verdict->backward : verdict->forward)
        .push_back({"", "SCHEMA_TYPE_CHANGED", "The two schemas have different formats.",
                    "Keep the format, or use a new subject."});
    return;
  }
  if (is_backward) verdict->backward = fresh.WhyCantRead(old, {true, is_lenient});
  if (is_full || !is_backward) verdict->forward = old.WhyCantRead(fresh, {false, is_lenient});
}

}  // namespace

absl::StatusOr<ParsedSchema> CompleteDraft(const metadata::SchemaState& state, bool with_deleted,
                                           SchemaDraft* draft) {
  StoredSchema& stored = draft->schema;
  const bool is_imported = stored.id != 0;
  CATAMARAN_RETURN_IF_ERROR(CheckSchemaSizes(stored));
  CATAMARAN_RETURN_IF_ERROR(CompactExtras(&stored));
  CATAMARAN_RETURN_IF_ERROR(ResolveReferences(state, with_deleted || is_imported, &stored));
  const absl::StatusOr<ParsedSchema> parsed = schema::Parse(SourceOf(state, stored));
  if (!parsed.ok()) {
    return SchemaError(SchemaCode::kBadSchema,
                       Cat(HintAtOtherFormat(stored), parsed.status().message()));
  }

  StoredSchema printed = stored;
  printed.text = (*parsed)->Text();
  StoredSchema normalized = stored;
  normalized.text = (*parsed)->NormalizedText();
  std::sort(normalized.references.begin(), normalized.references.end(),
            [](const SchemaReference& a, const SchemaReference& b) { return a.name < b.name; });
  draft->normalize =
      !is_imported && (draft->normalize || *EffectiveSettings(state, draft->subject).normalize);
  if (!is_imported) stored = draft->normalize ? normalized : printed;
  stored.fingerprint = FingerprintOfSchema(is_imported ? printed : stored);
  stored.normalized_fingerprint = FingerprintOfSchema(normalized);
  if (!is_imported || stored.guid.empty()) stored.guid = GuidOfSchema(stored);
  draft->basis = BasisOf(state, draft->subject);
  CATAMARAN_RETURN_IF_ERROR(CheckStoredSchema(stored));
  return parsed;
}

absl::StatusOr<SchemaVerdict> JudgeSchema(const ServiceContext& context,
                                          const metadata::SchemaState& state,
                                          const std::string& subject, const schema::Schema& fresh,
                                          int32_t version, Compatibility rule) {
  CATAMARAN_RETURN_IF_ERROR(metadata::CheckSchemaSettings({.compatibility = rule}));
  const metadata::SchemaSettings settings = EffectiveSettings(state, subject);
  SchemaVerdict verdict = {rule == Compatibility::kUnset ? settings.compatibility : rule};
  metadata::VersionList versions = VersionsOf(state, subject, /*with_deleted=*/false);
  const bool is_transitive = verdict.rule == Compatibility::kBackwardTransitive ||
                             verdict.rule == Compatibility::kForwardTransitive ||
                             verdict.rule == Compatibility::kFullTransitive;
  // As at Confluent, a subject without versions has no latest one to conflict with.
  if (versions.empty() && (version == 0 || version == metadata::kLatestVersion)) return verdict;
  if (version != 0 || !is_transitive) {
    CATAMARAN_ASSIGN_OR_RETURN(
        const metadata::SubjectVersion* only,
        FindVersion(state, subject, version == 0 ? metadata::kLatestVersion : version,
                    /*with_deleted=*/false));
    versions = {only};
  }
  if (verdict.rule == Compatibility::kNone) return verdict;
  const MonotonicTime deadline = context.clock->Now() + kJudgingTimeMax;
  for (; !versions.empty() && verdict.version == 0; versions.pop_back()) {
    if (context.clock->Now() > deadline) {
      return MakeError(Reason::kLimitExceeded,
                       Cat("Comparing with all versions of ", metadata::SubjectInWords(subject),
                           " takes too long. Delete versions that no record has any more."));
    }
    const metadata::SchemaRef stored = SchemaWithId(state, versions.back()->id);
    CATAMARAN_ASSIGN_OR_RETURN(const ParsedSchema old, context.schemas->Get(state, *stored));
    CompareSchemas(fresh, *old, *settings.lenient, &verdict);
    if (verdict.backward.size() + verdict.forward.size() > 0) {
      verdict.version = versions.back()->version;
    }
  }
  return verdict;
}

absl::Status ErrorOfVerdict(const std::string& subject, const SchemaVerdict& verdict) {
  if (verdict.version == 0) return absl::OkStatus();
  const bool is_backward = !verdict.backward.empty();
  const schema::Incompatibility& first = (is_backward ? verdict.backward : verdict.forward).front();
  const size_t more = verdict.backward.size() + verdict.forward.size() - 1;
  return SchemaError(
      SchemaCode::kIncompatible,
      Cat("The schema is incompatible with version ", verdict.version, " of ",
          metadata::SubjectInWords(subject), ", whose rule is ",
          metadata::kCompatibilityNames[static_cast<size_t>(verdict.rule)], ". ", first.rule,
          first.path.empty() ? "" : " at ", first.path, ": ", first.problem, " ", first.advice,
          more == 0 ? "" : Cat(" 'catamaran schema check' lists ", more, " more.")));
}

}  // namespace catamaran::broker
