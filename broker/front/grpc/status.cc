#include "broker/front/grpc/status.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "broker/routing/wire_error.h"
#include "google/protobuf/any.pb.h"
#include "google/rpc/error_details.pb.h"
#include "google/rpc/status.pb.h"

namespace catamaran::broker {
namespace {

// A longer value is of no more use to a program.
constexpr size_t kMetadataValueBytesMax = 256;
constexpr size_t kMessageBytesFallback = 256;

// The size in grpc-message, where every byte but printable ASCII takes three bytes.
size_t EncodedSize(std::string_view message) {
  size_t size = 0;
  for (unsigned char c : message) size += c >= 0x20 && c < 0x7f && c != '%' ? 1 : 3;
  return size;
}

// Not in the middle of a UTF-8 character.
std::string Truncate(std::string text, size_t size) {
  if (text.size() <= size) return text;
  while (size > 0 && (static_cast<unsigned char>(text[size]) & 0xc0) == 0x80) --size;
  text.resize(size);
  return text;
}

std::string Details(const absl::Status& status, const std::string& message,
                    const ErrorDetail& detail, size_t metadata_count) {
  google::rpc::Status rpc;
  rpc.set_code(static_cast<int>(status.code()));
  rpc.set_message(message);
  google::rpc::ErrorInfo info;
  info.set_reason(ReasonNameOf(status));
  info.set_domain(kErrorDomain);
  for (size_t i = 0; i < metadata_count; ++i) {
    const auto& [key, value] = detail.metadata[i];
    if (key == kRetryDelayKey) continue;
    (*info.mutable_metadata())[key] = Truncate(value, kMetadataValueBytesMax);
  }
  CATAMARAN_CHECK(rpc.add_details()->PackFrom(info), "a detail is small");
  if (int64_t delay = RetryDelayMs(status); delay > 0) {
    google::rpc::RetryInfo retry;
    retry.mutable_retry_delay()->set_seconds(delay / 1'000);
    retry.mutable_retry_delay()->set_nanos(static_cast<int32_t>(delay % 1'000) * 1'000'000);
    CATAMARAN_CHECK(rpc.add_details()->PackFrom(retry), "a detail is small");
  }
  return rpc.SerializeAsString();
}

// The size in Base64, which is how binary metadata is sent.
size_t EncodedDetailsSize(const std::string& details) { return (details.size() + 2) / 3 * 4; }

}  // namespace

grpc::Status ToGrpcStatus(const absl::Status& status) {
  if (status.ok()) return grpc::Status::OK;
  std::string message(status.message());
  ErrorDetail detail = GetErrorDetail(status).value_or(ErrorDetail{});
  size_t metadata_count = detail.metadata.size();
  std::string details = Details(status, message, detail, metadata_count);
  while (EncodedSize(message) + EncodedDetailsSize(details) > kStatusBytesMax) {
    if (message.size() > kMessageBytesFallback) {
      // Swapped, not assigned: GCC 12 warns of the move assignment once it's inlined.
      std::string shorter = Truncate(message, kMessageBytesFallback);
      message.swap(shorter);
    } else if (metadata_count > 0) {
      --metadata_count;
    } else {
      break;
    }
    details = Details(status, message, detail, metadata_count);
  }
  return grpc::Status(static_cast<grpc::StatusCode>(status.code()), message, details);
}

std::optional<absl::Status> FromGrpcStatus(const grpc::Status& status) {
  if (status.ok()) return absl::OkStatus();
  if (status.error_code() == grpc::StatusCode::PERMISSION_DENIED &&
      status.error_details().empty()) {
    return absl::PermissionDeniedError(status.error_message());
  }
  google::rpc::Status details;
  if (status.error_details().empty() || !details.ParseFromString(status.error_details())) {
    return std::nullopt;
  }
  // Converted through v1::Error, which has the same content.
  v1::Error error;
  error.set_message(status.error_message());
  for (const google::protobuf::Any& any : details.details()) {
    google::rpc::ErrorInfo info;
    google::rpc::RetryInfo retry;
    if (any.UnpackTo(&info) && info.domain() == kErrorDomain) {
      error.set_reason(info.reason());
      error.mutable_metadata()->insert(info.metadata().begin(), info.metadata().end());
    } else if (any.UnpackTo(&retry)) {
      error.set_retry_delay_ms(retry.retry_delay().seconds() * 1'000 +
                               retry.retry_delay().nanos() / 1'000'000);
    }
  }
  if (!ReasonFromName(error.reason()).has_value()) return std::nullopt;
  return FromProto(error);
}

}  // namespace catamaran::broker
