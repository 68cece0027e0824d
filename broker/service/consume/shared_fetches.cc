#include "broker/service/consume/shared_fetches.h"

#include <algorithm>
#include <functional>
#include <iterator>

#include "absl/algorithm/container.h"

namespace catamaran::broker {

void SharedFetches::Ask(Kind kind, LeaderQuestion question) {
  leaders_[question.leader].unasked[kind].push_back(std::move(question));
  has_unasked_ = true;
}

template <class Predicate>
void SharedFetches::Recall(Leader& leader, size_t count_min, Predicate is_meant, Questions* out) {
  std::vector<int64_t> ids;
  for (const auto& [id, call] : leader.calls) {
    if (is_meant(call)) ids.push_back(id);
  }
  if (ids.size() < count_min) return;
  for (const int64_t id : ids) {
    Call call = std::move(leader.calls.extract(id).mapped());
    call.cancel();
    absl::c_move(call.questions, std::back_inserter(*out));
  }
}

void SharedFetches::Flush() {
  if (!std::exchange(has_unasked_, false)) return;
  const auto is_small = [](const Call& call) {
    return call.kind == Kind::kWaiting && call.questions.size() < kBusyCallPartitions / 2;
  };
  const MonotonicTime now = context_->clock->Now();
  const auto has_waited = [&](const Call& call) {
    return is_small(call) && now - call.begun >= kYoungTime;
  };
  for (auto& [broker, leader] : leaders_) {
    const bool is_busy = now < leader.busy_until;
    for (auto& [kind, questions] : std::exchange(leader.unasked, {})) {
      size_t partitions_max = kind == Kind::kAlone ? 1 : kPartitionsPerRequestMax;
      if (kind == Kind::kWaiting) {
        Recall(leader, kSmallCallsMax, has_waited, &questions);
        Recall(leader, kYoungCallsMax, is_small, &questions);
        if (is_busy) partitions_max = kBusyCallPartitions;
      }
      StartCalls(leader, kind, std::move(questions), partitions_max);
    }
    StartCalls(leader, Kind::kWaiting, std::exchange(leader.quiet, {}), kPartitionsPerRequestMax);
  }
}

void SharedFetches::Tidy() {
  const auto is_unwanted = [](const Call& call) {
    return absl::c_all_of(call.questions, std::mem_fn(&LeaderQuestion::is_cancelled));
  };
  const auto is_quiet = [now = context_->clock->Now()](const Call& call) {
    return call.kind == Kind::kWaiting && now - call.begun >= kQuietTime &&
           call.questions.size() < kPartitionsPerRequestMax;
  };
  for (auto& [broker, leader] : leaders_) {
    Recall(leader, 1, is_unwanted, &leader.quiet);
    Recall(leader, 2, is_quiet, &leader.quiet);
    has_unasked_ |= !leader.quiet.empty();
  }
}

void SharedFetches::CancelAll() {
  for (auto& [broker, leader] : std::exchange(leaders_, {})) {
    for (auto& [id, call] : leader.calls) call.cancel();
  }
}

void SharedFetches::StartCalls(Leader& leader, Kind kind, Questions questions,
                               size_t partitions_max) {
  std::erase_if(questions, std::mem_fn(&LeaderQuestion::is_cancelled));
  if (questions.empty()) return;
  LeaderFetchTerms terms = terms_;
  // Bounds need no batch, and a read that finds no room has them, too.
  if (kind == Kind::kBounds) terms.bytes_max = 1;
  for (auto next = questions.begin(); next != questions.end();) {
    Call& call = leader.calls[++last_id_] = {.kind = kind, .begun = context_->clock->Now()};
    while (next != questions.end() && call.questions.size() < partitions_max) {
      call.wait_until = std::min(call.wait_until, next->wait_until);
      call.questions.push_back(std::move(*next++));
    }
    call.cancel =
        FetchFromLeader(*context_, terms, call.questions,
                        [this, post = post_, broker = call.questions.front().leader,
                         id = last_id_](LeaderAnswers answers) {
                          post([this, broker, id, answers = std::move(answers)]() mutable {
                            OnAnswers(broker, id, std::move(answers));
                          });
                        });
  }
}

void SharedFetches::OnAnswers(BrokerId broker, int64_t id, LeaderAnswers answers) {
  Leader& leader = leaders_[broker];
  auto call = leader.calls.extract(id);
  if (call.empty()) return;  // it was recalled
  const MonotonicTime now = context_->clock->Now();
  const bool is_late = now > call.mapped().wait_until + kForwardTime / 2;
  for (size_t i = 0; i < answers.size(); ++i) {
    absl::StatusOr<FetchedBatches>& answer = answers[i];
    if (is_late && absl::IsDeadlineExceeded(answer.status())) answer = Hangs();
    if (call.mapped().kind == Kind::kWaiting && answer.ok() &&
        !answer->batches.batches_runs.empty()) {
      leader.busy_until = now + kQuietTime;
    }
    LeaderQuestion& question = call.mapped().questions[i];
    if (!question.is_cancelled()) question.reply(std::move(answer));
  }
}

}  // namespace catamaran::broker
