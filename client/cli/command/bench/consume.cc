#include "client/cli/command/bench/report.h"
#include "client/cli/command/command.h"
#include "client/consumer.h"

namespace catamaran::cli {

class BenchConsume : public Command {
  void Define(Flags& flags) override {
    flags.Help("Read records from the start as fast as possible",
               "  catamaran bench consume speed --records 1000000");
    flags.Topic(&topic_);
    flags.Number("-n,--records", &records_, 1, INT64_MAX,
                 "Number of records. Default: all that are stored",
                 "number of records: use 1 or more");
  }

  Outcome Run() override {
    client::ConsumerOptions options;
    options.auto_reset = client::OffsetReset::kEarliest;
    options.on_gap = [](const client::ReadGap&) {};  // any records serve for the measurement
    CATAMARAN_ASSIGN_OR_RETURN(const auto consumer,
                               client::Consumer::Create(MakeClientOptions(global_), options));
    const MonotonicTime started = SystemClock().Now();
    CATAMARAN_RETURN_IF_ERROR(Connect());
    CATAMARAN_ASSIGN_OR_RETURN(const auto topic, admin_->DescribeTopic(topic_));
    CATAMARAN_ASSIGN_OR_RETURN(const auto starts, Locate(admin_.get(), topic, {}, OffsetPoint(),
                                                         client::IsolationLevel::kReadCommitted));
    std::map<PartitionIndex, Offset> open;  // the ends of the partitions that weren't read yet
    int64_t stored = 0;
    std::vector<client::Consumer::Assignment> assignments;
    for (const auto& [partition, bounds, start] : starts) {
      if (bounds.end <= start) continue;
      open[partition] = bounds.end;
      stored += bounds.end - start;
      assignments.push_back({{topic_, partition}, client::StartPosition::At(start)});
    }
    CATAMARAN_RETURN_IF_ERROR(consumer->Assign(std::move(assignments)));
    SetInterruptMode(InterruptMode::kFinish);
    const int64_t wanted = std::min(records_, stored);
    Throughput throughput{topic_};
    MonotonicTime last_records = started;
    while (throughput.records < wanted && !open.empty() && !Interrupted()) {
      CATAMARAN_ASSIGN_OR_RETURN(client::PolledRecords records, consumer->Poll(kTick));
      MonotonicTime now = SystemClock().Now();
      if (!records.empty()) last_records = now;
      // The library waits for an unavailable broker, but a measurement must not.
      absl::Status trouble = consumer->trouble();
      if (!trouble.ok() && now - last_records > global_.timeout) return trouble;
      for (const client::ConsumedRecord& record : records) {
        throughput.bytes +=
            static_cast<int64_t>(record.key.value_or("").size() + record.value.value_or("").size());
      }
      throughput.records += std::ssize(records);
      // Because of gaps, there can be fewer records than offsets. Then the positions show whether
      // everything was read.
      for (const client::PartitionProgress& progress : consumer->ProgressOfAll()) {
        auto end = open.find(progress.partition.partition);
        if (end == open.end() || !progress.position.has_value()) continue;
        if (*progress.position >= end->second) open.erase(end);
      }
      console_->Progress(
          Cat(FormatCount(throughput.records), " of ", FormatCount(wanted), " records read"));
    }
    throughput.elapsed = SystemClock().Now() - started;
    Show(BenchReport(throughput));
    return Interrupted() ? ExitCode::kInterrupted : ExitCode::kOk;
  }

  std::string topic_;
  int64_t records_ = INT64_MAX;
};

template std::unique_ptr<Command> New<BenchConsume>();

}  // namespace catamaran::cli
