// A parsed schema of any format. Pure: nothing here does I/O, and a Schema is immutable, so all
// threads can share it. README.md has the rules of each format.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "schema/format.h"

namespace catamaran::schema {

inline constexpr size_t kTextBytesMax = 256 << 10;
inline constexpr size_t kDepthMax = 64;  // of a schema's text, and of the types in it
inline constexpr size_t kReferencesMax = 100;
// All that a schema refers to, also through others.
inline constexpr size_t kDependenciesMax = 1000;
inline constexpr size_t kDependencyBytesMax = 4 << 20;
inline constexpr size_t kValueDepthMax = 100;  // of a record's content, which can be recursive
inline constexpr size_t kJsonBytesMax = 64 << 20;
inline constexpr size_t kIncompatibilitiesMax = 20;

// Which texts a parser takes.
enum class Grammar : uint8_t {
  kNew,       // those that protoc and Avro for Java take
  kStored,    // also what registries hold from laxer times, such as an invalid default
  kOriginal,  // only those that version 0.3 takes, which are printed as it prints them
};

// How a Protobuf file has the entries of its maps, which clients count in different ways
// (protobuf/README.md).
enum class MapEntries : uint8_t {
  kHarmless,      // no message follows an entry, so all ways agree
  kImplied,       // as map<>
  kInText,        // as messages with the option map_entry, as Java sends them
  kInDescriptor,  // in a FileDescriptorProto
};

// A schema that another one refers to, under the name that the referrer uses for it.
struct Dependency {
  std::string name;
  std::string text;
};

struct Source {
  Format format = Format::kAvro;
  std::string text;
  std::vector<Dependency> dependencies;  // each comes after those that it refers to
  Grammar grammar = Grammar::kNew;
  bool puts_map_entries_last = false;  // for a writer that doesn't count them
};

struct Incompatibility {
  std::string path;     // "Car.owner.name"
  std::string rule;     // "READER_FIELD_MISSING_DEFAULT_VALUE"
  std::string problem;  // a sentence
  std::string advice;   // a sentence: a change of the newer schema that would be compatible
};

struct Comparison {
  bool is_reader_newer = true;
  // JSON Schema: assume that writers send only the properties that their schema names.
  bool is_lenient = false;
};

// What a key or a value holds besides the schema's id.
struct Payload {
  // Protobuf's message indexes, if a header has them. Otherwise, `bytes` starts with them.
  std::optional<std::string_view> indexes;
  std::string_view bytes;
};

// The errors of Check, ToJson and FromJson are INVALID_RECORD. Their message is a sentence that
// names the field, and their metadata "field" has its path. Time and memory grow with the bytes of
// the record, and never with a number that it claims.
class Schema {
 public:
  virtual ~Schema() = default;

  virtual Format format() const = 0;
  // The text as we print it. Two texts that differ only in spelling give the same one.
  virtual std::string Text() const = 0;
  // The same, with a uniform order and qualified names.
  virtual std::string NormalizedText() const = 0;
  // One of these two, without what depends on the sender: Avro's also defines the types of its
  // dependencies, and Protobuf's always has map<>.
  virtual std::string ResolvedText(bool normalized) const {
    return normalized ? NormalizedText() : Text();
  }
  virtual MapEntries map_entries() const { return MapEntries::kHarmless; }
  // For Protobuf, a FileDescriptorProto in base64.
  virtual std::string Serialized() const { return Text(); }

  // Why this schema can't read all data of `writer`, which has the same format: at most
  // kIncompatibilitiesMax reasons. What is too costly to decide is incompatible.
  virtual std::vector<Incompatibility> WhyCantRead(const Schema& writer,
                                                   const Comparison& comparison) const = 0;

  virtual absl::Status Check(const Payload& payload) const = 0;
  // Like Check, which of JSON demands only the syntax. This also applies the schema's keywords.
  virtual absl::Status Validate(const Payload& payload) const { return Check(payload); }
  // INVALID_SCHEMA, with the keyword, if Validate can't apply it. Validate then returns the same.
  virtual absl::Status CanValidate() const { return absl::OkStatus(); }
  // One line of at most kJsonBytesMax bytes, which FromJson takes.
  virtual absl::StatusOr<std::string> ToJson(const Payload& payload) const = 0;
  // Returns what follows the id. `message` chooses one of a Protobuf file; empty: its first.
  virtual absl::StatusOr<std::string> FromJson(std::string_view json,
                                               std::string_view message) const = 0;
  // The full name of the payload's record or message, or a JSON Schema's title. Empty: it has none.
  virtual std::string NameOf(const Payload& payload) const = 0;
};

// INVALID_SCHEMA, with a sentence that says where and why.
absl::StatusOr<std::shared_ptr<const Schema>> Parse(const Source& source);

}  // namespace catamaran::schema
