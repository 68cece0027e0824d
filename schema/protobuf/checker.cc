#include "schema/protobuf/checker.h"

#include <algorithm>
#include <array>

#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "google/protobuf/descriptor.pb.h"
#include "schema/protobuf/similar_names.h"

namespace catamaran::schema::protobuf {
namespace {

using Row = MessageTable::Row;

constexpr size_t kPathBytesMax = 300;
constexpr std::string_view kMalformed = "is cut off or isn't valid Protobuf";

// These two keep the text of errors out of the loop over the fields.
[[gnu::cold, gnu::noinline]] bool RejectIn(Fault* fault, const Row& row) {
  return fault->In(MemberName(*row.field));
}

template <class... Parts>
[[gnu::cold, gnu::noinline]] bool Reject(Fault* fault, const Row* row, Parts... problem) {
  fault->Set(Cat(problem...));
  return row != nullptr && RejectIn(fault, *row);
}

const char* WireTypeName(WireType type) {
  constexpr std::array kNames = {"VARINT", "I64", "LEN", "SGROUP", "EGROUP", "I32"};
  return kNames[static_cast<size_t>(type)];
}

const Row* FindRow(const MessageTable& table, uint32_t number) {
  const std::vector<Row>& rows = table.rows;
  if (number < table.by_number.size()) [[likely]] {
    return table.by_number[number];
  }
  const auto row = std::partition_point(rows.begin(), rows.end(),
                                        [&](const Row& each) { return each.number < number; });
  return row != rows.end() && row->number == number ? &*row : nullptr;
}

bool IsAscii(std::string_view text) {
  uint64_t all = 0;
  if (text.size() < sizeof(all)) {
    for (char c : text) all |= static_cast<uint8_t>(c);
  } else {
    const size_t last = text.size() - sizeof(all);
    std::memcpy(&all, text.data() + last, sizeof(all));
    for (size_t at = 0; at < last; at += sizeof(all)) {
      uint64_t word;
      std::memcpy(&word, text.data() + at, sizeof(word));
      all |= word;
    }
  }
  return (all & 0x8080808080808080) == 0;
}

bool IsPackedList(WireType type, std::string_view bytes) {
  if (type != WireType::kVarint) return bytes.size() % (type == WireType::kFixed32 ? 4 : 8) == 0;
  size_t continued = 0;
  for (char c : bytes) {
    continued = static_cast<uint8_t>(c) < 0x80 ? 0 : continued + 1;
    if (continued == 10) return false;
  }
  return continued == 0;
}

// Checks a value whose wire type isn't that of its field.
bool CheckPacked(const Row& row, WireType type, std::string_view bytes, Fault* fault) {
  if (type != WireType::kBytes || !row.field->is_packable()) {
    return Reject(fault, &row, "has the wire type ", WireTypeName(type), ", but its type ",
                  row.field->type_name(), " needs ", WireTypeName(row.wire_type));
  }
  return IsPackedList(row.wire_type, bytes) || Reject(fault, &row, kMalformed);
}

// The required fields that a message has had.
class RequiredFields {
 public:
  explicit RequiredFields(const MessageTable& table)
      : table_(table), missing_(table.required_count) {
    if (missing_ > 0) std::fill_n(seen_.begin(), (missing_ + 63) / 64, 0);
  }

  void Add(const Row& row) {
    if (!IsMissing(row)) return;
    seen_[row.required_index / 64] |= uint64_t{1} << row.required_index % 64;
    --missing_;
  }

  bool Check(Fault* fault) const {
    if (missing_ == 0) return true;
    const auto row = std::find_if(table_.rows.begin(), table_.rows.end(),
                                  [this](const Row& each) { return IsMissing(each); });
    return Reject(fault, &*row, "is required, but is missing");
  }

 private:
  bool IsMissing(const Row& row) const {
    const int index = row.required_index;
    return index >= 0 && (seen_[index / 64] >> index % 64 & 1) == 0;
  }

