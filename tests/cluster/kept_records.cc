#include "tests/cluster/kept_records.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/thread_executor.h"
#include "client/consumer.h"
#include "tests/cluster/login.h"

namespace catamaran::cluster {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Brokers copy only a few partitions at a time, so a move gets kPatience for each so many.
constexpr int32_t kPartitionsMovedInPatience = 250;

std::unique_ptr<client::Consumer> ReaderOfAll(const std::vector<std::string>& brokers,
                                              const std::string& topic, int32_t partitions) {
  auto consumer = client::Consumer::Create(OptionsFor(brokers), {});
  if (!consumer.ok()) {
    Problem(consumer.status().ToString());
    return nullptr;
  }
  std::vector<client::Consumer::Assignment> all;
  for (int32_t p = 0; p < partitions; ++p) {
    all.push_back({{topic, PartitionIndex(p)}, client::StartPosition::Earliest()});
  }
  if (!(*consumer)->Assign(all).ok()) Problem("Assign");
  return *std::move(consumer);
}

}  // namespace

bool AllInSync(client::Admin& admin, const std::string& name) {
  const auto topic = admin.DescribeTopic(name);
  return topic.ok() && std::all_of(topic->partitions.begin(), topic->partitions.end(),
                                   [](const client::PartitionDescription& partition) {
                                     return partition.leader != kNoBroker &&
                                            partition.in_sync_replicas.size() == kReplicas;
                                   });
}

void MoveAll(client::Admin& admin, int nodes, int round, const std::string& name,
             int32_t partitions) {
  std::vector<client::PartitionAssignment> assignments;
  for (int32_t p = 0; p < partitions; ++p) {
    client::PartitionAssignment& assignment = assignments.emplace_back();
    assignment.partition = {name, PartitionIndex(p)};
    for (int i = 0; i < kReplicas; ++i) {
      assignment.replicas.push_back(BrokerId(1 + (p + round + i) % nodes));
    }
  }
  const MonotonicTime began = SystemClock().Now();
  if (const auto moved = admin.ReassignPartitions(assignments); !moved.ok()) {
    return Problem(moved.status().ToString());
  }
  const auto have_arrived = [&] {
    const auto topic = admin.DescribeTopic(name);
    return topic.ok() && std::all_of(topic->partitions.begin(), topic->partitions.end(),
                                     [&](const client::PartitionDescription& partition) {
                                       const auto p =
                                           static_cast<size_t>(partition.partition.value());
                                       return partition.target_replicas.empty() &&
                                              partition.replicas == assignments[p].replicas;
                                     });
  };
  if (!Await(have_arrived, kPatience * (1 + partitions / kPartitionsMovedInPatience))) {
    return Problem("the partitions don't arrive where they're to lie");
  }
  std::printf("%d partitions moved in %.0f ms\n", partitions,
              Milliseconds(SystemClock().Now() - began));
}

// ---- writing ----

Writer::Writer(const std::vector<std::string>& brokers, int index, int rate, int padding,
               int32_t partitions)
    : index_(index),
      rate_(rate),
      padding_(static_cast<size_t>(padding), 'x'),
      partitions_(partitions) {
  auto producer = client::Producer::Create(OptionsFor(brokers), {});
  if (!producer.ok()) {
    Problem(producer.status().ToString());
    return;
  }
  producer_ = *std::move(producer);
  executor_ = MakeThreadExecutor(absl::StrCat("writer-", index), SystemClock());
  next_at_ = SystemClock().Now();
  executor_->Post([this] { Write(); });
}

std::optional<MonotonicTime> Writer::AcknowledgedAfter(int32_t p, MonotonicTime since) const {
  MutexLock lock(&mu_);
  const auto it = first_after_.find(p);
  if (it == first_after_.end() || it->second < since) return std::nullopt;
  return it->second;
}

void Writer::ForgetTimes() {
  MutexLock lock(&mu_);
  first_after_.clear();
}

Duration Writer::TakeLongestSilence() {
  const MonotonicTime now = SystemClock().Now();
  MutexLock lock(&mu_);
  for (auto& [partition, last] : last_) {
    silence_ = std::max(silence_, now - last);
    last = now;
  }
  return std::exchange(silence_, Duration(0));
}

std::vector<Duration> Writer::TakeLatencies() {
  MutexLock lock(&mu_);
  return std::exchange(latencies_, {});
}

void Writer::Finish() {
  stopping_ = true;
  executor_.reset();
  if (producer_ != nullptr) (void)producer_->Close(kPatience);
}

// Sends what is due; the schedule doesn't wait for answers.
void Writer::Write() {
  const Duration step = Duration(seconds(1)) / rate_;
  while (!stopping_ && next_at_ <= SystemClock().Now()) {
    Send(next_at_);
    next_at_ = next_at_ + step;
  }
  if (!stopping_) executor_->PostAt(next_at_, [this] { Write(); });
}

void Writer::Send(MonotonicTime intended) {
  const int64_t number = next_++;
  const std::string value = absl::StrCat(index_, ".", number);
  std::vector<RecordHeader> headers;
  if (!padding_.empty()) headers.push_back({"padding", padding_});
  const absl::Status status =
      producer_->Send({.topic = kTopic,
                       .partition = PartitionIndex(static_cast<int32_t>(number % partitions_)),
                       .value = value,
                       .headers = headers},
                      [this, number, intended](const absl::StatusOr<client::Delivery>& delivery) {
                        OnDelivery(number, intended, delivery);
                      });
  if (!status.ok()) Problem(absl::StrCat("Send: ", std::string(status.message())));
}

