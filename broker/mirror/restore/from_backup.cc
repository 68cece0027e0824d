#include "broker/mirror/restore/from_backup.h"

#include "base/text.h"
#include "broker/mirror/restore/batches.h"
#include "broker/mirror/service/changes.h"
#include "broker/service/access.h"
#include "broker/service/admin/audited.h"
#include "metadata/image/backup_restore.h"
#include "metadata/image/table_rules.h"

namespace catamaran::broker::mirror {
namespace {

constexpr Duration kSavedWriteTime = std::chrono::seconds(10);

// A restore writes to any name, past the topic's ACLs and its checks of records.
absl::Status CheckRestorer(const ServiceContext& context, const Caller& caller) {
  CATAMARAN_RETURN_IF_ERROR(ImageFor(context, caller, Operation::kAlter).status());
  const AccessExplanation rights =
      context.authorizer->Explain(caller, Operation::kAlter, kTheCluster);
  if (!rights.enforced || rights.is_administrator) return absl::OkStatus();
  return MakeError(Reason::kPermissionDenied,
                   Cat(Shown(caller.principal),
                       " isn't allowed to restore a backup. Log in as the first administrator, or "
                       "as one of security.admins."));
}

absl::Status CheckBackupOrder(const BackupOrder& order) {
  CATAMARAN_RETURN_IF_ERROR(metadata::ValidateTopicName(order.topic, /*internal=*/false));
  CATAMARAN_RETURN_IF_ERROR(metadata::ValidateTopicConfigs(order.configs));
  if (order.source.empty() || order.source.size() > kBackupSourceBytesMax)
    return MakeError(Reason::kInvalidArgument,
                     Cat("`source` must have 1 to ", kBackupSourceBytesMax, " bytes."));
  if (order.partitions.empty() || std::ssize(order.partitions) > metadata::kPartitionsPerTopicMax)
    return MakeError(Reason::kInvalidArgument, Cat("`partitions` must have 1 to ",
                                                   metadata::kPartitionsPerTopicMax, " entries."));
  for (const BackupOrder::Partition& each : order.partitions) {
    if (each.start >= Offset(0) && each.start <= each.end && each.end <= kRestoredOffsetMax)
      continue;
    return MakeError(Reason::kInvalidArgument,
                     Cat("The offsets ", each.start.value(), " to ", each.end.value(),
                         " can't be restored. They must rise, from 0 to at most 2^47."));
  }
  return absl::OkStatus();
}

metadata::MirrorTopicCommand CreationOf(const BackupOrder& order) {
  metadata::MirrorTopicCommand command{
      .name = order.topic,
      .partition_count = static_cast<int32_t>(order.partitions.size()),
      .state = {.cluster_id = metadata::kBackupPrefix + order.source,
                .copied = {{metadata::kBackupReplicas, Cat(order.replication_factor)}},
                .stored_name = order.topic},
      .set = order.configs};
  if (order.leaves_no_leap) command.state.copied[metadata::kBackupNoLeap] = "true";
  for (const BackupOrder::Partition& each : order.partitions)
    command.feeds.push_back(
        {.source_end = each.end, .copied = {.origin = each.start, .skip_to = each.start}});
  return command;
}

// With the last of them, the controller promotes the topic, and its restores seal it. The seal's
// gap counts from `skip_to`, if that is past the records (Z9).
Commands CompletionOf(const metadata::TopicState& topic, const BackupOrder& order,
                      TimestampMs now) {
  Commands commands;
  size_t count = 0;
  for (size_t i = 0; i < topic.partitions.size() && topic.mirror->follows(); ++i) {
    metadata::FeedState state = *topic.partitions[i].feed;
    if (std::exchange(state.restore.is_done, true)) continue;
    state.complete_at = now;
    if (metadata::IsWriteTable(topic) && i < order.partitions.size())
      state.copied.skip_to = std::max(state.copied.skip_to, order.partitions[i].end);
    if (count++ % metadata::kFeedChangesMax == 0)
      commands.push_back(metadata::UpdateFeedsCommand());
    std::get<metadata::UpdateFeedsCommand>(commands.back())
        .changes.push_back(
            {{topic.id, PartitionIndex(static_cast<int32_t>(i))}, std::nullopt, state});
  }
  return commands;
}

// Z7. Null: the name is free.
absl::StatusOr<metadata::TopicRef> FindBegun(const ServiceContext& context,
                                             const BackupOrder& order) {
  const metadata::TopicRef topic = context.metadata->image()->FindTopic(order.topic);
  if (topic == nullptr) return topic;
  const bool is_saved = topic->mirror && IsFromBackup(*topic->mirror);
  const auto exists = [&order](std::string_view fact) {
    return MakeError(Reason::kTopicExists,
                     Cat("Topic '", order.topic, "' already exists, and ", fact),
                     {{"topic", order.topic}});
  };
  if (!is_saved) return exists("no restore of a backup has begun it.");
  if (topic->mirror->cluster_id != metadata::kBackupPrefix + order.source)
    return exists("is from another backup, or from an earlier run of this one.");
  // The caller would expect versions above the original's (Z9).
  if (metadata::IsWriteTable(*topic) && !EndsWithLeap(*topic->mirror) && !order.leaves_no_leap)
    return exists("its restore has begun with --no-gap, so its versions and tokens can repeat.");
  return topic;
}

void CarryOut(const ServiceContext& context, const Caller& caller, const BackupOrder& order,
              Reply<metadata::TopicRef> reply) {
  const absl::StatusOr<metadata::TopicRef> found = FindBegun(context, order);
  if (!found.ok()) return reply(found);
  const metadata::TopicRef topic = *found;
  if (topic == nullptr && order.finishes)
    return reply(MakeError(Reason::kUnknownTopic,
                           Cat("Topic '", order.topic, "' was deleted, which ends its restore."),
                           {{"topic", order.topic}}));
  if (topic == nullptr && order.only_describes) {
    return context.metadata->Submit(
        metadata::CreateTopicCommand{order.topic, static_cast<int32_t>(order.partitions.size()),
                                     order.replication_factor, order.configs},
        {.validate_only = true},
        [reply = std::move(reply)](const absl::StatusOr<metadata::Answer>& answer) mutable {
          answer.ok() ? reply(metadata::TopicRef()) : reply(answer.status());
        });
  }
  Commands commands;
  if (topic == nullptr) {
    commands.push_back(CreationOf(order));
  } else if (order.finishes && !order.only_describes) {
    commands = CompletionOf(*topic, order, context.clock->WallNow());
  }
  if (commands.empty()) return reply(topic);
  reply = Audited(context.security.audit, caller,
                  {{"restore_topic", "topic", order.topic,
                    Cat(topic == nullptr ? "from" : "finished, from", " backup ", order.source)}},
                  std::move(reply));
  // Another broker can have served the same order, or a client can have taken the name.
  SubmitChanges(context, caller, std::move(commands),
                [&context, order, reply = std::move(reply)](const absl::Status& status) mutable {
                  const absl::StatusOr<metadata::TopicRef> now = FindBegun(context, order);
                  const bool exists = !now.ok() || *now != nullptr;
                  if (!status.ok() && (order.finishes || !exists)) return reply(status);
                  if (exists) return reply(now);
                  reply(MakeError(Reason::kLeaderUnknown,
                                  "This broker doesn't know the topic yet. Repeat the request."));
                });
}

// One call of AppendSaved. Its steps run one after the other, on the shard and on the pool.
class SavedAppend : public std::enable_shared_from_this<SavedAppend> {
 public:
  SavedAppend(const ServiceContext& context, CatalogTopicRef topic, SavedBatches saved,
              Reply<Offset> reply)
      : context_(context),
        topic_(std::move(topic)),
        saved_(std::move(saved)),
        reply_(std::move(reply)) {}