  const MessageTable& table_;
  size_t missing_;
  std::array<uint64_t, kRequiredFieldsMax / 64> seen_;  // Only the words in use are initialized.
};

// A map's entry without a value stands for an empty message, which lacks its required fields.
bool IsNeeded(const Field& field) {
  const pb::Descriptor* type = field.message_type();
  if (type != nullptr && field.containing_type()->options().map_entry()) {
    for (int i = 0; i < type->field_count(); ++i) {
      if (type->field(i)->is_required()) return field.number() == 2;
    }
  }
  return field.is_required();
}

}  // namespace

std::vector<const Field*> FieldsOf(const pb::Descriptor& type) {
  std::vector<const Field*> fields;
  if (type.extension_range_count() > 0) type.file()->pool()->FindAllExtensions(&type, &fields);
  for (int i = 0; i < type.field_count(); ++i) fields.push_back(type.field(i));
  std::sort(fields.begin(), fields.end(),
            [](const Field* a, const Field* b) { return a->number() < b->number(); });
  return fields;
}

std::string MemberName(const Field& field) {
  return field.is_extension() ? Cat("[", field.full_name(), "]") : OwnName(field.name());
}

bool Fault::Set(std::string problem) {
  problem_ = std::move(problem);
  return false;
}

bool Fault::In(std::string_view field) {
  path_ = Cat(".", Shown(field.substr(0, kPathBytesMax)), path_);
  return false;
}

absl::Status Fault::ToStatus(const pb::Descriptor& root) const {
  std::string path = Cat(root.name(), path_);
  if (path.size() > kPathBytesMax) {
    path.replace(kPathBytesMax / 2, path.size() - kPathBytesMax, "...");
  }
  return MakeError(Reason::kInvalidRecord,
                   Cat(path_.empty() ? "The message " : "The field ", path, " ", problem_,
                       ". Fix the record, or use the schema that it was written for."),
                   {{"field", path}});
}

bool CheckValueDepth(size_t depth, Fault* fault) {
  return depth <= kValueDepthMax ||
         Reject(fault, nullptr, "is nested more than ", kValueDepthMax, " times");
}

Checker::Checker(const std::vector<const pb::Descriptor*>& types, const JsonNames& json_names) {
  for (const pb::Descriptor* type : types) tables_[type].type = type;
  for (auto& [type, table] : tables_) Fill(&table, json_names);
}

void Checker::Fill(MessageTable* table, const JsonNames& json_names) const {
  for (const Field* field : FieldsOf(*table->type)) {
    Row& row = table->rows.emplace_back();
    row.field = field;
    if (field->message_type() != nullptr) row.message = &TableOf(*field->message_type());
    row.number = static_cast<uint32_t>(field->number());
    if (IsNeeded(*field)) row.required_index = static_cast<int16_t>(table->required_count++);
    row.wire_type = WireTypeOf(*field);
    row.is_string = field->type() == Field::TYPE_STRING;
    if (!HasPresence(*field)) table->without_presence.push_back(field);
    // A field's name wins over the JSON name of another.
    table->by_name[MemberName(*field)] = field;
    if (const auto own = json_names.find(field); own != json_names.end()) {
      table->by_name.emplace(own->second, field);
    } else if (!field->is_extension()) {
      table->by_name.emplace(field->json_name(), field);
    }
  }
  for (const Row& row : table->rows) {
    if (row.number > 4 * table->rows.size() + 16) break;
    table->by_number.resize(row.number + 1);
    table->by_number.back() = &row;
  }
}

bool CheckMessage(const MessageTable& table, std::string_view bytes, size_t depth, Fault* fault) {
  if (depth > kValueDepthMax) return CheckValueDepth(depth, fault);
  RequiredFields required(table);
  for (WireReader reader(bytes); !reader.empty();) {
    Tag tag;
    if (!reader.ReadTag(&tag)) return Reject(fault, nullptr, kMalformed);
    const Row* row = FindRow(table, tag.number);
    uint64_t bits;
    std::string_view value;
    if (!reader.ReadValue(tag, &bits, &value, depth)) return Reject(fault, row, kMalformed);
    if (row == nullptr) continue;
    if (tag.type != row->wire_type) {
      if (!CheckPacked(*row, tag.type, value, fault)) return false;
    } else if (row->is_string) {
      if (!IsAscii(value) && !IsUtf8(value)) return Reject(fault, row, "isn't valid UTF-8");
    } else if (row->message != nullptr && !CheckMessage(*row->message, value, depth + 1, fault)) {
      return RejectIn(fault, *row);
    }
    required.Add(*row);
  }
  return required.Check(fault);
}

}  // namespace catamaran::schema::protobuf
