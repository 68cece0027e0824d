#include "client/cli/command/deletion_preview.h"

#include "base/error.h"
#include "client/cli/text.h"

namespace catamaran::cli {

absl::StatusOr<v1::PreviewDeletionResponse> TryPreview(const GlobalOptions& global,
                                                       const v1::PreviewDeletionRequest& request,
                                                       Console* console) {
  const auto admin = OpenImpatientAdmin(global, kPreviewPatience);
  absl::StatusOr<v1::PreviewDeletionResponse> response =
      admin.ok() ? (*admin)->Call<v1::PreviewDeletionResponse>(request) : admin.status();
  if (!response.ok()) {
    console->Warn(Printable(Cat("Counting the records that this deletes failed: ",
                                std::string(response.status().message()))));
  }
  return response;
}

std::map<std::string, v1::TopicDeletionPreview> PreviewDeletedTopics(
    const GlobalOptions& global, const std::set<std::string>& topics, Console* console) {
  if (topics.empty()) return {};
  v1::PreviewDeletionRequest request;
  for (const std::string& topic : topics) {
    v1::PreviewDeletionRequest::TopicChange* const change = request.add_topics();
    change->set_topic(topic);
    change->set_delete_topic(true);
  }
  const auto response = TryPreview(global, request, console);
  if (!response.ok()) return {};
  std::map<std::string, v1::TopicDeletionPreview> previews;
  for (const v1::TopicDeletionPreview& each : response->topics()) previews[each.topic()] = each;
  return previews;
}

}  // namespace catamaran::cli
