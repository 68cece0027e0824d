#include "broker/front/kafka/session.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "base/varint.h"
#include "broker/front/kafka/conversation.h"
#include "broker/front/kafka/session_home.h"
#include "broker/front/kafka/throttle.h"
#include "broker/front/kafka/translate.h"
#include "broker/security/budgets.h"
#include "broker/service/service_context.h"

namespace catamaran::broker::kafka {
namespace {

// Kafka's connections.max.idle.ms, which its clients stay below.
constexpr Duration kIdleMax = std::chrono::minutes(10);
constexpr Duration kSilenceInRequestMax = std::chrono::seconds(30);
constexpr Duration kLinger = std::chrono::seconds(1);
// No request begins while more than this waits for the client. Larger answers count in Admission.
constexpr size_t kUnsentBytesMax = 16 << 10;
// So much of a request is read also while others wait for memory. Heartbeats and commits fit.
constexpr size_t kUnpausedProduceBytes = 16 << 10;
constexpr size_t kUnpausedOtherBytes = 1 << 20;
constexpr Duration kDebtCheckInterval = std::chrono::seconds(1);
// The first two bytes of a client that uses TLS.
constexpr size_t kTlsRecordStart = 0x1603;

}  // namespace

class Session::Request final : public Turn, public std::enable_shared_from_this<Request> {
 public:
  Request(Session& session, ParsedRequest request)
      : parsed(std::move(request)), home_(session.home_), session_(session.weak_from_this()) {}

  void Answer(std::vector<Buffer> parts, Duration pause = Duration(0)) {
    InSession([this, parts = std::move(parts), pause](Session& session) mutable {
      answer = std::move(parts);
      session.Mute(pause);
    });
  }
  bool Reserve(size_t bytes) override { return ReserveAs(work(), bytes); }
  bool ReserveAs(Work answer_work, size_t bytes) {
    const std::shared_ptr<Session> session = session_.lock();
    if (bytes <= kUnsentBytesMax || session == nullptr) return true;
    credit =
        home_->parts()
            .admission
            ->AdmitAnswer(session->sender(), static_cast<int64_t>(bytes), answer_work, session_)
            .value_or(nullptr);
    return credit != nullptr;
  }
  void EndWithoutResponse() override { Answer({}); }
  void EndWithFrame(Buffer frame) override { Answer({std::move(frame)}); }
  void LetNextBegin() override {
    InSession([this](Session&) { lets_next_begin = true; });
  }
  void Disconnect(const std::string& why) override {
    InSession([why](Session& session) { session.Disconnect(why); });
  }

  bool is_produce() const { return parsed.handler->api.key == ProduceRequest::kApi.key; }
  bool is_of_login() const { return IsOfLogin(parsed.handler->api.key); }
  Work work() const { return WorkOf(parsed.handler->operation, parsed.handler->resource); }

  ParsedRequest parsed;
  Admission::Ticket ticket;
  std::shared_ptr<CallCancellation> cancellation;
  std::optional<Throttle> throttle;  // while the cluster has quotas
  StreamCredit credit;               // for the answer
  bool lets_next_begin = false;
  std::optional<std::vector<Buffer>> answer;

 private:
  template <class Change>
  void InSession(Change change) {
    home_->Post([self = shared_from_this(), change = std::move(change)]() mutable {
      const std::shared_ptr<Session> session = self->session_.lock();
      if (session == nullptr) return;
      change(*session);
      session->Advance();
    });
  }

