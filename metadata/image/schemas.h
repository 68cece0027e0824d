// The schema registry's part of the metadata, and its commands. Texts are opaque here: the broker
// that takes a request parses them, so neither the controller nor a replay does.
//
// Invariants (V1 to V4 in docs/invariants.md):
// - An id stands for one fingerprint forever. When no subject has a schema, only its text goes.
// - Each version has a schema with a text, and so has each reference of a schema with a text.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <vector>

#include "base/budget.h"
#include "metadata/image/topic_index.h"
#include "schema/format.h"

namespace catamaran::metadata {

inline constexpr size_t kSubjectBytesMax = 255;
inline constexpr size_t kReferenceNameBytesMax = 512;
inline constexpr size_t kSchemaExtrasBytesMax = 64 << 10;  // metadata and rules together
inline constexpr size_t kReferenceOverheadBytes = 128;     // what each counts besides its names
inline constexpr size_t kSchemaFingerprintBytes = 32;
inline constexpr size_t kVersionsPerSubjectMax = 10'000;
inline constexpr size_t kSchemaEntriesMax = 500'000;  // each: ids, versions, settings
inline constexpr size_t kSchemaBytesMax = 64 << 20;   // of all schemas
// Of the versions of one subject, if a principal with a budget adds one.
inline constexpr size_t kSchemaBytesPerSubjectMax = 16 << 20;
inline constexpr int32_t kLatestVersion = -1;

struct SchemaReference {
  std::string name;
  std::string subject;
  int32_t version = 0;
  int32_t id = 0;  // of that version's schema
  bool operator==(const SchemaReference&) const = default;
};

struct StoredSchema {
  int32_t id = 0;
  std::string guid;
  // Hashes of all that makes two schemas the same, from the printed and the normalized text.
  std::string fingerprint;
  std::string normalized_fingerprint;
  schema::Format format = schema::Format::kAvro;
  std::string text;  // empty: removed, and so are the following
  std::vector<SchemaReference> references;
  std::string metadata;
  std::string rule_set;
  std::string owner = {};  // of its id and text (base/budget.h)

  size_t bytes() const {
    size_t sum = text.size() + metadata.size() + rule_set.size();
    for (const SchemaReference& each : references) {
      sum += kReferenceOverheadBytes + each.name.size() + each.subject.size();
    }
    return sum;
  }
  bool operator==(const StoredSchema&) const = default;
};
using SchemaRef = std::shared_ptr<const StoredSchema>;

struct SubjectVersion {
  std::string subject;
  int32_t version = 0;
  int32_t id = 0;
  bool deleted = false;  // but not permanently
  std::string owner = {};
  int64_t registered_at_ms = 0;  // 0: unknown
  bool operator==(const SubjectVersion&) const = default;
};

// Stored, and as in catamaran.v1: never renumber.
enum class Compatibility : uint8_t {
  kUnset,
  kNone,
  kBackward,
  kBackwardTransitive,
  kForward,
  kForwardTransitive,
  kFull,
  kFullTransitive,
};
enum class SchemaMode : uint8_t { kUnset, kReadWrite, kReadOnly, kReadOnlyOverride, kImport };

struct SchemaSettings {
  std::string subject;  // empty: the registry's
  Compatibility compatibility = Compatibility::kUnset;
  SchemaMode mode = SchemaMode::kUnset;
  std::optional<bool> normalize;
  std::optional<bool> lenient;
  std::string owner = {};
  std::optional<bool> validate_new = {};
  int32_t last_reserved_id = 0;  // only of the registry; it never falls

  bool empty() const { return *this == SchemaSettings{.subject = subject, .owner = owner}; }
  bool operator==(const SchemaSettings&) const = default;
};

// A sort order of TopicIndex, by fields of its entries.
template <class Entry, class... Views>
struct FieldOrder {
  template <auto... kFields>
  struct By {
    using Ref = std::shared_ptr<const Entry>;
    using Key = Entry;
    struct KeyView : std::tuple<Views...> {
      KeyView() = default;
      KeyView(Views... views) : std::tuple<Views...>(views...) {}
      explicit KeyView(const Entry& entry) : KeyView(entry.*kFields...) {}
    };
    static const Key& KeyOf(const Ref& entry) { return *entry; }
  };
};

struct SchemaState {
  using Text = std::string_view;
  using Version = SubjectVersion;
  using ById = FieldOrder<StoredSchema, int32_t>::By<&StoredSchema::id>;
  using ByGuid = FieldOrder<StoredSchema, Text>::By<&StoredSchema::guid>;
  using ByFingerprint =
      FieldOrder<StoredSchema, Text, int32_t>::By<&StoredSchema::fingerprint, &StoredSchema::id>;
  using BySubject = FieldOrder<Version, Text, int32_t>::By<&Version::subject, &Version::version>;
  using ByUse = FieldOrder<Version, int32_t, Text, int32_t>::By<&Version::id, &Version::subject,
                                                                &Version::version>;
  using ByTarget = FieldOrder<Version, Text, int32_t, int32_t>::By<&Version::subject,
                                                                   &Version::version, &Version::id>;
  using ByScope = FieldOrder<SchemaSettings, Text>::By<&SchemaSettings::subject>;

  TopicIndex<ById> schemas;
  TopicIndex<BySubject> versions;
  TopicIndex<ByScope> settings;  // none is empty

  // Derived from those.
  TopicIndex<ByGuid> by_guid;
  TopicIndex<ByFingerprint> by_fingerprint;  // imported schemas can share one
  TopicIndex<ByUse> uses;
  TopicIndex<ByTarget> referrers;  // a version, with the id of a schema that refers to it
  int32_t id_max = 0;
  size_t bytes = 0;
  std::map<std::pair<std::string, BudgetKind>, int64_t> used;  // by each owner; none is 0

  bool operator==(const SchemaState&) const = default;
};

// Adds a version to a subject, unless that has the schema. schema_rules.h has the errors.
// kVersionMismatch: the subject or a reference has changed since the broker checked the schema.
struct RegisterSchemaCommand {
  std::string subject;
  int32_t version = 0;     // 0: the next
  StoredSchema schema;     // with the id 0, unless it's imported
  bool normalize = false;  // a version with the same normalized text is the same schema
  uint64_t basis = 0;      // BasisOf the subject that the broker saw
  int64_t registered_at_ms = 0;
  // The text is a better spelling of the stored one with this fingerprint, and replaces it.
  bool replaces_text = false;
  bool is_restored = false;  // from the bucket, with its id. That needs no mode IMPORT
};

struct DeleteSchemasCommand {
  std::string subject;
  std::vector<int32_t> versions;  // sorted
  bool permanent = false;
};

struct UpdateSchemaSettingsCommand {
  SchemaSettings set;
  bool reset_compatibility = false;  // with `normalize`, `lenient` and `validate_new`
  bool reset_mode = false;
  bool force = false;  // allows kImport although there are versions
};

// Empty except for a registration.
struct SchemaAnswer {
  int32_t version = 0;
  int32_t id = 0;
  bool created = false;
};

}  // namespace catamaran::metadata