  void Start() {
    if (absl::Status leads = context_.catalog->CheckLeader(*topic_, saved_.partition); !leads.ok())
      return reply_(leads);
    const auto& feed =
        topic_->topic->partitions[static_cast<size_t>(saved_.partition.value())].feed;
    if (!feed || saved_.next > feed->source_end || saved_.next < Offset(0))
      return reply_(MakeError(Reason::kInvalidArgument,
                              Cat("Offset ", saved_.next.value(), " of partition ",
                                  saved_.partition.value(), " isn't part of this restore.")));
    origin_ = feed->copied.origin;
    source_end_ = feed->source_end;
    if (feed->seal.is_done) return reply_(source_end_);
    context_.replicas->ListOffset(*topic_, saved_.partition,
                                  {.wants_end = true, .reply = Then(&SavedAppend::OnLooked)});
  }

 private:
  template <class Value>
  Reply<Value> Then(void (SavedAppend::*step)(const Value&)) {
    return [self = shared_from_this(), step](const absl::StatusOr<Value>& outcome) {
      outcome.ok() ? ((*self).*step)(*outcome) : self->Fail(outcome.status());
    };
  }

  // Only an earlier attempt of the same call, or its seal, can have changed the log meanwhile.
  void Fail(const absl::Status& error) {
    if (ReasonOf(error) != Reason::kOffsetOutOfRange) return reply_(error);
    reply_(
        MakeError(Reason::kFencedEpoch, "Another call has appended meanwhile. Repeat this one."));
  }

