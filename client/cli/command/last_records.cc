#include "client/cli/command/last_records.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <utility>

#include "base/error.h"
#include "client/consumer.h"

namespace catamaran::cli {
namespace {

// A window that has too few records is followed by a larger one, of up to so many offsets.
constexpr int64_t kWindowGrowth = 16;
constexpr int64_t kGrownWindowMax = 1 << 20;
// Poll doesn't return early when it passes offsets without records.
constexpr Duration kSearchPollTime = std::chrono::milliseconds(5);

// Goes backwards through one partition, a window of offsets at a time.
class BackwardSearch {
 public:
  BackwardSearch(const PartitionBounds& bounds, int64_t count)
      : start_(bounds.start), from_(bounds.end), until_(bounds.end), missing_(count) {}

  void Add(Offset record) {
    if (record >= until_) return;
    ++found_;
    if (until_ - from_ <= missing_) return;  // all records of this window are wanted
    last_.push_back(record);
    if (found_ > missing_) last_.pop_front();
  }

  // Ends the window. False: there is no other, and from() is the result.
  bool NextWindow() {
    if (found_ >= missing_) {
      if (!last_.empty()) from_ = last_.front();
      return false;
    }
    missing_ -= std::exchange(found_, 0);
    last_.clear();
    if (from_ - start_ <= missing_) {
      from_ = start_;
      return false;
    }
    const int64_t grown = std::min(until_ - from_, kGrownWindowMax / kWindowGrowth) * kWindowGrowth;
    until_ = from_;
    from_ = until_ - std::min(std::max(missing_, grown), until_ - start_);
    return true;
  }

  Offset from() const { return from_; }
  Offset until() const { return until_; }

 private:
  const Offset start_;
  Offset from_;
  Offset until_;
  int64_t missing_;          // records that later windows didn't have
  int64_t found_ = 0;        // in this window
  std::deque<Offset> last_;  // its last `missing_` records; fewer than kGrownWindowMax
};

using BackwardSearches = std::map<PartitionIndex, BackwardSearch>;

// Reads until the consumer has no partitions left.
absl::Status RunSearches(client::Consumer& consumer, const std::string& topic, Duration timeout,
                         BackwardSearches& searches) {
  MonotonicTime untroubled_at = SystemClock().Now();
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
    const absl::Status trouble = records->empty() ? consumer.trouble() : absl::OkStatus();
    if (trouble.ok()) untroubled_at = SystemClock().Now();
    if (!trouble.ok() && SystemClock().Now() - untroubled_at > timeout) return trouble;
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
    BackwardSearch& search = searches.try_emplace(partitions[i], bounds[i], count).first->second;
    if (!search.NextWindow()) continue;
    assignments.push_back({{topic, partitions[i]}, client::StartPosition::At(search.from())});
  }
  if (!assignments.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(
        const auto consumer,
        client::Consumer::Create(MakeClientOptions(global), {.isolation_level = isolation}));
    CATAMARAN_RETURN_IF_ERROR(consumer->Assign(std::move(assignments)));
    CATAMARAN_RETURN_IF_ERROR(RunSearches(*consumer, topic, global.timeout, searches));
  }
  std::vector<Offset> offsets;
  for (PartitionIndex partition : partitions) offsets.push_back(searches.at(partition).from());
  return offsets;
}

}  // namespace catamaran::cli
