// Kafka's messages from bytes and to bytes.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/varint.h"
#include "broker/kafka_wire/wire.h"

namespace catamaran::broker::kafka {

// Entries of all lists of one message together. An entry can take a hundred times its bytes in
// memory, and more in the answer.
inline constexpr size_t kEntriesMax = 250'000;

struct ListLimits {
  size_t entries_max = kEntriesMax;
  size_t decoded_bytes_max = SIZE_MAX;
};

class WireReader final : public Wire {
 public:
  WireReader(Buffer bytes, int16_t version, bool flexible, ListLimits limits = {})
      : Wire(version, flexible), limits_(limits), bytes_(std::move(bytes)), in_(bytes_.view()) {}

  // kInvalidArgument, with the first field that couldn't be read. Later fields are then empty.
  absl::Status status() const;
  const char* failed_at() const { return failed_at_; }  // that field, or null
  bool exceeds_limits() const {
    return entries_ > limits_.entries_max || decoded_bytes_ > limits_.decoded_bytes_max;
  }
  Buffer rest() const { return bytes_.Sub(bytes_.size() - in_.remaining()); }
  // The memory of the lists that were read.
  size_t decoded_bytes() const { return decoded_bytes_; }

  void EndStruct(std::initializer_list<Tag> tags) override;

 private:
  bool IsNull(Prefix prefix, bool) override;
  int64_t Number(int64_t, size_t bytes) override;
  size_t Count(size_t, size_t element_bytes) override;
  void Value(Uuid& value) override;
  void Value(std::string& value) override;
  void Value(Bytes& value) override;
  void Value(Records& value) override;

  std::string_view Take(int64_t bytes);
  uint32_t Unsigned();
  int64_t Length(Prefix prefix);  // -1: null
  void Fail();

  const ListLimits limits_;
  const Buffer bytes_;
  ByteReader in_;
  const char* failed_at_ = nullptr;
  size_t entries_ = 0;
  size_t decoded_bytes_ = 0;
};

class WireWriter final : public Wire {
 public:
  using Wire::Wire;

  // Large batches of records are parts of their own, and aren't copied.
  std::vector<Buffer> Finish();

  void EndStruct(std::initializer_list<Tag> tags) override;

 private:
  bool IsNull(Prefix prefix, bool is_null) override;
  int64_t Number(int64_t value, size_t bytes) override;
  size_t Count(size_t count, size_t) override;
  void Value(Uuid& value) override;
  void Value(std::string& value) override;
  void Value(Bytes& value) override;
  void Value(Records& value) override;

  void Unsigned(uint64_t value);
  void Length(Prefix prefix, int64_t length);
  void EndPart();

  std::vector<Buffer> parts_;
  std::string tail_;  // follows parts_
};

}  // namespace catamaran::broker::kafka
