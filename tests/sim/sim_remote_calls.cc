#include "tests/sim/sim_remote_calls.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/error.h"
#include "tests/sim/sim_plan.h"

namespace catamaran::sim {
namespace {

constexpr Duration kTimeoutMax = std::chrono::minutes(10);

}  // namespace

broker::RemoteCalls::CancelCall SimRemoteCalls::Call(BrokerId broker, Method method,
                                                     const broker::Caller& caller,
                                                     std::string request, MonotonicTime deadline,
                                                     Done reply) {
  // Whoever comes first, the answer or the cancellation, takes the reply.
  auto waiting = std::make_shared<Done>(std::move(reply));
  const auto answer = [](const std::shared_ptr<Done>& to, absl::StatusOr<std::string> result) {
    if (*to != nullptr) std::exchange(*to, nullptr)(std::move(result));
  };
  const Duration timeout = std::clamp<Duration>(deadline - clock_->Now(), Duration(0), kTimeoutMax);
  executor_->Post([this, broker, timeout, waiting, answer, method,
                   request = WithCaller(caller, request)]() mutable {
    before_call_(method);
    carrier_.Forward(BrokersEndpoint(BrokerAddress(broker.value())), method, std::move(request),
                     timeout, [waiting, answer](absl::StatusOr<std::string_view> bytes) {
                       if (bytes.ok()) {
                         answer(waiting, std::string(*bytes));
                       } else if (GetErrorDetail(bytes.status()).has_value()) {
                         answer(waiting, bytes.status());
                       } else {
                         answer(waiting, MakeError(Reason::kOutcomeUnknown,
                                                   std::string(bytes.status().message())));
                       }
                     });
  });
  return [this, waiting, answer] {
    executor_->Post([waiting, answer] {
      answer(waiting, MakeError(Reason::kOutcomeUnknown, "The call was given up."));
    });
  };
}

}  // namespace catamaran::sim
