// Producers with a steady load, and the check that a log holds what they were told that it holds:
// nothing acknowledged is missing, stands twice or out of order; nothing refused is there.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/clock.h"
#include "base/executor.h"
#include "base/mutex.h"
#include "client/admin.h"
#include "client/producer.h"
#include "tests/harness/problems.h"

namespace catamaran::cluster {

inline constexpr int kReplicas = 3;
inline constexpr int32_t kPartitions = 4;  // unless a test names another number
inline constexpr char kTopic[] = "kept";

// Every partition of the topic has a leader and kReplicas replicas in sync.
bool AllInSync(client::Admin& admin, const std::string& name = kTopic);
// Gives every partition other replicas among `nodes` brokers, by `round`, and waits until they have
// them.
void MoveAll(client::Admin& admin, int nodes, int round, const std::string& name = kTopic,
             int32_t partitions = kPartitions);

struct Place {
  int32_t partition = 0;
  int64_t offset = -1;
  auto operator<=>(const Place&) const = default;
};

// One producer. Records are "<writer>.<number>", round robin over the partitions; `padding` bytes
// in a header make them larger. What it gives out without a lock is to be read after Finish.
class Writer {
 public:
  Writer(const std::vector<std::string>& brokers, int index, int rate, int padding = 0,
         int32_t partitions = kPartitions);

  // Since when partition `p` acknowledges again after `since`; nullopt: not yet.
  std::optional<MonotonicTime> AcknowledgedAfter(int32_t p, MonotonicTime since) const;
  void ForgetTimes();
  // The longest time in which some partition acknowledged nothing, since the last call.
  Duration TakeLongestSilence();
  // Of all that was acknowledged since the last call, from the time when it was to be sent.
  std::vector<Duration> TakeLatencies();

  void Finish();
  const std::map<int64_t, Place>& acknowledged() const ABSL_NO_THREAD_SAFETY_ANALYSIS {
    return acknowledged_;
  }
  const std::map<int64_t, std::string>& rejected() const ABSL_NO_THREAD_SAFETY_ANALYSIS {
    return rejected_;
  }
  int64_t unknown() const ABSL_NO_THREAD_SAFETY_ANALYSIS { return unknown_; }

 private:
  void Write();
  void Send(MonotonicTime intended);
  void OnDelivery(int64_t number, MonotonicTime intended,
                  const absl::StatusOr<client::Delivery>& delivery);

  const int index_;
  const int rate_;
  const std::string padding_;
  const int32_t partitions_;
  std::unique_ptr<client::Producer> producer_;
  std::atomic<bool> stopping_{false};
  int64_t next_ = 0;
  MonotonicTime next_at_;
  mutable Mutex mu_;
  std::map<int64_t, Place> acknowledged_ ABSL_GUARDED_BY(mu_);
  std::map<int64_t, std::string> rejected_ ABSL_GUARDED_BY(mu_);
  int64_t unknown_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<Duration> latencies_ ABSL_GUARDED_BY(mu_);
  std::map<int32_t, MonotonicTime> first_after_ ABSL_GUARDED_BY(mu_);
  std::map<int32_t, MonotonicTime> last_ ABSL_GUARDED_BY(mu_);  // acknowledged, by partition
  Duration silence_ ABSL_GUARDED_BY(mu_){0};
  std::unique_ptr<Executor> executor_;
};

// Those of all writers, in ascending order.
std::vector<Duration> TakeLatencies(const std::vector<std::unique_ptr<Writer>>& writers);
void PrintLatencies(const char* when, const std::vector<Duration>& sorted);

using Records = std::map<Place, std::string>;
// All that is in the log now, from its start to its end.
Records ReadAll(const std::vector<std::string>& brokers, const std::string& topic = kTopic,
                int32_t partitions = kPartitions);

// Reads all the time: what was read once may never be another, and nothing is passed over.
class LiveReader {
 public:
  explicit LiveReader(const std::vector<std::string>& brokers, const std::string& topic = kTopic,
                      int32_t partitions = kPartitions);
  ~LiveReader();
  // Ends the reading; everything that it has read.
  Records Finish();

 private:
  void Read(const std::vector<std::string>& brokers, const std::string& topic, int32_t partitions);

  std::atomic<bool> stopping_{false};
  Records records_;
  std::unique_ptr<Executor> executor_;
};

struct Tally {
  size_t acknowledged = 0, rejected = 0, stored = 0;
  int64_t unknown = 0;
};
// Names each Problem.
Tally Check(const std::vector<std::unique_ptr<Writer>>& writers, const Records& records);

}  // namespace catamaran::cluster
