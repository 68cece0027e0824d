#include "broker/service/admin/size_survey.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_format.h"
#include "base/join.h"
#include "base/text.h"
#include "broker/service/admin/other_brokers.h"
#include "metadata/controller/disk_report.h"
#include "metadata/controller/replica_book.h"

namespace catamaran::broker {
namespace {

void AddToSurvey(BrokerId broker, const BrokerSizes& told, const metadata::MetadataImage& image,
                 metadata::ClusterSizes* sizes) {
  const auto sane = [](int64_t bytes) {
    return std::clamp<int64_t>(bytes, 0, metadata::kStoredBytesMax);
  };
  int64_t listed = 0;
  for (const ReplicaSize& replica : told.replicas) {
    // Only the trash has ids in the answers.
    const metadata::TopicRef topic = replica.topic_id == TopicId()
                                         ? image.FindTopic(replica.topic)
                                         : image.FindTopic(replica.topic_id);
    if (topic == nullptr) continue;
    int64_t& largest = sizes->partitions[{topic->id, replica.partition}];
    largest = std::max(largest, sane(replica.bytes));
    listed = sane(listed + sane(replica.bytes));
  }
  if (told.total_bytes <= 0) return;
  metadata::ClusterSizes::Disk& disk = sizes->disks[broker];
  disk = {sane(told.total_bytes), sane(told.free_bytes), disk.log_bytes + listed};
}

std::string ShareInWords(const metadata::Skew::Share& share) {
  constexpr double kBytesPerGiB = 1 << 30;
  const double size = static_cast<double>(share.bytes) / kBytesPerGiB;
  return Cat(share.broker.value(), " has ", share.replicas,
             share.replicas == 1 ? " replica" : " replicas",
             size >= 0.1 ? absl::StrFormat(" with %.1f GiB", size) : "");
}

}  // namespace

void SurveySizes(const ServiceContext& context,
                 absl::AnyInvocable<void(std::shared_ptr<const metadata::ClusterSizes>)> done) {
  using metadata::ClusterSizes;
  const metadata::ImageRef image = context.metadata->image();
  std::vector<BrokerId> brokers = context.router.OtherBrokers(*image);
  brokers.push_back(context.self);
  const size_t lists = image->trash().empty() ? 1 : 2;
  const auto join = Join<ClusterSizes>::Of(
      brokers.size() * lists, {}, [done = std::move(done)](ClusterSizes sizes) mutable {
        done(std::make_shared<const ClusterSizes>(std::move(sizes)));
      });
  const MonotonicTime deadline = context.clock->Now() + kSizeSurveyWait;
  for (size_t list = 0; list < lists; ++list) {
    for (BrokerId broker : brokers) {
      AskForSizes(context, broker, /*of_trash=*/list == 1, deadline,
                  [join, broker, image](const absl::StatusOr<BrokerSizes>& told) {
                    join->Add([&](ClusterSizes& sizes) {
                      if (told.ok()) return AddToSurvey(broker, *told, *image, &sizes);
                      sizes.silent.insert(broker);
                    });
                  });
    }
  }
}

void AddImbalanceFindings(const metadata::Imbalance& imbalance,
                          const metadata::MetadataImage& image, BrokerId self,
                          StorageTrouble* trouble) {
  if (imbalance.skew.has_value()) {
    const auto& [fullest, emptiest] = *imbalance.skew;
    trouble->losses[HealthKind::kDataSkewed][self] = {
        .severity = HealthSeverity::kInfo,
        .message = Cat("The data is spread unevenly: broker ", ShareInWords(fullest),
                       ", and broker ", ShareInWords(emptiest), "."),
        .action = Cat(
            imbalance.rebalances ? "The cluster rebalances by itself, at most once an hour. " : "",
            "'catamaran partition rebalance' shows a plan, and carries it out."),
        .count = 2,
        .brokers = {std::min(fullest.broker, emptiest.broker),
                    std::max(fullest.broker, emptiest.broker)}};
  }
  if (imbalance.stranded > 0) {
    std::vector<BrokerId> leaving;
    for (const auto& [id, broker] : image.brokers()) {
      if (broker.decommissioning) leaving.push_back(id);
    }
    trouble->losses[HealthKind::kNoRoomForMoves][self] = {
        .severity = HealthSeverity::kWarning,
        .message =
            Cat("A decommissioning waits for room: ", imbalance.stranded,
                imbalance.stranded == 1 ? " partition" : " partitions", " would leave less than ",
                metadata::kFreePercentAfterMoves, " % of a disk free."),
        .action =
            "Keep the leaving broker running. Add a broker or enlarge the others' disks, in its "
            "rack if it has one. 'catamaran broker describe ID' shows the topics that it still "
            "has. To use the rest of a disk, move their partitions with 'catamaran partition "
            "reassign'.",
        .count = imbalance.stranded,
        .brokers = std::move(leaving)};
  }
}

}  // namespace catamaran::broker
