#include "broker/front/kafka/session.h"

#include <chrono>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "base/varint.h"
#include "broker/front/kafka/conversation.h"
#include "broker/front/kafka/session_home.h"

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

}  // namespace

class Session::Request final : public Turn, public std::enable_shared_from_this<Request> {
 public:
  Request(Session& session, ParsedRequest request)
      : parsed(std::move(request)), home_(session.home_), session_(session.weak_from_this()) {}

  void Answer(std::vector<Buffer> parts) {
    InSession([this, parts = std::move(parts)](Session&) mutable { answer = std::move(parts); });
  }
  bool Reserve(size_t bytes) override {
    const std::shared_ptr<Session> session = session_.lock();
    if (bytes <= kUnsentBytesMax || session == nullptr) return true;
    // The answer to a write frees more memory than it takes.
    const Work answer_work = is_produce() ? Work::kControl : work();
    credit = home_->parts()
                 .admission
                 ->AdmitAnswer(session->client_.caller.address, static_cast<int64_t>(bytes),
                               answer_work, session_)
                 .value_or(nullptr);
    return credit != nullptr;
  }
  void EndWithoutResponse() override { Answer({}); }
  void LetNextBegin() override {
    InSession([this](Session&) { lets_next_begin = true; });
  }
  void Disconnect(const std::string& why) override {
    InSession([why](Session& session) { session.Disconnect(why); });
  }

  bool is_produce() const { return parsed.handler->api.key == ProduceRequest::kApi.key; }
  Work work() const { return WorkOf(parsed.handler->operation, parsed.handler->resource); }

  ParsedRequest parsed;
  Admission::Ticket ticket;
  std::shared_ptr<CallCancellation> cancellation;
  StreamCredit credit;  // for the answer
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

Session::Session(std::shared_ptr<SessionHome> home, Client client)
    : home_(std::move(home)), client_(std::move(client)), active_at_(home_->Now()) {}

void Session::Attach(std::shared_ptr<FrameStream> stream) {
  stream_ = std::move(stream);
  home_->Add(shared_from_this());
}

// ---- the connection ----

size_t Session::FrameBytesMax() const { return home_->parts().request_bytes_max; }

bool Session::OnPart(std::string_view arrived) {
  active_at_ = home_->Now();
  in_frame_ = true;
  home_->Hold(this, arrived.size());
  if (arrived.size() <= kUnpausedProduceBytes || stream_ == nullptr) return true;
  const bool is_produce = LoadBigEndian<int16_t>(arrived.data()) == ProduceRequest::kApi.key;
  paused_ = (is_produce || arrived.size() > kUnpausedOtherBytes) && home_->Pauses(this);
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
  in_frame_ = false;
  if (MaybeMove(frame)) return;
  absl::StatusOr<ParsedRequest> parsed = ParseRequest(frame);
  if (!parsed.ok()) return Disconnect(std::string(parsed.status().message()));
  const size_t memory = parsed->bytes + parsed->decoded_bytes;
  waiting_ = std::make_shared<Request>(*this, *std::move(parsed));
  Advance();
  if (waiting_ != nullptr) home_->Hold(this, memory);
}

bool Session::MaybeMove(const Buffer& frame) {
  const size_t shard = client_.conversation->favorite_shard().value_or(home_->shard());
  if (shard == home_->shard() || !running_.empty()) return false;
  Channel socket = stream_->Detach();
  if (!socket.is_open()) return false;
  stream_ = nullptr;
  home_->parts().move(shard, std::move(socket), client_, frame);
  home_->Remove(this);
  return true;
}

void Session::OnSent() {
  active_at_ = home_->Now();
  if (waiting_ != nullptr) Advance();
}

void Session::OnTooLarge(size_t bytes) {
  if (bytes == LoadBigEndian<uint32_t>("PRI ")) {
    return home_->Report(client_.caller, "It speaks gRPC. Give it the port of listen.client.");
  }
  home_->Report(
      client_.caller,
      Cat("Its request has ", bytes, " bytes, and kafka.request_bytes is ", FrameBytesMax(),
          ". Lower the client's request size, or raise the limit. A client that uses TLS causes "
          "this, too: set security.protocol=PLAINTEXT."));
}

// A request that has arrived still runs: a producer with acks=0 closes right after its last one.
void Session::OnClosed(const std::string&) {
  stream_ = nullptr;
  if (waiting_ != nullptr && !waiting_->is_produce()) waiting_ = nullptr;
  for (const auto& request : running_) {
    if (request->cancellation != nullptr) request->cancellation->Cancel();
  }
  Advance();
}

void Session::Disconnect(const std::string& why) {
  if (stream_ != nullptr) {
    if (!why.empty()) home_->Report(client_.caller, why);
    stream_->Close(in_frame_ ? Duration(0) : kLinger);  // half a request can be large
  }
  waiting_ = nullptr;
  OnClosed(why);
}

void Session::CheckSilence(MonotonicTime now) {
  if (awaits_admission_ && waiting_ != nullptr) {
    home_->parts().admission->MakeRoom(client_.caller.address, 1, waiting_->work());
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
  }
  if (MayBegin()) Begin();
  if (stream_ == nullptr && waiting_ == nullptr) home_->Remove(this);
}

void Session::SendAnswer(Request& request) {
  std::vector<Buffer> parts = *std::move(request.answer);
  size_t bytes = 0;
  for (const Buffer& part : parts) bytes += part.size();
  if (request.credit == nullptr && !request.Reserve(bytes)) {
    return Disconnect("Its answer doesn't fit into limits.inflight_bytes at the moment.");
  }
  // Ends when the answer has left.
  if (request.credit != nullptr) parts.push_back(Buffer::Wrap("", std::move(request.credit)));
  stream_->Send(parts);
}

bool Session::MayBegin() const {
  if (waiting_ == nullptr || awaits_admission_) return false;
  if (stream_ != nullptr && stream_->queued_bytes() > kUnsentBytesMax) return false;
  if (running_.empty()) return true;
  return waiting_->is_produce() && running_.back()->lets_next_begin &&
         running_.size() < kOverlappingRequestsMax;
}

void Session::Begin() {
  const SessionParts& parts = home_->parts();
  ParsedRequest& parsed = waiting_->parsed;
  if (!waiting_->ticket) {
    const RequestSize size{static_cast<int64_t>(parsed.bytes),
                           static_cast<int64_t>(parsed.decoded_bytes)};
    absl::StatusOr<Admission::Ticket> ticket = parts.admission->AdmitInTurn(
        client_.caller.address, size.counted(), waiting_->work(), weak_from_this());
    // This broker is starting, or was removed. The client turns to another one.
    if (!ticket.ok()) return Disconnect("");
    waiting_->ticket = *std::move(ticket);
    awaits_admission_ = !waiting_->ticket;
    if (awaits_admission_) return;
  }
  const std::shared_ptr<Request> request = running_.emplace_back(std::move(waiting_));
  if (!request->is_produce()) request->cancellation = std::make_shared<CallCancellation>();
  home_->Hold(this, 0);
  parts.counters->Add(Counter::kKafkaRequests);

  Call call;
  call.caller = client_.caller;
  call.cancellation = request->cancellation;
  call.context = parts.context;
  call.version = parsed.version;
  call.client_id = std::move(parsed.client_id);
  call.executor = home_;
  call.conversation = client_.conversation;
  call.turn = request;
  std::exchange(parsed.run, nullptr)(call, [request](Handler::Transfer response) {
    request->Answer(EncodeResponse(request->parsed, response));
  });
  if (stream_ != nullptr) stream_->Resume();
}

}  // namespace catamaran::broker::kafka
