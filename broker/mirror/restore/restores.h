// The restores on one broker: the openings that it was asked for, and the partitions that it leads.
#pragma once

#include <set>

#include "broker/mirror/restore/opening.h"
#include "broker/mirror/restore/partition_restore.h"

namespace catamaran::broker::mirror {

// Runs the openings that callers poll, and a PartitionRestore for each unsealed partition that this
// broker leads, and commits their states together. Mirrors owns it.
// Thread-safe. It runs on the tier's executor, and stops with the tier. The caller checks rights.
class Restores {
 public:
  // It gets all partitions twice a second, and an empty list after the last.
  using Publish = std::function<void(std::vector<RestoreStatus>)>;

  Restores(const ServiceContext* context, Publish publish);

  void OnImage(const metadata::MetadataDelta& delta);
  // Repeat it until it's finished. If a topic has the new name, it's finished without a search.
  void Open(const Caller& caller, RestoreOrder order, Reply<Opened> reply);

 private:
  struct Asked {
    std::vector<Reply<Opened>> callers;
    MonotonicTime since;  // the first of them waits, or the outcome does
    std::optional<absl::StatusOr<Opened>> outcome;
  };

  void Ask(const Caller& caller, const RestoreOrder& order, Reply<Opened> reply);
  void AnswerCallers();
  void KeepTicking();
  void OnTick();
  void SubmitStates();

  const ServiceContext& context_;
  const Publish publish_;
  tier::TierContext* const tier_;
  // On the executor.
  Semaphore turns_;
  std::map<RestoreOrder, Asked> asked_;
  std::set<TopicId> topics_;  // that aren't sealed
  std::map<std::pair<TopicPartitionId, LeaderEpoch>, std::shared_ptr<PartitionRestore>> partitions_;
  MonotonicTime hurries_until_ = {};  // it ticks more often
  bool is_ticking_ = false;
  bool is_submitting_ = false;
};

}  // namespace catamaran::broker::mirror
