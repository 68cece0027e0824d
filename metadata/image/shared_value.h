// A part of the metadata that most partitions lack.
#pragma once

#include <memory>
#include <utility>

namespace catamaran::metadata {

// Null, or an immutable value that copies share. Equal by content.
template <class Value>
class SharedValue {
 public:
  SharedValue() = default;
  SharedValue(Value value) : value_(std::make_shared<const Value>(std::move(value))) {}
  explicit operator bool() const { return value_ != nullptr; }
  const Value& operator*() const { return *value_; }
  const Value* operator->() const { return value_.get(); }
  friend bool operator==(const SharedValue& a, const SharedValue& b) {
    return a.value_ == b.value_ || (a && b && *a == *b);
  }

 private:
  std::shared_ptr<const Value> value_;
};

}  // namespace catamaran::metadata
