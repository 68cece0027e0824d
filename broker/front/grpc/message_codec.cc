#include "broker/front/grpc/message_codec.h"

#include <string_view>
#include <vector>

#include "base/batch/inflate.h"

namespace catamaran::broker {
namespace {

// Only this class of gRPC can see whether a message was compressed.
class CompressionReader : public grpc::ProtoBufferReader {
 public:
  using ProtoBufferReader::ProtoBufferReader;
  bool compressed() {
    return status().ok() && reader()->buffer_in->data.raw.compression != GRPC_COMPRESS_NONE;
  }
};

}  // namespace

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

grpc::ByteBuffer Encode(FetchAnswer answer) {
  std::vector<grpc::Slice> slices;
  for (Buffer& piece : std::move(answer).TakePieces()) {
    auto* kept = new Buffer(std::move(piece));
    slices.emplace_back(
        const_cast<char*>(kept->data()), kept->size(),
        [](void* buffer) { delete static_cast<Buffer*>(buffer); }, kept);
  }
  return grpc::ByteBuffer(slices.data(), slices.size());
}

}  // namespace catamaran::broker
