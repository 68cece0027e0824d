#include <algorithm>

#include "absl/strings/escaping.h"
#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "base/varint.h"
#include "base/versions/protobuf.h"
#include "schema/formats.h"
#include "schema/protobuf/checker.h"
#include "schema/protobuf/compatibility.h"
#include "schema/protobuf/files.h"
#include "schema/protobuf/json.h"
#include "schema/protobuf/map_entries.h"
#include "schema/protobuf/printer.h"
#include "schema/protobuf/values.h"

namespace catamaran::schema {
namespace protobuf {
namespace {

// Printing a second time can still change the spelling of a serialized file's default values.
constexpr int kPrintingsMax = 4;

// Stored: it also tells such a text from one of Grammar::kOriginal, whose sender isn't known.
constexpr char kNoteOnImpliedEntries[] =
    "// Clients disagree on the index of a message that follows a map.\n"
    "// To use such a message as a record, declare it before the maps.\n";

absl::Status NoSuchMessage(std::string_view problem) {
  return MakeError(Reason::kInvalidRecord, problem, {{"field", ""}});
}

std::string IndexesOf(const pb::Descriptor& message) {
  std::vector<int> indexes;
  for (const auto* type = &message; type; type = type->containing_type()) {
    indexes.insert(indexes.begin(), type->index());
  }
  if (indexes == std::vector{0}) indexes.clear();
  std::string bytes;
  AppendVarint64(&bytes, static_cast<int64_t>(indexes.size()));
  for (int index : indexes) AppendVarint32(&bytes, index);
  return bytes;
}

class ProtobufSchema final : public Schema {
 public:
  // `text` has map<>.
  ProtobufSchema(Files files, std::string text, MapEntries map_entries)
      : pool_(std::move(files.pool)),
        file_(*files.root),
        serialized_(files.root_proto.SerializeAsString()),
        text_(std::move(text)),
        map_entries_(map_entries),
        checker_(files.messages, files.json_names) {}

  Format format() const override { return Format::kProtobuf; }
  std::string Text() const override { return AsSent(/*normalized=*/false); }
  std::string NormalizedText() const override { return AsSent(/*normalized=*/true); }
  std::string ResolvedText(bool normalized) const override {
    return normalized ? Print(Order::kUniform, /*declares_entries=*/false) : text_;
  }
  MapEntries map_entries() const override { return map_entries_; }

  std::string Serialized() const override { return absl::Base64Escape(serialized_); }

  std::vector<Incompatibility> WhyCantRead(const Schema& writer,
                                           const Comparison& comparison) const override {
    return CompareFiles(file_, static_cast<const ProtobufSchema&>(writer).file_,
                        comparison.is_reader_newer);
  }

  absl::Status Check(const Payload& payload) const override {
    std::string_view bytes;
    const pb::Descriptor* type = TypeOf(payload, &bytes);
    if (!type) return BadIndexes();
    Fault fault;
    if (CheckMessage(checker_.TableOf(*type), bytes, 1, &fault)) return absl::OkStatus();
    return fault.ToStatus(*type);
  }

  absl::StatusOr<std::string> ToJson(const Payload& payload) const override {
    std::string_view bytes;
    const pb::Descriptor* type = TypeOf(payload, &bytes);
    if (!type) return BadIndexes();
    return MessageToJson(checker_, *type, bytes);
  }

  absl::StatusOr<std::string> FromJson(std::string_view json,
                                       std::string_view message) const override {
    if (file_.message_type_count() == 0) {
      return NoSuchMessage("The schema defines no message. Use a schema that defines one.");
    }
    const pb::Descriptor* type = message.empty() ? file_.message_type(0) : Named(message);
    if (!type) {
      return NoSuchMessage(Cat("The schema has no message \"", Shown(message.substr(0, 200)),
                               "\". Name one of its messages, such as ",
                               file_.message_type(0)->full_name(), "."));
    }
    const absl::StatusOr<std::string> bytes = MessageFromJson(checker_, *type, json);
    if (bytes.ok()) return IndexesOf(*type) + *bytes;
    return message.empty() ? WithOtherMessages(bytes.status()) : bytes.status();
  }

