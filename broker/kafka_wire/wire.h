// What a message's Transfer() tells its fields to, in their order. Reading and writing (codec.h)
// are the same walk, so they can't disagree.
#pragma once

#include <bit>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/buffer.h"
#include "base/ids.h"
#include "broker/kafka_wire/error_code.h"

namespace catamaran::broker::kafka {

struct Api {
  std::string_view name;
  int16_t key = 0;
  int16_t version_min = 0;
  int16_t version_max = 0;
  int16_t flexible_from = 0;
};

struct Bytes {
  std::string value;
};
// Record batches. Those of a request are one part, which shares the request's memory.
struct Records {
  std::vector<Buffer> parts;
};

class Wire {
 public:
  struct Tag {
    uint32_t number;
    bool exists;  // in this version
    bool is_set;  // it differs from its default
    absl::FunctionRef<void()> transfer;
  };

  Wire(int16_t version, bool flexible) : flexible_(flexible), version_(version) {}
  virtual ~Wire() = default;

  bool In(int min, int max = INT16_MAX) const { return min <= version_ && version_ <= max; }

  template <class T>
  void Field(const char* name, T& value) {
    field_ = name;
    Value(value);
  }
  template <class T>
  void Field(const char* name, std::optional<T>& value, bool nullable) {
    field_ = name;
    if (nullable && IsNull(PrefixOf<T>(), !value.has_value())) return value.reset();
    if (!value.has_value()) value = T();
    Value(*value);
  }
  // `tags` in rising order.
  virtual void EndStruct(std::initializer_list<Tag> tags) = 0;

 protected:
  // What precedes a value that can be null.
  enum class Prefix : uint8_t { kStringLength, kLength, kMarker };

  // Each gets what the message has, and returns what it has afterwards.
  virtual bool IsNull(Prefix prefix, bool is_null) = 0;
  virtual int64_t Number(int64_t value, size_t bytes) = 0;
  virtual size_t Count(size_t count, size_t element_bytes) = 0;

  virtual void Value(Uuid& value) = 0;
  virtual void Value(std::string& value) = 0;
  virtual void Value(Bytes& value) = 0;
  virtual void Value(Records& value) = 0;

  const bool flexible_;
  const char* field_ = "";  // the name of the current one

 private:
  template <class T>
  static constexpr bool kIsStruct = requires(T message, Wire& wire) {
    message.Transfer(wire);
  };

  template <class T>
  static constexpr Prefix PrefixOf() {
    if (std::is_same_v<T, std::string>) return Prefix::kStringLength;
    return kIsStruct<T> ? Prefix::kMarker : Prefix::kLength;
  }
  template <class T>
  void Value(T& value) {
    if constexpr (kIsStruct<T>) {
      value.Transfer(*this);
    } else if constexpr (std::is_same_v<T, double>) {
      value = std::bit_cast<double>(Number(std::bit_cast<int64_t>(value), sizeof(T)));
    } else {
      value = static_cast<T>(Number(static_cast<int64_t>(value), sizeof(T)));
    }
  }
  template <class T>
  void Value(std::vector<T>& list) {
    const size_t count = Count(list.size(), sizeof(T));
    if (count != list.size()) list = std::vector<T>(count);
    for (T& element : list) Value(element);
  }

  const int16_t version_;
};

}  // namespace catamaran::broker::kafka
