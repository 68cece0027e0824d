// Which copies of a partition's batches are intact. A copy counts as spoiled from a harm of its
// bytes until the checks have found all replicas whole, even if it was repaired earlier.
#pragma once

#include <array>
#include <set>
#include <vector>

#include "tests/sim/storage/cluster.h"
#include "tests/sim/storage/stated_limits.h"

namespace catamaran::storage_sim {

class Copies {
 public:
  Copies(Cluster* cluster, int partition) : cluster_(cluster), partition_(partition) {}

  // Takes the blows of all partitions, since they share the files of the root.
  void Note(int broker, const Blow& blow);
  const std::vector<Harm>& harms(int broker) const { return replicas_[broker].harms; }

  // Of each batch that is or can become committed, and of the log start.
  bool HasIntactCopies() const;
  // A compacted partition needs that.
  bool HasWholeCandidate() const;
  // The manual's exception: one of these brokers has a loss without a sign, and none has a copy.
  bool MightResumeWithoutSign(Brokers running) const;
  // A log without its history has erased the end of an epoch, and no other log has both that and a
  // later batch. Then nothing shows that their batches belong together.
  bool MightNotJoinEpochs() const;

 private:
  struct Replica {
    std::vector<Harm> harms;
    std::set<const Batch*> spoiled;  // only for look-ups
    std::set<const Batch*> erased;   // neither remains nor a history show which one it was
    bool is_all_spoiled = false;
    bool is_start_spoiled = false;
    bool might_lack_sign = false;
    Offset marked{INT64_MAX};  // a loss below it has the broker's marks as its sign
  };

  const History& history() const { return cluster_->world().histories[partition_]; }
  void NoteJournal(const Blow& blow, Replica& replica) const;
  void NoteLog(const Blow& blow, Replica& replica) const;
  Brokers SpoiledAt(const Batch& batch) const;
  Brokers IntactAt(const Batch& batch) const;
  Brokers StartIntactAt() const;

  Cluster* cluster_;
  int partition_;
  std::array<Replica, kBrokers> replicas_;
};

}  // namespace catamaran::storage_sim
