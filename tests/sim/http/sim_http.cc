#include "tests/sim/http/sim_http.h"

#include "base/error.h"
#include "base/text.h"

namespace catamaran::sim {

void SimHttp::Send(HttpCall call, Done done) {
  if (stopped_) return;
  if (faults.lookup > Duration(0)) {
    const std::string host(Split(call.url, '/').at(2));
    if (!known_hosts_.contains(host))
      return SendAfterLookup(host, std::move(call), std::move(done));
  }
  const auto end =
      [this, once = std::make_shared<Done>(std::move(done))](absl::StatusOr<HttpReply> reply) {
        if (*once != nullptr && !stopped_) std::exchange(*once, nullptr)(std::move(reply));
      };
  const auto answer = [this, end](const absl::StatusOr<HttpReply>& reply) {
    Within(faults.delay_max, [end, reply] { end(reply); });
  };
  if (const absl::Status valid = CheckHttpCall(call); !valid.ok()) return answer(valid);
  const Duration limit =
      std::min(call.timeout, call.silence_max > Duration(0) ? call.silence_max : kForever);
  world_.Schedule(world_.Now() + limit, "http timeout",
                  [end] { end(MakeError(Reason::kDeadlineExceeded, "timed out")); });

  Random& random = world_.random();
  if (random.Chance(faults.refused))
    return answer(MakeError(Reason::kOutcomeUnknown, "no connection"));
  const bool is_late = random.Chance(faults.late);
  const bool is_lost = is_late || random.Chance(faults.lost);
  if (is_late) answer(MakeError(Reason::kOutcomeUnknown, "the connection broke"));
  Within(is_late ? faults.late_max : faults.delay_max, [this, call, is_lost, answer] {
    std::optional<HttpReply> reply = server_(call);
    if (is_lost || !reply.has_value()) return;
    reply->headers["content-length"] = Cat(reply->body.size());
    reply->body.size() > call.reply_bytes_max ? answer(ReplyTooLarge(call)) : answer(*reply);
  });
}

void SimHttp::SendAfterLookup(std::string host, HttpCall call, Done done) {
  const Duration wait = std::min({faults.lookup, call.connect_timeout, call.timeout});
  call.timeout -= wait;
  world_.Schedule(
      world_.Now() + wait, "http look-up",
      [this, host, call, is_found = wait == faults.lookup, done = std::move(done)]() mutable {
        if (stopped_) return;
        if (!is_found) return done(MakeError(Reason::kDeadlineExceeded, "timed out"));
        known_hosts_.insert(host);
        Send(call, std::move(done));
      });
}

void SimHttp::Within(Duration delay_max, Task task) {
  world_.Schedule(world_.Now() + Duration(world_.random().Between(0, delay_max.count())), "http",
                  std::move(task));
}

}  // namespace catamaran::sim
