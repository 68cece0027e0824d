#include "broker/service/admin/tier_findings.h"

#include "base/text.h"
#include "broker/service/access.h"
#include "broker/service/admin/partition_findings.h"
#include "metadata/image/topic_places.h"

namespace catamaran::broker {
namespace {

std::string TierDamageText(const TierLeaderStatus& led, std::string_view topic) {
  const metadata::TierState& state = *led.state;
  return Cat("The bucket can't serve the offsets ",
             std::max(state.damaged_from, state.start).value(), " to ",
             state.damaged_to.value() - 1, " of ", topic, "-", led.partition.partition.value(),
             state.damaged_from >= state.end() ? ": the metadata doesn't have their upload."
                                               : ": an object is missing or damaged.");
}

std::string TierRepairAdvice(const TierLeaderStatus& led, std::string_view topic) {
  return Cat(
      "Check that no lifecycle rule deletes objects, and put back any that you can. Then run "
      "'catamaran tier repair ",
      topic, " --partition ", led.partition.partition.value(),
      "', which says what is lost. Until then, local retention deletes nothing in this partition.");
}

}  // namespace

bool WantsTier(const ServiceContext& context, const metadata::TopicState& topic) {
  const absl::StatusOr<CatalogTopicRef> known =
      FindTopic(context, BrokerItself(), Operation::kDescribe, topic.id);
  return known.ok() && (*known)->config.wants_tier() && !topic.internal;
}

std::string TierProblemOf(const TierLeaderStatus& led, std::string_view topic) {
  if (!led.state->is_damaged()) return led.stall;
  return Cat(TierDamageText(led, topic), " ", TierRepairAdvice(led, topic));
}

void AddTierFindings(const TierStatus& status, const metadata::MetadataImage& image, BrokerId self,
                     StorageTrouble* trouble) {
  HealthFinding damaged;
  HealthFinding stalled = {
      .severity = HealthSeverity::kWarning,
      .action =
          "Records stay on the disks meanwhile, so these can fill up. 'catamaran tier check' tries "
          "the bucket from each broker, and 'catamaran tier describe' shows the upload lag."};
  for (const TierLeaderStatus& led : status.led) {
    const metadata::TopicRef topic = image.FindTopic(led.partition.topic);
    if (topic == nullptr) continue;
    if (led.state->is_damaged() && ++damaged.count == 1) {
      damaged.message = TierDamageText(led, topic->name);
      damaged.action = topic->deletion ? Cat("To repair it, undelete the topic first.",
                                             metadata::AdviceIfInTrash(*topic))
                                       : TierRepairAdvice(led, topic->name);
    }
    if (!led.stall.empty() && ++stalled.count == 1) {
      stalled.message = Cat("Tiering of ", topic->name, "-", led.partition.partition.value(),
                            " is stalled on broker ", self.value(), ". ", led.stall);
    }
  }
  if (stalled.count == 0 && !status.catalog_stall.empty()) {
    stalled.message = Cat("Broker ", self.value(), " can't update the catalog in the bucket. ",
                          status.catalog_stall);
  }
  const auto add = [&](HealthKind kind, HealthFinding finding) {
    if (finding.count > 1)
      finding.message +=
          Cat(" This broker has ", Plural(finding.count - 1, "other such partition"), ".");
    if (!finding.message.empty()) trouble->losses[kind][self] = std::move(finding);
  };
  add(HealthKind::kTierDamaged, damaged);
  add(HealthKind::kTierStalled, stalled);
  if (image.controller() != self || !image.bucket() || !image.bucket()->is_contested) return;
  add(HealthKind::kBucketContested,
      {.severity = HealthSeverity::kWarning,
       .message = "The bucket has a catalog that this cluster doesn't know. A copy of the cluster "
                  "uses the same bucket, or the metadata was rolled back. Retention deletes no "
                  "tiered records, also not from the disks.",
       .action = "Stop the copy, or give it a copy of the bucket. After a rollback, save the "
                 "records from after the backup with 'catamaran tier restore TOPIC --as NAME --set "
                 "local.retention.bytes=-1', which needs room for them on the disks. 'catamaran "
                 "tier list' also shows the topics that are younger than the backup. Repair each "
                 "tiered partition. "
                 "Then run 'catamaran tier confirm' on the cluster that keeps this bucket, which "
                 "lets it delete the other side's objects.",
       .count = 1});
}

}  // namespace catamaran::broker
