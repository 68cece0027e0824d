#include "base/mutex.h"
#include "base/random.h"
#include "client/cli/command/bench/report.h"
#include "client/cli/command/sending.h"

namespace catamaran::cli {
namespace {

constexpr int64_t kCountMax = int64_t{1} << 40;
constexpr int64_t kRateMax = 100'000'000;
// Generated values are parts of one block, so that generating them takes no time.
constexpr size_t kBlockBytes = 4u << 20;
constexpr uint64_t kBlockSeed = 42;
// Without a rate, the latency is that of a full queue. Measuring every record would only slow down
// the run.
constexpr int64_t kSampleEvery = 16;

// Letters that compress by about a quarter.
std::string MakeBlock(size_t bytes) {
  constexpr std::string_view kLetters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  Random random(kBlockSeed);
  std::string block(bytes, ' ');
  for (char& c : block) c = kLetters[random.Next() >> 58];
  return block;
}

}  // namespace

class BenchProduce : public SendingCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Write generated records as fast as possible, or at a given rate",
        "  catamaran bench produce speed --records 1000000 --size 100\n"
        "  catamaran bench produce speed --rate 5000 --records 50000   # latency at a steady rate");
    flags.Topic(&topic_);
    flags.Number("-n,--records", &records_, 1, kCountMax, "Number of records. Default: 1000000");
    flags.Number("-s,--size", &size_, 0, 100 << 20, "Size of each value in bytes. Default: 100",
                 "size: use 0 to 100m", "BYTES");
    flags.Number("--rate", &rate_, 1, kRateMax,
                 "Records per second. Latency is then measured from the time at which a record was "
                 "due. Default: as fast as possible",
                 "rate: use a number of records per second, such as 5000");
    flags.Switch("--one-at-a-time", &one_at_a_time_,
                 "Send each record only after the one before it is acknowledged");
    flags.Number("--keys", &keys_, 0, kCountMax,
                 "Number of different keys. Default: 0, which means records without a key");
    DefinePartition(flags, "Write all records to this partition. Default: all partitions");
    DefineSending(flags);
  }

  // Results from the callbacks. Thread-safe.
  class Measurement {
   public:
    void Add(MonotonicTime due, const absl::Status& status) {
      Duration latency = SystemClock().Now() - due;
      MutexLock lock(&mutex_);
      if (status.ok()) histogram_.Add(latency);
      if (!status.ok() && first_failure_.ok()) first_failure_ = status;
    }
    LatencyHistogram histogram() const {
      MutexLock lock(&mutex_);
      return histogram_;
    }
    absl::Status first_failure() const {
      MutexLock lock(&mutex_);
      return first_failure_;
    }

   private:
    mutable Mutex mutex_;
    LatencyHistogram histogram_ ABSL_GUARDED_BY(mutex_);
    absl::Status first_failure_ ABSL_GUARDED_BY(mutex_);
  };

  Outcome Run() override {
    block_ = MakeBlock(std::max(kBlockBytes, 2 * size_));
    options_.on_batch = [measurement = measurement_](const client::BatchDelivery& batch) {
      if (!batch.status.ok()) measurement->Add(SystemClock().Now(), batch.status);
    };
    CATAMARAN_RETURN_IF_ERROR(OpenProducer());
    SetInterruptMode(InterruptMode::kFinish);
    absl::Status failure = SendAll();
    Drain();
    Throughput throughput{topic_};
    throughput.elapsed = SystemClock().Now() - started_;
    throughput.records = static_cast<int64_t>(producer_->stats().records_delivered);
    if (failure.ok()) failure = measurement_->first_failure();
    if (!failure.ok()) return failure;
    throughput.bytes = throughput.records * static_cast<int64_t>(size_) + key_bytes_;
    console_->Show(BenchReport(throughput, measurement_->histogram()));
    if (!rate_.has_value() && !one_at_a_time_) {
      console_->Note(
          "This latency includes waiting in a full queue. --rate N measures it at a steady rate.");
    }
    return Interrupted() ? ExitCode::kInterrupted : ExitCode::kOk;
  }

  absl::Status SendAll() {
    constexpr int64_t kLookEvery = 4096;
    started_ = SystemClock().Now();
    for (int64_t i = 0; i < records_ && !Interrupted(); ++i) {
      CATAMARAN_RETURN_IF_ERROR(SendOne(i, WaitUntilDue(i)));
      if (i % kLookEvery != 0) continue;
      ShowProgress();
      CATAMARAN_RETURN_IF_ERROR(measurement_->first_failure());
    }
    return absl::OkStatus();
  }

  absl::Status SendOne(int64_t index, MonotonicTime due) {
    client::ProducerRecord record;
    record.topic = topic_;
    if (partition_.has_value()) record.partition = PartitionIndex(*partition_);
    if (keys_ > 0) {
      key_ = Cat("key-", index % keys_);
      record.key = key_;
      key_bytes_ += std::ssize(key_);
    }
    size_t at = static_cast<size_t>(index) * 61 % (block_.size() - size_ + 1);
    record.value = std::string_view(block_).substr(at, size_);
    if (one_at_a_time_) {
      CATAMARAN_RETURN_IF_ERROR(producer_->SendFuture(record).get().status());
      measurement_->Add(due, absl::OkStatus());
      return absl::OkStatus();
    }
    if (!rate_.has_value() && index % kSampleEvery != 0) return producer_->Send(record);
    return producer_->Send(record, [measurement = measurement_.get(),
                                    due](const absl::StatusOr<client::Delivery>& to) {
      measurement->Add(due, to.status());
    });
  }

  // Waits until record `index` is due. Returns at once without a rate.
  MonotonicTime WaitUntilDue(int64_t index) {
    if (!rate_.has_value()) return SystemClock().Now();
    double ns = static_cast<double>(index) * 1e9 / static_cast<double>(*rate_);
    MonotonicTime due = started_ + Duration(static_cast<int64_t>(ns));
    while (!Interrupted()) {
      Duration left = due - SystemClock().Now();
      if (left <= Duration(0)) break;
      WaitInterruptible(std::min(left, kTick));
    }
    return due;
  }

  void ShowProgress() {
    console_->Progress(Cat(FormatCount(static_cast<int64_t>(producer_->stats().records_delivered)),
                           " of ", FormatCount(records_), " records stored"));
  }

  void Drain() {
    while (producer_->Flush(kTick).code() == absl::StatusCode::kDeadlineExceeded) {
      client::ProducerStats stats = producer_->stats();
      if (stats.records_delivered + stats.records_failed >= stats.records_accepted) break;
      ShowProgress();
    }
    console_->EndProgress();
  }

  int64_t records_ = 1'000'000;
  size_t size_ = 100;
  int64_t keys_ = 0;  // 0: records without a key
  std::optional<int64_t> rate_;
  bool one_at_a_time_ = false;

  std::string block_;
  std::string key_;
  // Shared with the callbacks, which the producer might call until it is destroyed.
  std::shared_ptr<Measurement> measurement_ = std::make_shared<Measurement>();
  MonotonicTime started_;
  int64_t key_bytes_ = 0;
};

template std::unique_ptr<Command> New<BenchProduce>();

}  // namespace catamaran::cli
