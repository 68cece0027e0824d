// Converts messages and errors to and from JSON, and wraps them in responses. No I/O.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "base/clock.h"
#include "broker/front/http/http_message.h"
#include "google/protobuf/message.h"

namespace catamaran::broker {

// Returns the request serialized, so that its size in memory can be checked before it is parsed. An
// empty text is an empty message. Fails with kInvalidArgument.
absl::StatusOr<std::string> RequestFromJson(const google::protobuf::Descriptor& type,
                                            const std::string& json);
// Returns one line, with the field names of the proto files, and with the fields that have their
// defaults.
std::string JsonOf(const google::protobuf::Message& message);
// Writes the error as a catamaran.v1.Error.
std::string JsonOf(const absl::Status& error);

HttpResponse JsonResponse(std::string json);
// The response has the usual HTTP status of the error's code, unless `status` is given.
HttpResponse ErrorResponse(const absl::Status& error, std::string_view status = {});
HttpResponse StreamResponse(std::shared_ptr<HttpStream> stream, std::string_view content_type);

// Says that a request was served, but probably isn't what its sender meant.
inline constexpr std::string_view kWarningHeader = "Catamaran-Warning";

inline constexpr std::string_view kEventStreamType = "text/event-stream";
// A stream of events gets a comment after this time without any, so that no proxy ends it.
inline constexpr Duration kEventsIdleMax = std::chrono::seconds(15);

}  // namespace catamaran::broker
