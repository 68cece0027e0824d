// Asks a broker what a change would delete.
#pragma once

#include <map>
#include <set>
#include <string>

#include "catamaran/v1/topic_service.pb.h"
#include "client/cli/command/session.h"

namespace catamaran::cli {

// A change can be urgent while brokers are down, so a preview gets only this long.
inline constexpr Duration kPreviewPatience = std::chrono::seconds(10);

// A failure must not prevent a confirmed change, so it's already reported as a warning.
absl::StatusOr<v1::PreviewDeletionResponse> TryPreview(const GlobalOptions& global,
                                                       const v1::PreviewDeletionRequest& request,
                                                       Console* console);

// TryPreview for the deletion of whole topics, by name. Empty after a failure.
std::map<std::string, v1::TopicDeletionPreview> PreviewDeletedTopics(
    const GlobalOptions& global, const std::set<std::string>& topics, Console* console);

}  // namespace catamaran::cli
