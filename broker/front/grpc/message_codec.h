// Requests and answers between gRPC, which has bytes, and handlers, which have messages. The broker
// decodes requests itself, so that it can refuse one before it grows, and with a typed error.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "base/error.h"
#include "broker/front/admission.h"
#include "broker/front/api/batch/fetch_answer.h"
#include "broker/front/api/group/consume_answer.h"
#include "broker/front/api/message_sizes.h"
#include "broker/front/api/producer/produce_message.h"
#include "grpcpp/grpcpp.h"

namespace catamaran::broker {

// A client might have compressed its request. gRPC itself would inflate it without a bound, so the
// server tells it not to. kRequestTooLarge, kInvalidArgument.
absl::Status Inflate(size_t bytes_max, grpc::ByteBuffer* bytes);

// The size, at most, of a stream's message that has to wait for its turn among the large ones.
// nullopt: it's a usual one, or is refused anyway. Inflates a usual one.
std::optional<int64_t> LargeBytesOf(const Admission& admission, grpc::ByteBuffer* bytes);

template <class Request>
const MessageSizes& SizesOf() {
  static const MessageSizes sizes(*Request::descriptor());
  return sizes;
}
// `bytes` are read and not changed.
RequestSize SizeOf(const MessageSizes& sizes, grpc::ByteBuffer* bytes);

// Frees `bytes`.
absl::Status Decode(grpc::ByteBuffer* bytes, google::protobuf::Message* request);

// Inflates, checks and decodes a message of a stream, which has its ticket already.
template <class Request>
absl::StatusOr<Request> DecodeStreamed(const Admission& admission, grpc::ByteBuffer* bytes) {
  CATAMARAN_RETURN_IF_ERROR(Inflate(admission.message_bytes_max(), bytes));
  CATAMARAN_RETURN_IF_ERROR(admission.CheckSize(SizeOf(SizesOf<Request>(), bytes)));
  Request request;
  CATAMARAN_RETURN_IF_ERROR(Decode(bytes, &request));
  return request;
}
// Leaves the records of a usual message in its bytes.
template <>
absl::StatusOr<ProduceMessage> DecodeStreamed(const Admission& admission, grpc::ByteBuffer* bytes);

// Copies nothing.
grpc::Slice SliceOf(Buffer bytes);

grpc::ByteBuffer Encode(const google::protobuf::Message& response);
// These overloads copy no records: gRPC keeps each piece until it has sent it.
grpc::ByteBuffer Encode(FetchAnswer answer);
grpc::ByteBuffer Encode(ConsumeAnswer answer);

}  // namespace catamaran::broker
