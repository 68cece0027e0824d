#include "broker/replica/driver/controller_reports.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/replica/driver/replica_shard.h"

namespace catamaran::broker {
namespace {

// Maximum number of in-sync changes that a shard sends to the controller at the same time. Others
// wait.
constexpr size_t kProposalsInFlightMax = 100;
// While a follower is fenced, as during its start, all its partitions repeat their proposals. They
// also do that as soon as it serves, so the pause can grow with their number.
constexpr size_t kRepeatedProposalsPerMs = 10;

// The brokers that the controller accepts as in-sync replicas. It would reject a whole set because
// of one other broker, such as one that has just started and is copying but is still fenced.
// `draining`: includes draining brokers.
std::vector<InSyncProposal::Member> WhoMayBeInSync(const InSyncProposal& proposal,
                                                   const metadata::MetadataImage& image,
                                                   bool draining) {
  std::vector<InSyncProposal::Member> members = proposal.members;
  std::erase_if(members, [&](const auto& member) {
    const auto it = image.brokers().find(member.broker);
    return member.broker_epoch != 0 &&
           (it == image.brokers().end() || it->second.fenced || (it->second.draining && !draining));
  });
  return members;
}

// Adds a follower with a full or slow disk to the in-sync set only if there are too few others.
// Otherwise, the controller would remove it again.
void LeaveOutSlowDisks(const ReplicaConfig& config, const metadata::MetadataImage& image,
                       std::vector<InSyncProposal::Member>* members) {
  for (const bool also_slow : {false, config.sync}) {
    const auto hinders = [&](const InSyncProposal::Member& member) {
      const auto it = image.brokers().find(member.broker);
      return it != image.brokers().end() &&
             (it->second.full_disk || (also_slow && it->second.slow_disk));
    };
    const auto others =
        std::ssize(*members) - std::count_if(members->begin(), members->end(), hinders);
    if (others < config.min_insync_replicas) return;
    std::erase_if(*members,
                  [&](const auto& member) { return member.broker_epoch != 0 && hinders(member); });
  }
}

absl::Status FollowerCannotJoin(size_t pause_ms) {
  return MakeError(Reason::kNotEnoughReplicas, "A follower that caught up is fenced, slow or full.",
                   {{"retry_delay_ms", Cat(pause_ms)}});
}

bool Changes(const std::vector<InSyncProposal::Member>& members, const InSync& in_sync) {
  const metadata::BrokerList& now = in_sync.committed().in_sync_replicas;
  return members.size() != now.size() || !in_sync.unresolved().empty() ||
         std::any_of(members.begin(), members.end(),
                     [&now](const auto& member) { return !metadata::Holds(now, member.broker); });
}

}  // namespace

// ---- the ends of logs ----

void ControllerReports::MaybeReport(const ShardReplicaRef& replica) {
  if (shard_.stopping() || std::exchange(replica->awaits_report, true)) return;
  reporting_.push_back(replica);
  if (std::exchange(sends_reports_, true)) return;
  shard_.executor()->Post([this, alive = shard_.shared_from_this()] { SendReports(); });
}

void ControllerReports::SendReports() {
  const metadata::ImageRef image = shard_.seams().metadata->image();
  const auto self = image->brokers().find(shard_.self());
  const bool can_report = !shard_.stopping() && self != image->brokers().end();
  metadata::ReportLogEndsCommand command{shard_.self(), can_report ? self->second.epoch : 0, {}};
  const Times now = shard_.Now();
  while (!reporting_.empty() && command.logs.size() < metadata::kLogEndsPerReport) {
    const ShardReplicaRef replica = std::move(reporting_.front());
    reporting_.pop_front();
    replica->awaits_report = false;
    if (!can_report) continue;
    auto report = replica->core.TakeReport(command.epoch, now.mono >= has_waited_at_, now);
    if (report.has_value()) command.logs.push_back(*std::move(report));
  }
  sends_reports_ = !command.logs.empty();
  if (!sends_reports_) return;
  shard_.seams().metadata->Submit(
      std::move(command), {},
      [this, shard = shard_.shared_from_this()](const absl::StatusOr<metadata::Answer>&) {
        shard->executor()->Post([this, shard] { SendReports(); });
      });
}

void ControllerReports::OnBrokersChanged(const metadata::MetadataImage& image) {
  RepeatReports();
  const auto self = image.brokers().find(shard_.self());
  if (has_waited_at_ != kNever || self == image.brokers().end() || self->second.fenced) return;
  has_waited_at_ = shard_.seams().clock->Now() + kAbsentAfter;
  shard_.executor()->PostAt(has_waited_at_, [this, weak = shard_.weak_from_this()] {
    if (const auto alive = weak.lock()) RepeatReports();
  });
}

void ControllerReports::RepeatReports() {
  for (const auto& [id, replica] : shard_.replicas()) {
    if (!replica->core.might_have_report()) continue;
    replica->core.RepeatReport();
    MaybeReport(replica);
  }
}

// ---- in-sync sets ----

void ControllerReports::Propose(const ShardReplicaRef& replica, InSyncProposal proposal) {
  waiting_proposals_.push_back({replica, std::move(proposal)});
  StartWaitingProposals();
}

void ControllerReports::StartWaitingProposals() {
  // The metadata service might stop before they are sent.
  if (shard_.stopping()) waiting_proposals_.clear();
  while (!waiting_proposals_.empty() && proposals_in_flight_ < kProposalsInFlightMax) {
    const ShardReplicaRef replica = std::move(waiting_proposals_.front().first);
    const InSyncProposal proposal = std::move(waiting_proposals_.front().second);
    waiting_proposals_.pop_front();
    const metadata::ImageRef image = shard_.seams().metadata->image();
    // A draining broker joins last: if it stops meanwhile, the controller rejects the whole set.
    std::vector<InSyncProposal::Member> members = WhoMayBeInSync(proposal, *image, false);
    LeaveOutSlowDisks(replica->core.config(), *image, &members);
    bool changes = !proposal.lost.empty() || Changes(members, replica->core.in_sync());
    if (!changes) {
      members = WhoMayBeInSync(proposal, *image, true);
      LeaveOutSlowDisks(replica->core.config(), *image, &members);
      changes = Changes(members, replica->core.in_sync());
    }
    if (members.size() == proposal.members.size() || changes) {
      Submit(replica, proposal, members, *image);
      continue;
    }
    shard_.executor()->Post([shard = shard_.shared_from_this(), replica, proposal, image] {
      // The core might have missed meanwhile that the follower serves.
      const bool is_current = shard->seams().metadata->image() == image;
      const size_t pause_ms = is_current ? shard->replicas().size() / kRepeatedProposalsPerMs : 0;
      replica->core.OnProposalAnswered(proposal, FollowerCannotJoin(pause_ms), shard->Now());
      shard->Drain(replica);
    });
  }
}

void ControllerReports::Submit(const ShardReplicaRef& replica, const InSyncProposal& proposal,
                               const std::vector<InSyncProposal::Member>& members,
                               const metadata::MetadataImage& image) {
  const auto epoch_of = [&image](BrokerId broker) {
    const auto it = image.brokers().find(broker);
    return it == image.brokers().end() ? 0 : it->second.epoch;
  };
  metadata::AlterPartitionCommand command;
  command.broker = shard_.self();
  command.epoch = epoch_of(command.broker);
  command.partition = replica->core.identity().partition;
  command.leader_epoch = proposal.leader_epoch;
  command.partition_epoch = proposal.partition_epoch;
  for (const InSyncProposal::Member& member : members) {
    const int64_t epoch = member.broker_epoch == 0 ? epoch_of(member.broker) : member.broker_epoch;
    command.in_sync.push_back({member.broker, epoch});
  }
  command.lost = proposal.lost;
  ++proposals_in_flight_;
  shard_.seams().metadata->Submit(
      std::move(command), {},
      [this, shard = shard_.shared_from_this(), replica,
       proposal](const absl::StatusOr<metadata::Answer>& answer) {
        shard->executor()->Post([this, shard, replica, proposal, status = answer.status()] {
          replica->core.OnProposalAnswered(proposal, status, shard->Now());
          shard->Drain(replica);
          --proposals_in_flight_;
          StartWaitingProposals();
        });
      });
}

}  // namespace catamaran::broker
