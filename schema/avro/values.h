// Avro's binary encoding: checked, turned into JSON, and made from JSON. README.md has the form of
// the JSON, and schema/schema.h that of the errors.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/error.h"
#include "schema/avro/types.h"

namespace catamaran::schema::avro {

// Array items that take no bytes, in one record. Without a limit, six bytes could make each
// consumer build a billion of them.
inline constexpr size_t kEmptyItemsMax = 100'000;

absl::Status CheckValue(const Type& type, std::string_view bytes);
absl::StatusOr<std::string> DecodeValue(const Type& type, std::string_view bytes);
absl::StatusOr<std::string> EncodeValue(const Type& type, std::string_view json);

// Why the field's default isn't a value of its type, as a sentence. Empty: it is one. Subtracts
// its work from `steps_left`. With `as_java`, any string passes for bytes, a fixed or an enum.
std::string WhyInvalidDefault(const Field& field, bool as_java, int64_t* steps_left);

// What is wrong with a value. The path grows outward while the recursion unwinds, so that a valid
// value pays nothing for it. The methods that note something return false, for `return`.
class Mistake {
 public:
  bool Is(std::string predicate) {
    predicate_ = std::move(predicate);
    path_.clear();
    return false;
  }
  bool InField(std::string_view name) { return In(Cat(".", Abridged(name))); }
  bool InItem(size_t index) { return In(Cat("[", index, "]")); }
  bool InEntry(std::string_view key) { return In(Cat("[", Shown(key.substr(0, 100)), "]")); }

  std::string Path(std::string_view root) const {
    return Abridged(Cat(root, path_), kPathBytesMax);
  }
  std::string Sentence(std::string_view root) const {
    return Cat(path_.empty() ? "The value of " : "Field ", Path(root), " ", predicate_, ".");
  }
  absl::Status ToStatus(const Type& root) const {
    const std::string_view name = SimpleNameOf(root.name);
    return MakeError(Reason::kInvalidRecord, Sentence(name), {{"field", Path(name)}});
  }

 private:
  bool In(const std::string& step) {
    path_.insert(0, step);
    return false;
  }

  std::string predicate_;
  std::string path_;
};

}  // namespace catamaran::schema::avro
