// A group in virtual time: members, coordinators that move, a log, topics that come and go, and a
// network that loses, delays and repeats. Coordinators are the real core; members are written here
// after the protocol's page alone. README.md tells what is checked.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "broker/coordinator/group/coordinator.h"
#include "tests/broker/coordinator/group/sim_log.h"
#include "tests/broker/coordinator/group/topics.h"

namespace catamaran::broker {

inline Duration Ms(int64_t ms) { return std::chrono::milliseconds(ms); }

class GroupSim;

inline constexpr Duration kSimSession = std::chrono::seconds(4);
inline constexpr Duration kSimRebalance = std::chrono::seconds(8);
inline constexpr Duration kSimRetention = std::chrono::seconds(60);

// Drives a coordinator as a broker does: while its records are being stored, commands gather.
class SimCoordinator : public std::enable_shared_from_this<SimCoordinator> {
 public:
  using Command = absl::AnyInvocable<void(GroupCoordinator&, const Times&)>;

  SimCoordinator(GroupSim* sim, int32_t epoch) : sim_(sim), epoch_(epoch) {}
  void Load();
  void Submit(Command command);
  void Die();

  bool serves() const { return core_ != nullptr; }
  bool is_gone() const { return is_gone_; }
  int32_t epoch() const { return epoch_; }
  const GroupCoordinator& core() const { return *core_; }

 private:
  void Run();
  void TickLater();

  GroupSim* const sim_;
  const int32_t epoch_;
  std::unique_ptr<GroupCoordinator> core_;
  std::vector<Command> queue_;
  bool storing_ = false;
  bool is_gone_ = false;
};

class SimMember : public std::enable_shared_from_this<SimMember> {
 public:
  SimMember(GroupSim* sim, std::string id, std::string instance_id)
      : sim_(sim), id_(std::move(id)), instance_id_(std::move(instance_id)) {}

  void Start();
  void Stop(bool crash);  // a process that ends
  void Pause(Duration length);

  const std::string& id() const { return id_; }
  const std::string& instance_id() const { return instance_id_; }
  std::string Describe() const;  // for whoever looks for the reason of a failure
  // What it would hand out records of now.
  std::vector<TopicPartitionId> Reading() const;

 private:
  struct Held {
    std::optional<int64_t> position;
    bool is_asked = false;
    bool finishing = false;
    int64_t stored = -1;
    int64_t claim = 0;  // answers for an earlier one count for nothing
  };
  bool InSession() const;
  void Turn();  // again and again while it runs
  void TurnLater();
  void Beat();
  void OnBeat(int64_t number, MonotonicTime sent, const absl::StatusOr<HeartbeatAnswer>& answer);
  void GiveAllUp();
  void Follow();
  void Ask(const TopicPartitionId& partition);
  Held* Find(const TopicPartitionId& partition, int64_t claim);
  void Handle();
  void Transact();
  void CommitSome();

  GroupSim* const sim_;
  const std::string id_;
  const std::string instance_id_;
  bool runs_ = false;
  MonotonicTime paused_until_;
  int32_t epoch_ = 0;
  int32_t highest_epoch_ = 0;
  int64_t life_ = 0;  // rises when it gives all up: answers of before count for nothing
  std::map<TopicPartitionId, Held> held_;
  PartitionSet told_;
  MonotonicTime heard_;  // when the last heartbeat that was answered was sent
  int64_t beat_ = 0;
  bool is_beating_ = false;
  MonotonicTime beat_at_;
  MonotonicTime next_beat_;
  int64_t commit_ = 0;
  bool is_committing_ = false;
  MonotonicTime commit_at_;
  int64_t last_claim_ = 0;
  bool is_transacting_ = false;
};

// What a transaction coordinator does for calls of Transact, as a group sees it.
class SimTransactions {
 public:
  struct Request {
    std::string member_id;
    int32_t member_epoch = 0;
    PartitionOffsets offsets;
    std::vector<Offset> first_offsets;
  };

  explicit SimTransactions(GroupSim* sim) : sim_(sim) {}
  // Calls `done` after the decision. False: the transaction was aborted, or its answer got lost.
  void Transact(Request request, std::function<void(bool)> done);
  void AbortOrphans(const GroupCoordinator& core);
  void CheckSettled(const GroupCoordinator& core) const;

 private:
  using Id = std::pair<ProducerId, TransactionNumber>;

  bool IsUnlucky(uint64_t one_in);
  void Decide(const Id& id, bool commits);
  void MarkUntilDone(const Id& id, bool commits);
  void Mark(const Id& id, bool commits);

  GroupSim* const sim_;
  int64_t last_producer_ = 0;
  TransactionNumber last_number_{0};
  std::vector<ProducerId> free_;  // all their transactions have markers
  std::map<Id, std::pair<Request, std::function<void(bool)>>> undecided_;
  std::set<Id> unmarked_;
  std::map<TopicPartitionId, Offset> processed_;  // by committed transactions: everything below it
};

class GroupSim {
 public:
  GroupSim(uint64_t seed, bool has_transactions);
  ~GroupSim();
  campaign::SeedResult Run();

  static constexpr char kGroup[] = "g";

  // Used by the parts.
  EventQueue& queue() { return queue_; }
  Random& random() { return random_; }
  SimLog& log() { return log_; }
  Times Now() const;
  const metadata::ImageRef& image() const { return topics_.image(); }
  bool calm() const { return calm_; }
  // Null unless the members process records in transactions.
  SimTransactions* transactions() { return transactions_.get(); }
  void Fail(const std::string& what);
  void OnCoordinatorGone(int32_t epoch);
  void OnStored(const GroupCoordinator& core);
  // To some coordinator, perhaps an old one; the command or its answer may get lost, or the command
  // come once more, much later. `call` gets the core and what to call when it has answered.
  using Call = std::function<void(GroupCoordinator&, const Times&, std::function<void()>)>;
  void Send(const Call& call, const std::function<void()>& on_answer, bool may_repeat = true);

  // What members did, for the rules about positions.
  void Handled(const TopicPartitionId& partition, int64_t from, int64_t to);
  void Committed(const TopicPartitionId& partition, int64_t position, MonotonicTime sent);
  // Nobody commits anything for longer than positions are kept.
  bool is_idle() const;
  int64_t FloorOf(const TopicPartitionId& partition) { return floors_[partition]; }
  void Fetched(const TopicPartitionId& partition, int64_t floor, int64_t position);

 private:
  void NewCoordinator();
  void Disturb();
  void ChangeMembers();
  void ChangeTopics();
  void ResetPosition();
  void Inquire();
  void CheckOwners();
  void CheckSettled();
  std::shared_ptr<SimMember> Pick();

  Random random_;
  EventQueue queue_{&random_};
  SimLog log_{&queue_, &random_};
  TestTopics topics_;
  std::vector<std::shared_ptr<SimCoordinator>> coordinators_;  // the last is the log's leader
  std::vector<std::shared_ptr<SimMember>> members_;
  std::unique_ptr<SimTransactions> transactions_;
  int next_member_ = 0;
  bool calm_ = false;
  std::string failure_;
  MonotonicTime reset_done_;                     // commits sent before it may be undone
  std::map<TopicPartitionId, int64_t> floors_;   // this position was acknowledged
  std::map<TopicPartitionId, int64_t> handled_;  // everything below it was
};

}  // namespace catamaran::broker
