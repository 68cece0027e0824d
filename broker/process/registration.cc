#include "broker/process/registration.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr Duration kRefusalLogInterval = std::chrono::seconds(10);
// Time limit for each request of a stop.
constexpr Duration kStopStepTimeout = std::chrono::seconds(3);
// If this broker abandoned a directory, it waits for this long until that counts as gone.
constexpr Duration kSilenceMax = std::chrono::minutes(10);
// While this broker's former directory doesn't count as gone yet, or the cluster is an older one.
constexpr Duration kAskAgainAfter = std::chrono::seconds(1);
// After a temporary refusal.
constexpr Duration kRetryPause = std::chrono::milliseconds(100);

// The one error of MetadataService::Impl::CheckDirectory that is temporary.
bool IsAnotherAlive(const absl::Status& status) {
  const std::optional<ErrorDetail> detail = GetErrorDetail(status);
  return detail && detail->reason == Reason::kDirectoryMismatch &&
         std::any_of(detail->metadata.begin(), detail->metadata.end(),
                     [](const auto& entry) { return entry.first == "address"; });
}

// A controller of this version names the brokers that it waits for. One of an older version
// doesn't.
std::string AdviceForOlderCluster(const absl::Status& refusal) {
  constexpr char kWhy[] =
      "The cluster hasn't been finalized with version 0.5.0, so this version serves only once all "
      "brokers run it. ";
  std::string awaited;
  const ErrorDetail detail = GetErrorDetail(refusal).value_or(ErrorDetail());
  for (const auto& [key, value] : detail.metadata) {
    if (key == "awaited") awaited = value;
  }
  if (awaited.empty()) {
    return Cat(kWhy,
               "Stop all other brokers, and start them with this version. Or start this broker "
               "with its previous version again: no partition has been changed.");
  }
  return Cat(kWhy, "It waits for these brokers: ", awaited,
             ". Start them with this version. If some can't be started, restart all others, "
             "each with those ids in --cluster.missing_brokers. Other ids there have no effect.");
}

}  // namespace

struct Registration::Attempt {
  metadata::RegisterBrokerCommand command;
  Done done;
  MonotonicTime silent_by;  // the former directory was in contact with the cluster until recently
  MonotonicTime log_at;
};

Registration::Registration(metadata::MetadataService* metadata, Executor* executor, Clock* clock,
                           ServingState* state, LogFunction log)
    : metadata_(metadata),
      executor_(executor),
      clock_(clock),
      state_(state),
      log_(std::move(log)) {}

void Registration::Register(metadata::RegisterBrokerCommand command, Done done) {
  auto attempt = std::make_shared<Attempt>();
  attempt->command = std::move(command);
  attempt->done = std::move(done);
  attempt->silent_by = clock_->Now() + kSilenceMax;
  Try(attempt);
}

// Retries are safe: an incarnation is registered only once.
void Registration::Try(const std::shared_ptr<Attempt>& attempt) {
  metadata_->Submit(attempt->command, {},
                    [this, attempt](const absl::StatusOr<metadata::Answer>& answer) {
                      executor_->Post([this, attempt, answer] {
                        if (!answer.ok()) return OnRefused(attempt, answer.status());
                        state_->awaits_upgrade = false;
                        broker_ = attempt->command.broker;
                        epoch_ = std::get<metadata::BrokerAnswer>(*answer).epoch;
                        attempt->done(absl::OkStatus());
                      });
                    });
}

// The oldest controllers check other things first, which this version takes.
bool Registration::IsOfOlderCluster(const absl::Status& refusal) const {
  const Reason reason = ReasonOf(refusal);
  if (reason == Reason::kInvalidArgument)
    return metadata::IsOlderCluster(metadata_->image()->feature_level());
  return reason == Reason::kUnsupportedVersion &&
         metadata::IsOlderCluster(static_cast<int32_t>(NumberIn(refusal, "feature_level")));
}

