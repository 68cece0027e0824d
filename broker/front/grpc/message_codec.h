// Requests and answers between gRPC, which has bytes, and handlers, which have messages. The broker
// decodes requests itself, so that it can refuse one before it grows, and with a typed error.
#pragma once

#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/front/admission.h"
#include "broker/front/api/fetch_answer.h"
#include "broker/front/grpc/message_sizes.h"
#include "grpcpp/grpcpp.h"
#include "grpcpp/support/proto_buffer_reader.h"

namespace catamaran::broker {

// A client may have compressed its request. gRPC itself would inflate it without a bound, so the
// server tells it not to. kRequestTooLarge, kInvalidArgument.
absl::Status Inflate(size_t bytes_max, grpc::ByteBuffer* bytes);

// `bytes` are read and not changed.
template <class Request>
RequestSize SizeOf(grpc::ByteBuffer* bytes) {
  static const MessageSizes sizes(*Request::descriptor());
  grpc::ProtoBufferReader reader(bytes);
  if (!reader.status().ok()) return {};  // Decode() tells
  return {static_cast<int64_t>(bytes->Length()), static_cast<int64_t>(sizes.DecodedBytes(&reader))};
}

// Frees `bytes`.
template <class Request>
absl::StatusOr<Request> Decode(grpc::ByteBuffer* bytes) {
  Request request;
  if (grpc::SerializationTraits<Request>::Deserialize(bytes, &request).ok()) return request;
  const std::string& name = Request::descriptor()->full_name();
  return MakeError(
      Reason::kInvalidArgument,
      absl::StrCat("The request isn't a valid ", name,
                   ": its bytes are damaged, or one of its texts isn't UTF-8. Keys and values of "
                   "records can be any bytes; names and keys of headers are text."),
      {{"message", name}});
}

// The same for a message of a stream, which has its ticket already.
template <class Request>
absl::StatusOr<Request> DecodeStreamed(const Admission& admission, grpc::ByteBuffer* bytes) {
  CATAMARAN_RETURN_IF_ERROR(Inflate(admission.message_bytes_max(), bytes));
  CATAMARAN_RETURN_IF_ERROR(admission.CheckSize(SizeOf<Request>(bytes)));
  return Decode<Request>(bytes);
}

template <class Response>
grpc::ByteBuffer Encode(const Response& response) {
  grpc::ByteBuffer bytes;
  bool own;  // always
  const grpc::Status status =
      grpc::SerializationTraits<Response>::Serialize(response, &bytes, &own);
  CATAMARAN_CHECK(status.ok(), "a message of ours can be encoded");
  return bytes;
}
// Copies nothing: gRPC keeps each piece until it has sent it.
grpc::ByteBuffer Encode(FetchAnswer answer);

}  // namespace catamaran::broker
