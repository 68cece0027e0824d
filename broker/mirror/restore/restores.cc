#include "broker/mirror/restore/restores.h"

#include "base/text.h"
#include "broker/service/admin/audited.h"
#include "broker/tier/tier.h"
#include "metadata/image/backup_restore.h"
#include "metadata/image/mirror_records.h"

namespace catamaran::broker::mirror {
namespace {

constexpr int64_t kRefillsAtATime = 8;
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
      home_(context->tier->ShareHome([this] {
        for (auto& [order, asked] : asked_) asked.outcome = RestoresStop();
        AnswerCallers();
      })),
      gate_(home_, kRefillsAtATime) {}

// ---- openings ----

void Restores::Open(const Caller& caller, RestoreOrder order, Reply<Opened> reply) {
  home_->executor->Post([this, caller, runs = home_->running, order = std::move(order),
                         reply = std::move(reply)]() mutable {
    *runs ? Ask(caller, order, std::move(reply)) : reply(RestoresStop());
  });
}

void Restores::Ask(const Caller& caller, const RestoreOrder& order, Reply<Opened> reply) {
  if (!asked_.contains(order)) {
    if (home_->metadata->image()->FindTopic(order.new_name) != nullptr)
      return reply(Opened{.is_finished = true});
    if (asked_.size() >= kOpeningsMax)
      return reply(MakeError(Reason::kOverloaded,
                             Cat("This broker runs ", kOpeningsMax,
                                 " searches of the bucket. Retry when one has ended.")));
    Reply<Opened> ended = [this, asked = &asked_[order]](absl::StatusOr<Opened> outcome) {
      asked->outcome = std::move(outcome);
      asked->since = home_->Now();
      AnswerCallers();
    };
    if (!order.only_describes)
      ended = Audited(context_.security.audit, caller,
                      {{"restore_topic", "topic", order.new_name,
                        Cat(order.topic, " from ", order.folder.ToString())}},
                      std::move(ended));
    OpenRestore(home_, order, context_.topic_defaults, std::move(ended));
  }
  Asked& asked = asked_.at(order);
  if (asked.callers.empty()) asked.since = home_->Now();
  asked.callers.push_back(std::move(reply));
  AnswerCallers();
  KeepTicking();
}

void Restores::AnswerCallers() {
  for (auto it = asked_.begin(); it != asked_.end();) {
    Asked& asked = it->second;
    const Duration waited = home_->Now() - asked.since;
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
    home_->Then([this, id = topic->id, is_saved = IsFromBackup(*topic->mirror)] {
      if (topics_.insert(id).second && is_saved) hurries_until_ = home_->Now() + 4 * kRestoreTick;
      KeepTicking();
    })();
  }
}

void Restores::KeepTicking() {
  const Duration tick = home_->Now() < hurries_until_ ? kSealingTick : kRestoreTick;
  if (!std::exchange(is_ticking_, true))
    home_->executor->PostAt(home_->Now() + tick, home_->Then([this] { OnTick(); }));
}

void Restores::OnTick() {
  is_ticking_ = false;
  AnswerCallers();
  const metadata::ImageRef image = home_->metadata->image();
  std::erase_if(topics_, [&image](TopicId id) {
    const metadata::TopicRef topic = image->FindTopic(id);
    return topic == nullptr || !topic->mirror->is_restore() || IsSealed(*topic);
  });
  auto before = std::exchange(refills_, {});
  std::vector<RefillStatus> statuses;
  for (const TopicId id : topics_) {
    const metadata::TopicRef topic = image->FindTopic(id);
    int32_t index = 0;
    for (const metadata::PartitionState& state : topic->partitions) {
      const std::pair key(TopicPartitionId{id, PartitionIndex(index++)}, state.leader_epoch);
      if (state.leader != context_.self || !state.is_fed()) continue;
      std::shared_ptr<Refill>& refill = refills_[key] = before[key];
      if (refill == nullptr)
        refill = std::make_shared<Refill>(&context_, home_, &gate_, key.first, key.second);
      refill->OnTick(*topic);
      statuses.push_back(refill->status(*topic));
    }
  }
  publish_(std::move(statuses));
  if (!is_submitting_) SubmitStates();
  if (!topics_.empty() || !asked_.empty()) KeepTicking();
}

void Restores::SubmitStates() {
  metadata::UpdateFeedsCommand command;
  for (const auto& [key, refill] : refills_) {
    if (command.changes.size() == metadata::kFeedChangesMax) break;
    if (const auto state = refill->TakeChange())
      command.changes.push_back({key.first, key.second, *state});
  }
  is_submitting_ = !command.changes.empty();
  if (is_submitting_)
    home_->metadata->Submit(std::move(command), {},
                            home_->Then([this](const auto&) { SubmitStates(); }));
}

}  // namespace catamaran::broker::mirror
