// A queue writes its dead letters for its *author*: the principal that has last set them up. So the
// author needs the rights for that, then and whenever letters are written.
#pragma once

#include "absl/status/status.h"
#include "broker/queue/dead_letters.h"
#include "broker/service/service_context.h"
#include "metadata/image/commands.h"

namespace catamaran::broker {

// For a change of a group's settings. Adds the author to it, and the version that was checked.
absl::Status AuthorizeDeadLetterSettings(const ServiceContext& context, const Caller& caller,
                                         metadata::UpdateConfigCommand& command,
                                         metadata::CommandOptions& options);

// Ok without an author: one without a login, or from before the feature level.
absl::Status AuthorizeDeadLetters(const ServiceContext& context, const DeadLetters& dead);

}  // namespace catamaran::broker