void Registration::OnRefused(const std::shared_ptr<Attempt>& attempt, const absl::Status& status) {
  const MonotonicTime now = clock_->Now();
  const auto retry_after = [&](Duration pause) {
    executor_->PostAt(now + pause, [this, attempt] { Try(attempt); });
  };
  if (IsOfOlderCluster(status)) {
    state_->awaits_upgrade = true;
    if (now >= attempt->log_at) {
      attempt->log_at = now + kRefusalLogInterval;
      log_(LogLevel::kWarning, "upgrade_awaited", AdviceForOlderCluster(status), {});
    }
    return retry_after(kAskAgainAfter);
  }
  const bool replaces = !attempt->command.former.uuid.is_nil();
  if (replaces && IsAnotherAlive(status) && now < attempt->silent_by) {
    if (now >= attempt->log_at) {
      attempt->log_at = now + kRefusalLogInterval;
      log_(LogLevel::kInfo, "registration_awaited",
           "Waiting until the cluster considers this broker's former directory as gone.", {});
    }
    return retry_after(kAskAgainAfter);
  }
  if (const int64_t gone_in_ms = NumberIn(status, "gone_in_ms"); gone_in_ms >= 0) {
    if (now >= attempt->log_at) {
      attempt->log_at = now + kRefusalLogInterval;
      log_(LogLevel::kInfo, "registration_awaited", std::string(FromAbsl(status.message())), {});
    }
    return retry_after(kAskAgainAfter);
  }
  const Reason reason = ReasonOf(status);
  if (!IsRetriable(reason) && reason != Reason::kOutcomeUnknown) return attempt->done(status);
  log_(LogLevel::kWarning, "registration_awaited",
       Cat("Registering again at the controller: ", FromAbsl(status.message())), {});
  retry_after(kRetryPause);
}

// The timer also ends the wait if the metadata's executor hangs.
void Registration::Ask(metadata::Command command, MonotonicTime deadline, Done done) {
  auto waiting = std::make_shared<Done>(std::move(done));
  const auto answer = [waiting](absl::Status status) {
    if (*waiting) std::exchange(*waiting, nullptr)(std::move(status));
  };
  const TimerId timer = executor_->PostAt(deadline, [answer] {
    answer(MakeError(Reason::kDeadlineExceeded, "The time limit was reached."));
  });
  metadata_->Submit(
      std::move(command), {.request_id = {}, .validate_only = false, .timeout = kStopStepTimeout},
      [executor = executor_, timer, answer](const absl::StatusOr<metadata::Answer>& result) {
        executor->Post([executor, timer, answer, status = result.status()] {
          executor->Cancel(timer);
          answer(status);
        });
      });
}

void Registration::HandOver(MonotonicTime deadline, Task done) {
  const MonotonicTime end = std::min(deadline, clock_->Now() + kStopStepTimeout);
  Ask(metadata::DrainBrokerCommand{broker_, epoch_, true}, end,
      [this, done = std::move(done)](const absl::Status& status) mutable {
        if (!status.ok()) {
          log_(LogLevel::kWarning, "leaders_not_handed_over",
               "Partition leadership couldn't be moved to other brokers before the stop. These "
               "partitions fail over after it.",
               {{"error", std::string(FromAbsl(status.message()))}});
        }
        done();
      });
}

void Registration::End(bool clean, MonotonicTime deadline, Task done) {
  metadata_->EndSession();
  if (!clean) return done();
  Ask(metadata::FenceBrokerCommand{broker_, epoch_, true}, deadline,
      [this, done = std::move(done)](const absl::Status& status) mutable {
        if (!status.ok()) {
          log_(LogLevel::kInfo, "stop_not_recorded",
               "No controller could record this stop, which is normal for the last brokers of a "
               "cluster. The logs are closed, but elections after the next start won't rely on it.",
               {{"error", std::string(FromAbsl(status.message()))}});
        }
        done();
      });
}

}  // namespace catamaran::broker
