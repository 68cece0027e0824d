// How the controller handles slow and full disks (slow_disks.h).
#include <algorithm>
#include <set>
#include <utility>

#include "metadata/controller/slow_disks.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/service/service_core.h"

namespace catamaran::metadata {
namespace {

// How often to look for partitions that have started to wait for a slow disk: new ones, and those
// with other in-sync replicas again.
constexpr Duration kSpareInterval = std::chrono::seconds(1);
// The time between two attempts to move the controller role to another voter: no change is possible
// during one.
constexpr Duration kLeaveLeadInterval = std::chrono::seconds(5);

}  // namespace

void MetadataService::Impl::LookAtDisks() {
  const MetadataImage& now = *machine_.image();
  const std::map<BrokerId, DiskReport> reports = sessions_.DiskReports();
  LeaveLeadTo(reports);
  if (marking_disks_) return;
  // A slow broker must not leave the in-sync sets to one that might be dead.
  for (const auto& [id, broker] : now.brokers()) {
    if (!broker.fenced && !reports.contains(id)) return;
  }
  const std::set<BrokerId> slow = FindSlowDisks(reports, now.brokers(), kSlowDiskGrace);
  const std::set<BrokerId> full = FindFullDisks(reports, now.brokers(), kSlowDiskGrace);
  bool differs = std::any_of(now.brokers().begin(), now.brokers().end(), [&](const auto& each) {
    return each.second.slow_disk != slow.contains(each.first) ||
           each.second.full_disk != full.contains(each.first);
  });
  if (!differs && !(slow.empty() && full.empty()) && Now() >= spared_at_ + kSpareInterval) {
    spared_at_ = Now();
    const ControllerLimits limits = WithClusterLimits(now.configs(), options_.limits);
    differs = AnyWaitsForSlowDisk(now, limits.topic_defaults);
  }
  if (!differs) return;
  marking_disks_ = true;
  PendingCommand pending;
  pending.command = MarkSlowDisksCommand{{slow.begin(), slow.end()}, {full.begin(), full.end()}};
  pending.of_member = true;  // the next leader does this on its own, too
  pending.reply = [weak = weak_from_this()](const absl::StatusOr<Answer>&) {
    if (auto self = weak.lock()) self->marking_disks_ = false;
  };
  ++pending_count;
  Submit(std::move(pending));
}

// If the controller's own disk is slow, it moves its role to the most up-to-date voter with a quick
// disk: each change of the metadata waits for the controller's disk.
void MetadataService::Impl::LeaveLeadTo(const std::map<BrokerId, DiskReport>& reports) {
  const BrokerId self = options_.quorum.self.node;
  const MetadataImage& now = *machine_.image();
  if (Now() < left_lead_at_ + kLeaveLeadInterval) return;
  if (!FindSlowDisks(reports, now.brokers(), Duration(0)).contains(self)) return;
  std::optional<raft::MemberView> next;
  for (const raft::MemberView& view : node_->status().members) {
    const auto report = reports.find(view.member.id.node);
    const bool quick = report != reports.end() && report->second.pace == DiskPace::kQuick;
    if (!view.voter || !quick || view.member.id == options_.quorum.self) continue;
    if (!next || view.match > next->match) next = view;
  }
  if (!next) return;
  left_lead_at_ = Now();
  (void)node_->TransferLeadership(next->member.id);
}

}  // namespace catamaran::metadata
