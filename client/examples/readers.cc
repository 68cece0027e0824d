#include "client/examples/readers.h"

#include <csignal>
#include <cstdio>
#include <memory>
#include <optional>
#include <utility>

#include "base/error.h"
#include "client/examples/telemetry.h"
#include "client/group_consumer.h"
#include "client/writer.h"

namespace catamaran::examples {
namespace {

constexpr Duration kTick = std::chrono::milliseconds(200);
constexpr Duration kQuietTimeMax = std::chrono::seconds(60);  // then the cold reader gives up
constexpr size_t kWorstCars = 3;

volatile std::sig_atomic_t stopped = 0;

void Configure(const ReaderOptions& options, client::GroupConsumerOptions* consumer) {
  consumer->group = options.group;
  consumer->subscription.topics = {options.topic};
  consumer->subscription.session_timeout = options.session_timeout;
  consumer->commit_interval = std::chrono::seconds(1);
  consumer->on_assigned = [](const std::vector<client::TopicPartition>& partitions) {
    for (const client::TopicPartition& partition : partitions) {
      std::fprintf(stderr, "reads %s-%d\n", partition.topic.c_str(), partition.partition.value());
    }
  };
}

// No other consumer could use a record that isn't a reading: it's reported and skipped.
std::optional<Reading> ReadingOf(const client::ConsumedRecord& record) {
  const absl::StatusOr<Reading> reading = FromJson(record.value.value_or(""));
  if (reading.ok()) return *reading;
  std::fprintf(stderr, "not a reading: %s\n", reading.status().ToString().c_str());
  return std::nullopt;
}

// Adds up the archive's committed records. It doesn't look for duplicates: there are none.
class ArchiveTotals {
 public:
  explicit ArchiveTotals(std::unique_ptr<client::Consumer> consumer)
      : consumer_(std::move(consumer)) {}

  absl::Status CatchUp() {
    CATAMARAN_ASSIGN_OR_RETURN(const client::PolledRecords records, consumer_->Poll(Duration(0)));
    for (const client::ConsumedRecord& record : records) {
      if (const auto reading = ReadingOf(record); reading.has_value()) totals_.Add(*reading);
    }
    const MonotonicTime now = SystemClock().Now();
    if (!records.empty()) quiet_since_ = now;
    if (now - quiet_since_ <= kQuietTimeMax) return absl::OkStatus();
    return absl::DeadlineExceededError("no more readings arrived. Check that 'drive' is running");
  }
  const FuelTotals& totals() const { return totals_; }

 private:
  const std::unique_ptr<client::Consumer> consumer_;
  FuelTotals totals_;
  MonotonicTime quiet_since_ = SystemClock().Now();
};

}  // namespace

void StopOnSignals() {
  std::signal(SIGINT, [](int) { stopped = 1; });
  std::signal(SIGTERM, [](int) { stopped = 1; });
}

absl::Status RunHot(const ReaderOptions& options) {
  client::GroupConsumerOptions member;
  Configure(options, &member);
  CATAMARAN_ASSIGN_OR_RETURN(auto consumer, client::GroupConsumer::Create(options.client, member));
  while (stopped == 0) {
    // Everything that the last Poll returned has been printed. Calling Poll again lets the group
    // commit these offsets.
    CATAMARAN_ASSIGN_OR_RETURN(client::PolledRecords records, consumer->Poll(kTick));
    for (const client::ConsumedRecord& record : records) {
      const std::optional<Reading> reading = ReadingOf(record);
      if (!reading.has_value()) continue;
      const std::optional<std::string> reason = NeedsAttention(*reading);
      if (!reason.has_value()) continue;
      std::printf("%s needs attention: %s\n", reading->car.c_str(), reason->c_str());
    }
    std::fflush(stdout);
  }
  const absl::Status committed = consumer->Commit();  // Close doesn't commit the last Poll
  consumer->Close();
  return committed;
}

absl::Status RunCold(const ReaderOptions& options) {
  CATAMARAN_ASSIGN_OR_RETURN(auto consumer, client::Consumer::Create(options.client, {}));
  CATAMARAN_RETURN_IF_ERROR(consumer->FollowNewPartitions(options.archive, 0));
  ArchiveTotals archive(std::move(consumer));
  absl::Status counting;

  client::ProcessOptions process;
  Configure(options, &process);
  process.compression = Codec::kZstd;
  process.should_stop = [&] {
    counting = archive.CatchUp();
    return stopped != 0 || !counting.ok() || archive.totals().readings() >= options.readings;
  };
  // One transaction stores these records and commits the group's offsets.
  const auto to_archive = [&](std::span<const client::ConsumedRecord> records) {
    std::vector<client::WriterRecord> kept;
    for (const client::ConsumedRecord& record : records) {
      const std::optional<Reading> reading = ReadingOf(record);
      if (!reading.has_value()) continue;
      kept.push_back({.topic = options.archive, .key = reading->car, .value = ToJson(*reading)});
    }
    return kept;
  };
  CATAMARAN_RETURN_IF_ERROR(client::Process(options.client, process, to_archive));
  CATAMARAN_RETURN_IF_ERROR(counting);
  std::printf("%s\n", archive.totals().Summary().c_str());
  for (const std::string& line : archive.totals().Worst(kWorstCars)) {
    std::printf("  %s\n", line.c_str());
  }
  return absl::OkStatus();
}

}  // namespace catamaran::examples
