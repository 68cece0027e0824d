#include "broker/front/api/message_sizes.h"

#include <cstdint>
#include <string>

#include "google/protobuf/message.h"
#include "google/protobuf/wire_format_lite.h"

namespace catamaran::broker {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;

// The overhead of an allocation, including its slot in the array of a repeated field, which can
// have twice the capacity that it needs.
constexpr size_t kAllocationBytes = 24;
constexpr size_t kStringBytes = sizeof(std::string) + kAllocationBytes;
// Decoders keep the fields that they don't know.
constexpr size_t kUnknownFieldBytes = kStringBytes;
// Arrays of numbers grow by doubling.
constexpr size_t kArrayGrowth = 2;
// Protobuf decodes no deeper.
constexpr int kDepthMax = 100;

size_t NumberBytes(const FieldDescriptor& field) {
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT64:
    case FieldDescriptor::CPPTYPE_UINT64:
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return sizeof(int64_t);
    default:
      return sizeof(int32_t);
  }
}

size_t ObjectBytes(const google::protobuf::Descriptor& type) {
  return google::protobuf::MessageFactory::generated_factory()
      ->GetPrototype(&type)
      ->SpaceUsedLong();
}

}  // namespace

MessageSizes::MessageSizes(const google::protobuf::Descriptor& type) : root_(Add(type)) {}

const MessageSizes::Type* MessageSizes::Add(const google::protobuf::Descriptor& type) {
  const auto [it, is_new] = types_.try_emplace(&type);
  if (!is_new) return &it->second;
  std::vector<Field>& fields = it->second.fields;
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor& descriptor = *type.field(i);
    Field field;
    if (descriptor.cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
      field.message = Add(*descriptor.message_type());
      field.bytes = ObjectBytes(*descriptor.message_type()) + kAllocationBytes;
    } else if (descriptor.cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
      field.bytes = kStringBytes;
      field.bytes_per_byte = 1;
    } else if (descriptor.is_repeated()) {
      field.bytes = NumberBytes(descriptor) * kArrayGrowth;
      field.bytes_per_byte = NumberBytes(descriptor) * kArrayGrowth;  // each byte may be a number
    }
    const auto number = static_cast<size_t>(descriptor.number());
    if (fields.size() <= number) fields.resize(number + 1, {nullptr, kUnknownFieldBytes, 1});
    fields[number] = field;
  }
  return &it->second;
}

size_t MessageSizes::DecodedBytes(google::protobuf::io::ZeroCopyInputStream* bytes) const {
  CodedInputStream in(bytes);
  size_t total = 0;
  Count(*root_, 0, &in, &total);
  return total;
}

void MessageSizes::Count(const Type& type, int depth, CodedInputStream* in, size_t* total) {
  static constexpr Field kUnknown{nullptr, kUnknownFieldBytes, 1};
  while (const uint32_t tag = in->ReadTag()) {
    const auto number = static_cast<size_t>(WireFormatLite::GetTagFieldNumber(tag));
    const Field& field = number < type.fields.size() ? type.fields[number] : kUnknown;
    *total += field.bytes;
    uint64_t number_value;
    uint32_t length;
    bool valid = true;
    switch (WireFormatLite::GetTagWireType(tag)) {
      case WireFormatLite::WIRETYPE_VARINT:
        valid = in->ReadVarint64(&number_value);
        break;
      case WireFormatLite::WIRETYPE_FIXED64:
        valid = in->Skip(sizeof(uint64_t));
        break;
      case WireFormatLite::WIRETYPE_FIXED32:
        valid = in->Skip(sizeof(uint32_t));
        break;
      case WireFormatLite::WIRETYPE_LENGTH_DELIMITED: {
        if (!in->ReadVarint32(&length)) return;
        if (field.message == nullptr) {
          valid = in->Skip(static_cast<int>(length));
          if (valid) *total += length * field.bytes_per_byte;
          break;
        }
        if (depth == kDepthMax) return;
        const CodedInputStream::Limit limit = in->PushLimit(static_cast<int>(length));
        Count(*field.message, depth + 1, in, total);
        valid = in->BytesUntilLimit() == 0;
        in->PopLimit(limit);
        break;
      }
      // None of our messages uses groups.
      case WireFormatLite::WIRETYPE_START_GROUP: {
        const int begin = in->CurrentPosition();
        valid = WireFormatLite::SkipField(in, tag);
        *total += static_cast<size_t>(in->CurrentPosition() - begin) * kUnknownFieldBytes;
        break;
      }
      default:
        valid = false;
    }
    if (!valid) return;
  }
}

}  // namespace catamaran::broker
