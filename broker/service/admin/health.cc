#include "broker/service/admin/health.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/mutex.h"
#include "broker/service/access.h"
#include "broker/service/admin/other_brokers.h"
#include "broker/service/admin/room_finding.h"

namespace catamaran::broker {
namespace {

// Takes from a broker's finding what only that broker knows.
void NoteTrouble(BrokerId broker, const HealthFinding& finding, StorageTrouble* trouble) {
  const HealthKind kind = finding.kind;
  if (kind == HealthKind::kStorageFull) trouble->full.insert(broker);
  if (kind == HealthKind::kStorageFailed) trouble->failed.insert(broker);
  if (kind == HealthKind::kFilesExhausted) trouble->out_of_files.insert(broker);
  if (kind == HealthKind::kDataOutdated)
    trouble->outdated.insert(finding.brokers.begin(), finding.brokers.end());
  // That includes each new kind, unless it follows from the metadata and is excepted here.
  if (kind == HealthKind::kRecordsUnreadable || kind == HealthKind::kCommittedDataMissing ||
      kind == HealthKind::kCertificateExpiring || kind == HealthKind::kPermissionsNotEnforced ||
      (kind >= HealthKind::kDeadLettersStuck && kind != HealthKind::kSettingsDiffer)) {
    trouble->losses[kind][broker] = finding;
  }
  if (finding.clocks.contains(broker)) trouble->clocks[broker] = finding.clocks.at(broker);
  if (finding.sync_times.contains(broker))
    trouble->slow_disks[broker] = finding.sync_times.at(broker);
}

HealthReport AssessWith(const ServiceContext& context, StorageTrouble storage) {
  const metadata::ImageRef image = context.metadata->image();
  const std::shared_ptr<const ClusterTally> tally = context.tallies->Of(*image);
  const raft::Leadership leadership = context.metadata->leadership();
  HealthInputs inputs{.image = *image, .defaults = context.topic_defaults, .tally = *tally};
  inputs.self = context.self;
  if (leadership.leader.has_value()) inputs.controller = leadership.leader->node;
  inputs.metadata_health = context.metadata->health();
  inputs.state_differs = context.metadata->state_differs();
  const size_t voters = context.voters && inputs.metadata_health.ok() ? context.voters().size() : 0;
  if (voters > 0) inputs.voters = static_cast<int32_t>(voters);
  inputs.storage = std::move(storage);
  return AssessHealth(inputs);
}

// The last answer makes the report.
class TroubleGatherer {
 public:
  TroubleGatherer(const ServiceContext* context, size_t waiting, StorageTrouble own,
                  Reply<HealthReport> reply)
      : context_(context), waiting_(waiting), trouble_(std::move(own)), reply_(std::move(reply)) {}

  void Add(BrokerId broker, const std::vector<HealthFinding>& findings) {
    StorageTrouble all;
    {
      MutexLock lock(&mu_);
      for (const HealthFinding& finding : findings) NoteTrouble(broker, finding, &trouble_);
      if (--waiting_ > 0) return;
      all = std::move(trouble_);
    }
    reply_(AssessWith(*context_, std::move(all)));
  }

