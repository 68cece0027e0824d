#include "broker/mirror/restore/restores.h"

#include "base/text.h"
#include "broker/service/admin/audited.h"
#include "broker/tier/tier.h"
#include "metadata/image/backup_restore.h"
#include "metadata/image/mirror_records.h"

namespace catamaran::broker::mirror {
namespace {

constexpr int64_t kRestoresAtATime = 8;
constexpr size_t kOpeningsMax = 4;
constexpr Duration kRestoreTick = std::chrono::milliseconds(500);
// A seal takes three ticks, and the restore of a backup waits for it.
constexpr Duration kSealingTick = std::chrono::milliseconds(25);
constexpr Duration kOpeningAnswerTime = std::chrono::seconds(2);
constexpr Duration kOpeningKeptTime = std::chrono::seconds(10);

absl::Status RestoresStop() {
  return MakeError(Reason::kShuttingDown, "This broker is shutting down. Retry at another one.");
}

}  // namespace

Restores::Restores(const ServiceContext* context, Publish publish)
    : context_(*context),
      publish_(std::move(publish)),
      tier_(context->tier->ShareContext([this] {
        for (auto& [order, asked] : asked_) asked.outcome = RestoresStop();
        AnswerCallers();
      })),
      turns_(&tier_->life, kRestoresAtATime) {}

// ---- openings ----

void Restores::Open(const Caller& caller, RestoreOrder order, Reply<Opened> reply) {
  tier_->executor->Post([this, caller, alive = tier_->life.token(), order = std::move(order),
                         reply = std::move(reply)]() mutable {
    alive.expired() ? reply(RestoresStop()) : Ask(caller, order, std::move(reply));
  });
}

void Restores::Ask(const Caller& caller, const RestoreOrder& order, Reply<Opened> reply) {
  if (!asked_.contains(order)) {
    if (tier_->metadata->image()->FindTopic(order.new_name) != nullptr)
      return reply(Opened{.is_finished = true});
    if (asked_.size() >= kOpeningsMax)
      return reply(MakeError(Reason::kOverloaded,
                             Cat("This broker runs ", kOpeningsMax,
                                 " searches of the bucket. Retry when one has ended.")));
    Reply<Opened> ended = [this, asked = &asked_[order]](absl::StatusOr<Opened> outcome) {
      asked->outcome = std::move(outcome);
      asked->since = tier_->Now();
      AnswerCallers();
    };
    if (!order.only_describes)
      ended = Audited(context_.security.audit, caller,
                      {{"restore_topic", "topic", order.new_name,
                        Cat(order.topic, " from ", order.folder.ToString())}},
                      std::move(ended));
    OpenRestore(tier_, order, context_.topic_defaults, std::move(ended));
  }
  Asked& asked = asked_.at(order);
  if (asked.callers.empty()) asked.since = tier_->Now();
  asked.callers.push_back(std::move(reply));
  AnswerCallers();
  KeepTicking();
}

void Restores::AnswerCallers() {
  for (auto it = asked_.begin(); it != asked_.end();) {
    Asked& asked = it->second;
    const Duration waited = tier_->Now() - asked.since;
    const bool is_over = asked.outcome && (!asked.callers.empty() || waited > kOpeningKeptTime);
    if (asked.outcome || waited >= kOpeningAnswerTime) {
      for (Reply<Opened>& reply : std::exchange(asked.callers, {}))
        reply(asked.outcome.value_or(Opened()));
    }
    it = is_over ? asked_.erase(it) : std::next(it);
  }
}

// ---- partitions ----

void Restores::OnImage(const metadata::MetadataDelta& delta) {
  for (const metadata::TopicRef& topic : delta.topics_updated) {
    if (!topic->mirror || !topic->mirror->is_restore() || IsSealed(*topic)) continue;
    if (AwaitsBackup(*topic)) continue;  // its records are brought, so only its seal is left
    tier_->life.Once([this, id = topic->id, is_saved = IsFromBackup(*topic->mirror)] {
      if (topics_.insert(id).second && is_saved) hurries_until_ = tier_->Now() + 4 * kRestoreTick;
      KeepTicking();
    })();
  }
}

void Restores::KeepTicking() {
  const Duration tick = tier_->Now() < hurries_until_ ? kSealingTick : kRestoreTick;
  if (!std::exchange(is_ticking_, true))
    tier_->executor->PostAt(tier_->Now() + tick, tier_->life.Once([this] { OnTick(); }));
}

void Restores::OnTick() {
  is_ticking_ = false;
  AnswerCallers();
  const metadata::ImageRef image = tier_->metadata->image();
  std::erase_if(topics_, [&image](TopicId id) {
    const metadata::TopicRef topic = image->FindTopic(id);
    return topic == nullptr || !topic->mirror->is_restore() || IsSealed(*topic);
  });
  auto before = std::exchange(partitions_, {});
  std::vector<RestoreStatus> statuses;
  for (const TopicId id : topics_) {
    const metadata::TopicRef topic = image->FindTopic(id);
    int32_t index = 0;
    for (const metadata::PartitionState& state : topic->partitions) {
      const std::pair key(TopicPartitionId{id, PartitionIndex(index++)}, state.leader_epoch);
      if (state.leader != context_.self || !state.is_fed()) continue;
      std::shared_ptr<PartitionRestore>& restore = partitions_[key] = before[key];
      if (restore == nullptr)
        restore =
            std::make_shared<PartitionRestore>(&context_, tier_, &turns_, key.first, key.second);
      restore->OnTick(*topic);
      statuses.push_back(restore->status(*topic));
    }
  }
  publish_(std::move(statuses));
  if (!is_submitting_) SubmitStates();
  if (!topics_.empty() || !asked_.empty()) KeepTicking();
}

void Restores::SubmitStates() {
  metadata::UpdateFeedsCommand command;
  for (const auto& [key, restore] : partitions_) {
    if (command.changes.size() == metadata::kFeedChangesMax) break;
    if (const auto state = restore->TakeChange())
      command.changes.push_back({key.first, key.second, *state});
  }
  is_submitting_ = !command.changes.empty();
  if (is_submitting_)
    tier_->metadata->Submit(std::move(command), {},
                            tier_->life.Once([this](const auto&) { SubmitStates(); }));
}

}  // namespace catamaran::broker::mirror