  std::string NameOf(const Payload& payload) const override {
    std::string_view bytes;
    const pb::Descriptor* type = TypeOf(payload, &bytes);
    return type ? std::string(type->full_name()) : "";
  }

 private:
  static absl::Status BadIndexes() {
    return NoSuchMessage(
        "The record's message indexes are missing, or name no message of the schema. Write them "
        "after the schema's id: a zero byte names the first message.");
  }

  // The record may be meant for another message than the first.
  absl::Status WithOtherMessages(const absl::Status& status) const {
    const std::optional<ErrorDetail> detail = GetErrorDetail(status);
    const int count = file_.message_type_count();
    if (!detail || count == 1) return status;
    std::string others(file_.message_type(1)->name());
    int listed = 2;
    for (; listed < count && others.size() < 200; ++listed) {
      others += Cat(", ", file_.message_type(listed)->name());
    }
    if (listed < count) others += Cat(" and ", count - listed, " more");
    return MakeError(
        Reason::kInvalidRecord,
        Cat(status.message(), " The schema's first message, ", file_.message_type(0)->name(),
            ", was taken. It also has ", others,
            ". Choose one with --value-message or the parameter value_message (for a key, "
            "--key-message or key_message)."),
        detail->metadata);
  }

  std::string Print(Order order, bool declares_entries) const {
    pb::FileDescriptorProto file;
    CATAMARAN_CHECK(file.ParseFromString(serialized_), "we have serialized it");
    return PrintFile(file, pool_.get(), order, declares_entries);
  }

  // Java counts the messages that it finds in the text. So the text has the entries if its sender
  // had them.
  std::string AsSent(bool normalized) const {
    if (map_entries_ == MapEntries::kHarmless) return ResolvedText(normalized);
    if (map_entries_ == MapEntries::kImplied)
      return kNoteOnImpliedEntries + ResolvedText(normalized);
    return Print(normalized ? Order::kUniform : Order::kAsDeclared, /*declares_entries=*/true);
  }

  // `name` is with or without the package.
  const pb::Descriptor* Named(std::string_view name) const {
    if (name.starts_with('.')) name.remove_prefix(1);
    for (const std::string& full : {std::string(name), Cat(file_.package(), ".", name)}) {
      const pb::Descriptor* type = pool_->FindMessageTypeByName(full);
      if (type && type->file() == &file_) return type;
    }
    return nullptr;
  }

  // Returns the message that the indexes name, or null, and sets `bytes` to its encoding.
  const pb::Descriptor* TypeOf(const Payload& payload, std::string_view* bytes) const {
    const pb::Descriptor* type = IndexedType(payload, /*counts_entries=*/true, bytes);
    if (map_entries_ != MapEntries::kImplied) return type;
    const pb::Descriptor* other = IndexedType(payload, /*counts_entries=*/false, bytes);
    if (other == nullptr || other == type) return type;
    const bool is_likely = type != nullptr && !type->options().map_entry() &&
                           (Explains(*type, *bytes) || !Explains(*other, *bytes));
    return is_likely ? type : other;
  }

  // Whether `bytes` are such a message, without fields that it lacks.
  bool Explains(const pb::Descriptor& type, std::string_view bytes) const {
    Fault fault;
    if (!CheckMessage(checker_.TableOf(type), bytes, 1, &fault)) return false;
    WireReader reader(bytes);
    Value value;
    for (Tag tag; reader.ReadTag(&tag) && reader.ReadValue(tag, &value.bits, &value.bytes);) {
      if (type.FindFieldByNumber(static_cast<int>(tag.number)) == nullptr) return false;
    }
    return true;
  }