  void OnLooked(const OffsetAnswer& answer) {
    view_ = answer.view;
    if (view_.high_watermark < view_.log_end)
      return reply_(MakeError(Reason::kNotEnoughReplicas,
                              "Earlier batches wait for in-sync replicas. Retry after a pause."));
    // Z3: no offset is skipped.
    if (saved_.next <= view_.log_end || saved_.offset > std::max(view_.log_end, origin_))
      return MoveStart();
    context_.RunOnPool([self = shared_from_this()] { self->Append(); });
  }

  void Append() {
    const Offset from = view_.log_end;
    absl::StatusOr<PlainBatches> plain = MakePlainOfSaved(
        {view_.leader_epoch, from}, saved_.batches, saved_.next, topic_->config.batch_limit);
    std::string().swap(saved_.batches);
    if (!plain.ok()) return reply_(plain.status());
    context_.replicas->Produce(*topic_, saved_.partition,
                               {.batch = std::move(plain->bytes),
                                .raise_to_sync = true,
                                .deadline = context_.clock->Now() + kSavedWriteTime,
                                .expected_epoch = view_.leader_epoch,
                                .mirrored = storage::Appended{from, saved_.next - 1},
                                .reply = Then(&SavedAppend::OnAppended)});
  }

  void OnAppended(const ProduceOutcome&) {
    view_.log_end = saved_.next;
    MoveStart();
  }

  void MoveStart() {
    if (view_.log_start >= origin_ || view_.log_end < origin_) return Finish(origin_);
    context_.replicas->DeleteRecords(
        *topic_, saved_.partition,
        {origin_, context_.clock->Now() + kSavedWriteTime, Then(&SavedAppend::Finish),
         "the restored records begin there"});
  }

  void Finish(const Offset&) { reply_(std::min(view_.log_end, source_end_)); }

  const ServiceContext& context_;
  const CatalogTopicRef topic_;
  SavedBatches saved_;
  Reply<Offset> reply_;
  Offset origin_{0};
  Offset source_end_{0};
  PartitionView view_;
};

}  // namespace

void RestoreBackup(const ServiceContext& context, const Caller& caller, BackupOrder order,
                   Reply<metadata::TopicRef> reply) {
  absl::Status valid = CheckRestorer(context, caller);
  if (valid.ok()) valid = CheckBackupOrder(order);
  if (!valid.ok()) return reply(valid);
  // Another broker might have created or deleted the topic a moment ago.
  context.RunOnPoolWhenCurrent([&context, caller, order = std::move(order),
                                reply = std::move(reply)](bool is_current) mutable {
    if (is_current) return CarryOut(context, caller, order, std::move(reply));
    reply(MakeError(Reason::kLeaderUnknown,
                    "This broker can't reach the controller. Retry after a short pause."));
  });
}

absl::StatusOr<CatalogTopicRef> FindRestoredFromBackup(const ServiceContext& context,
                                                       const Caller& caller, std::string_view name,
                                                       std::string_view id) {
  CATAMARAN_RETURN_IF_ERROR(CheckRestorer(context, caller));
  if (id.empty()) return MakeError(Reason::kInvalidArgument, "`topic_id` is missing.");
  CATAMARAN_ASSIGN_OR_RETURN(CatalogTopicRef topic,
                             FindTopic(context, BrokerItself(), Operation::kDescribe, name, id));
  if (topic->topic->mirror && IsFromBackup(*topic->topic->mirror)) return topic;
  return MakeError(Reason::kInvalidArgument, Cat("No restore of a backup has begun topic '",
                                                 topic->topic->name, "'. Nothing was appended."));
}

void AppendSaved(const ServiceContext& context, CatalogTopicRef topic, SavedBatches saved,
                 Reply<Offset> reply) {
  std::make_shared<SavedAppend>(context, std::move(topic), std::move(saved), std::move(reply))
      ->Start();
}

}  // namespace catamaran::broker::mirror
