#include "broker/service/transactions/manager.h"

#include <map>
#include <utility>

#include "base/join.h"

namespace catamaran::broker {
namespace {

BrokerId LeaderIn(const metadata::MetadataImage& image, const TopicPartitionId& partition) {
  const metadata::PartitionState* const state = image.FindPartition(partition);
  return state == nullptr ? kNoBroker : state->leader;
}

constexpr Duration kTimeoutWarningInterval = std::chrono::minutes(1);

// Counts the ended transactions of all coordinators, from any of their loops.
std::function<void(const TransactionCoordinator::Output&)> CountingEnds(
    const TransactionManagerOptions& options) {
  return [context = options.context, warn = options.warn,
          quiet_until = std::make_shared<std::atomic<MonotonicTime>>()](
             const TransactionCoordinator::Output& output) {
    context->counters->Add(Counter::kTransactionsCommitted, output.committed);
    context->counters->Add(Counter::kTransactionsAborted, output.aborted);
    context->counters->Add(Counter::kTransactionsTimedOut, output.timed_out);
    if (output.timed_out == 0 || !warn || context->clock->Now() < quiet_until->load()) return;
    *quiet_until = context->clock->Now() + kTimeoutWarningInterval;
    warn(
        "A transaction was aborted because its timeout has passed. This is logged at most once a "
        "minute. 'catamaran transaction list --all' shows the ids whose last transaction was "
        "aborted. Check their producers, or raise their transaction.timeout.ms.");
  };
}

}  // namespace

std::shared_ptr<TransactionManager> TransactionManager::Create(TransactionManagerOptions options) {
  const auto manager = std::make_shared<TransactionManager>(options);
  const ServiceContext* const context = options.context;
  TransactionSeams seams;
  seams.new_producer_id = [context](const std::string& id) {
    return context->producer_ids->NextAtHand(kTransactionPartitions,
                                             PartitionForKey(id, kTransactionPartitions).value());
  };
  // The coordinators must not own the manager, which owns them.
  seams.deliver = [weak = std::weak_ptr(manager)](const std::string& id, const MarkerOrder& order) {
    const auto self = weak.lock();
    if (self != nullptr && !self->stopped_) self->Deliver(id, order);
  };
  manager->coordinators_ = std::make_shared<TransactionCoordinators>(
      CoordinatorOptions<TransactionCoordinator>{
          .executor = options.executor,
          .clock = context->clock,
          .metadata = context->metadata,
          .catalog = context->catalog,
          .replicas = context->replicas,
          .clocks = options.clocks,
          .topic = TransactionsTopic(),
          .make_core = [limits = options.limits,
                        seams] { return std::make_unique<TransactionCoordinator>(limits, seams); },
          .on_output = CountingEnds(options),
          .warn = options.warn},
      options.more_loops);
  return manager;
}

void TransactionManager::Stop(absl::AnyInvocable<void()> done) {
  stopped_ = true;
  coordinators_->Stop(std::move(done));
}

BrokerId TransactionManager::LeaderOf(PartitionIndex coordinator) const {
  const metadata::ImageRef image = context_->metadata->image();
  const metadata::TopicRef topic = image->FindTopic(kTransactionsTopic);
  return topic == nullptr ? kNoBroker : LeaderIn(*image, {topic->id, coordinator});
}

void TransactionManager::Deliver(const std::string& id, const MarkerOrder& order) {
  const metadata::ImageRef image = context_->metadata->image();
  std::map<BrokerId, Participants> by_leader;
  std::set<Participant> deleted;
  for (const Participant& participant : order.participants.all) {
    BrokerId leader = kNoBroker;
    if (const auto* partition = std::get_if<TopicPartitionId>(&participant)) {
      if (image->revision() >= order.participants.revision &&
          image->FindTopic(partition->topic) == nullptr) {
        deleted.insert(participant);
        continue;
      }
      leader = LeaderIn(*image, *partition);
    } else if (const auto place = groups().Find(std::get<std::string>(participant)); place.ok()) {
      leader = place->leader;
    } else if (ReasonOf(place.status()) == Reason::kUnknownTopic) {
      // No group was ever used. The next attempt finds its coordinator.
      groups().Locate(std::get<std::string>(participant), /*create=*/true, kNever,
                      [](const auto&) {});
    }
    by_leader[leader].all.insert(participant);
  }
  if (!deleted.empty()) coordinators_->Submit(id, MarkedCommand{id, order.marker, deleted});
  for (auto& [leader, participants] : by_leader) {
    const size_t count = participants.all.size();
    WriteMarkers(
        leader, {order.marker, std::move(participants)},
        [coordinators = coordinators_, id, marker = order.marker,
         count](absl::StatusOr<Participants> answer) {
          std::set<Participant> marked = std::move(answer).value_or(Participants()).all;
          const bool has_failed = marked.size() < count;
          coordinators->Submit(id, MarkedCommand{id, marker, std::move(marked), has_failed});
        });
  }
}

void TransactionManager::WriteParts(TransactionPart whole, Reply<std::vector<Offset>> reply) {
  if (whole.group.empty()) return WritePartsWith(kNoBroker, std::move(whole), std::move(reply));
  const std::string group = whole.group;
  groups().Locate(group, /*create=*/true, kNever,
                  [self = shared_from_this(), whole = std::move(whole), reply = std::move(reply)](
                      const absl::StatusOr<GroupCoordinators::Place>& place) mutable {
                    if (!place.ok()) return reply(place.status());
                    self->WritePartsWith(place->leader, std::move(whole), std::move(reply));
                  });
}

void TransactionManager::WritePartsWith(BrokerId group_coordinator, TransactionPart whole,
                                        Reply<std::vector<Offset>> reply) {
  struct Share {
    TransactionPart part;
    std::vector<size_t> indexes;  // of its batches in `whole`
  };
  std::map<BrokerId, Share> shares;
  std::vector<TransactionPart::Batch> batches = std::exchange(whole.batches, {});
  const WriteTicket ticket = whole.ticket;
  if (!whole.group.empty()) shares[group_coordinator].part = std::move(whole);
  const metadata::ImageRef image = context_->metadata->image();
  for (size_t i = 0; i < batches.size(); ++i) {
    Share& share = shares[LeaderIn(*image, batches[i].partition)];
    share.part.ticket = ticket;
    share.part.batches.push_back(std::move(batches[i]));
    share.indexes.push_back(i);
  }
  // It's sure to fail, and the other partitions would be left with aborted records.
  if (shares.contains(kNoBroker)) {
    return reply(MakeError(Reason::kLeaderUnknown, "One of the partitions has no leader."));
  }
  // So would they if only some parts found room on their way to other brokers.
  std::optional<int64_t> remote_bytes;
  for (const auto& [leader, share] : shares) {
    if (!router().IsRemote(leader)) continue;
    remote_bytes = remote_bytes.value_or(0);
    for (const auto& batch : share.part.batches) *remote_bytes += std::ssize(batch.bytes);
  }
  const absl::StatusOr<StreamCredit> room =
      remote_bytes.has_value() ? router().ReserveParts(*remote_bytes) : StreamCredit();
  if (!room.ok()) return reply(room.status());
  using Offsets = absl::StatusOr<std::vector<Offset>>;
  const auto join =
      Join<Offsets>::Of(shares.size(), std::vector<Offset>(batches.size()), std::move(reply));
  for (auto& [leader, share] : shares) {
    WritePart(leader, std::move(share.part),
              [join, indexes = std::move(share.indexes),
               credit = router().IsRemote(leader) ? *room : nullptr](const Offsets& stored) {
                join->Add([&](Offsets& all) {
                  if (all.ok() && !stored.ok()) all = stored.status();
                  for (size_t i = 0; all.ok() && i < indexes.size(); ++i)
                    (*all)[indexes[i]] = (*stored)[i];
                });
              });
  }
}

}  // namespace catamaran::broker
