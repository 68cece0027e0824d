#include "broker/front/grpc/message_codec.h"

#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/batch/inflate.h"
#include "base/check.h"
#include "grpcpp/impl/codegen/proto_utils.h"
#include "grpcpp/support/proto_buffer_reader.h"

namespace catamaran::broker {
namespace {

using MessageTraits = grpc::SerializationTraits<google::protobuf::Message>;

// Only this class of gRPC can see whether a message was compressed.
class CompressionReader : public grpc::ProtoBufferReader {
 public:
  using ProtoBufferReader::ProtoBufferReader;
  bool compressed() {
    return status().ok() && reader()->buffer_in->data.raw.compression != GRPC_COMPRESS_NONE;
  }
};

}  // namespace

grpc::Slice SliceOf(Buffer bytes) {
  auto* kept = new Buffer(std::move(bytes));
  return grpc::Slice(
      const_cast<char*>(kept->data()), kept->size(),
      [](void* buffer) { delete static_cast<Buffer*>(buffer); }, kept);
}

absl::Status Inflate(size_t bytes_max, grpc::ByteBuffer* bytes) {
  if (!CompressionReader(bytes).compressed()) return absl::OkStatus();
  grpc::Slice compressed;
  std::string inflated;
  absl::Status status = absl::CancelledError();
  if (bytes->DumpToSingleSlice(&compressed).ok()) {
    const std::string_view view(reinterpret_cast<const char*>(compressed.begin()),
                                compressed.size());
    status = InflateTo(view, bytes_max, &inflated);
  }
  if (status.ok()) {
    grpc::Slice slice(inflated);
    *bytes = grpc::ByteBuffer(&slice, 1);
    return absl::OkStatus();
  }
  if (ReasonOf(status) == Reason::kRecordTooLarge) {
    return MakeError(
        Reason::kRequestTooLarge,
        absl::StrCat("The request has ", compressed.size(), " bytes, and more than the limit of ",
                     bytes_max,
                     " when it's decompressed. The request was rejected: send fewer "
                     "records in each request, or raise the broker's limit."),
        {{"bytes", absl::StrCat(compressed.size())}, {"limit", absl::StrCat(bytes_max)}});
  }
  return MakeError(Reason::kInvalidArgument,
                   "The request can't be decompressed, because its bytes are damaged. It was "
                   "rejected. Send it again, or send it uncompressed.");
}

RequestSize SizeOf(const MessageSizes& sizes, grpc::ByteBuffer* bytes) {
  grpc::ProtoBufferReader reader(bytes);
  if (!reader.status().ok()) return {};  // Decode() tells
  return {static_cast<int64_t>(bytes->Length()), static_cast<int64_t>(sizes.DecodedBytes(&reader))};
}

absl::Status Decode(grpc::ByteBuffer* bytes, google::protobuf::Message* request) {
  if (MessageTraits::Deserialize(bytes, request).ok()) return absl::OkStatus();
  const std::string name(request->GetDescriptor()->full_name());
  return MakeError(
      Reason::kInvalidArgument,
      absl::StrCat("The request isn't a valid ", name,
                   ": its bytes are damaged, or one of its texts isn't UTF-8. Keys and values of "
                   "records can be any bytes; names and keys of headers are text."),
      {{"message", name}});
}

grpc::ByteBuffer Encode(const google::protobuf::Message& response) {
  grpc::ByteBuffer bytes;
  bool own;  // always
  const grpc::Status status = MessageTraits::Serialize(response, &bytes, &own);
  CATAMARAN_CHECK(status.ok(), "a message of ours can be encoded");
  return bytes;
}

grpc::ByteBuffer Encode(FetchAnswer answer) {
  std::vector<grpc::Slice> slices;
  for (Buffer& piece : std::move(answer).TakePieces()) slices.push_back(SliceOf(std::move(piece)));
  return grpc::ByteBuffer(slices.data(), slices.size());
}

grpc::ByteBuffer Encode(ConsumeAnswer answer) {
  if (answer.records.empty()) return Encode(answer.message);
  const std::string head = answer.Head();
  const grpc::Slice slices[] = {grpc::Slice(head), SliceOf(std::move(answer.records))};
  return grpc::ByteBuffer(slices, 2);
}

}  // namespace catamaran::broker
