// Messages and errors to and from JSON, and as responses. Pure.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "broker/front/http/http_message.h"
#include "google/protobuf/message.h"

namespace catamaran::broker {

// Serialized, so that its size in memory can be checked before it has that size. An empty text is
// an empty message. kInvalidArgument.
absl::StatusOr<std::string> RequestFromJson(const google::protobuf::Descriptor& type,
                                            const std::string& json);
// One line, with the field names of the proto files, and with the fields that have their defaults.
std::string JsonOf(const google::protobuf::Message& message);
// As catamaran.v1.Error.
std::string JsonOf(const absl::Status& error);

HttpResponse JsonResponse(std::string json);
// With the usual HTTP status of its code, unless `status` is given.
HttpResponse ErrorResponse(const absl::Status& error, std::string_view status = {});
HttpResponse StreamResponse(std::shared_ptr<HttpStream> stream, std::string_view content_type);

inline constexpr std::string_view kEventStreamType = "text/event-stream";

}  // namespace catamaran::broker
