#include "broker/mirror/service/mirror_health.h"

#include "base/text.h"
#include "broker/mirror/feed/feed.h"

namespace catamaran::broker::mirror {

HealthFinding* MirrorHealth::Count(HealthKind kind, const std::string& mirror) {
  HealthFinding& finding = findings_[kind];
  if (++finding.count > 1) return nullptr;
  finding.severity = HealthSeverity::kWarning;
  finding.action =
      Cat("'catamaran mirror describe ", mirror, "' shows its lag and all its problems.");
  return &finding;
}

void MirrorHealth::AddFeed(const Feed& feed, bool is_paused) {
  const metadata::TopicState& topic = feed.topic();
  if (!topic.mirror->follows()) return;
  const std::string& mirror = topic.mirror->mirror;
  const std::string name = PartitionName(topic.name, feed.report().partition.partition);
  const int64_t seconds = feed.LagMs() / 1'000;
  lag_records_ = std::min(lag_records_, INT64_MAX / 2) + feed.LagOffsets();
  lag_seconds_ = std::max(lag_seconds_, seconds);
  if (feed.stored().stop.reason != metadata::FeedStop::kNone) {
    if (HealthFinding* first = Count(HealthKind::kMirrorStopped, mirror))
      first->message = Cat("The mirror of ", name, " has stopped. ",
                           ExplainStop(feed.stored(), mirror, topic.name));
  } else if (seconds > kMirrorPatience / std::chrono::seconds(1) && !feed.has_just_begun()) {
    const std::string& trouble = feed.report().trouble;
    if (HealthFinding* first = Count(HealthKind::kMirrorBehind, mirror))
      first->message = Cat("The mirror of ", name, " hasn't been complete for ", seconds, " s. ",
                           is_paused         ? "It's paused."
                           : trouble.empty() ? "It's copying."
                                             : trouble);
  }
}

void MirrorHealth::AddRestore(const RestoreStatus& restore) {
  const FeedReport& report = restore.report;
  if (report.end >= Offset(0))
    lag_records_ = std::min(lag_records_, INT64_MAX / 2) + (report.source_end - report.end);
  lag_seconds_ = std::max<int64_t>(lag_seconds_, restore.stalled_for / std::chrono::seconds(1));
  if (!restore.has_stopped && restore.stalled_for <= kMirrorPatience) return;
  HealthFinding* first =
      Count(restore.has_stopped ? HealthKind::kMirrorStopped : HealthKind::kMirrorBehind, "");
  if (first == nullptr) return;
  first->message =
      Cat("The restore of ", PartitionName(restore.topic, report.partition.partition),
          restore.has_stopped ? " has stopped. " : " doesn't advance. ", report.trouble);
  first->action =
      "Repeat its 'catamaran tier restore' to see all partitions. To cancel it, delete the new "
      "topic.";
}

void MirrorHealth::AddProblem(const std::string& mirror, const std::string& problem) {
  if (HealthFinding* first = Count(HealthKind::kMirrorDiffers, mirror))
    first->message = Cat("Mirror '", mirror, "': ", problem);
}

void MirrorHealth::Publish(Counters* counters) const {
  const auto set = [&](Gauge gauge, int64_t value) {
    counters->Change(gauge, value - counters->Get(gauge));
  };
  const auto count = [this](HealthKind kind) {
    return findings_.contains(kind) ? findings_.at(kind).count : 0;
  };
  set(Gauge::kMirrorLagRecords, lag_records_);
  set(Gauge::kMirrorLag, lag_seconds_);
  set(Gauge::kMirrorStopped, count(HealthKind::kMirrorStopped));
  set(Gauge::kMirrorsDiffering, count(HealthKind::kMirrorDiffers));
}

void MirrorHealth::AddFindings(BrokerId self, StorageTrouble* trouble) const {
  for (auto [kind, finding] : findings_) {
    if (finding.count > 1)
      finding.message +=
          Cat(" Broker ", self.value(), " has ", finding.count - 1, " more like it.");
    trouble->losses[kind][self] = std::move(finding);
  }
}

}  // namespace catamaran::broker::mirror
