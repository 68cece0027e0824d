#include "broker/service/transactions/watch.h"

#include <algorithm>
#include <utility>

#include "base/join.h"
#include "base/periodic.h"

namespace catamaran::broker {

void TransactionWatch::Start() {
  if (stopped_) return;
  context_->executor->PostAt(NextPeriod(context_->clock->Now(), kInquiryInterval),
                             [self = shared_from_this()] { self->Look(); });
}

void TransactionWatch::Look() {
  if (stopped_) return;
  if (context_->metadata->image()->FindTopic(kTransactionsTopic) == nullptr) return Start();
  using Sightings = std::vector<Sighting>;
  const auto join = Join<Sightings>::Of(2, {}, [self = shared_from_this()](const Sightings& open) {
    if (!self->stopped_) self->OnSeen(open);
    self->Start();
  });
  context_->replicas->ListOpenTransactions([join](const std::vector<LedTransaction>& led) {
    join->Add([&](Sightings& open) {
      for (const LedTransaction& one : led) {
        open.push_back({one.partition, one.open.producer, one.open.first_offset, one.leader_epoch});
      }
    });
  });
  const auto in_groups = std::make_shared<Sightings>();
  manager_->groups().Visit(
      [in_groups](const GroupCoordinator& core) {
        for (const PendingTransaction& one : core.PendingTransactions()) {
          in_groups->push_back(
              {.participant = one.group, .producer = one.producer, .number = one.number});
        }
      },
      [join, in_groups](bool) {
        join->Add([&](Sightings& open) {
          open.insert(open.end(), in_groups->begin(), in_groups->end());
        });
      });
}

void TransactionWatch::OnSeen(const std::vector<Sighting>& open) {
  const MonotonicTime now = context_->clock->Now();
  std::map<PartitionIndex, std::vector<Sighting>> lasting;
  {
    MutexLock lock(&mu_);
    const std::map<Sighting, MonotonicTime> before = std::exchange(open_since_, {});
    for (const Sighting& sighting : open) {
      const auto seen = before.find(sighting);
      open_since_[sighting] = seen == before.end() ? now : seen->second;
      if (seen != before.end()) lasting[CoordinatorOf(sighting.producer.id)].push_back(sighting);
    }
  }
  for (const auto& [coordinator, all] : lasting) {
    for (auto it = all.begin(); it != all.end();) {
      const auto end = it + std::min<ptrdiff_t>(all.end() - it, kInquiriesPerCallMax);
      Ask(coordinator, {std::exchange(it, end), end});
    }
  }
}

void TransactionWatch::Ask(PartitionIndex coordinator, std::vector<Sighting> open) {
  Inquiries inquiries = {coordinator};
  for (const Sighting& one : open) inquiries.all.push_back({one.producer, one.participant});
  // After an error, the next round asks again.
  auto answered = [self = shared_from_this(),
                   open = std::move(open)](const absl::StatusOr<InquiryAnswer>& answer) {
    if (!answer.ok() || self->stopped_) return;
    self->NoteAges(open, answer->ages);
    for (const size_t index : answer->orphans) self->AbortOrphan(open[index]);
  };
  manager_->Inquire(manager_->LeaderOf(coordinator), std::move(inquiries), std::move(answered));
}

void TransactionWatch::NoteAges(const std::vector<Sighting>& open,
                                const std::vector<Duration>& ages) {
  const MonotonicTime now = context_->clock->Now();
  MutexLock lock(&mu_);
  for (size_t i = 0; i < ages.size(); ++i) {
    const auto since = open_since_.find(open[i]);
    if (since != open_since_.end()) since->second = std::min(since->second, now - ages[i]);
  }
}

// It might have got its marker since it was seen, and the producer's next one might be open. So the
// abort names it: by its offset under this leader, or by its number.
void TransactionWatch::AbortOrphan(const Sighting& orphan) {
  Counters* const counters = context_->counters;
  if (const auto* partition = std::get_if<TopicPartitionId>(&orphan.participant)) {
    return manager_->AppendMarker({partition->topic, partition->partition, orphan.leader_epoch},
                                  {.producer = orphan.producer}, orphan.first_offset,
                                  [counters](const absl::StatusOr<ProduceOutcome>& outcome) {
                                    if (outcome.ok() && !outcome->appended.duplicate)
                                      counters->Add(Counter::kTransactionsOrphaned);
                                  });
  }
  const std::string& group = std::get<std::string>(orphan.participant);
  manager_->groups().Submit(
      group, EndInGroupCommand{group, orphan.producer.id, orphan.number, /*commits=*/false,
                               [counters](const absl::StatusOr<bool>& was_pending) {
                                 if (was_pending.value_or(false))
                                   counters->Add(Counter::kTransactionsOrphaned);
                               }});
}

OpenTransactionStats TransactionWatch::stats() const {
  const MonotonicTime now = context_->clock->Now();
  MutexLock lock(&mu_);
  OpenTransactionStats stats = {.open = std::ssize(open_since_)};
  for (const auto& [sighting, since] : open_since_) {
    if (now - since >= kLongTransactionAge) ++stats.open_long;
    if (now - since <= stats.oldest_age) continue;
    stats.oldest_age = now - since;
    stats.oldest_at = sighting.participant;
    stats.oldest_producer = sighting.producer.id;
  }
  return stats;
}

}  // namespace catamaran::broker
