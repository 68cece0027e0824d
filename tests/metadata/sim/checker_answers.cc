// What clients were told, against what was committed.
#include <algorithm>
#include <variant>

#include "base/error.h"
#include "base/text.h"
#include "metadata/image/partition_rules.h"
#include "tests/metadata/sim/checker.h"

namespace catamaran::metasim {

using metadata::AlterPartitionCommand;
using metadata::Answer;
using metadata::Holds;
using metadata::ImageRef;
using metadata::MetadataImage;
using metadata::PartitionState;
using metadata::TopicAnswer;
using metadata::TopicRef;
using metadata::UpdateTopicConfigCommand;

namespace {

struct Namer {
  const char* operator()(const metadata::ClaimControllerCommand&) { return "claim"; }
  const char* operator()(const metadata::CreateTopicCommand&) { return "create topic"; }
  const char* operator()(const metadata::DeleteTopicCommand&) { return "delete topic"; }
  const char* operator()(const metadata::CreatePartitionsCommand&) { return "add partitions"; }
  const char* operator()(const UpdateTopicConfigCommand&) { return "update config"; }
  const char* operator()(const metadata::UpdateConfigCommand&) { return "update settings"; }
  const char* operator()(const metadata::AllocateProducerIdsCommand&) { return "producer ids"; }
  const char* operator()(const metadata::RegisterBrokerCommand&) { return "register"; }
  const char* operator()(const metadata::UnfenceBrokerCommand&) { return "unfence"; }
  const char* operator()(const metadata::FenceBrokerCommand&) { return "fence"; }
  const char* operator()(const metadata::DrainBrokerCommand&) { return "drain"; }
  const char* operator()(const metadata::ElectLeadersCommand&) { return "elect leaders"; }
  const char* operator()(const AlterPartitionCommand&) { return "alter partition"; }
  const char* operator()(const metadata::ReportLogEndsCommand&) { return "report log ends"; }
  const char* operator()(const metadata::ReassignPartitionsCommand&) { return "reassign"; }
  const char* operator()(const metadata::DecommissionBrokerCommand&) { return "decommission"; }
  const char* operator()(const metadata::AdvanceMovesCommand&) { return "advance moves"; }
  const char* operator()(const metadata::RemoveBrokerCommand&) { return "remove broker"; }
  const char* operator()(const metadata::RaiseFeatureLevelCommand&) { return "raise level"; }
  const char* operator()(const metadata::PublishStateHashCommand&) { return "publish hash"; }
  const char* operator()(const metadata::UpdateSecurityCommand&) { return "update security"; }
  const char* operator()(const metadata::MarkSlowDisksCommand&) { return "mark slow disks"; }
  const char* operator()(const metadata::RegisterSchemaCommand&) { return "register schema"; }
  const char* operator()(const metadata::DeleteSchemasCommand&) { return "delete schemas"; }
  const char* operator()(const metadata::UpdateSchemaSettingsCommand&) { return "set schema rule"; }
  const char* operator()(const metadata::UpdateTierCommand&) { return "update tier"; }
  const char* operator()(const metadata::UpdateBucketCommand&) { return "update bucket"; }
  const char* operator()(const metadata::UpdateMirrorCommand&) { return "update mirror"; }
  const char* operator()(const metadata::MirrorTopicCommand&) { return "mirror topic"; }
  const char* operator()(const metadata::UpdateFeedsCommand&) { return "update feeds"; }
  const char* operator()(const metadata::PromoteTopicsCommand&) { return "promote topics"; }
  const char* operator()(const metadata::UndeleteTopicCommand&) { return "undelete topic"; }
  const char* operator()(const metadata::PurgeTopicCommand&) { return "purge topic"; }
  const char* operator()(const metadata::TendTrashCommand&) { return "tend trash"; }
  const char* operator()(const metadata::ReportSettingsCommand&) { return "report settings"; }
};

std::vector<BrokerId> Sorted(std::vector<BrokerId> ids) {
  std::sort(ids.begin(), ids.end());
  return ids;
}

std::vector<BrokerId> MembersOf(const AlterPartitionCommand& command) {
  std::vector<BrokerId> ids;
  for (const AlterPartitionCommand::Member& member : command.in_sync) ids.push_back(member.broker);
  return Sorted(std::move(ids));
}

// Refusals that may come before an earlier attempt of the same request is looked up.
bool IsNotBegun(Reason reason) {
  return reason == Reason::kLeaderUnknown || reason == Reason::kOverloaded ||
         reason == Reason::kStorageFull || reason == Reason::kShuttingDown ||
         reason == Reason::kDeadlineExceeded || reason == Reason::kNotLeader;
}

}  // namespace

std::string NameOf(const metadata::Command& command) { return std::visit(Namer(), command); }

void Checker::OnAnswer(const Operation& operation, const absl::StatusOr<Answer>& answer,
                       const ImageRef& image_there) {
  CheckRequestId(operation, answer);
  if (!answer.ok()) return CheckRefused(operation, answer.status());
  Saw("done: " + NameOf(operation.command));
  if (operation.options.validate_only) return;
  if (const auto* topic = std::get_if<TopicAnswer>(&*answer)) {
    CheckTopicAnswer(operation, *topic, *image_there);
  } else if (const auto* deleted = std::get_if<metadata::TopicDeletedAnswer>(&*answer)) {
    // A repeated request can find its topic undeleted, and then tells no time in the trash.
    const auto* const purge = std::get_if<metadata::PurgeTopicCommand>(&operation.command);
    const auto has = [&](const MetadataImage& image) {
      if (purge == nullptr && trashed_.contains(deleted->id)) return false;
      return image.FindTopic(deleted->id) != nullptr;
    };
    if ((operation.in_time && has(*image_there)) || has(*image_))
      Fail("a topic that was deleted is still there");
  } else if (const auto* block = std::get_if<metadata::ProducerIdBlock>(&*answer)) {
    CheckBlock(*block);
  } else if (const auto* partition = std::get_if<metadata::PartitionAnswer>(&*answer)) {
    CheckAlter(std::get<AlterPartitionCommand>(operation.command), partition->partition_epoch);
  } else if (std::holds_alternative<metadata::SecurityAnswer>(*answer)) {
    CheckToken(operation, TopicId(), *image_there);
  } else if (const auto* schema =
                 std::get_if<metadata::RegisterSchemaCommand>(&operation.command)) {
    CheckRegistered(*schema, std::get<metadata::SchemaAnswer>(*answer));
  }
}

// What was refused has not been done and never will be.
void Checker::CheckRefused(const Operation& operation, const absl::Status& why) {
  const Reason reason = ReasonOf(why);
  Saw(Cat("refused: ", NameOf(operation.command), " ", ReasonName(reason)));
  if (const auto detail = GetErrorDetail(why); detail && detail->reason == Reason::kInternal) {
    return Fail(Cat(NameOf(operation.command), ": ", std::string(why.message())));
  }
  if (OutcomeOf(why) != Outcome::kRejected || operation.token.empty() || operation.repeated) return;
  // "It was carried out before, on a topic that has been deleted since" says that it was done.
  if (reason == Reason::kUnknownTopic) return;
  refused_tokens_.insert(operation.token);
  if (tokens_.contains(operation.token)) {
    Fail(Cat(NameOf(operation.command), " was refused (", std::string(why.message()),
             ") and carried out"));
  }
}

void Checker::CheckTopicAnswer(const Operation& operation, const TopicAnswer& answer,
                               const MetadataImage& there) {
  if (answer.topic == nullptr) return Fail("an answer about a topic names none");
  if (const auto* grown = std::get_if<metadata::CreatePartitionsCommand>(&operation.command)) {
    if (answer.topic->partitions.size() < static_cast<size_t>(grown->partition_count)) {
      Fail("partitions that were added aren't there");
    }
  }
  if (!operation.token.empty()) CheckToken(operation, answer.topic->id, there);
}

void Checker::CheckToken(const Operation& operation, TopicId topic, const MetadataImage& there) {
  const auto it = tokens_.find(operation.token);
  if (it == tokens_.end()) {
    return Fail(Cat(NameOf(operation.command), " was acknowledged, and nothing was committed"));
  }
  if (it->second.topic != topic) Fail("an answer names another topic");
  if (operation.in_time && it->second.revision > there.revision()) {
    Fail("a change was acknowledged by a node that doesn't show it");
  }
  if (const auto* update = std::get_if<UpdateTopicConfigCommand>(&operation.command)) {
    CheckCompareAndSet(operation, *update);
  }
}

// M8: it followed the version that it expected.
void Checker::CheckCompareAndSet(const Operation& operation,
                                 const UpdateTopicConfigCommand& command) {
  if (!command.expected_version) return;
  Saw("compare-and-set done");
  const TokenFact& fact = tokens_.at(operation.token);
  const ImageRef after = ImageAt(fact.revision);
  const ImageRef before = std::prev(steps_.find(fact.revision))->second;
  const TopicRef old = before->FindTopic(fact.topic);
  if (old == nullptr || old->version != *command.expected_version) {
    Fail(Cat("a compare-and-set of ", command.name, " found version ",
             old == nullptr ? 0 : old->version.value(), " and not the expected one"));
  }
  const TopicRef topic = after->FindTopic(fact.topic);
  if (topic == nullptr || topic->configs.at(kTokenConfig) != operation.token) {
    Fail("a compare-and-set didn't set what it says");
  }
}

// M7.
void Checker::CheckBlock(const metadata::ProducerIdBlock& block) {
  const int64_t first = block.first.value();
  const int64_t end = first + block.count;
  const auto next = blocks_.lower_bound(first);
  const bool overlaps = (next != blocks_.end() && next->first < end) ||
                        (next != blocks_.begin() && std::prev(next)->second > first);
  if (overlaps) Fail(Cat("producer ids from ", first, " on were given out twice"));
  if (end > image_->next_producer_id().value())
    Fail("producer ids were given out and not recorded");
  blocks_[first] = end;
}

// M4: an accepted report followed exactly what it named.
void Checker::CheckAlter(const AlterPartitionCommand& command, int32_t partition_epoch) {
  const Partition partition{command.partition.topic,
                            static_cast<size_t>(command.partition.partition.value())};
  if (partition_epoch != command.partition_epoch &&
      partition_epoch != command.partition_epoch + 1) {
    return Fail(
        Cat("a report for partition epoch ", command.partition_epoch, " led to ", partition_epoch));
  }
  const auto step = partition_steps_.find({partition, partition_epoch});
  if (step == partition_steps_.end()) return Fail("a report was accepted and isn't committed");
  const auto at = steps_.find(step->second);
  const PartitionState* state = at->second->FindPartition(command.partition);
  // Who isn't wanted any more may have gone by it, the leader too.
  std::vector<BrokerId> reported = MembersOf(command);
  std::erase_if(reported, [&](BrokerId id) { return !Holds(state->replicas, id); });
  const bool leads = state->leader == command.broker && state->leader_epoch == command.leader_epoch;
  const bool has_given_way =
      IsLeaving(command.broker, *at->second) && state->leader_epoch > command.leader_epoch;
  if ((!leads && !has_given_way && Holds(state->replicas, command.broker)) ||
      Sorted(state->in_sync_replicas) != reported) {
    return Fail(
        Cat("an accepted report of broker ", command.broker.value(), " isn't what was committed"));
  }
  if (partition_epoch == command.partition_epoch) return;
  const MetadataImage& before = *std::prev(at)->second;
  const PartitionState* old = before.FindPartition(command.partition);
  if (old == nullptr || old->leader != command.broker ||
      old->leader_epoch != command.leader_epoch ||
      old->partition_epoch != command.partition_epoch) {
    Fail("a report was accepted whose epochs were stale");
  }
  if (before.brokers().at(command.broker).epoch != command.epoch) {
    Fail("a report was accepted of a leader that was registered anew");
  }
  for (const AlterPartitionCommand::Member& member : command.in_sync) {
    const metadata::BrokerInfo& broker = before.brokers().at(member.broker);
    if (broker.epoch != member.epoch) {
      Fail(Cat("broker ", member.broker.value(), " came into sync under an epoch of before"));
    }
  }
}

// A request that was done once is answered alike whoever asks again.
void Checker::CheckRequestId(const Operation& operation, const absl::StatusOr<Answer>& answer) {
  if (!operation.repeated || operation.options.validate_only) return;
  const std::string& id = operation.options.request_id;
  if (!answer.ok()) {
    const Reason reason = ReasonOf(answer.status());
    const bool may = OutcomeOf(answer.status()) == Outcome::kUnknown || IsNotBegun(reason) ||
                     reason == Reason::kUnknownTopic;
    if (operation.after_done && !may) {
      Fail(Cat("a repeated ", NameOf(operation.command),
               " was refused, though it had been done: ", std::string(answer.status().message())));
    }
    return;
  }
  const auto* topic = std::get_if<TopicAnswer>(&*answer);
  const auto* deleted = std::get_if<metadata::TopicDeletedAnswer>(&*answer);
  const TopicId of = topic != nullptr ? topic->topic->id : (deleted ? deleted->id : TopicId());
  const auto [done, first] = done_requests_.try_emplace(id, of);
  if (first) return;
  Saw("repeated request answered alike");
  if (done->second != of) Fail("a repeated request was answered with another topic");
}

}  // namespace catamaran::metasim