  const std::shared_ptr<SessionHome> home_;
  const std::weak_ptr<Session> session_;
};

Session::Session(std::shared_ptr<SessionHome> home, std::shared_ptr<Conversation> conversation)
    : home_(std::move(home)), conversation_(std::move(conversation)), active_at_(home_->Now()) {}

const Caller& Session::caller() const { return conversation_->login.caller(); }

void Session::Attach(std::shared_ptr<FrameStream> stream) {
  stream_ = std::move(stream);
  home_->Add(shared_from_this());
}

// ---- the connection ----

// Once for each principal, so that a connection from before the budgets stays without one.
const Sender& Session::sender() {
  if (sender_of_ != caller().principal) {
    sender_of_ = caller().principal;
    sender_ = {caller().address, OwnerOf(home_->parts().context->service->security, caller())};
  }
  return sender_;
}

size_t Session::FrameBytesMax() const {
  return conversation_->login.is_served() ? home_->request_bytes_max() : kBytesBeforeLoginMax;
}

bool Session::TakesFrame() const {
  return waiting_ == nullptr && !muted_until_.has_value() && conversation_->login.takes_frame();
}

bool Session::OnPart(std::string_view arrived, size_t frame_bytes) {
  active_at_ = home_->Now();
  if (!std::exchange(in_frame_, true)) held_ = &home_->HeldOf(frame_bytes);
  held_->Hold(this, arrived.size());
  if (arrived.size() <= kUnpausedProduceBytes || stream_ == nullptr) return true;
  const bool is_produce = LoadBigEndian<int16_t>(arrived.data()) == ProduceRequest::kApi.key;
  paused_ = (is_produce || arrived.size() > kUnpausedOtherBytes) && held_->Pauses(this);
  return !paused_;
}

void Session::ResumeReading() {
  paused_ = false;
  active_at_ = home_->Now();
  if (stream_ != nullptr) stream_->Resume();
}

bool Session::waits_for_broker() const {
  if (paused_ || awaits_admission_) return true;
  return waiting_ != nullptr && !running_.empty() && running_.front()->work() != Work::kReading;
}

void Session::OnFrame(Buffer frame) {
  active_at_ = home_->Now();
  if (!std::exchange(in_frame_, false)) held_ = &home_->HeldOf(frame.size());
  if (MaybeMove(frame)) return;
  const Login& login = conversation_->login;
  if (!login.awaits_bare_token() && frame.size() >= sizeof(int16_t)) {
    const std::string refusal = login.CheckRequest(LoadBigEndian<int16_t>(frame.view().data()));
    if (!refusal.empty()) return Disconnect(refusal);
  }
  absl::StatusOr<ParsedRequest> parsed =
      login.awaits_bare_token() ? ParseBareToken(frame) : ParseRequest(frame);
  if (!parsed.ok()) return Disconnect(std::string(parsed.status().message()));
  const size_t memory = parsed->bytes + parsed->decoded_bytes;
  waiting_ = std::make_shared<Request>(*this, *std::move(parsed));
  Advance();
  if (waiting_ != nullptr) held_->Hold(this, memory);
}

bool Session::MaybeMove(const Buffer& frame) {
  const size_t shard = conversation_->favorite_shard().value_or(home_->shard());
  if (shard == home_->shard() || !running_.empty() || muted_until_.has_value()) return false;
  Channel channel = stream_->Detach();
  if (!channel.is_open()) return false;
  stream_ = nullptr;
  home_->parts().move(shard, std::move(channel), conversation_, frame);
  home_->Remove(this);
  return true;
}

void Session::OnSent() {
  active_at_ = home_->Now();
  if (waiting_ != nullptr) Advance();
}

void Session::OnTooLarge(size_t bytes) {
  std::string why;
  if (bytes == LoadBigEndian<uint32_t>("PRI ")) {
    why = "It speaks gRPC. Give it the port of listen.client.";
  } else if (bytes >> 16 == kTlsRecordStart) {
    why = Cat("It uses TLS, and this listener doesn't. Set security.protocol to PLAINTEXT or ",
              "SASL_PLAINTEXT in the client, or ", TlsKeyOf(caller().listener), " on the broker.");
  } else if (!conversation_->login.is_served()) {
    why = Cat("Its request has ", bytes, " bytes, and the limit before a login is ",
              FrameBytesMax(), ". In the client, set security.protocol and sasl.mechanism.");
  } else {
    why = Cat("Its request has ", bytes, " bytes, and kafka.request_bytes is ", FrameBytesMax(),
              ". Lower the client's request size, or raise the limit.");
  }
  home_->Report(caller().address, why);
}

// A request that has arrived still runs: a producer with acks=0 closes right after its last one.
void Session::OnClosed(const std::string&) {
  const bool was_open = std::exchange(stream_, nullptr) != nullptr;
  if (waiting_ != nullptr && !waiting_->is_produce()) waiting_ = nullptr;
  for (const auto& request : running_) {
    if (request->cancellation != nullptr) request->cancellation->Cancel();
  }
  // Otherwise the conversation has ended before, or belongs to another shard.
  if (was_open) conversation_->share_sessions.EndAll(*home_->parts().context->service);
  Advance();
}

void Session::Disconnect(const std::string& why) {
  if (stream_ != nullptr) {
    if (!why.empty()) home_->Report(caller().address, why);
    stream_->Close(in_frame_ ? Duration(0) : kLinger);  // half a request can be large
  }
  waiting_ = nullptr;
  OnClosed(why);
}

void Session::CheckTime(MonotonicTime now) {
  if (const std::string why = conversation_->login.CheckTime(now); !why.empty()) {
    Disconnect(why);
  } else if (awaits_admission_ && waiting_ != nullptr) {
    home_->parts().admission->MakeRoom(sender(), 1, waiting_->work());
  } else if (paused_) {
    return;
  } else if (in_frame_ && now - active_at_ > kSilenceInRequestMax) {
    Disconnect("The client stopped in the middle of a request.");
  } else if (running_.empty() && now - active_at_ > kIdleMax) {
    Disconnect("");
  }
}

void Session::GiveUp() {
  home_->Post([self = shared_from_this()] {
    self->Disconnect("The client doesn't read its answers, and the broker needs their memory.");
  });
}

// ---- requests ----

void Session::OnTurn(Admission::Ticket ticket) {
  home_->Post([self = shared_from_this(), ticket = std::move(ticket)]() mutable {
    self->awaits_admission_ = false;
    if (self->waiting_ == nullptr) return;
    self->waiting_->ticket = std::move(ticket);
    self->Advance();
  });
}

void Session::Advance() {
  while (!running_.empty() && running_.front()->answer.has_value()) {
    const std::shared_ptr<Request> request = std::move(running_.front());
    running_.pop_front();
    request->ticket = Admission::Ticket();
    if (stream_ != nullptr && !request->answer->empty()) SendAnswer(*request);
    if (stream_ == nullptr || !request->is_of_login()) continue;
    const std::string& failure = conversation_->login.failure();
    if (!failure.empty()) return Disconnect(failure);
    stream_->Resume();
  }
  if (MayBegin()) Begin();
  if (stream_ == nullptr && waiting_ == nullptr) home_->Remove(this);
}

void Session::SendAnswer(Request& request) {
  std::vector<Buffer> parts = *std::move(request.answer);
  size_t bytes = 0;
  for (const Buffer& part : parts) bytes += part.size();
  // Handlers reserve the memory for records. Any other answer can use the control reserve, since it
  // must get through when records have filled the rest: also that of a fetch which gets none.
  if (request.credit == nullptr && !request.ReserveAs(Work::kControl, bytes)) {
    return Disconnect("Its answer doesn't fit into limits.inflight_bytes at the moment.");
  }
  // Ends when the answer has left.
  if (request.credit != nullptr) parts.push_back(Buffer::Wrap("", std::move(request.credit)));
  stream_->Send(parts);
}

bool Session::MayBegin() const {
  if (waiting_ == nullptr || awaits_admission_ || muted_until_.has_value()) return false;
  if (stream_ != nullptr && stream_->queued_bytes() > kUnsentBytesMax) return false;
  if (running_.empty()) return true;
  return waiting_->is_produce() && running_.back()->lets_next_begin &&
         running_.size() < kOverlappingRequestsMax;
}

void Session::Begin() {
  const SessionParts& parts = home_->parts();
  ParsedRequest& parsed = waiting_->parsed;
  if (!waiting_->ticket) {
    if (!Meter(*waiting_)) return;
    const RequestSize size{static_cast<int64_t>(parsed.bytes),
                           static_cast<int64_t>(parsed.decoded_bytes)};
    absl::StatusOr<Admission::Ticket> ticket =
        parts.admission->AdmitInTurn(sender(), size.counted(), waiting_->work(), weak_from_this());
    // This broker is starting, or was removed. The client turns to another one.
    if (!ticket.ok()) return Disconnect("");
    waiting_->ticket = *std::move(ticket);
    awaits_admission_ = !waiting_->ticket;
    if (awaits_admission_) return;
  }
  const std::shared_ptr<Request> request = running_.emplace_back(std::move(waiting_));
  if (!request->is_produce()) request->cancellation = std::make_shared<CallCancellation>();
  held_->Hold(this, 0);
  parts.counters->Add(Counter::kKafkaRequests);

  if (request->throttle.has_value()) {
    // At once, since produce requests overlap.
    if (request->is_produce()) Mute(request->throttle->ChargeProduced(parsed.bytes));
    const MonotonicTime start = home_->Now();
    Run(request);
    Mute(request->throttle->ChargeTime(home_->Now() - start));
  } else {
    Run(request);
  }
  if (stream_ != nullptr) stream_->Resume();
}

void Session::Run(const std::shared_ptr<Request>& request) {
  Call call;
  call.caller = caller();
  call.caller.client_id = std::move(request->parsed.client_id);
  call.cancellation = request->cancellation;
  call.context = home_->parts().context;
  call.version = request->parsed.version;
  call.executor = home_;
  call.conversation = conversation_;
  call.turn = request;
  std::exchange(request->parsed.run, nullptr)(
      call, [request](Handler::Transfer response, int32_t& throttle_time_ms) {
        const Duration pause = request->throttle ? request->throttle->Debt() : Duration(0);
        throttle_time_ms =
            static_cast<int32_t>(std::chrono::ceil<std::chrono::milliseconds>(pause).count());
        request->Answer(EncodeResponse(request->parsed, response), pause);
      });
}

// ---- quotas ----

// False: the caller owes more than one pause, so the request waits. Otherwise large requests, many
// connections or new ones would each get past the quota.
bool Session::Meter(Request& request) {
  Quotas* const quotas = home_->parts().context->service->security.quotas;
  if (quotas == nullptr || !quotas->any() || request.is_of_login()) return true;
  Caller payer = caller();
  payer.client_id = request.parsed.client_id;
  request.throttle.emplace(quotas, std::move(payer), request.parsed.handler->quota);
  if (request.throttle->Debt() < kThrottleMax) return true;
  Mute(kDebtCheckInterval);
  return false;
}

void Session::Mute(Duration pause) {
  if (pause <= Duration(0)) return;
  const bool has_timer = muted_until_.has_value();
  muted_until_ = std::max(muted_until_.value_or(MonotonicTime()), home_->Now() + pause);
  if (!has_timer) UnmuteLater();
}

void Session::UnmuteLater() {
  home_->PostAt(*muted_until_, [weak = weak_from_this()] {
    const std::shared_ptr<Session> self = weak.lock();
    if (self == nullptr) return;
    if (self->home_->Now() < *self->muted_until_) return self->UnmuteLater();
    self->muted_until_.reset();
    self->Advance();
    if (self->stream_ != nullptr) self->stream_->Resume();
  });
}

}  // namespace catamaran::broker::kafka