  const pb::Descriptor* IndexedType(const Payload& payload, bool counts_entries,
                                    std::string_view* bytes) const {
    ByteReader reader(payload.indexes.value_or(payload.bytes));
    const bool is_implied = payload.indexes && payload.indexes->empty();
    const int count = is_implied ? 0 : reader.ReadVarint32();
    if (count < 0) return nullptr;
    const pb::Descriptor* type = nullptr;
    for (int i = 0; i < std::max(count, 1); ++i) {
      int index = count == 0 ? 0 : reader.ReadVarint32();
      const int end = type ? type->nested_type_count() : file_.message_type_count();
      for (int at = 0; type && !counts_entries && at <= index && index < end; ++at) {
        index += type->nested_type(at)->options().map_entry();
      }
      if (!reader.ok() || index < 0 || index >= end) return nullptr;
      type = type ? type->nested_type(index) : file_.message_type(index);
    }
    *bytes = payload.indexes ? payload.bytes : reader.ReadBytes(reader.remaining());
    return type;
  }

  const std::unique_ptr<const pb::DescriptorPool> pool_;
  const pb::FileDescriptor& file_;
  const std::string serialized_;
  const std::string text_;
  const MapEntries map_entries_;
  const Checker checker_;
};

bool HaveSameIndexes(const pb::RepeatedPtrField<pb::DescriptorProto>& some,
                     const pb::RepeatedPtrField<pb::DescriptorProto>& others) {
  return std::equal(some.begin(), some.end(), others.begin(), others.end(),
                    [](const pb::DescriptorProto& a, const pb::DescriptorProto& b) {
                      return a.name() == b.name() &&
                             HaveSameIndexes(a.nested_type(), b.nested_type());
                    });
}

// The registry stores our text. So the schema is always built from that text, and behaves the same
// in whichever form it came.
absl::StatusOr<std::shared_ptr<const Schema>> ParseUntilStable(const Source& source) {
  versions::SilenceProtobuf();
  std::string text = source.text;
  CATAMARAN_ASSIGN_OR_RETURN(Files files, LoadFiles(text, source));
  if (source.puts_map_entries_last) PutEntriesLast(&files.root_proto);
  const bool is_harmless =
      source.grammar == Grammar::kOriginal || !HasMessageAfterEntry(files.root_proto);
  const MapEntries map_entries = is_harmless ? MapEntries::kHarmless : files.map_entries;
  for (int i = 0; i < kPrintingsMax; ++i) {
    std::string printed = PrintFile(files.root_proto, files.pool.get(), Order::kAsDeclared);
    if (printed == text) {
      if (source.grammar == Grammar::kNew &&
          (map_entries == MapEntries::kInText || map_entries == MapEntries::kInDescriptor)) {
        CATAMARAN_RETURN_IF_ERROR(CheckEntriesPrecedeOptions(files.root_proto, *files.pool));
      }
      auto schema =
          std::make_shared<ProtobufSchema>(std::move(files), std::move(text), map_entries);
      // The name of an entry is longer than its field's, and can exceed the limit.
      if (map_entries == MapEntries::kInDescriptor && source.grammar == Grammar::kNew) {
        CATAMARAN_RETURN_IF_ERROR(LoadFiles(schema->Text(), source).status());
      }
      return schema;
    }
    if (printed.size() > kTextBytesMax) {
      return MakeError(Reason::kInvalidSchema,
                       Cat("The schema has more than ", kTextBytesMax,
                           " bytes as formatted text. Move some of its types into schemas that it "
                           "imports."));
    }
    text = std::move(printed);
    CATAMARAN_ASSIGN_OR_RETURN(Files next, LoadFiles(text, source));
    if (!HaveSameIndexes(files.root_proto.message_type(), next.root_proto.message_type())) break;
    files = std::move(next);
  }
  return MakeError(Reason::kInvalidSchema,
                   "The schema can't be expressed as a .proto file. Generate it with protoc.");
}

}  // namespace
}  // namespace protobuf

absl::StatusOr<std::shared_ptr<const Schema>> ParseProtobuf(const Source& source) {
  return protobuf::ParseUntilStable(source);
}

}  // namespace catamaran::schema
