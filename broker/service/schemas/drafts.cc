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

using metadata::SchemaCode;
using metadata::SchemaError;
using metadata::SchemaReference;
using metadata::StoredSchema;
using schema::MapEntries;

// FindDraft parses so many of a subject's versions, the newest first, within this time.
constexpr Duration kSearchTimeMax = std::chrono::seconds(5);
constexpr int kSearchedVersionsMax = 100;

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
    // Avro takes comments, but they don't make a JSON Schema one of Avro.
    const auto grammar =
        stored.format == kJson ? schema::Grammar::kOriginal : schema::Grammar::kNew;
    if (format == stored.format || !can_be ||
        !schema::Parse({format, stored.text, {}, grammar}).ok())
      continue;
    return Cat("The schema seems to have the format ", name,
               ". Say so with --format or \"schemaType\". ");
  }
  return "";
}

absl::StatusOr<ParsedDraft> ParseDraft(const metadata::MetadataImage& image,
                                       const SchemaDraft& draft) {
  schema::Source source = SourceOf(image.schemas(), draft.schema);
  const auto parse = [&](schema::Grammar grammar) -> absl::StatusOr<ParsedSchema> {
    source.grammar = grammar;
    const absl::StatusOr<ParsedSchema> parsed = schema::Parse(source);
    return parsed.ok() ? parsed
                       : SchemaError(SchemaCode::kBadSchema, FromAbsl(parsed.status().message()));
  };
  const bool takes_flaws =
      draft.schema.id != 0 || (source.format == schema::Format::kAvro &&
                               !*EffectiveSettings(image.schemas(), draft.subject).validate_new);
  const auto parsed = parse(takes_flaws ? schema::Grammar::kStored : schema::Grammar::kNew);
  if (parsed.ok()) return ParsedDraft{*parsed, absl::OkStatus()};
  if (const auto flawed = takes_flaws ? parsed : parse(schema::Grammar::kStored); flawed.ok()) {
    return ParsedDraft{*flawed, parsed.status()};
  }
  return SchemaError(SchemaCode::kBadSchema,
                     Cat(HintAtOtherFormat(draft.schema), parsed.status().message()));
}

// Gives the draft its fingerprints, and one of the texts unless it's imported.
void Identify(std::string text, std::string normalized_text, SchemaDraft* draft) {
  StoredSchema& stored = draft->schema;
  StoredSchema printed = stored, normalized = stored;
  printed.text = std::move(text);
  normalized.text = std::move(normalized_text);
  std::sort(normalized.references.begin(), normalized.references.end(),
            [](const SchemaReference& a, const SchemaReference& b) { return a.name < b.name; });
  if (stored.id == 0) stored = draft->normalize ? normalized : printed;
  stored.fingerprint = FingerprintOfSchema(draft->normalize ? normalized : printed);
  stored.normalized_fingerprint = FingerprintOfSchema(normalized);
}

// Version 0.3 stored all spellings of Protobuf's maps as map<>. Such a schema keeps its id, and
// takes the text of a sender who counts its entries, unless another subject has it. Returns false
// if the registry has no such schema.
bool IdentifyAsOriginal(const metadata::SchemaState& state, const ParsedDraft& parsed,
                        SchemaDraft* draft) {
  const schema::Schema& sent = *parsed.schema;
  SchemaDraft original = *draft;
  Identify(sent.ResolvedText(false), sent.ResolvedText(true), &original);
  const metadata::SubjectVersion* has = FindRegistered(state, original, /*with_deleted=*/false);
  const metadata::SchemaRef known = has != nullptr
                                        ? SchemaWithId(state, has->id)
                                        : SchemaWithFingerprint(state, original.schema.fingerprint);
  if (known == nullptr) return false;
  if (parsed.skips_map_entries && known->text.find("map_entry") != std::string::npos) return false;
  const metadata::VersionList uses = UsesOf(state, known->id);
  const bool is_only_here = std::all_of(
      uses.begin(), uses.end(), [&](const auto* use) { return use->subject == draft->subject; });
  const bool is_as_it_was = known->text.empty() || known->text == original.schema.text;
  if (is_as_it_was && is_only_here && original.schema.id == 0 && !parsed.skips_map_entries &&
      sent.map_entries() != MapEntries::kImplied) {
    original.schema.text = original.normalize ? sent.NormalizedText() : sent.Text();
    original.replaces_text = true;
  }
  *draft = std::move(original);
  return true;
}

// Whether a sender's message indexes can be right for a schema that has these entries.
bool CanShareMapEntries(const ParsedDraft& sent, MapEntries stored) {
  if (sent.schema->map_entries() != MapEntries::kInText) return true;
  return sent.skips_map_entries == (stored == MapEntries::kImplied);
}

