// A model of the libraries' group consumer on Consume streams, and the checks of what it gets.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/consume_link.h"

namespace catamaran::sim {

inline constexpr char kConsumedTopic[] = "t";
inline constexpr char kConsumingGroup[] = "g";
inline constexpr int32_t kModelCreditRecords = 20;

// What all consumers of the group have done. Its partitions have no holes.
struct ConsumeLedger {
  struct Partition {
    int64_t processed = 0;  // all records below it
    int64_t committed = 0;  // the highest that a commit's answer or the coordinator has confirmed
    MonotonicTime processed_at;
  };

  void Violate(std::string what) { violations.push_back(std::move(what)); }

  std::map<int32_t, Partition> partitions;
  int64_t repeats = 0;
  Duration pause_max{0};  // between two new records of a partition
  std::vector<std::string> violations;
};

class ConsumeClient {
 public:
  struct Options {
    bool resumable = true;  // false: as a program without a library
    int broker = 1;         // the first one that it tries
    Duration session_timeout = std::chrono::seconds(45);
    bool takes_batches = false;
  };

  // All must outlive it, and it must outlive the world's last event.
  ConsumeClient(World* world, std::vector<SimBroker*> brokers, ConsumeLedger* ledger,
                Options options);

  void Close();  // commits and leaves
  void Crash();
  bool is_running() const { return state_ == State::kRunning; }
  bool has_left() const { return state_ == State::kLeft; }
  bool is_resumable() const { return options_.resumable; }

  ConsumeLink* link() const { return link_.get(); }  // null between streams
  int broker() const { return broker_; }
  const std::set<std::string>& member_ids() const { return member_ids_; }  // of all assignments
  const std::string& member_id() const { return member_id_; }
  // How streams have ended: the reason, "stopping", or "silence".
  const std::multiset<std::string>& ends() const { return ends_; }

 private:
  enum class State : uint8_t { kRunning, kClosing, kLeft, kGone };
  using Offsets = std::map<int32_t, int64_t>;
  // The message that the user is processing.
  struct Hand {
    v1::ConsumeResponse::Records message;
    int done = 0;
    int64_t stream = 0;  // that brought it
    bool counts = true;  // the member has had its partition all the time
  };

  void Tick();
  void Open();
  void Move(const std::string& why);
  void OnResponse(const v1::ConsumeResponse& response);
  void OnAssignment(const v1::ConsumeResponse::Assignment& assignment);
  void OnCommitted(const v1::ConsumeResponse::Committed& committed);
  void OnEnd(const absl::Status& status);
  void Forget(int32_t partition);
  void Work();
  void Process(int32_t partition, int64_t offset);
  void Commit();
  void Fill(google::protobuf::RepeatedPtrField<v1::PartitionOffset>* offsets) const;

  World* const world_;
  const std::vector<SimBroker*> brokers_;
  ConsumeLedger* const ledger_;
  const Options options_;
  State state_ = State::kRunning;

  int broker_;
  std::shared_ptr<ConsumeLink> link_;
  int64_t stream_ = 0;
  MonotonicTime heard_at_;
  bool is_assigned_ = false;  // on this stream
  bool is_half_closed_ = false;
  std::deque<v1::ConsumeResponse::Records> buffer_;
  std::map<int64_t, Offsets> commits_;  // unanswered ones of this stream, by id
  int64_t last_commit_ = 0;

  std::string token_;
  std::set<int32_t> assigned_;
  Offsets processed_;
  std::optional<Hand> hand_;

  std::string member_id_;
  std::set<std::string> member_ids_;
  std::multiset<std::string> ends_;
};

}  // namespace catamaran::sim
