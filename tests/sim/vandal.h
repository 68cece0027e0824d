// Damages the files of replicas of `sync` topics: any file or the whole directory, on any broker,
// running or not. It knows which batches have an intact copy, and always leaves one, and one of the
// log's start. So nothing may be lost or come back, no reader may get a final error, and all
// replicas must end whole.
//
// Two files with the same offsets are kept, but never merged (docs/concepts/damage.md). So a
// replica with such a stray file counts as one without any intact copy.
//
// A loss that leaves no sign is only survived if the intact replica takes part in the election
// (docs/concepts/damage.md). So those are left to LastBlackout(), when no other fault delays a
// broker.
//
// A log without a proof of its partition doesn't open, and an election can wait for it without end
// (docs/concepts/replication.md). RestoreAwaitedIds() then does what an operator would.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/fault_driver.h"
#include "tests/sim/stored_log.h"

namespace catamaran::sim {

class Vandal {
 public:
  using Brokers = std::vector<std::unique_ptr<SimBroker>>;
  using Drivers = std::vector<std::unique_ptr<FaultDriver>>;

  // All must outlive it.
  Vandal(World* world, const Brokers* brokers, const Drivers* drivers, Coverage* coverage,
         const Plan& plan);

  void Begin();
  void End() { ended_ = true; }
  void LastBlackout();
  // After End(). Puts back the `topic-id` of each log that doesn't open and without which no leader
  // can be elected, and restarts its broker. False: there is none.
  bool RestoreAwaitedIds();
  bool is_idle() const { return !in_blackout_; }

  bool HasHarmed(BrokerId broker, const TopicPartitionId& partition) const {
    return harmed_.contains({broker, partition});
  }
  bool HasHarmed(BrokerId broker) const {
    return std::any_of(harmed_.begin(), harmed_.end(),
                       [broker](const ReplicaKey& each) { return each.first == broker; });
  }
  // A running replica whose files lack a batch. Empty: there is none.
  std::string FindIncomplete() const;

 private:
  enum class Harm : uint8_t { kWrongBit, kZeros, kShortened, kMissing, kOlder };
  using ReplicaKey = std::pair<BrokerId, TopicPartitionId>;
  struct Victim {
    SimBroker* broker = nullptr;
    TopicPartitionId id;
    std::string directory;
    const metadata::PartitionState* state = nullptr;
    bool is_compacted = false;
    bool has_spare_writer = false;  // no write is acknowledged by one replica alone
  };
  struct Blow {
    Harm harm = Harm::kWrongBit;
    std::string file;  // empty: the whole directory
    StoredLog after;
  };

  void Repeat(Duration mean, std::function<void()> what);
  void Blackout(bool may_leave_no_sign);
  void ContinueBlackout(bool may_leave_no_sign);
  std::vector<Victim> FindVictims(const metadata::MetadataImage& image) const;
  metadata::ImageRef NewestImage() const;
  void HarmSome(size_t attempts, bool may_leave_no_sign);
  void MaybeHarm(const Victim& victim, bool may_leave_no_sign);
  std::optional<Blow> ChooseBlow(const Victim& victim, const StoredLog& before);
  bool Settle(SimBroker& broker) const;
  static std::set<std::string> UnknownSegments(const Victim& victim, const StoredLog& before,
                                               const Blow& blow);
  bool HasStray(const ReplicaKey& replica, const StoredLog& log) const;
  bool IsKeptElsewhere(const Victim& victim, std::set<StoredBatch> lost) const;
  bool IsStartKeptElsewhere(const Victim& victim, Offset start) const;
  bool MayLoseMarks(SimBroker& broker) const;
  void NoteCompaction(const Victim& victim);
  bool MayUnlink(const Victim& victim);
  void Strike(const Victim& victim, const StoredLog& before, const Blow& blow);

  World* const world_;
  const Brokers& brokers_;
  const Drivers& drivers_;
  Coverage* const coverage_;
  const Plan& plan_;
  Random random_;
  bool ended_ = false;
  bool in_blackout_ = false;
  std::set<ReplicaKey> harmed_;
  std::set<ReplicaKey> got_older_;                       // among them
  std::map<ReplicaKey, std::set<std::string>> unknown_;  // see UnknownSegments()
  std::map<ReplicaKey, StoredLog> older_;
  std::map<ReplicaKey, std::string> ids_;            // each `topic-id` before the first blow
  std::map<TopicPartitionId, Offset> compacted_to_;  // the furthest that any replica has been
  // A broker, and its life, that might write to files without a name.
  std::map<TopicPartitionId, std::pair<SimBroker*, uint64_t>> unlinked_;
};

}  // namespace catamaran::sim