// Empty: the text can't be parsed.
std::string TextWithMapsLast(const metadata::SchemaState& state, const StoredSchema& stored,
                             bool normalized) {
  schema::Source source = SourceOf(state, stored);
  source.puts_map_entries_last = true;
  const absl::StatusOr<ParsedSchema> parsed = schema::Parse(source);
  return parsed.ok() ? (*parsed)->ResolvedText(normalized) : "";
}

}  // namespace

absl::StatusOr<ParsedDraft> CompleteDraft(const metadata::MetadataImage& image, bool with_deleted,
                                          SchemaDraft* draft) {
  const metadata::SchemaState& state = image.schemas();
  StoredSchema& stored = draft->schema;
  const bool is_imported = stored.id != 0;
  CATAMARAN_RETURN_IF_ERROR(CheckSchemaSizes(stored));
  CATAMARAN_RETURN_IF_ERROR(CompactExtras(&stored));
  CATAMARAN_RETURN_IF_ERROR(ResolveReferences(state, with_deleted || is_imported, &stored));
  CATAMARAN_ASSIGN_OR_RETURN(ParsedDraft parsed, ParseDraft(image, *draft));
  ParsedSchema printer = parsed.schema;
  parsed.skips_map_entries =
      !is_imported && draft->normalize && printer->map_entries() == MapEntries::kInText;
  draft->normalize =
      !is_imported && (draft->normalize || *EffectiveSettings(state, draft->subject).normalize);
  if (printer->map_entries() == MapEntries::kHarmless ||
      !IdentifyAsOriginal(state, parsed, draft)) {
    if (parsed.skips_map_entries) {
      schema::Source source = SourceOf(state, stored);
      source.puts_map_entries_last = true;
      CATAMARAN_ASSIGN_OR_RETURN(printer, schema::Parse(source));
    }
    Identify(printer->Text(), printer->NormalizedText(), draft);
  }
  if (!is_imported || stored.guid.empty()) stored.guid = GuidOfSchema(stored);
  draft->basis = BasisOf(state, draft->subject);
  CATAMARAN_RETURN_IF_ERROR(CheckStoredSchema(stored));
  return parsed;
}

const metadata::SubjectVersion* FindDraft(const ServiceContext& context,
                                          const metadata::SchemaState& state,
                                          const SchemaDraft& draft, const ParsedDraft& parsed,
                                          Search search) {
  const metadata::SubjectVersion* exact = FindRegistered(state, draft, search.with_deleted);
  if (exact != nullptr || draft.schema.id != 0 || draft.version != 0) return exact;
  const StoredSchema& wanted = draft.schema;
  const bool takes_other_entries =
      search.takes_other_map_entries && parsed.schema->map_entries() != MapEntries::kHarmless;
  metadata::VersionList versions = VersionsOf(state, draft.subject, search.with_deleted);
  const MonotonicTime deadline = context.clock->Now() + kSearchTimeMax;
  std::string resolved;
  // Java's readers ask for the version of a text that they got, also among the deleted ones. They
  // print map<> before the nested messages. No writer looks up its id in this way.
  const std::string with_maps_last =
      search.with_deleted && parsed.schema->map_entries() == MapEntries::kImplied
          ? TextWithMapsLast(state, wanted, draft.normalize)
          : "";
  for (int left = kSearchedVersionsMax; !versions.empty() && left > 0; versions.pop_back()) {
    const metadata::SchemaRef has = SchemaWithId(state, versions.back()->id);
    if (has->format != wanted.format ||
        (!wanted.metadata.empty() && wanted.metadata != has->metadata) ||
        (!wanted.rule_set.empty() && wanted.rule_set != has->rule_set)) {
      continue;
    }
    const bool refers_alike =
        std::is_permutation(wanted.references.begin(), wanted.references.end(),
                            has->references.begin(), has->references.end());
    const bool adds_extras = wanted.metadata != has->metadata || wanted.rule_set != has->rule_set;
    const bool resolves = refers_alike
                              ? takes_other_entries
                              : wanted.format == schema::Format::kAvro && wanted.references.empty();
    // A text that was stored normalized has other names when it's sent back without `normalize`.
    const bool can_be_sent_back = search.takes_other_map_entries &&
                                  wanted.normalized_fingerprint == has->normalized_fingerprint;
    if (!resolves && !(refers_alike && (adds_extras || can_be_sent_back))) continue;
    left = context.clock->Now() < deadline ? left - 1 : 0;
    const ParsedSchema old = context.schemas->Get(state, *has).value_or(nullptr);
    if (old == nullptr) continue;
    if (refers_alike && wanted.text == (draft.normalize ? old->NormalizedText() : old->Text())) {
      return versions.back();
    }
    if (!resolves || !CanShareMapEntries(parsed, old->map_entries())) continue;
    if (resolved.empty()) resolved = parsed.schema->ResolvedText(draft.normalize);
    if (resolved == old->ResolvedText(draft.normalize) ||
        (!with_maps_last.empty() &&
         with_maps_last == TextWithMapsLast(state, *has, draft.normalize))) {
      return versions.back();
    }
  }
  return nullptr;
}

}  // namespace catamaran::broker