 private:
  const ServiceContext* const context_;
  Mutex mu_;
  size_t waiting_ ABSL_GUARDED_BY(mu_);
  StorageTrouble trouble_ ABSL_GUARDED_BY(mu_);
  Reply<HealthReport> reply_;
};

// Adds to this broker's own trouble that of the others, and makes the report.
void GatherTrouble(const ServiceContext& context, bool asks_others, StorageTrouble own,
                   Reply<HealthReport> reply) {
  const metadata::ImageRef image = context.metadata->image();
  std::vector<BrokerId> asked;
  for (const auto& [id, broker] : image->brokers()) {
    // A broker with a very slow disk might be fenced for stale metadata, but can still answer.
    const bool answers = !broker.fenced || (broker.slow_disk && !broker.stopped_cleanly);
    if (id != context.self && answers) asked.push_back(id);
  }
  if (!asks_others || asked.empty()) return reply(AssessWith(context, std::move(own)));
  const auto gatherer =
      std::make_shared<TroubleGatherer>(&context, asked.size(), std::move(own), std::move(reply));
  const MonotonicTime deadline = context.clock->Now() + kStorageTroubleWait;
  for (BrokerId id : asked) {
    AskForHealth(context.router, id, deadline, [gatherer, id](const auto& findings) {
      gatherer->Add(id, findings.value_or(std::vector<HealthFinding>()));
    });
  }
}

// For the kinds whose texts come from other brokers, and can name any topic. Null for the others.
const char* MessageWithoutNames(HealthKind kind) {
  if (kind == HealthKind::kRecordsUnreadable) return "Some records are damaged, and can't be read.";
  if (kind == HealthKind::kDeadLettersStuck) return "Some queues can't write their dead letters.";
  if (kind == HealthKind::kQueueHeldUp) return "Some queues are held up.";
  if (kind == HealthKind::kJobsAtRisk) return "Some queues have jobs that are at risk.";
  if (kind == HealthKind::kTableFull) return "Some tables have reached a limit of their memory.";
  if (kind == HealthKind::kTableKeysMisplaced) return "Some tables have misplaced keys.";
  if (kind == HealthKind::kRecordsMissed) return "Some groups have missed deleted records.";
  if (kind == HealthKind::kDiskFilling) return "Some disks are full, or will be within 30 days.";
  if (kind == HealthKind::kTransactionOpenLong) return "An open transaction holds up readers.";
  if (kind == HealthKind::kTierStalled) return "Some tiered partitions can't use the bucket.";
  if (kind == HealthKind::kTierDamaged) return "Some objects in the bucket are missing or damaged.";
  if (kind == HealthKind::kMirrorStopped) return "Some mirrors or restores have stopped.";
  if (kind == HealthKind::kMirrorBehind) return "Some mirrors or restores are behind.";
  if (kind == HealthKind::kMirrorDiffers) return "Some mirrors differ from their sources.";
  if (kind != HealthKind::kCommittedDataMissing) return nullptr;
  return "A broker has set data aside.";
}

// Counts stay as they are. Names of queues are no secret: the caller can list them all.
void HideTopicsOfFindings(const ServiceContext& context, const Caller& caller,
                          HealthReport* report) {
  const metadata::ImageRef image = context.metadata->image();
  for (HealthFinding& finding : report->findings) {
    HideExamples(context, caller, &finding.partitions);
    const char* const without_names = MessageWithoutNames(finding.kind);
    if (without_names == nullptr) continue;
    const auto is_hidden = [&](const auto& entry) {
      return !context.authorizer->May(caller, Operation::kDescribe, TopicNamed(entry.second->name));
    };
    if (std::none_of(image->topics().begin(), image->topics().end(), is_hidden) &&
        std::none_of(image->trash().begin(), image->trash().end(), is_hidden)) {
      continue;
    }
    finding.message = without_names;
    finding.action = "For the details, ask again as a user who can describe all topics.";
  }
}

}  // namespace

void HideExamples(const ServiceContext& context, const Caller& caller,
                  std::vector<PartitionHealth>* examples) {
  std::erase_if(*examples, [&](const PartitionHealth& example) {
    return !context.authorizer->May(caller, Operation::kDescribe, TopicNamed(example.topic));
  });
}

void CheckHealth(const ServiceContext& context, const CallContext& call,
                 Reply<HealthReport> reply) {
  const auto image = ImageFor(context, call.caller, Operation::kDescribe);
  if (!image.ok()) return reply(image.status());
  reply = [&context, caller = call.caller,
           whole = std::move(reply)](absl::StatusOr<HealthReport> report) mutable {
    if (report.ok()) HideTopicsOfFindings(context, caller, &*report);
    whole(std::move(report));
  };
  StorageTrouble own = context.own_trouble ? context.own_trouble() : StorageTrouble();
  const bool asks_others = context.router.Forwards(call);
  const std::optional<Duration> full_in =
      context.replicas != nullptr ? context.replicas->disk_full_in() : std::nullopt;
  if (!IsRoomShort(full_in))
    return GatherTrouble(context, asks_others, std::move(own), std::move(reply));
  AskForSizes(context, context.self, /*of_trash=*/false, context.clock->Now() + kStorageTroubleWait,
              [&context, asks_others, full_in, own = std::move(own),
               reply = std::move(reply)](const absl::StatusOr<BrokerSizes>& sizes) mutable {
                own.losses[HealthKind::kDiskFilling][context.self] =
                    FindingOfRoom(context.self, *full_in, sizes.value_or(BrokerSizes()));
                GatherTrouble(context, asks_others, std::move(own), std::move(reply));
              });
}

}  // namespace catamaran::broker
