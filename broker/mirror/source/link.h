// One connection to one broker of a source.
//
// clang-format off
//   state       event                                   next state
//   greeting    the answer to ApiVersions, with a login  logging in
//   greeting    the same, without a login                open
//   logging in  the last answer of SASL                  open
//   any         a failure, or an answer that is late     the same, but failed
// clang-format on
//
// A failed link has no connection. All calls, also later ones, get its first error.
#pragma once

#include <deque>
#include <map>
#include <memory>

#include "broker/kafka_wire/client_frames.h"
#include "broker/kafka_wire/discovery.h"
#include "broker/mirror/source/source.h"

namespace catamaran::broker::mirror {

inline constexpr Duration kGreetingTimeMax = std::chrono::seconds(5);
inline constexpr Duration kAnswerTimeMax = std::chrono::seconds(10);
// Later versions have only the ids of topics.
inline constexpr int16_t kLastFetchByName = 12;

// Only a return writes (N6 in docs/invariants.md).
enum class SourceUse : uint8_t { kReads, kWrites };

// Greets a broker, logs in, and then sends calls in the newest version that both sides know. It
// never reconnects: its owner, a SourceClient or a BrokerFanOut, replaces a failed one.
//
// Use it on the source's executor, and don't destroy it within an answer. No answer comes within
// Call(), or after the destructor.
class Link {
 public:
  // `source_context` must outlive it. One that writes sends its first call alone, so that the
  // caller can Fail() it at the wrong cluster.
  Link(const SourceContext* source_context, const HostPort& address, size_t answer_bytes_max,
       SourceUse use = SourceUse::kReads);
  ~Link();
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  // Whether the source has a version of it that a mirror can use. Known once the link is open.
  bool Offers(const kafka::Api& api) const;

  // `done` gets an absl::StatusOr of the response. Answers keep the order of the calls, whose
  // number the caller bounds.
  template <class Request, class Done>
  void Call(Request request, Done done, int16_t version_max = INT16_MAX) {
    waiting_.push_back(MakeExchange(std::move(request), std::move(done)));
    waiting_.back().version_max = version_max;
    SendWaiting();
  }
  void Fail(const absl::Status& why);

 private:
  enum class State : uint8_t { kGreeting, kLoggingIn, kOpen };
  struct Exchange {
    kafka::SentRequest header;
    std::function<void(kafka::Wire&)> write;
    std::function<void(kafka::Wire&)> read;
    std::function<void(const absl::Status&)> done;
    int16_t version_max = INT16_MAX;
  };

  template <class Request, class Done>
  static Exchange MakeExchange(Request request, Done done) {
    using Response = typename Request::Response;
    const auto response = std::make_shared<Response>();
    return {{Request::kApi},
            [request = std::move(request)](kafka::Wire& out) mutable { request.Transfer(out); },
            [response](kafka::Wire& in) { response->Transfer(in); },
            [response, done = std::move(done)](const absl::Status& status) {
              done(status.ok() ? absl::StatusOr<Response>(std::move(*response)) : status);
            }};
  }

  template <class Request>
  void SendFirst(Request request, void (Link::*next)(const typename Request::Response&));
  void OnVersions(const kafka::ApiVersionsResponse& response);
  void OnHandshake(const kafka::SaslHandshakeResponse& response);
  void OnChallenge(const kafka::SaslAuthenticateResponse& response);

  void Become(State next);
  void CheckInvariants() const;

  void SendWaiting();
  void Send(Exchange exchange);
  void OnFrame(const Buffer& frame);
  void OnBroken(std::string_view why);
  void WakeAfter(Duration time);
  void OnTimer();

  const SourceContext& source_context_;
  const SourceLogin& login_ = source_context_.source.login;
  const size_t answer_bytes_max_;
  const SourceUse use_;
  SaslClient sasl_;
  State state_ = State::kGreeting;
  absl::Status failure_;
  std::unique_ptr<Connection> connection_;                         // null after a failure
  std::map<int16_t, kafka::ApiVersionsResponse::ApiKey> offered_;  // by key
  std::deque<Exchange> waiting_;
  std::deque<Exchange> sent_;
  int32_t last_id_ = 0;
  bool has_served_ = false;  // it has answered a call of its owner
  TimerId timer_ = kNoTimer;
};

}  // namespace catamaran::broker::mirror
