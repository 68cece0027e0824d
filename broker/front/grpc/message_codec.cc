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

// More than a generated record or header takes in memory, besides its bytes.
constexpr int64_t kDecodedPartBytesMax = 256;

// Shares the memory of a single slice, and copies several. Empty if there are no bytes.
Buffer InOnePiece(const grpc::ByteBuffer& bytes) {
  const auto slice = std::make_shared<grpc::Slice>();
  if (!bytes.TrySingleSlice(slice.get()).ok() && !bytes.DumpToSingleSlice(slice.get()).ok()) {
    return {};
  }
  return Buffer::Wrap({reinterpret_cast<const char*>(slice->begin()), slice->size()}, slice);
}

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

std::optional<int64_t> LargeBytesOf(const Admission& admission, grpc::ByteBuffer* bytes) {
  const auto limit = static_cast<int64_t>(admission.message_bytes_max());
  const auto size = static_cast<int64_t>(bytes->Length());
  if (!admission.IsLarge(limit, Work::kWriting) || size > limit) return std::nullopt;
  if (admission.IsLarge(size, Work::kWriting))
    return CompressionReader(bytes).compressed() ? limit : size;
  const absl::Status usual =
      Inflate(static_cast<size_t>(admission.options().usual_bytes_max), bytes);
  return ReasonOf(usual) == Reason::kRequestTooLarge ? std::optional(limit) : std::nullopt;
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

// A message that might be refused for its size gets the same verdict as any other request.
template <>
absl::StatusOr<ProduceMessage> DecodeStreamed(const Admission& admission, grpc::ByteBuffer* bytes) {
  CATAMARAN_RETURN_IF_ERROR(Inflate(admission.message_bytes_max(), bytes));
  if (bytes->Length() <= admission.message_bytes_max()) {
    const int64_t room = static_cast<int64_t>(admission.options().message_bytes_max) *
                         (RequestSize::kDecodedPerByte - 1);
    std::optional<ProduceMessage> usual =
        ProduceMessage::ReadUsualSend(InOnePiece(*bytes), room / kDecodedPartBytesMax);
    if (usual.has_value()) {
      bytes->Clear();
      return *std::move(usual);
    }
  }
  CATAMARAN_ASSIGN_OR_RETURN(auto decoded,
                             DecodeStreamed<v1::ProduceSessionRequest>(admission, bytes));
  return ProduceMessage(std::move(decoded));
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
  std::vector<grpc::Slice> slices = {grpc::Slice(answer.Head())};
  for (Buffer& piece : answer.records) slices.push_back(SliceOf(std::move(piece)));
  return grpc::ByteBuffer(slices.data(), slices.size());
}

}  // namespace catamaran::broker
