// The one way from this broker's fronts and services to another broker: to the leader of a
// partition, to the coordinator of a key, or to several at once. README.md has the rules.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/error.h"
#include "base/executor.h"
#include "base/join.h"
#include "broker/coordinator/coordinator_finder.h"
#include "broker/methods/call.h"
#include "broker/replica/driver/topic_catalog.h"
#include "broker/routing/remote_calls.h"

namespace catamaran::broker {

// The time that another broker has for a forwarded call, beyond what the call can wait there.
inline constexpr Duration kForwardTime = std::chrono::seconds(10);
// The same for a call that the other broker ends at a time limit of its own. Its answer then says
// more than a timeout would.
inline constexpr Duration kRemoteAnswerGrace = std::chrono::seconds(1);
// The same for a list, which is returned without the parts of slower brokers.
inline constexpr Duration kListTime = std::chrono::seconds(5);
// The pause before retrying a call that went to the wrong broker, so that new metadata can arrive.
inline constexpr Duration kRouteAgainAfter = std::chrono::milliseconds(50);

// Whether stale metadata on either broker might have caused this rejection. Nothing was done.
bool IsMisrouted(const absl::Status& status);
// The error for a call that was misrouted twice: kLeaderUnknown.
absl::Status MisroutedTwice(const absl::Status& status);
// kOutcomeUnknown: another broker's answer doesn't fit the request.
absl::Status MalformedAnswer();

// Serves a request on this broker.
template <class Request, class Response>
using ServeHere = std::function<void(Request, Reply<Response>)>;

// A call that the leader of one partition answers.
template <class Request, class Response>
struct LeaderCall {
  Method method;
  // Both are called for each attempt. `find` authorizes, and then uses Router::FindLeader.
  std::function<absl::StatusOr<BrokerId>()> find;
  std::function<Request()> request;
  ServeHere<Request, Response> here;
  MonotonicTime deadline = kNever;  // of another broker's answer
  bool repeatable = false;          // it's also retried after an unknown outcome
  // Returns an error inside the response that applies to all of it. Can be empty.
  std::function<absl::Status(const Response&)> error_in = nullptr;
};

// A call that the coordinator of a key answers, or each coordinator of a kind.
template <class Request, class Response>
struct CoordinatorCall {
  Method method;
  const char* subject;  // CoordinatedTopic::subject
  Request request;
  ServeHere<Request, Response> here;
  Duration wait{0};  // how long the coordinator can wait before it answers
};

// A thread-safe value. Each method replies exactly once, on any thread, perhaps before it returns.
// It checks no rights: the broker that serves a call checks them, for the original caller.
class Router {
 public:
  using CancelCall = RemoteCalls::CancelCall;
  template <class Response>
  using Gathered = absl::AnyInvocable<void(std::vector<absl::StatusOr<Response>>)>;

  // What it points to must outlive the calls, and so must the router.
  struct Options {
    BrokerId self = kNoBroker;
    Clock* clock = nullptr;
    Executor* executor = nullptr;
    TopicCatalog* catalog = nullptr;
    RemoteCalls* calls = nullptr;                 // null: this broker is alone
    const std::atomic<bool>* stopping = nullptr;  // once it's true, nothing is retried
  };
  Router() = default;  // can only say that it forwards nothing
  explicit Router(const Options& options) : options_(options) {}

  // Whether a call that this broker can't serve goes to another one. It's forwarded only once.
  bool Forwards(const CallContext& call) const {
    return options_.calls != nullptr && !call.forwarded;
  }
  // Whether `broker` is another one that can be called. If not, this broker serves or rejects.
  bool IsRemote(BrokerId broker) const {
    return options_.calls != nullptr && broker != options_.self && broker != kNoBroker;
  }
  // The other brokers that aren't fenced, and can be called.
  std::vector<BrokerId> OtherBrokers(const metadata::MetadataImage& image) const;
  // The broker that serves a call for the partition, according to the metadata of `topic`: this
  // one, or the leader if the call can be forwarded. Errors: as TopicCatalog::CheckLeader.
  absl::StatusOr<BrokerId> FindLeader(const CallContext& call, const CatalogTopic& topic,
                                      PartitionIndex partition) const;
  // The broker that serves a call for the controller: `controller` if the call can be forwarded to
  // it, or else this one, which then rejects the call unless it's the controller.
  BrokerId FindController(const CallContext& call, BrokerId controller) const {
    return Forwards(call) && IsRemote(controller) ? controller : options_.self;
  }
  // Of a forwarded call that can wait for `wait`.
  MonotonicTime DeadlineOf(const CallContext& call, Duration wait) const {
    return std::min(call.deadline, Now() + wait + kForwardTime);
  }
  MonotonicTime Now() const { return options_.clock->Now(); }
  // Runs `retry` after kRouteAgainAfter.
  void RetrySoon(Task retry) const;

  // As in RemoteCalls, for calls to brokers that are IsRemote.
  absl::StatusOr<StreamCredit> ReserveParts(int64_t bytes) const {
    return options_.calls->ReserveParts(bytes);
  }

  // One attempt at a broker that IsRemote. Errors: those of RemoteCalls::Call.
  template <class Response, class Request>
  CancelCall Call(BrokerId broker, Method method, const Caller& caller, const Request& request,
                  MonotonicTime deadline, Reply<Response> reply) const {
    return options_.calls->Call(
        broker, method, caller, request.SerializeAsString(), deadline,
        [reply = std::move(reply)](absl::StatusOr<std::string> answer) mutable {
          if (!answer.ok()) return reply(answer.status());
          Response response;
          if (!response.ParseFromString(*answer)) return reply(MalformedAnswer());
          reply(std::move(response));
        });
  }

