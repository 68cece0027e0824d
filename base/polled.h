// Work that can take hours, so its caller repeats the request until the result `is_finished`. The
// work ends when nobody asks.
#pragma once

#include <map>

#include "absl/functional/function_ref.h"
#include "base/error.h"
#include "base/lifeline.h"
#include "base/text.h"

namespace catamaran {

// It writes to the result as it goes. The destructor ends it.
class PolledWork {
 public:
  using Done = std::function<void(absl::Status)>;
  virtual ~PolledWork() = default;
};

struct PollTerms {
  std::string_view name;  // in the plural
  size_t runs_max = 0;
  Duration answer_time = std::chrono::seconds(2);
};

// Keeps one run for each distinct request, and answers its caller with the result so far after
// `answer_time`, or with the final one. Use it on the lifeline's executor. Its destructor ends all
// runs.
template <class Request, class Result>
class Polled {
 public:
  using Reply = absl::AnyInvocable<void(absl::StatusOr<Result>)>;
  using Begin = absl::FunctionRef<std::unique_ptr<PolledWork>(Result*, PolledWork::Done)>;

  Polled(const Lifeline& life, PollTerms terms) : life_(life.Branch()), terms_(terms) {}

  bool Has(const Request& request) const { return runs_.contains(request); }

  void Ask(const Request& request, Begin begin, Reply reply) {
    if (!Has(request) && runs_.size() >= terms_.runs_max)
      return reply(MakeError(Reason::kOverloaded, Cat("This broker runs ", terms_.runs_max, " ",
                                                      terms_.name, ". Retry when one has ended.")));
    std::unique_ptr<Run>& run = runs_[request];
    if (run == nullptr) {
      run.reset(new Run{life_.Branch(), life_.Branch()});
      run->work =
          begin(&run->result,
                run->life.Bind([this, request, ended = run.get()](const absl::Status& status) {
                  ended->status = status;
                  ended->result.is_finished = true;
                  Answer(request);
                }));
    }
    if (Reply earlier = std::exchange(run->caller, std::move(reply))) earlier(Result());
    run->timers.Cut();
    run->timers.After(run->result.is_finished ? Duration(0) : terms_.answer_time,
                      [this, request] { Answer(request); });
    run->timers.After(terms_.answer_time + kAbandonedAfter,
                      [this, request] { runs_.erase(request); });
  }

  // Answers the callers. The destructor doesn't.
  void EndAll(const absl::StatusOr<Result>& answer = Result()) {
    for (const auto& [request, run] : std::exchange(runs_, {})) {
      if (run->caller != nullptr) run->caller(answer);
    }
  }

 private:
  static constexpr Duration kAbandonedAfter = std::chrono::seconds(30);

  struct Run {
    Lifeline life;
    Lifeline timers;
    Result result;
    absl::Status status;
    std::unique_ptr<PolledWork> work;
    Reply caller;
  };

  void Answer(const Request& request) {
    Run& run = *runs_.at(request);
    Reply caller = std::exchange(run.caller, nullptr);
    if (caller == nullptr) return;
    run.status.ok() ? caller(run.result) : caller(run.status);
    if (run.result.is_finished) runs_.erase(request);
  }

  Lifeline life_;
  const PollTerms terms_;
  std::map<Request, std::unique_ptr<Run>> runs_;
};

}  // namespace catamaran
