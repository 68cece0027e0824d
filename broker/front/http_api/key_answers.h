// Turns the answers of TableService into responses of /api/topics/NAME/keys. Pure.
#pragma once

#include "absl/status/statusor.h"
#include "broker/front/http_api/key_request.h"

namespace catamaran::broker {

// A value is always an attachment of the type application/octet-stream, so no browser runs it.
HttpResponse AnswerOfKeyRead(const KeyRead& read, absl::StatusOr<v1::GetKeyResponse> answer);
HttpResponse AnswerOfKeyWrite(const v1::WriteKeysResponse& answer);
// For a failed write with conditions. `topic_id` is that of the call.
HttpResponse AnswerOfFailedCondition(const absl::Status& error, const std::string& topic_id);
HttpResponse AnswerOfKeyListing(const KeyListing& listing, const v1::ListKeysResponse& page);

}  // namespace catamaran::broker
