// A queue writes its dead letters on behalf of its *author*: the principal that last configured
// them. The author's rights are checked at that change, and whenever letters are written.
#pragma once

#include "absl/status/status.h"
#include "broker/queue/leader/dead_letters.h"
#include "broker/service/service_context.h"
#include "metadata/image/commands.h"

namespace catamaran::broker {

// Authorizes a change of a group's settings. Adds the author and the version that was checked.
absl::Status AuthorizeDeadLetterSettings(const ServiceContext& context, const Caller& caller,
                                         metadata::UpdateConfigCommand& command,
                                         metadata::CommandOptions& options);

// Refuses copies of guarded `topics` in an open dead-letter topic (metadata/image/open_names.h).
// The error names such a topic, so first check that the caller can read them.
absl::Status CheckCopiesStayGuarded(const metadata::MetadataImage& image,
                                    const std::vector<std::string>& topics,
                                    const std::string& dead_letter_topic);

// Checks that, and the author's rights. A queue has no author if it was configured without a login,
// or by a version that stored none.
absl::Status AuthorizeDeadLetters(const ServiceContext& context, const DeadLetters& dead);

}  // namespace catamaran::broker
