// Finds who reads topics, and which transactions hold the readers back.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "client/cli/command/session.h"
#include "client/cli/report/topic_report.h"
#include "client/queue_admin.h"

namespace catamaran::cli {

// A command must also work while coordinators are down. So a call gets 2 s, and none begins after
// 3 s and 0.1 s for each topic. One warning says if something is missing.
class ReaderSearch {
 public:
  static absl::StatusOr<ReaderSearch> Open(const GlobalOptions& global, Console* console);

  // The queues, and then the groups, that the user can describe.
  TopicReaders ReadersOf(const std::string& topic);
  // The oldest open transaction of each partition with known bounds. It has no producer id if the
  // user can't read the topic.
  std::map<PartitionIndex, client::OpenTransaction> OpenTransactionsOf(
      const TopicWithOffsets& topic);

 private:
  ReaderSearch() = default;

  absl::Status AddQueues(const std::string& topic, TopicReaders* readers);
  absl::Status AddGroups(const std::string& topic, TopicReaders* readers);
  absl::Status CheckTime() const;
  void WarnIfFailed(const absl::Status& status);

  Console* console_ = nullptr;
  std::unique_ptr<client::Admin> admin_;
  std::unique_ptr<client::QueueAdmin> queues_;
  std::optional<absl::StatusOr<std::vector<client::QueueSummary>>> all_queues_;
  MonotonicTime deadline_;
  bool warned_ = false;
};

}  // namespace catamaran::cli
