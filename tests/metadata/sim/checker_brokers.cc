// Registrations, fencing and sessions.
#include <algorithm>
#include <chrono>
#include <set>

#include "base/text.h"
#include "metadata/image/partition_rules.h"
#include "tests/metadata/sim/checker.h"

namespace catamaran::metasim {

using metadata::BrokerInfo;
using metadata::Holds;
using metadata::PartitionState;

namespace {

// Who was undisturbed for a session and so much more before it was given up had made its links
// anew, had sent heartbeats, and they had come through.
constexpr Duration kReconnect = std::chrono::seconds(3);

}  // namespace

void Checker::CheckBrokers(const Step& step) {
  for (const auto& [id, before] : step.before->brokers()) {
    if (!step.after->brokers().contains(id)) CheckRemoved(step, before);
  }
  for (const auto& [id, after] : step.after->brokers()) {
    const auto it = step.before->brokers().find(id);
    const BrokerInfo* before = it == step.before->brokers().end() ? nullptr : &it->second;
    if (before != nullptr && *before == after) continue;
    if (before == nullptr || before->epoch != after.epoch) {
      CheckRegistration(step, after);
      continue;
    }
    if (before->incarnation != after.incarnation || before->directory != after.directory) {
      Fail(Cat("broker ", id.value(), " became another under one epoch", Where(step)));
    }
    if (before->fenced && !after.fenced) CheckUnfenced(after);
    if (!before->fenced && after.fenced) CheckFenced(step, after);
    if (before->draining != after.draining) {
      Saw(after.draining ? "broker drained" : "broker undrained");
    }
  }
}

// Only one that was to leave, and is empty. (Nobody takes others out of the quorum here.)
void Checker::CheckRemoved(const Step& step, const BrokerInfo& broker) {
  Saw("broker removed");
  if (!broker.decommissioning) {
    Fail(Cat("broker ", broker.id.value(), " was removed, and nobody wanted it", Where(step)));
  }
  for (const metadata::TopicRef& topic : step.after->stored_topics()) {
    for (const PartitionState& state : topic->partitions) {
      if (!Holds(state.replicas, broker.id) &&
          !(state.move && Holds(state.move->target, broker.id))) {
        continue;
      }
      Fail(Cat("broker ", broker.id.value(), " was removed and holds a replica of ", topic->name,
               Where(step)));
    }
  }
}

// M6 and P11.
void Checker::CheckRegistration(const Step& step, const BrokerInfo& broker) {
  std::vector<int64_t>& epochs = broker_epochs_[broker.id];
  if (!epochs.empty() && broker.epoch <= epochs.back()) {
    Fail(Cat("the epoch of broker ", broker.id.value(), " doesn't rise", Where(step)));
  }
  epochs.push_back(broker.epoch);
  if (!registered_.emplace(broker.incarnation.uuid, broker.epoch).second) {
    Fail(Cat("one run of broker ", broker.id.value(), " was registered twice", Where(step)));
  }
  if (!broker.fenced) Fail(Cat("broker ", broker.id.value(), " begins unfenced", Where(step)));
  const auto it = step.before->brokers().find(broker.id);
  if (it == step.before->brokers().end()) return;
  const auto life = lives_.find(it->second.incarnation.uuid);
  const bool lost = it->second.directory != broker.directory;
  const bool proven = !lost && life != lives_.end() && life->second->clean;
  Saw(lost ? "registered with another directory"
           : (proven ? "registered after a clean stop" : "registered after a crash"));
  if (proven) return;
  if (lost) CheckLoss(step, broker);
  for (const metadata::TopicRef& topic : step.after->stored_topics()) {
    for (const PartitionState& state : topic->partitions) {
      // What was acknowledged is on disk where that was always promised, and lost nowhere else.
      const bool synced = !lost && !topic->was_async;
      if (Holds(state.in_sync_replicas, broker.id) || state.leader == broker.id ||
          (!synced && Holds(state.eligible_leader_replicas, broker.id))) {
        Fail(Cat("broker ", broker.id.value(), " kept its standing in ", topic->name,
                 " without proof that it lost nothing", Where(step)));
      }
      if (lost && Holds(state.last_known_eligible, broker.id)) {
        Fail(Cat("broker ", broker.id.value(), " counts as known in ", topic->name,
                 ", whose directory it lost", Where(step)));
      }
    }
  }
}

// Another directory takes the place of the only copy of something when somebody has said so.
void Checker::CheckLoss(const Step& step, const BrokerInfo& broker) {
  const auto life = lives_.find(broker.incarnation.uuid);
  const bool accepted = life != lives_.end() && life->second->accepts_loss;
  for (const metadata::TopicRef& topic : step.before->stored_topics()) {
    for (const PartitionState& state : topic->partitions) {
      std::set<BrokerId> holders;
      for (const metadata::BrokerList* list :
           {&state.in_sync_replicas, &state.eligible_leader_replicas, &state.last_known_eligible}) {
        holders.insert(list->begin(), list->end());
      }
      if (holders != std::set<BrokerId>{broker.id}) continue;
      Saw("only copy given up");
      if (accepted) continue;
      Fail(Cat("the only copy of ", topic->name, " was given up with a directory of broker ",
               broker.id.value(), ", and nobody was asked", Where(step)));
    }
  }
}

// M6: only who has seen its own registration serves.
void Checker::CheckUnfenced(const BrokerInfo& broker) {
  Saw("broker unfenced");
  const auto it = lives_.find(broker.incarnation.uuid);
  if (it == lives_.end() || it->second->seen.value() < broker.epoch) {
    Fail(
        Cat("broker ", broker.id.value(), " was unfenced before it had seen its own registration"));
  }
}

// Nobody whom the controller must have heard is given up: by no controller, and at no change of it.
void Checker::CheckFenced(const Step& step, const BrokerInfo& broker) {
  const auto it = lives_.find(broker.incarnation.uuid);
  const bool own = it == lives_.end() || it->second->stopping || it->second->over;
  if (own) return;
  Saw("broker fenced");
  if (fencing_forbidden_) {
    Fail(Cat("broker ", broker.id.value(), " was fenced though all is well", Where(step)));
  }
  const Duration quiet = plan_.sessions.timeout + kReconnect;
  const MonotonicTime since = step.origin.at - quiet;
  if (step.origin.node == 0 || !it->second->session || since < MonotonicTime()) return;
  if (undisturbed_(it->second->node, since) && undisturbed_(step.origin.node, since)) {
    Fail(Cat("broker ", broker.id.value(),
             " was fenced though it and the controller were undisturbed for ",
             quiet / std::chrono::milliseconds(1), " ms", Where(step)));
  }
}

}  // namespace catamaran::metasim
