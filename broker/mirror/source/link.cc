#include "broker/mirror/source/link.h"

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "base/net/peer_certificate.h"
#include "base/text.h"
#include "broker/security/scram.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kSentMax = 32;
constexpr size_t kDecodedBytesPerByte = 3;
constexpr size_t kNonceBytes = 24;

// All that a source is asked. Kafka 2.1 has each lower version.
struct UsedApi {
  std::string_view name;
  int16_t version_min;
  int16_t version_max;
  SourceUse needs = SourceUse::kReads;
};
constexpr UsedApi kUsedApis[] = {
    {"ApiVersions", 0, 0},
    {"DescribeAcls", 1, 3},
    {"DescribeConfigs", 1, 4},
    {"DescribeGroups", 0, 5},
    {"DescribeLogDirs", 1, 4},               // only if it's offered
    {"DescribeShareGroupOffsets", 0, 1},     // only if it lists a share group; since Kafka 4.1
    {"DescribeUserScramCredentials", 0, 0},  // only after an adoption, so of a Catamaran
    {"Fetch", 10, 13},
    {"FindCoordinator", 1, 3},  // only if it has groups, or it could create their topic
    {"ListGroups", 0, 4},
    {"ListOffsets", 4, 7},
    {"Metadata", 7, 12},
    {"OffsetFetch", 2, 7},  // later ones have other fields
    {"OffsetForLeaderEpoch", 2, 4},
    {"SaslAuthenticate", 0, 2},
    {"SaslHandshake", 1, 1},
    {"AlterShareGroupOffsets", 0, 0, SourceUse::kWrites},  // since Kafka 4.1
    {"InitProducerId", 0, 4, SourceUse::kWrites},
    {"OffsetCommit", 2, 8, SourceUse::kWrites},
    {"Produce", 3, 9, SourceUse::kWrites},
};

const UsedApi* FindUsed(const kafka::Api& api) {
  const UsedApi* used =
      absl::c_find_if(kUsedApis, [&](const UsedApi& one) { return one.name == api.name; });
  return used != std::end(kUsedApis) ? used : nullptr;
}

}  // namespace

template <class Request>
void Link::SendFirst(Request request, void (Link::*next)(const typename Request::Response&)) {
  Send(MakeExchange(std::move(request), [this, next](const auto& response) {
    if (response.ok()) (this->*next)(*response);
  }));
}

Link::Link(const SourceContext* source_context, const HostPort& address, size_t answer_bytes_max,
           SourceUse use)
    : source_context_(*source_context),
      answer_bytes_max_(answer_bytes_max),
      use_(use),
      sasl_(&login_, absl::BytesToHexString(SecureRandomBytes(kNonceBytes))) {
  if (!source_context_.source.hosts.Allows(address.host)) {
    Fail(MakeError(Reason::kPermissionDenied,
                   "The source advertises a host that isn't allowed. If it's the source's, add it "
                   "to allowed_hosts."));
    return;
  }
  connection_ = source_context_.source.connect(
      address, answer_bytes_max_, source_context_.executor,
      {.on_message = [this](const Buffer& frame) { OnFrame(frame); },
       .on_closed = [this](const absl::Status& why) { OnBroken(FromAbsl(why.message())); },
       .on_progress =
           [this] {
             if (state_ == State::kOpen) WakeAfter(kAnswerTimeMax);
           }});
  offered_[kafka::ApiVersionsRequest::kApi.key] = {};
  SendFirst(kafka::ApiVersionsRequest(), &Link::OnVersions);
}

Link::~Link() { source_context_.executor->Cancel(timer_); }

bool Link::Offers(const kafka::Api& api) const {
  const UsedApi* used = FindUsed(api);
  const auto offer = offered_.find(api.key);
  return used != nullptr && offer != offered_.end() &&
         std::max(used->version_min, offer->second.min_version) <=
             std::min(used->version_max, offer->second.max_version);
}

void Link::Become(State next) {
  CATAMARAN_CHECK(next > state_, "a link never returns to an earlier state");
  state_ = next;
  CheckInvariants();
}

void Link::CheckInvariants() const {
  CATAMARAN_CHECK(failure_.ok() == (connection_ != nullptr), "a failure ends the connection");
  CATAMARAN_CHECK(sent_.size() <= (state_ == State::kOpen ? kSentMax : 1),
                  "no call is sent before the login has ended, and few at a time after it");
  CATAMARAN_CHECK(state_ == State::kOpen || !has_served_, "only an open link answers calls");
}

// ---- opening ----

void Link::OnVersions(const kafka::ApiVersionsResponse& response) {
  if (response.error_code != kafka::ErrorCode::kNone) {
    return Fail(MakeError(Reason::kUnsupportedVersion,
                          Cat("The source answers ApiVersions with Kafka's error ",
                              static_cast<int>(response.error_code), ".")));
  }
  for (const auto& api : response.api_keys) offered_[api.api_key] = api;
  Become(login_.mechanism.empty() ? State::kOpen : State::kLoggingIn);
  if (state_ == State::kLoggingIn)
    SendFirst(kafka::SaslHandshakeRequest{login_.mechanism}, &Link::OnHandshake);
}