  // Serves or forwards the call. If it went to the wrong broker, it's retried once.
  template <class Request, class Response>
  void AtLeader(const CallContext& call, LeaderCall<Request, Response> parts,
                Reply<Response> reply) const {
    TryLeader(std::make_shared<Attempts<Request, Response>>(
        Attempts<Request, Response>{call, std::move(parts), std::move(reply)}));
  }

  // Serves the call with here(request, reply), or forwards it to `controller`. It isn't retried.
  template <class Request, class Response, class Here>
  void AtController(const CallContext& call, BrokerId controller, Method method,
                    const Request& request, const Here& here, Reply<Response> reply) const {
    if (FindController(call, controller) == options_.self) return here(request, std::move(reply));
    Call<Response>(controller, method, call.caller, request, DeadlineOf(call, Duration(0)),
                   std::move(reply));
  }

  // Returns the reply for a service's Locate, which authorizes and finds the coordinator. The call
  // is then served or forwarded, and isn't retried.
  template <class Request, class Response>
  Reply<BrokerId> AtCoordinator(const CallContext& call, CoordinatorCall<Request, Response> parts,
                                Reply<Response> reply) const {
    return [this, call, parts = std::move(parts),
            reply = std::move(reply)](const absl::StatusOr<BrokerId>& found) mutable {
      if (!found.ok()) return reply(found.status());
      if (*found == options_.self) return parts.here(std::move(parts.request), std::move(reply));
      if (!Forwards(call)) {
        return reply(CoordinatorChanges(parts.subject, "another broker is now the coordinator"));
      }
      // The other broker locates the coordinator, too.
      Call<Response>(*found, parts.method, call.caller, parts.request,
                     DeadlineOf(call, kCoordinatorWaitMax + parts.wait), std::move(reply));
    };
  }

  // Collects the answers of `coordinators` in any order, or only this broker's for a forwarded
  // call. kNoBroker among them adds an error.
  template <class Request, class Response>
  void AtAllCoordinators(const CallContext& call, std::set<BrokerId> coordinators,
                         const CoordinatorCall<Request, Response>& parts,
                         std::type_identity_t<Gathered<Response>> done) const {
    if (!Forwards(call)) coordinators = {options_.self};
    const auto here = [&parts](BrokerId broker, Reply<Response> add) {
      broker == kNoBroker ? add(SomeHaveNoCoordinator(parts.subject))
                          : parts.here(parts.request, std::move(add));
    };
    Gather<Response>({coordinators.begin(), coordinators.end()}, parts.method, call.caller,
                     parts.request, std::min(call.deadline, Now() + parts.wait + kListTime), here,
                     std::move(done));
  }

  // Collects the answers of `brokers` in any order. here(broker, reply) gives the answer of each
  // one that isn't remote; pass kNotHere if all are.
  static constexpr auto kNotHere = [](BrokerId, const auto&) {};
  template <class Response, class Request, class Here>
  void Gather(const std::vector<BrokerId>& brokers, Method method, const Caller& caller,
              const Request& request, MonotonicTime deadline, const Here& here,
              Gathered<Response> done) const {
    using Answers = std::vector<absl::StatusOr<Response>>;
    const auto join = Join<Answers>::Of(brokers.size(), {}, std::move(done));
    const auto add = [join](absl::StatusOr<Response> answer) {
      join->Add([&](Answers& all) { all.push_back(std::move(answer)); });
    };
    for (const BrokerId broker : brokers) {
      if (IsRemote(broker)) {
        Call<Response>(broker, method, caller, request, deadline, add);
      } else {
        here(broker, add);
      }
    }
  }

 private:
  template <class Request, class Response>
  struct Attempts {
    CallContext call;
    LeaderCall<Request, Response> parts;
    Reply<Response> reply;
    bool was_retried = false;
  };

  static absl::Status SomeHaveNoCoordinator(const char* subject);

  template <class Request, class Response>
  void TryLeader(const std::shared_ptr<Attempts<Request, Response>>& attempts) const {
    const auto& [call, parts, reply, was_retried] = *attempts;
    const absl::StatusOr<BrokerId> leader = parts.find();
    if (!leader.ok()) return attempts->reply(leader.status());
    const auto answered = [this, attempts](absl::StatusOr<Response> response) {
      OnLeadersAnswer(attempts, std::move(response));
    };
    if (*leader == options_.self) return parts.here(parts.request(), answered);
    CancelCall cancel = Call<Response>(*leader, parts.method, call.caller, parts.request(),
                                       parts.deadline, answered);
    if (call.cancellation != nullptr) call.cancellation->OnCancel(std::move(cancel));
  }

  template <class Request, class Response>
  void OnLeadersAnswer(const std::shared_ptr<Attempts<Request, Response>>& attempts,
                       absl::StatusOr<Response> response) const {
    const LeaderCall<Request, Response>& parts = attempts->parts;
    absl::Status status = response.status();
    if (status.ok() && parts.error_in) status = parts.error_in(*response);
    const bool again =
        IsMisrouted(status) || (parts.repeatable && ReasonOf(status) == Reason::kOutcomeUnknown);
    if (status.ok() || !again || !Forwards(attempts->call)) {
      attempts->reply(std::move(response));
    } else if (std::exchange(attempts->was_retried, true) || *options_.stopping) {
      attempts->reply(MisroutedTwice(status));
    } else {
      RetrySoon([this, attempts] { TryLeader(attempts); });
    }
  }

  Options options_;
};

}  // namespace catamaran::broker
