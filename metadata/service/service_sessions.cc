// This node's heartbeats, the controller's sessions of all brokers, and the controller's other
// periodic tasks.
#include <utility>

#include "base/periodic.h"
#include "metadata/image/agreed_settings.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/partition_rules.h"
#include "metadata/service/call_codec.h"
#include "metadata/service/service_core.h"

namespace catamaran::metadata {

void MetadataService::Impl::BeginSession(BrokerId broker, int64_t epoch) {
  if (stopping) return;
  own_session_ = OwnSession{broker, epoch};
  Beat();
  MaybeUnfence();
  ArmSessionTick();
}

void MetadataService::Impl::EndSession() { own_session_.reset(); }

void MetadataService::Impl::ArmSessionTick() {
  if (session_tick_armed_ || (!own_session_ && !sessions_.active())) return;
  session_tick_armed_ = true;
  const MonotonicTime next = NextPeriod(Now(), options_.sessions.interval());
  executor()->PostAt(next, [weak = weak_from_this()] {
    auto self = weak.lock();
    if (self == nullptr || self->node_ == nullptr) return;
    self->session_tick_armed_ = false;
    self->OnSessionTick();
    self->ArmSessionTick();
  });
}

void MetadataService::Impl::OnSessionTick() {
  Beat();
  MaybeUnfence();
  if (!leading_) return MaybeLead();  // its abort record might have been rejected
  if (machine_.image()->feature_level() == 0 && idle() && !stopping) {
    QueueClaim();  // the first one was rejected, and a new cluster needs the level that it sets
    Pump();
  }
  FenceEnded();
  LookAtDisks();
  MaybeRebalance();
  LookAtBalance();
  AdvanceReassignments();
  MaybeTendTrash();
  MaybePublishHash();
}

void MetadataService::Impl::Beat() {
  if (!own_session_ || node_ == nullptr) return;
  const DiskReport disk = options_.disk ? options_.disk() : DiskReport();
  if (options_.serving && !options_.serving()) return;
  // A node whose disk hangs stores nothing, so other brokers should lead.
  if (node_->storage_stalled() && machine_.image()->brokers().size() > 1) return;
  const BrokerHeartbeat beat{own_session_->broker, own_session_->epoch,
                             machine_.image()->revision(), disk};
  if (leading_) {
    sessions_.OnHeartbeat(beat, beat.revision, Now());
  } else if (leadership_.leader && !leadership_.leads) {
    node_->Send(*leadership_.leader, EncodeHeartbeat(beat));
  }
}

bool MetadataService::Impl::OwesSettings(const BrokerInfo& self) const {
  return options_.own_settings.has_value() &&
         (!self.settings ||
          *self.settings != AsReported(machine_.image()->configs(), *options_.own_settings));
}

void MetadataService::Impl::ReportSettings() {
  if (std::exchange(own_session_->reporting, true)) return;
  PendingCommand pending;
  pending.command =
      ReportSettingsCommand{own_session_->broker, own_session_->epoch,
                            AsReported(machine_.image()->configs(), *options_.own_settings)};
  pending.reply = [weak = weak_from_this()](const absl::StatusOr<Answer>& answer) {
    auto self = weak.lock();
    if (self == nullptr || !self->own_session_) return;
    self->own_session_->reporting = false;
    if (!answer.ok()) return;  // the next tick tries again
    self->executor()->Post([weak] {
      if (auto later = weak.lock(); later != nullptr && later->node_ != nullptr)
        later->MaybeUnfence();
    });
  };
  ++pending_count;
  Submit(std::move(pending));
}

// A broker reports its settings first, so that it never leads with values that only it has.
void MetadataService::Impl::MaybeUnfence() {
  if (!own_session_ || own_session_->unfencing) return;
  const MetadataImage& now = *machine_.image();
  const auto it = now.brokers().find(own_session_->broker);
  if (it == now.brokers().end() || it->second.epoch != own_session_->epoch) return;
  if (OwesSettings(it->second)) return ReportSettings();
  if (!it->second.fenced || (options_.serving && !options_.serving())) return;
  own_session_->unfencing = true;
  PendingCommand pending;
  pending.command = UnfenceBrokerCommand{own_session_->broker, own_session_->epoch, now.revision()};
  pending.reply = [weak = weak_from_this()](const absl::StatusOr<Answer>&) {
    auto self = weak.lock();
    if (self != nullptr && self->own_session_) self->own_session_->unfencing = false;
  };
  ++pending_count;
  Submit(std::move(pending));
}

// A command from the controller to itself. Its answer isn't needed.
void MetadataService::Impl::SubmitOwn(Command command) {
  PendingCommand pending;
  pending.command = std::move(command);
  // The next leader does this on its own, too.
  pending.of_member = true;
  pending.reply = [](const absl::StatusOr<Answer>&) {};
  ++pending_count;
  Submit(std::move(pending));
}

void MetadataService::Impl::FenceEnded() {
  for (const BrokerSessions::Ended& ended : sessions_.Tick(Now())) {
    if (!fencing_.insert(ended.epoch).second) continue;
    PendingCommand pending;
    pending.command = FenceBrokerCommand{ended.broker, ended.epoch, false};
    // Only valid for this leader: the next one starts with whole sessions.
    pending.of_member = true;
    pending.reply = [weak = weak_from_this(), epoch = ended.epoch](const absl::StatusOr<Answer>&) {
      if (auto self = weak.lock()) self->fencing_.erase(epoch);
    };
    ++pending_count;
    Submit(std::move(pending));
  }
}

// Waiting for the next tick would make a failover up to two fifths longer.
void MetadataService::Impl::FenceAfterShortSession() {
  executor()->PostAt(Now() + options_.sessions.confirm(), [weak = weak_from_this()] {
    auto self = weak.lock();
    if (self != nullptr && self->node_ != nullptr && self->leading_) self->FenceEnded();
  });
}

Duration MetadataService::Impl::RebalanceInterval() const {
  const std::optional<int64_t> set =
      DynamicNumber(machine_.image()->configs(), kNoBroker, "cluster.leader_rebalance_interval_ms");
  return set ? Duration(std::chrono::milliseconds(*set)) : options_.leader_rebalance_interval;
}

void MetadataService::Impl::MaybeRebalance() {
  const Duration interval = RebalanceInterval();
  if (interval == Duration(0) || Now() < rebalanced_at_ + interval) return;
  rebalanced_at_ = Now();
  const MetadataImage& now = *machine_.image();
  for (const TopicRef& topic : now.stored_topics()) {
    for (const PartitionState& partition : topic->partitions) {
      PartitionState moved = partition;
      if (!ElectPreferred({now.brokers()}, moved)) continue;
      return SubmitOwn(ElectLeadersCommand{});
    }
  }
}

void MetadataService::Impl::MaybePublishHash() {
  const MetadataRevision now = machine_.image()->revision();
  const int64_t records = now - hashed_;
  const bool due = records >= options_.state_hash_records ||
                   (records > 1 && Now() - hashed_at_ >= options_.state_hash_interval);
  if (!due) return;
  hashed_ = now;
  hashed_at_ = Now();
  SubmitOwn(PublishStateHashCommand{});
}

}  // namespace catamaran::metadata
