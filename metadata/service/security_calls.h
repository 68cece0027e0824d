// The part of call_codec.h for users, ACLs and quotas. The controller checks what is read here.
#pragma once

#include <optional>

#include "catamaran/internal/v1/metadata_calls.pb.h"
#include "metadata/image/security.h"

namespace catamaran::metadata {

void WriteSecurityCall(const UpdateSecurityCommand& command, internal::v1::UpdateSecurityCall* out);
// nullopt: it has an expectation that this version doesn't know.
std::optional<UpdateSecurityCommand> ReadSecurityCall(const internal::v1::UpdateSecurityCall& in);
void WriteSecurityAnswer(const SecurityAnswer& answer, internal::v1::SecurityAnswer* out);
SecurityAnswer ReadSecurityAnswer(const internal::v1::SecurityAnswer& in);

}  // namespace catamaran::metadata
