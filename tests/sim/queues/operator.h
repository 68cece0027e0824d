// Creates the topics and the queue. While the faults last, it writes records, deletes some, adds
// partitions, and describes, redrives, resets and changes the queue. At the end, it reads
// everything.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "catamaran/v1/consumer_service.pb.h"
#include "tests/sim/queues/checker.h"
#include "tests/sim/queues/chronicle.h"

namespace catamaran::sim::queues {

class Operator final : public SimClient {
 public:
  using Then = std::function<void()>;

  // `chronicle` must outlive it.
  explicit Operator(Chronicle* chronicle);

  // Describes the queue until nothing is left in it, and then reads the logs.
  void Conclude();
  // What it still waits for. Empty: it has concluded.
  const std::string& awaited() const { return awaited_; }
  const std::vector<DeadLetter>& letters() const { return letters_; }
  // Writes records again, after the faults have ended.
  void ProduceFor(Duration time);
  // Each makes one request. Inspect fills the partitions' reports, or clears them.
  void Write(Job* job);
  void Inspect(Then then);

 private:
  using OnFetched = std::function<void(const v1::FetchResponse&)>;

  template <class Response, class Request>
  void Insist(Method method, const Request& request, std::function<void(const Response&)> done);
  void After(int64_t ms_max, Then what);

  void CreateTopics(size_t created);
  void CreateQueue();
  void Produce();
  void Send(const std::vector<Job*>& jobs, v1::Compression compression);
  void Act();
  void DeleteRecords(Partition* partition);
  void Grow(const TopicPlan& topic);
  void Redrive(Partition* partition);
  void Reset(Partition* partition);
  void ResetToPosition(Partition* partition);
  void ChangeRules();
  void EndRevival(Revival* revival, const absl::Status& status);
  void Describe(Then then);

  std::string Unfinished() const;
  void Read(const std::string& topic, int32_t partition, int64_t offset, OnFetched on_fetched,
            Then then);
  void ReadLogs(size_t read);
  void ReadLetters(int32_t partition);

  Chronicle& chronicle_;
  const QueuePlan& plan_;
  bool is_growing_ = false;
  MonotonicTime produces_until_;
  std::string awaited_ = "the queue isn't created";
  std::vector<DeadLetter> letters_;
};

}  // namespace catamaran::sim::queues
