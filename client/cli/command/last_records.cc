#include "client/cli/command/last_records.h"

#include <map>
#include <memory>
#include <utility>

#include "base/backward_search.h"
#include "base/error.h"
#include "client/cli/command/read_trouble.h"
#include "client/consumer.h"

namespace catamaran::cli {
namespace {

// Poll doesn't return early when it passes offsets without records, and a seek waits for the
// fetch at the log's end.
constexpr Duration kSearchPollTime = std::chrono::milliseconds(5);

using BackwardSearches = std::map<PartitionIndex, BackwardSearch>;

// Reads until the consumer has no partitions left.
absl::Status RunSearches(client::Consumer& consumer, const std::string& topic, Duration timeout,
                         BackwardSearches& searches) {
  ReadTrouble trouble;
  while (!consumer.ProgressOfAll().empty()) {
    const absl::StatusOr<client::PolledRecords> records = consumer.Poll(kSearchPollTime);
    if (!records.ok()) {
      const PartitionIndex partition(static_cast<int32_t>(NumberIn(records.status(), "partition")));
      if (!searches.contains(partition)) return records.status();
      CATAMARAN_RETURN_IF_ERROR(consumer.RemoveAssignment({topic, partition}));
      continue;
    }
    for (const client::ConsumedRecord& record : *records) {
      searches.at(record.partition).Add(record.offset);
    }
    for (const client::PartitionProgress& progress : consumer.ProgressOfAll()) {
      BackwardSearch& search = searches.at(progress.partition.partition);
      if (progress.position < search.until()) continue;
      CATAMARAN_RETURN_IF_ERROR(
          search.NextWindow()
              ? consumer.Seek(progress.partition, client::StartPosition::At(search.from()))
              : consumer.RemoveAssignment(progress.partition));
    }
    const MonotonicTime now = SystemClock().Now();
    trouble.Observe(now, consumer, !records->empty());
    if (!trouble.error().ok() && now - trouble.since() > timeout) return trouble.error();
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<Offset>> FindLastRecords(const GlobalOptions& global,
                                                    const std::string& topic,
                                                    client::IsolationLevel isolation,
                                                    const std::vector<PartitionIndex>& partitions,
                                                    const std::vector<PartitionBounds>& bounds,
                                                    int64_t count) {
  BackwardSearches searches;
  std::vector<client::Consumer::Assignment> assignments;
  for (size_t i = 0; i < partitions.size(); ++i) {
    BackwardSearch& search =
        searches.try_emplace(partitions[i], bounds[i].start, bounds[i].end, count).first->second;
    if (!search.NextWindow()) continue;
    assignments.push_back({{topic, partitions[i]}, client::StartPosition::At(search.from())});
  }
  if (!assignments.empty()) {
    // Only removed tombstones are gaps here, and the search counts the records that exist.
    const client::ConsumerOptions options = {.isolation_level = isolation,
                                             .fetch_wait_max = kSearchPollTime,
                                             .on_gap = [](const client::ReadGap&) {}};
    CATAMARAN_ASSIGN_OR_RETURN(const auto consumer,
                               client::Consumer::Create(MakeClientOptions(global), options));
    CATAMARAN_RETURN_IF_ERROR(consumer->Assign(std::move(assignments)));
    CATAMARAN_RETURN_IF_ERROR(RunSearches(*consumer, topic, global.timeout, searches));
  }
  std::vector<Offset> offsets;
  for (PartitionIndex partition : partitions) offsets.push_back(searches.at(partition).from());
  return offsets;
}

}  // namespace catamaran::cli
