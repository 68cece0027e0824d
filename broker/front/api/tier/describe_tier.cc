// DescribeTier: the metadata has the offsets, and each leader adds what only it knows.
#include <algorithm>

#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/proto_convert.h"
#include "broker/service/access.h"
#include "broker/service/admin/tier_findings.h"
#include "broker/service/rights.h"
#include "broker/tier/tier.h"

namespace catamaran::broker {
namespace {

using TierReport = v1::DescribeTierResponse;

// Thousands of partitions often have the same one.
constexpr int kTierProblemsMax = 100;

void AddTierUsage(const v1::TierUsage& part, v1::TierUsage* sum) {
  sum->set_bucket_bytes(sum->bucket_bytes() + part.bucket_bytes());
  sum->set_local_bytes(sum->local_bytes() + part.local_bytes());
  sum->set_pending_bytes(sum->pending_bytes() + part.pending_bytes());
  sum->set_lag_ms(std::max(sum->lag_ms(), part.lag_ms()));
  if (sum->problem().empty()) sum->set_problem(part.problem());
}

TierReport ReportOfLeader(const ServiceContext& context, const std::string& asked) {
  const metadata::ImageRef image = context.metadata->image();
  const std::shared_ptr<const TierStatus> status = context.tier->status();
  TierReport report;
  v1::TieredTopic* out = nullptr;
  int problems = 0;
  for (const TierLeaderStatus& led : status->led) {
    const metadata::TopicRef topic =
        FindTopic(context, *image, BrokerItself(), Operation::kDescribe, led.partition.topic)
            .value_or(nullptr);
    if (topic == nullptr || (!asked.empty() && topic->name != asked)) continue;
    const metadata::PartitionState* state = image->FindPartition(led.partition);
    if (state == nullptr || state->leader != context.self) continue;
    if (out == nullptr || out->topic() != topic->name)
      (out = report.add_topics())->set_topic(topic->name);
    v1::TieredPartition* partition = out->add_partitions();
    partition->set_partition(led.partition.partition.value());
    v1::TierUsage* usage = partition->mutable_usage();
    usage->set_local_bytes(led.local_bytes);
    usage->set_pending_bytes(led.pending_bytes);
    usage->set_lag_ms(ToMillis(led.lag));
    usage->set_problem(TierProblemOf(led, topic->name));
    if (!usage->problem().empty() && ++problems > kTierProblemsMax)
      usage->set_problem("See 'catamaran cluster health'.");
  }
  return report;
}

TierReport MergeTierReports(const metadata::MetadataImage& image,
                            const std::vector<metadata::TopicRef>& topics,
                            const std::vector<absl::StatusOr<TierReport>>& reports,
                            bool has_partitions) {
  std::map<std::pair<std::string_view, int32_t>, const v1::TierUsage*> usages;
  for (const absl::StatusOr<TierReport>& report : reports) {
    if (!report.ok()) continue;
    for (const v1::TieredTopic& topic : report->topics()) {
      for (const auto& each : topic.partitions())
        usages[{topic.topic(), each.partition()}] = &each.usage();
    }
  }
  const bool is_incomplete =
      std::any_of(reports.begin(), reports.end(), [](const auto& each) { return !each.ok(); });
  TierReport whole;
  whole.set_enabled(static_cast<bool>(image.bucket()));
  whole.set_contested(image.bucket() && image.bucket()->is_contested);
  for (const metadata::TopicRef& topic : topics) {
    v1::TieredTopic* out = whole.add_topics();
    out->set_topic(topic->name);
    out->set_folder(Cat(image.cluster_id().uuid.ToString(), "/", topic->id.uuid.ToString(), "/"));
    int32_t index = 0;
    for (const metadata::PartitionState& state : topic->partitions) {
      v1::TieredPartition partition;
      partition.set_partition(index++);
      v1::TierUsage& usage = *partition.mutable_usage();
      if (const auto it = usages.find({topic->name, partition.partition()}); it != usages.end()) {
        usage = *it->second;
      } else if (state.tier && is_incomplete) {
        usage.set_problem(Cat("Broker ", state.leader.value(),
                              " didn't answer, so sizes and lag are incomplete."));
      }
      if (state.leader == kNoBroker)
        usage.set_problem(Cat("Partition ", partition.partition(), " has no leader."));
      if (state.tier) {
        partition.set_start_offset(state.tier->start.value());
        partition.set_local_start_offset(state.tier->released.value());
        partition.set_uploaded_offset(state.tier->end().value());
        usage.set_bucket_bytes(state.tier->bytes);
      }
      AddTierUsage(usage, out->mutable_usage());
      if (has_partitions) *out->add_partitions() = std::move(partition);
    }
  }
  return whole;
}

absl::StatusOr<std::vector<metadata::TopicRef>> TopicsToDescribe(
    const ServiceContext& context, const metadata::MetadataImage& image, const Caller& caller,
    const std::string& name) {
  CATAMARAN_RETURN_IF_ERROR(CheckAdmitted(*context.authorizer, caller));
  if (name.empty()) return TopicsFor(context, image, caller);
  CATAMARAN_ASSIGN_OR_RETURN(const auto topic,
                             FindValidTopic(context, image, caller, Operation::kDescribe, name));
  return std::vector{topic};
}

}  // namespace

void TierApi::DescribeTier(const CallContext& call, v1::DescribeTierRequest request,
                           Reply<v1::DescribeTierResponse> reply) {
  if (call.caller.is_broker) return reply(ReportOfLeader(*context_, request.topic()));
  const metadata::ImageRef image = context_->metadata->image();
  auto topics = TopicsToDescribe(*context_, *image, call.caller, request.topic());
  if (!topics.ok()) return reply(topics.status());
  std::erase_if(*topics, [&](const metadata::TopicRef& topic) {
    return !image->bucket() || !(metadata::IsTiered(*topic) || WantsTier(*context_, *topic));
  });
  const Router& router = context_->router;
  std::vector<BrokerId> brokers;
  if (!topics->empty()) brokers = router.OtherBrokers(*image);
  brokers.push_back(context_->self);
  router.Gather<TierReport>(
      brokers, Method::kDescribeTier, BrokerItself(), request, router.Now() + kListTime,
      [&](BrokerId, Reply<TierReport> add) { add(ReportOfLeader(*context_, request.topic())); },
      [image, topics, is_one = !request.topic().empty(),
       reply = std::move(reply)](const auto& reports) mutable {
        reply(MergeTierReports(*image, *topics, reports, is_one));
      });
}

}  // namespace catamaran::broker
