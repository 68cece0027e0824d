#include "broker/kafka_wire/codec.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"

namespace catamaran::broker::kafka {
namespace {

constexpr int64_t kStringBytesMax = INT16_MAX;
// To copy fewer bytes costs less than a part of their own.
constexpr size_t kSharedBytesMin = 1 << 10;

}  // namespace

// ---- reading ----

absl::Status WireReader::status() const {
  if (failed_at_ == nullptr) return absl::OkStatus();
  return MakeError(
      Reason::kInvalidArgument,
      entries_ > limits_.entries_max
          ? Cat("The lists of the request have more than ", limits_.entries_max, " entries.")
          : Cat("The request is cut off or damaged at its field ", failed_at_, "."));
}

void WireReader::Fail() {
  if (failed_at_ == nullptr) failed_at_ = field_;
  in_.Fail();
}

std::string_view WireReader::Take(int64_t bytes) {
  const std::string_view taken = in_.ReadBytes(static_cast<size_t>(bytes));
  if (!in_.ok()) Fail();
  return taken;
}

int64_t WireReader::Number(int64_t, size_t bytes) {
  uint64_t value = 0;
  for (char byte : Take(static_cast<int64_t>(bytes)))
    value = value << 8 | static_cast<uint8_t>(byte);
  const size_t unused = 64 - 8 * bytes;
  return static_cast<int64_t>(value << unused) >> unused;
}

uint32_t WireReader::Unsigned() {
  // The same bytes as a varint of a record, without its zigzag.
  const uint64_t value = ZigZagEncode(in_.ReadVarint32());
  if (!in_.ok()) Fail();
  return static_cast<uint32_t>(value);
}

int64_t WireReader::Length(Prefix prefix) {
  if (flexible_) return int64_t{Unsigned()} - 1;
  return Number(0, prefix == Prefix::kStringLength ? sizeof(int16_t) : sizeof(int32_t));
}

bool WireReader::IsNull(Prefix prefix, bool) {
  if (prefix == Prefix::kMarker) return Number(0, 1) < 0;
  const ByteReader before = in_;
  if (Length(prefix) < 0 || !in_.ok()) return true;
  in_ = before;
  return false;
}

size_t WireReader::Count(size_t, size_t element_bytes) {
  const auto count = static_cast<size_t>(Length(Prefix::kLength));
  if (count <= in_.remaining() && (entries_ += count) <= limits_.entries_max &&
      (decoded_bytes_ += count * element_bytes) <= limits_.decoded_bytes_max) {
    return count;
  }
  Fail();
  return 0;
}

void WireReader::Value(Uuid& value) { value = Uuid::FromBytes(Take(16)).value_or(Uuid()); }

void WireReader::Value(std::string& value) {
  const std::string_view text = Take(Length(Prefix::kStringLength));
  if (std::ssize(text) > kStringBytesMax || !IsUtf8(text)) return Fail();
  value = text;
}

void WireReader::Value(Bytes& value) { value.value = Take(Length(Prefix::kLength)); }

void WireReader::Value(Records& value) {
  value.parts = {Buffer::Wrap(Take(Length(Prefix::kLength)), bytes_.owner())};
}

void WireReader::EndStruct(std::initializer_list<Tag> tags) {
  if (!flexible_) return;
  for (uint32_t left = Unsigned(); left > 0 && in_.ok(); --left) {
    const uint32_t number = Unsigned();
    const std::string_view content = Take(Unsigned());
    for (const Tag& tag : tags) {
      if (!tag.exists || tag.number != number || !in_.ok()) continue;
      const ByteReader after = std::exchange(in_, ByteReader(content));
      tag.transfer();
      if (in_.ok()) in_ = after;
    }
  }
}

// ---- writing ----

void WireWriter::EndPart() {
  if (!tail_.empty()) parts_.push_back(Buffer::FromString(std::exchange(tail_, {})));
}

std::vector<Buffer> WireWriter::Finish() {
  EndPart();
  return std::move(parts_);
}

int64_t WireWriter::Number(int64_t value, size_t bytes) {
  char all[sizeof(value)];
  StoreBigEndian(all, value);
  tail_.append(all + sizeof(all) - bytes, bytes);
  return value;
}

void WireWriter::Unsigned(uint64_t value) { AppendVarint64(&tail_, ZigZagDecode(value)); }

void WireWriter::Length(Prefix prefix, int64_t length) {
  if (flexible_) return Unsigned(static_cast<uint64_t>(length + 1));
  Number(length, prefix == Prefix::kStringLength ? sizeof(int16_t) : sizeof(int32_t));
}

bool WireWriter::IsNull(Prefix prefix, bool is_null) {
  if (prefix == Prefix::kMarker) {
    Number(is_null ? -1 : 1, 1);
  } else if (is_null) {
    Length(prefix, -1);
  }
  return is_null;
}

size_t WireWriter::Count(size_t count, size_t) {
  Length(Prefix::kLength, static_cast<int64_t>(count));
  return count;
}

void WireWriter::Value(Uuid& value) { tail_.append(value.ToBytes()); }

void WireWriter::Value(std::string& value) {
  const std::string_view text = std::string_view(value).substr(0, kStringBytesMax);
  Length(Prefix::kStringLength, std::ssize(text));
  tail_.append(text);
}

void WireWriter::Value(Bytes& value) {
  Length(Prefix::kLength, std::ssize(value.value));
  tail_.append(value.value);
}

void WireWriter::Value(Records& value) {
  int64_t size = 0;
  for (const Buffer& part : value.parts) size += std::ssize(part);
  Length(Prefix::kLength, size);
  for (const Buffer& part : value.parts) {
    if (part.size() < kSharedBytesMin) {
      tail_.append(part.view());
    } else {
      EndPart();
      parts_.push_back(part);
    }
  }
}

void WireWriter::EndStruct(std::initializer_list<Tag> tags) {
  if (!flexible_) return;
  const auto is_sent = [](const Tag& tag) { return tag.exists && tag.is_set; };
  Unsigned(static_cast<uint64_t>(std::count_if(tags.begin(), tags.end(), is_sent)));
  for (const Tag& tag : tags) {
    if (!is_sent(tag)) continue;
    std::string before = std::exchange(tail_, {});
    tag.transfer();  // no tag has records, so all of it goes to the tail
    const std::string content = std::exchange(tail_, std::move(before));
    Unsigned(tag.number);
    Unsigned(content.size());
    tail_.append(content);
  }
}

}  // namespace catamaran::broker::kafka
