// What the leaders of one partition have written and committed: the truth for all checks.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "metadata/image/commands.h"
#include "storage/log/partition_log.h"
#include "tests/sim/storage/story.h"

namespace catamaran::storage_sim {

// The bytes of a batch from here on are the same on the wire and on disk.
inline constexpr size_t kBodyAt = 21;

struct Item {
  Offset offset{0};
  TimestampMs timestamp{0};
  std::string key;
  std::string value;
  bool operator==(const Item&) const = default;
};

struct Batch {
  std::string_view body() const { return std::string_view(bytes).substr(kBodyAt); }

  BatchHeader header;
  std::string bytes;
  std::vector<Item> items;                  // none in a marker
  std::vector<storage::EpochStart> epochs;  // of the log that it was appended to
};

// Stops at the first batch that is invalid.
std::vector<Batch> DecodeBatches(const storage::ReadResult& result);

class History {
 public:
  using Place = std::pair<Offset, LeaderEpoch>;

  explicit History(Outcome* outcome) : outcome_(outcome) {}

  void OnAppended(storage::PartitionLog& log, Offset from);
  void OnHighWatermark(const storage::PartitionLog& log, Offset high_watermark);
  void Commit(const Place& place);
  void CheckReport(int broker, const metadata::ReportLogEndsCommand::Log& report) const;

  const std::map<Place, Batch>& written() const { return written_; }
  bool IsCommitted(const Batch& batch) const;
  Offset committed_end() const;
  Offset stable_end() const;
  // What a reader gets if nothing was deleted or compacted.
  std::vector<Item> Items(bool read_committed) const;

  Offset deletion_asked{0};
  Offset deletion_acknowledged{0};

 private:
  Outcome* outcome_;
  std::map<Place, Batch> written_;
  std::map<Offset, const Batch*> committed_;
  Offset high_watermark_{0};
};

}  // namespace catamaran::storage_sim