void Link::OnHandshake(const kafka::SaslHandshakeResponse& response) {
  if (response.error_code == kafka::ErrorCode::kNone)
    return SendFirst(kafka::SaslAuthenticateRequest{{sasl_.First()}}, &Link::OnChallenge);
  Fail(MakeError(
      Reason::kUnauthenticated,
      response.mechanisms.empty()
          ? "This listener of the source takes no login with SASL. Use another port, or remove the "
            "login."
          : Cat("The source doesn't take ", login_.mechanism, ". Set mechanism to one of ",
                login_.Quote(absl::StrJoin(response.mechanisms, ", ")), ".")));
}

void Link::OnChallenge(const kafka::SaslAuthenticateResponse& response) {
  if (response.error_code != kafka::ErrorCode::kNone) {
    return Fail(
        MakeError(Reason::kUnauthenticated,
                  Cat("The source refuses the login with ", login_.mechanism, ": ",
                      login_.Quote(response.error_message.value_or("")), ". Check ",
                      login_.mechanism == kOAuthBearer ? "token_file and token_extensions."
                                                       : "user, password_file and mechanism.")));
  }
  const auto next = sasl_.Next(response.auth_bytes.value);
  if (!next.ok()) return Fail(next.status());
  if (next->has_value())
    return SendFirst(kafka::SaslAuthenticateRequest{{**next}}, &Link::OnChallenge);
  Become(State::kOpen);
}

// ---- requests ----

void Link::SendWaiting() {
  if (!failure_.ok()) return WakeAfter(Duration(0));
  const size_t sent_max = use_ == SourceUse::kWrites && !has_served_ ? 1 : kSentMax;
  for (; failure_.ok() && state_ == State::kOpen && !waiting_.empty() && sent_.size() < sent_max;
       waiting_.pop_front())
    Send(std::move(waiting_.front()));
}

void Link::Send(Exchange exchange) {
  if (sent_.empty()) WakeAfter(state_ == State::kGreeting ? kGreetingTimeMax : kAnswerTimeMax);
  kafka::SentRequest& header = sent_.emplace_back(std::move(exchange)).header;
  const UsedApi* used = FindUsed(header.api);
  CATAMARAN_CHECK(used != nullptr && used->needs <= use_, "a source is only read");
  const auto offer = offered_.find(header.api.key);
  if (offer != offered_.end())
    header.version =
        std::min({used->version_max, offer->second.max_version, sent_.back().version_max});
  if (offer == offered_.end() ||
      header.version < std::max(used->version_min, offer->second.min_version)) {
    return Fail(MakeError(
        Reason::kUnsupportedVersion,
        Cat("The source has no version from ", used->version_min, " to ", used->version_max, " of ",
            used->name, ". Use a broker's port, with the protocol of Kafka 2.1 or later.")));
  }
  header.correlation_id = last_id_ = last_id_ % INT32_MAX + 1;
  const absl::Status sent =
      connection_->Send(kafka::WriteRequestFrame(header, "catamaran-mirror", sent_.back().write));
  if (!sent.ok()) Fail(sent);
}

void Link::OnFrame(const Buffer& frame) {
  if (sent_.empty()) return OnBroken("The source has sent an answer without a request");
  const absl::Status read = kafka::ReadResponseFrame(
      sent_.front().header, frame, kDecodedBytesPerByte * answer_bytes_max_, sent_.front().read);
  if (!read.ok()) return Fail(read);
  const Exchange answered = std::move(sent_.front());
  sent_.pop_front();
  has_served_ = state_ == State::kOpen;
  WakeAfter(kAnswerTimeMax);
  answered.done(read);
  SendWaiting();
  CheckInvariants();
}

// ---- failures ----

// Kafka closes a connection without a reason, so the moment is the only hint.
void Link::OnBroken(std::string_view why) {
  std::string_view advice;
  if (why.find(kCertificateRefusal) != why.npos) {
    advice = " Check tls_ca and tls_server_name.";
  } else if (why.ends_with("refused")) {
    advice = " Check that a broker runs at this address.";
  } else if (state_ == State::kGreeting) {
    advice = source_context_.source.has_tls
                 ? " Check that it's a port for Kafka's clients, and whether it needs "
                   "tls_certificate or tls = false."
                 : " Check that it's a port for Kafka's clients, and whether it needs tls = true.";
  } else if (!has_served_ && login_.mechanism.empty()) {
    advice = " It might need a login: set user and password_file.";
  }
  Fail(absl::UnavailableError(Cat(why, ".", advice)));
}

void Link::Fail(const absl::Status& why) {
  failure_.Update(why);
  connection_ = nullptr;
  WakeAfter(Duration(0));
}

void Link::WakeAfter(Duration time) {
  source_context_.executor->Cancel(timer_);
  timer_ =
      source_context_.executor->PostAt(source_context_.clock->Now() + time, [this] { OnTimer(); });
}

void Link::OnTimer() {
  if (!failure_.ok()) {
    for (const Exchange& exchange : std::exchange(sent_, {})) exchange.done(failure_);
    for (const Exchange& exchange : std::exchange(waiting_, {})) exchange.done(failure_);
  } else if (!sent_.empty()) {
    Fail(absl::UnavailableError(
        state_ == State::kGreeting
            ? "The source doesn't answer. Check that it runs, and that no firewall is in between."
            : Cat("The source didn't answer ", sent_.front().header.api.name, " in time.")));
  }
}

}  // namespace catamaran::broker::mirror
