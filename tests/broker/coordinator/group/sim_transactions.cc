#include "absl/strings/str_cat.h"
#include "tests/broker/coordinator/group/group_sim.h"

namespace catamaran::broker {
namespace {

constexpr Duration kAskAgainAfter = std::chrono::seconds(1);

}  // namespace

void SimTransactions::Transact(Request request, std::function<void(bool)> done) {
  if (free_.empty()) free_.push_back(ProducerId(++last_producer_));
  const Id id{free_.back(), last_number_ = last_number_ + 1};
  free_.pop_back();
  // Without first offsets, a copy of the request couldn't be told from a new one.
  const bool is_checked = sim_->random().OneIn(2);
  CommitTransaction transaction{{id.first, ProducerEpoch(0)}, id.second};
  for (Offset first : request.first_offsets) {
    transaction.first_offsets.push_back(is_checked ? first : Offset(-1));
  }
  const auto is_stored = std::make_shared<bool>(false);
  sim_->Send(
      [request, transaction, is_stored](GroupCoordinator& core, const Times& now,
                                        std::function<void()> answered) {
        CommitCommand command{GroupSim::kGroup, request.member_id, request.member_epoch};
        command.offsets = request.offsets;
        command.transaction = transaction;
        command.reply = [is_stored, answered = std::move(answered)](const auto& results) {
          *is_stored |= results.ok();
          answered();
        };
        core.Handle(std::move(command), now);
      },
      [this, id, is_stored] { Decide(id, *is_stored && !IsUnlucky(10)); }, is_checked);
  undecided_[id] = {std::move(request), std::move(done)};
  sim_->queue().After(kAskAgainAfter, [this, id] { Decide(id, /*commits=*/false); });
}

bool SimTransactions::IsUnlucky(uint64_t one_in) {
  return !sim_->calm() && sim_->random().OneIn(one_in);
}

void SimTransactions::Decide(const Id& id, bool commits) {
  const auto decided = undecided_.extract(id);
  if (decided.empty()) return;
  const auto& [request, done] = decided.mapped();
  for (size_t i = 0; commits && i < request.offsets.size(); ++i) {
    const auto& [partition, next] = request.offsets[i];
    const Offset before = std::exchange(processed_[partition], next.offset);
    if (request.first_offsets[i] != before) {
      sim_->Fail(absl::StrCat("G13: records from ", request.first_offsets[i].value(),
                              " were processed after those up to ", before.value()));
    }
    sim_->Committed(partition, next.offset.value(), sim_->queue().now());
  }
  // A coordinator that crashes before its decision sends no marker.
  if (commits || !IsUnlucky(5)) {
    unmarked_.insert(id);
    sim_->queue().After(Ms(IsUnlucky(3) ? sim_->random().Between(0, 5'000) : 0),
                        [this, id, commits] { MarkUntilDone(id, commits); });
  }
  done(commits && !IsUnlucky(10));
}

void SimTransactions::MarkUntilDone(const Id& id, bool commits) {
  if (!unmarked_.contains(id)) return;
  Mark(id, commits);
  sim_->queue().After(kAskAgainAfter, [this, id, commits] { MarkUntilDone(id, commits); });
}

void SimTransactions::Mark(const Id& id, bool commits) {
  const auto is_stored = std::make_shared<bool>(false);
  sim_->Send(
      [id, commits, is_stored](GroupCoordinator& core, const Times& now,
                               std::function<void()> answered) {
        EndInGroupCommand command{GroupSim::kGroup, id.first, id.second, commits};
        command.reply = [is_stored, answered = std::move(answered)](const auto& result) {
          *is_stored |= result.ok();
          answered();
        };
        core.Handle(std::move(command), now);
      },
      [this, id, is_stored] {
        if (*is_stored && unmarked_.erase(id) > 0) free_.push_back(id.first);
      });
}

void SimTransactions::AbortOrphans(const GroupCoordinator& core) {
  for (const PendingTransaction& pending : core.PendingTransactions()) {
    const Id id{pending.producer.id, pending.number};
    if (!undecided_.contains(id) && !unmarked_.contains(id)) Mark(id, /*commits=*/false);
  }
}

void SimTransactions::CheckSettled(const GroupCoordinator& core) const {
  if (!core.PendingTransactions().empty()) return sim_->Fail("G8: an offset is still pending");
  if (processed_.empty()) return sim_->Fail("G8: no transaction has committed");
  for (const auto& [partition, stored] : core.groups().at(GroupSim::kGroup).offsets) {
    const auto processed = processed_.find(partition);
    if (stored.offset != (processed == processed_.end() ? Offset(0) : processed->second)) {
      sim_->Fail("G13: a committed offset isn't that of the last committed transaction");
    }
  }
}

}  // namespace catamaran::broker
