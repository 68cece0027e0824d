#include "broker/front/api/producer/produce_message.h"

#include <string_view>
#include <vector>

#include "base/utf8.h"
#include "broker/service/limits.h"

namespace catamaran::broker {
namespace {

// All of a `send` but its records.
constexpr int64_t kOtherFieldsBytesMax = 64;

// Tags of one byte, which all fields below 16 have.
constexpr int NumberTag(int field) { return field << 3; }
constexpr int BytesTag(int field) { return field << 3 | 2; }

// Takes the fields of one message from its bytes. After any fault, it has no more fields.
class FieldCursor {
 public:
  explicit FieldCursor(std::string_view bytes) : rest_(bytes) {}

  bool ok() const { return ok_; }
  bool has_more() const { return !rest_.empty(); }
  void Fail() {
    ok_ = false;
    rest_ = {};
  }

  int Tag() {
    const auto tag = static_cast<uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    return tag;
  }
  uint64_t Number(int bytes_max = 10) {
    uint64_t number = 0;
    for (int shift = 0; shift < 7 * bytes_max && has_more(); shift += 7) {
      const auto byte = static_cast<uint64_t>(Tag());
      number |= (byte & 0x7f) << shift;
      if (byte < 0x80) return number;
    }
    Fail();
    return 0;
  }
  std::string_view Bytes() {
    const uint64_t length = Number(/*bytes_max=*/4);  // up to 256 MiB
    if (length > rest_.size()) Fail();
    const std::string_view bytes = rest_.substr(0, length);
    rest_.remove_prefix(bytes.size());
    return bytes;
  }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

// Null if it isn't a usual v1::RecordHeader.
std::optional<RecordHeader> ReadUsualHeader(std::string_view bytes) {
  RecordHeader header;
  FieldCursor fields(bytes);
  while (fields.has_more()) {
    switch (fields.Tag()) {
      case BytesTag(v1::RecordHeader::kKeyFieldNumber):
        header.key = fields.Bytes();
        if (!IsUtf8(header.key)) fields.Fail();
        break;
      case BytesTag(v1::RecordHeader::kValueFieldNumber):
        header.value = fields.Bytes();
        break;
      default:
        fields.Fail();
    }
  }
  return fields.ok() ? std::optional(header) : std::nullopt;
}

// False if it isn't a usual v1::Record, or has more than `headers_max` headers.
bool ReadUsualRecord(std::string_view bytes, int64_t headers_max, NewRecord* out) {
  out->key = out->value = std::nullopt;
  out->timestamp.reset();
  out->headers.clear();
  FieldCursor fields(bytes);
  while (fields.has_more()) {
    switch (fields.Tag()) {
      case BytesTag(v1::Record::kKeyFieldNumber):
        out->key = fields.Bytes();
        break;
      case BytesTag(v1::Record::kValueFieldNumber):
        out->value = fields.Bytes();
        break;
      case BytesTag(v1::Record::kHeadersFieldNumber): {
        const std::optional<RecordHeader> header = ReadUsualHeader(fields.Bytes());
        if (!header.has_value() || std::ssize(out->headers) >= headers_max) return false;
        out->headers.push_back(*header);
        break;
      }
      case NumberTag(v1::Record::kTimestampMsFieldNumber):
        out->timestamp = TimestampMs(static_cast<int64_t>(fields.Number()));
        break;
      default:
        fields.Fail();
    }
  }
  return fields.ok();
}

// Records in the bytes of their message. Add() checks each one, and Get() reads it again.
class WireRecords final : public NewRecords {
 public:
  WireRecords(Buffer message, int64_t parts_max)
      : message_(std::move(message)), parts_left_(parts_max) {}

  // `record` is a part of the message. False if it isn't usual, or if there are too many parts.
  bool Add(std::string_view record) {
    if (--parts_left_ < 0 || !ReadUsualRecord(record, parts_left_, &scratch_)) return false;
    parts_left_ -= std::ssize(scratch_.headers);
    const auto bytes_of = [](std::string_view key, std::optional<std::string_view> value) {
      return std::ssize(key) + std::ssize(value.value_or("")) + kStoredRecordOverheadBytes;
    };
    int64_t bytes = bytes_of(scratch_.key.value_or(""), scratch_.value);
    for (const RecordHeader& header : scratch_.headers) bytes += bytes_of(header.key, header.value);
    entries_.push_back({record, bytes});
    counted_bytes_ += bytes;
    return true;
  }
  // Limits count BytesOf, and not a field that a later one replaces.
  bool CountsItsMemory() const {
    return static_cast<int64_t>(message_.size()) <= counted_bytes_ + kOtherFieldsBytesMax;
  }

  int32_t size() const override { return static_cast<int32_t>(entries_.size()); }
  void Get(int32_t index, NewRecord* out) const override {
    ReadUsualRecord(At(index).wire, INT64_MAX, out);
  }
  std::optional<std::string_view> KeyOf(int32_t index) const override {
    NewRecord record;
    Get(index, &record);
    return record.key;
  }
  int64_t BytesOf(int32_t index) const override { return At(index).bytes; }
  int64_t MessageBytesOf(int32_t index) const override { return std::ssize(At(index).wire); }

 private:
  struct Entry {
    std::string_view wire;
    int64_t bytes = 0;  // BytesOf
  };
  const Entry& At(int32_t index) const { return entries_[static_cast<size_t>(index)]; }

  const Buffer message_;
  int64_t parts_left_;
  int64_t counted_bytes_ = 0;
  std::vector<Entry> entries_;
  NewRecord scratch_;  // of Add()
};

}  // namespace

std::optional<ProduceMessage> ProduceMessage::ReadUsualSend(Buffer bytes, int64_t parts_max) {
  using Send = v1::ProduceSessionRequest::Send;
  FieldCursor request(bytes.view());
  if (!request.has_more() ||
      request.Tag() != BytesTag(v1::ProduceSessionRequest::kSendFieldNumber)) {
    return std::nullopt;
  }
  FieldCursor fields(request.Bytes());
  if (!request.ok() || request.has_more()) return std::nullopt;

  ProduceMessage usual;
  Send& send = *usual.message.mutable_send();
  auto records = std::make_unique<WireRecords>(std::move(bytes), parts_max);
  while (fields.has_more()) {
    switch (fields.Tag()) {
      case NumberTag(Send::kMessageIdFieldNumber):
        send.set_message_id(static_cast<int64_t>(fields.Number()));
        break;
      case NumberTag(Send::kPartitionFieldNumber):
        send.set_partition(static_cast<int32_t>(fields.Number()));
        break;
      case BytesTag(Send::kRecordsFieldNumber):
        if (!records->Add(fields.Bytes())) fields.Fail();
        break;
      case NumberTag(Send::kPartitionCountFieldNumber):
        send.set_partition_count(static_cast<int32_t>(fields.Number()));
        break;
      default:
        fields.Fail();
    }
  }
  if (!fields.ok() || !records->CountsItsMemory()) return std::nullopt;
  usual.records = std::move(records);
  return usual;
}

}  // namespace catamaran::broker
