// TransactionCoordinator: from the decision of a transaction to its last marker.
#include <algorithm>

#include "broker/coordinator/transaction/coordinator.h"

namespace catamaran::broker {
namespace {

constexpr Duration kMarkerRetryPause = std::chrono::milliseconds(200);
// For the result of an attempt that was lost.
constexpr Duration kMarkerResultWait = kMarkerAttemptMax + std::chrono::seconds(1);

}  // namespace

void TransactionCoordinator::Open(Id& id, ProducerPair producer, TransactionNumber number,
                                  Duration timeout) {
  id.second.open = {.producer = producer,
                    .number = number,
                    .began_at = ConfirmedTime(),
                    .began_unconfirmed = now_.may_age ? TimestampMs(0) : now_.wall,
                    .began = now_.mono,
                    .shown_from = now_.mono,
                    .due = now_.mono + timeout};
}

void TransactionCoordinator::End(Id& id, bool commits) {
  IdState& state = id.second;
  Transaction ended = *std::exchange(state.open, std::nullopt);
  ended.commits = commits;
  // A higher epoch fences the producer at each participant.
  ended.marker_epoch = state.producer() ? state.producer()->current.epoch : ended.producer.epoch;
  ended.due = now_.mono;
  ++(commits ? output_.committed : output_.aborted);
  if (ended.participants.all.empty()) return ReturnTicket(ended);
  state.ending.push_back(std::move(ended));
}

void TransactionCoordinator::Abort(Id& id) {
  ProducerState* const producer = id.second.producer();
  if (producer == nullptr) {
    End(id, /*commits=*/false);
    return Account(id);
  }
  RaiseEpoch(*producer);
  producer->last_committed = false;
  End(id, /*commits=*/false);
  Store(id);
}

void TransactionCoordinator::SendMarkers(Id& id) {
  std::vector<Transaction>& ending = id.second.ending;
  for (auto it = ending.begin(); it != ending.end(); ++it) {
    if (it->due > now_.mono) continue;
    it->due = now_.mono + kMarkerResultWait;
    MarkerOrder order = {it->marker(), it->participants};
    // This marker would end the producer's earlier transaction there.
    for (auto earlier = ending.begin(); earlier != it; ++earlier) {
      if (earlier->producer.id != it->producer.id) continue;
      for (const Participant& one : earlier->participants.all) order.participants.all.erase(one);
    }
    if (order.participants.all.empty()) continue;
    output_.answers.push_back([deliver = seams_.deliver, name = id.first,
                               order = std::move(order)](const absl::Status& stored) {
      if (stored.ok()) deliver(name, order);
    });
  }
}

bool TransactionCoordinator::Decide(MarkedCommand& command) {
  Id* const id = Find(command.id);
  if (id == nullptr) return true;
  std::vector<Transaction>& ending = id->second.ending;
  const auto it = std::find_if(ending.begin(), ending.end(), [&](const Transaction& transaction) {
    return transaction.marker() == command.marker;
  });
  if (it == ending.end()) return true;
  for (const Participant& participant : command.marked) {
    if (it->participants.all.erase(participant) == 0) continue;
    for (auto later = std::next(it); later != ending.end(); ++later) {
      if (later->producer.id == it->producer.id && later->participants.all.contains(participant)) {
        later->due = now_.mono;
      }
    }
  }
  const bool is_stored = it->commits || id->second.producer() != nullptr;
  if (is_stored && !command.marked.empty()) outdated_.insert(command.id);
  if (command.has_failed) it->due = std::min(it->due, now_.mono + kMarkerRetryPause);
  // What isn't stored is left to the inquiry, so that a partition without a leader stops no writer.
  if (it->participants.all.empty() || (command.has_failed && !is_stored)) {
    ReturnTicket(*it);
    ending.erase(it);
  }
  Account(*id);
  return true;
}

std::vector<size_t> TransactionCoordinator::FindUndecided(
    const std::vector<Inquiry>& inquiries) const {
  std::multimap<ProducerId, const Transaction*> open, decided;
  for (const std::string& name : busy_) {
    const IdState& state = ids_.at(name);
    if (state.open.has_value()) open.emplace(state.open->producer.id, &*state.open);
    for (const Transaction& ending : state.ending) decided.emplace(ending.producer.id, &ending);
  }
  const auto has = [](const auto& transactions, const Inquiry& inquiry) {
    const auto [first, end] = transactions.equal_range(inquiry.producer.id);
    return std::any_of(first, end, [&](const auto& each) {
      return each.second->participants.all.contains(inquiry.participant);
    });
  };
  std::vector<size_t> undecided;
  for (size_t i = 0; i < inquiries.size(); ++i) {
    if (has(open, inquiries[i]) && !has(decided, inquiries[i])) undecided.push_back(i);
  }
  return undecided;
}

bool TransactionCoordinator::Decide(InquireCommand& command) {
  if (command.asks_undecided) {
    InquiryAnswer answer = {.undecided = FindUndecided(command.inquiries)};
    needs_proof_ |= !answer.undecided.empty();  // a successor might have committed them
    return AnswerUnproved(command.reply, std::move(answer));
  }
  std::multimap<ProducerPair, const Transaction*> unfinished;
  for (const std::string& name : busy_) {
    const IdState& state = ids_.at(name);
    if (state.open.has_value()) unfinished.emplace(state.open->producer, &*state.open);
    for (const Transaction& ending : state.ending) unfinished.emplace(ending.producer, &ending);
  }
  InquiryAnswer answer;
  for (size_t i = 0; i < command.inquiries.size(); ++i) {
    const Inquiry& inquiry = command.inquiries[i];
    // The youngest that fits: an older one can have its marker without our knowing.
    std::optional<Duration> age;
    for (auto [it, end] = unfinished.equal_range(inquiry.producer); it != end; ++it) {
      if (!it->second->participants.all.contains(inquiry.participant)) continue;
      age = std::min(age.value_or(kForever), now_.mono - it->second->shown_from);
    }
    if (!age.has_value()) answer.orphans.push_back(i);
    answer.ages.push_back(age.value_or(Duration(0)));
  }
  needs_proof_ |= !answer.orphans.empty();
  return AnswerUnproved(command.reply, std::move(answer));
}

}  // namespace catamaran::broker
