// Checks encoded messages with tables that are computed once for a schema. A valid message costs
// one pass and no allocation. Immutable.
#pragma once

#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "schema/protobuf/encoding.h"

namespace catamaran::schema::protobuf {

inline constexpr size_t kRequiredFieldsMax = 1024;  // of one message

// The fields of `type` and its known extensions, ordered by number.
std::vector<const Field*> FieldsOf(const pb::Descriptor& type);
// What our JSON calls the field.
std::string MemberName(const Field& field);

// Whether an absent field differs from one with a zero or an empty list.
inline bool HasPresence(const Field& field) { return field.has_presence() || field.is_extension(); }

// What is wrong with a record. The path is collected while the calls return.
class Fault {
 public:
  // Both return false. `problem` continues a sentence whose subject is the field.
  bool Set(std::string problem);
  bool In(std::string_view field);

  absl::Status ToStatus(const pb::Descriptor& root) const;

 private:
  std::string problem_;
  std::string path_;
};

// Returns false, and sets `fault`, beyond kValueDepthMax. A record's own message has depth 1.
bool CheckValueDepth(size_t depth, Fault* fault);

struct MessageTable {
  struct Row {
    const Field* field = nullptr;
    const MessageTable* message = nullptr;
    uint32_t number = 0;
    int16_t required_index = -1;
    WireType wire_type = WireType::kVarint;
    bool is_string = false;
  };

  const pb::Descriptor* type = nullptr;
  std::vector<Row> rows;              // ordered by number
  std::vector<const Row*> by_number;  // only the low numbers
  absl::flat_hash_map<std::string, const Field*> by_name;
  std::vector<const Field*> without_presence;  // ordered by number
  size_t required_count = 0;
};

// Of the fields that have one of their own.
using JsonNames = std::unordered_map<const Field*, std::string>;

class Checker {
 public:
  // `types` has every message that a field of one of them has as its type.
  Checker(const std::vector<const pb::Descriptor*>& types, const JsonNames& json_names);
  Checker(const Checker&) = delete;
  Checker& operator=(const Checker&) = delete;

  const MessageTable& TableOf(const pb::Descriptor& type) const { return tables_.at(&type); }

 private:
  void Fill(MessageTable* table, const JsonNames& json_names) const;

  std::unordered_map<const pb::Descriptor*, MessageTable> tables_;  // They point to each other.
};

bool CheckMessage(const MessageTable& table, std::string_view bytes, size_t depth, Fault* fault);

}  // namespace catamaran::schema::protobuf
