// What the replies of S3 and STS mean. Pure. A reply might come from a proxy or from another kind
// of server, so whatever isn't clearly a result is a failure. Errors: as in backend.h.
#pragma once

#include <string>
#include <string_view>

#include "base/http/http_client.h"
#include "broker/tier/store/backend.h"
#include "broker/tier/store/signature.h"

namespace catamaran::broker {

// `prefix` is in front of all keys in the bucket, and not in the request or the result.
absl::StatusOr<StoreResult> ReadS3Reply(const StoreRequest& request, std::string_view prefix,
                                        absl::StatusOr<HttpReply> reply);
// Of AssumeRoleWithWebIdentity.
absl::StatusOr<AccessKeys> ReadStsReply(const absl::StatusOr<HttpReply>& reply);

// Whether new keys might help against this error of ReadS3Reply.
bool RefusesKeys(const absl::Status& error);
// For servers that quote the request in their error.
void RemoveSecret(const std::string& secret, absl::StatusOr<HttpReply>* reply);

}  // namespace catamaran::broker