void Writer::OnDelivery(int64_t number, MonotonicTime intended,
                        const absl::StatusOr<client::Delivery>& delivery) {
  const MonotonicTime now = SystemClock().Now();
  MutexLock lock(&mu_);
  if (delivery.ok()) {
    const int32_t partition = delivery->partition.value();
    acknowledged_[number] = {partition, delivery->offset.value()};
    first_after_.try_emplace(partition, now);
    latencies_.push_back(now - intended);
    const auto [last, first] = last_.try_emplace(partition, now);
    silence_ = std::max(silence_, now - last->second);
    last->second = now;
  } else if (OutcomeOf(delivery.status()) == Outcome::kUnknown) {
    ++unknown_;
  } else {
    rejected_[number] = std::string(delivery.status().message());
  }
}

std::vector<Duration> TakeLatencies(const std::vector<std::unique_ptr<Writer>>& writers) {
  std::vector<Duration> all;
  for (const auto& writer : writers) {
    const std::vector<Duration> own = writer->TakeLatencies();
    all.insert(all.end(), own.begin(), own.end());
  }
  std::sort(all.begin(), all.end());
  return all;
}

void PrintLatencies(const char* when, const std::vector<Duration>& sorted) {
  if (sorted.empty()) return;
  std::printf("%s: acknowledged (from the intended time) after %.2f ms median, 99%% %.1f ms\n",
              when, Milliseconds(sorted[sorted.size() / 2]),
              Milliseconds(sorted[sorted.size() * 99 / 100]));
}

// ---- reading ----

Records ReadAll(const std::vector<std::string>& brokers, const std::string& topic,
                int32_t partitions) {
  Records records;
  const std::unique_ptr<client::Consumer> consumer = ReaderOfAll(brokers, topic, partitions);
  const MonotonicTime deadline = SystemClock().Now() + kPatience;
  while (consumer != nullptr && SystemClock().Now() < deadline) {
    const auto polled = consumer->Poll(milliseconds(200));
    if (!polled.ok()) {
      Problem(absl::StrCat("Poll: ", std::string(polled.status().message())));
      return records;
    }
    for (const client::ConsumedRecord& record : *polled) {
      records[{record.partition.value(), record.offset.value()}] = std::string(*record.value);
    }
    const auto progress = consumer->ProgressOfAll();
    const auto at_end = [](const client::PartitionProgress& p) { return p.at_end; };
    if (std::count_if(progress.begin(), progress.end(), at_end) == partitions) return records;
  }
  Problem("the log can't be read to its end");
  return records;
}

LiveReader::LiveReader(const std::vector<std::string>& brokers, const std::string& topic,
                       int32_t partitions)
    : executor_(MakeThreadExecutor("reader", SystemClock())) {
  executor_->Post([this, brokers, topic, partitions] { Read(brokers, topic, partitions); });
}

LiveReader::~LiveReader() { stopping_ = true; }

void LiveReader::Read(const std::vector<std::string>& brokers, const std::string& topic,
                      int32_t partitions) {
  const std::unique_ptr<client::Consumer> consumer = ReaderOfAll(brokers, topic, partitions);
  std::map<int32_t, int64_t> next;
  while (consumer != nullptr && !stopping_) {
    const auto polled = consumer->Poll(milliseconds(100));
    if (!polled.ok()) {
      return Problem(absl::StrCat("a reader: ", std::string(polled.status().message())));
    }
    for (const client::ConsumedRecord& record : *polled) {
      const Place place{record.partition.value(), record.offset.value()};
      const int64_t expected = std::exchange(next[place.partition], place.offset + 1);
      // Only kTopic has a record at each offset.
      if (place.offset < expected || (topic == kTopic && place.offset > expected)) {
        Problem(absl::StrCat("a reader was passed on to offset ", place.offset));
      }
      records_[place] = std::string(*record.value);
    }
  }
}

Records LiveReader::Finish() {
  stopping_ = true;
  executor_.reset();
  return std::move(records_);
}

// ---- what must hold ----

Tally Check(const std::vector<std::unique_ptr<Writer>>& writers, const Records& records) {
  std::map<std::string, Place> places;
  std::map<std::pair<int32_t, std::string>, int64_t> last;  // by partition and writer
  for (const auto& [place, value] : records) {
    if (!places.emplace(value, place).second) Problem(absl::StrCat(value, " stands twice"));
    const size_t dot = value.find('.');
    int64_t number = -1;
    (void)absl::SimpleAtoi(value.substr(dot + 1), &number);
    const auto [it, first] = last.try_emplace({place.partition, value.substr(0, dot)}, number);
    if (!first && number < it->second) Problem(absl::StrCat(value, " stands out of order"));
    it->second = number;
  }
  Tally tally;
  tally.stored = records.size();
  for (size_t w = 0; w < writers.size(); ++w) {
    for (const auto& [number, place] : writers[w]->acknowledged()) {
      const std::string value = absl::StrCat(w, ".", number);
      const auto it = records.find(place);
      if (it != records.end() && it->second == value) continue;
      Problem(absl::StrCat(value, " was acknowledged at partition ", place.partition, " offset ",
                           place.offset, " and is lost"));
    }
    for (const auto& [number, why] : writers[w]->rejected()) {
      if (places.contains(absl::StrCat(w, ".", number))) {
        Problem(absl::StrCat(w, ".", number, " was refused (", why, ") and is there"));
      }
    }
    tally.acknowledged += writers[w]->acknowledged().size();
    tally.rejected += writers[w]->rejected().size();
    tally.unknown += writers[w]->unknown();
  }
  std::printf("%zu records acknowledged, %zu refused, %lld unknown; %zu are there\n",
              tally.acknowledged, tally.rejected, static_cast<long long>(tally.unknown),
              tally.stored);
  return tally;
}

}  // namespace catamaran::cluster
