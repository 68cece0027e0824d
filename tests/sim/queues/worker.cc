#include "tests/sim/queues/worker.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "base/error.h"
#include "client/rpc/rpc_status.h"

namespace catamaran::sim::queues {
namespace {

using std::chrono::milliseconds;

constexpr Duration kWorkerTimeout = std::chrono::seconds(3);
constexpr Duration kStreamSilenceMax = std::chrono::seconds(7);
constexpr int32_t kCalmCredit = 200;
constexpr int32_t kSilentWaitMs = 30'000;

// Handles deliveries, and sends each settlement until it has an answer.
class NativeWorker : public Worker, public SimClient {
 public:
  NativeWorker(Chronicle* chronicle, std::string name)
      : SimClient(chronicle->world, std::move(name), {}), chronicle_(*chronicle) {}

 protected:
  using Settlements = google::protobuf::RepeatedPtrField<v1::Settlement>;

  virtual void Send(Settlements settlements) {
    v1::SettleRequest request;
    request.set_queue(kQueue);
    *request.mutable_settlements() = settlements;
    // Mostly where it works, which might be a deposed leader.
    carrier_->Call<v1::SettleResponse>(
        random_.OneIn(3) ? AnyBroker() : broker_, Method::kSettle, request, kWorkerTimeout,
        [this, settlements](absl::StatusOr<v1::SettleResponse> response) {
          if (response.ok()) return OnSettled(settlements, response->failures());
          chronicle_.OnError("Settle", response.status());
          for (const v1::Settlement& each : settlements) SendAgain(each);
        });
  }

  void Take(const v1::Delivery& delivery) {
    const Job* const job = chronicle_.JobOf(delivery.record().value());
    if (job == nullptr) return;
    unsettled_.emplace(delivery.receipt(), Now());
    Work(*job, delivery.receipt());
  }

  void OnSettled(const Settlements& settlements,
                 const google::protobuf::RepeatedPtrField<v1::SettleFailure>& failures) {
    for (const v1::SettleFailure& failure : failures) {
      if (failure.error().reason() == ReasonName(Reason::kLockLost)) continue;
      SendAgain(settlements.at(failure.index()));
    }
  }

  void SendAgain(const v1::Settlement& settlement) {
    After(AnyPause(500), [this, settlement] { Settle(settlement); });
  }

  // It forgets all that it has.
  void Crash() {
    chronicle_.Count("worker crashed");
    ++life_;
    unsettled_.clear();
  }

  // Unless it crashes before.
  void After(Duration pause, std::function<void()> what) {
    executor_->PostAt(Now() + pause, [this, life = life_, what = std::move(what)] {
      if (life == life_) what();
    });
  }

  Duration AnyPause(int64_t ms_max) { return Duration(random_.Between(0, ms_max * 1'000'000)); }
  bool Troubles(uint64_t one_in) { return !chronicle_.is_calm && random_.OneIn(one_in); }
  int32_t AnyCredit() {
    if (chronicle_.is_calm) return kCalmCredit;
    return static_cast<int32_t>(random_.Between(1, 2 * chronicle_.plan.burst_max));
  }

  template <class Request>
  void NameQueue(Request* request) {
    request->set_queue(kQueue);
    // A broker that lags doesn't know the setting share.topics yet.
    if (chronicle_.is_calm && random_.OneIn(2)) return;
    for (const TopicPlan& topic : chronicle_.plan.topics) request->add_topics(topic.name);
  }

  Chronicle& chronicle_;
  std::string broker_ = AnyBroker();
  std::map<std::string, MonotonicTime> unsettled_;  // by receipt: when it came

 private:
  void Work(const Job& job, const std::string& receipt) {
    const Decision decision = Decide(chronicle_, job, random_);
    After(decision.after, [this, &job, receipt, decision] {
      Settle(job, receipt, decision);
      if (decision.verdict == kExtend) return Work(job, receipt);
      unsettled_.erase(receipt);
      if (!Troubles(20)) return;
      After(AnyPause(4'000), [this, &job, receipt] {
        chronicle_.Count("old receipt");
        const auto verdict = static_cast<Verdict>(random_.Between(kAccept, kReturn));
        Settle(job, receipt, {.verdict = verdict});
      });
    });
  }

  void Settle(const Job& job, const std::string& receipt, const Decision& decision) {
    v1::Settlement settlement;
    settlement.set_receipt(receipt);
    settlement.set_outcome(decision.verdict);
    if (decision.duration) settlement.set_duration_ms(*decision.duration / milliseconds(1));
    if (decision.verdict == kReject || decision.verdict == kRelease) {
      settlement.set_reason(job.reason());
    }
    Settle(settlement);
  }

  void Settle(const v1::Settlement& settlement) {
    // One request can settle a delivery only once.
    const auto is_same = [&](const auto& each) { return each.receipt() == settlement.receipt(); };
    if (std::any_of(unsent_.begin(), unsent_.end(), is_same)) return SendAgain(settlement);
    *unsent_.Add() = settlement;
    if (unsent_.size() > 1) return;
    executor_->PostAt(Now() + AnyPause(100), [this] { Send(std::exchange(unsent_, {})); });
  }

  uint64_t life_ = 0;
  Settlements unsent_;
};

class PullWorker final : public NativeWorker {
 public:
  PullWorker(Chronicle* chronicle, std::string name) : NativeWorker(chronicle, std::move(name)) {
    PullLater();
  }

 private:
  void PullLater() {
    executor_->PostAt(Now() + AnyPause(chronicle_.is_calm ? 20 : 300), [this] { Pull(); });
  }

  void Pull() {
    if (Troubles(60)) Crash();
    const int32_t credit = AnyCredit();
    if (!chronicle_.has_queue || std::ssize(unsettled_) >= credit) return PullLater();
    if (random_.OneIn(5)) broker_ = AnyBroker();
    v1::PullRequest request;
    NameQueue(&request);
    request.set_max_records(credit);
    // Short waits show more exactly when a record was locked.
    request.set_max_wait_ms(Troubles(4) ? 0 : static_cast<int32_t>(random_.Between(1, 1'000)));
    if (chronicle_.is_silent) request.set_max_wait_ms(kSilentWaitMs);
    carrier_->Call<v1::PullResponse>(broker_, Method::kPull, request,
                                     kWorkerTimeout + milliseconds(request.max_wait_ms()),
                                     [this, credit](absl::StatusOr<v1::PullResponse> response) {
                                       PullLater();
                                       if (!response.ok()) {
                                         broker_ = AnyBroker();
                                         return chronicle_.OnError("Pull", response.status());
                                       }
                                       if (response->deliveries_size() > credit)
                                         chronicle_.Violate("Pull returns too much");
                                       for (const v1::Delivery& delivery : response->deliveries())
                                         Take(delivery);
                                     });
  }
};

class StreamWorker final : public NativeWorker {
 public:
  StreamWorker(Chronicle* chronicle, std::string name) : NativeWorker(chronicle, std::move(name)) {
    Tick();
  }

 private:
  void Tick() {
    executor_->PostAt(Now() + AnyPause(500), [this] { Tick(); });
    if (connection_ == nullptr) return Open();
    if (Now() > heard_at_ + kStreamSilenceMax) return Drop();
    if (is_closing_) return;
    if (Troubles(40)) {
      Crash();
      unanswered_.clear();
      Drop();
    } else if (Troubles(40)) {
      is_closing_ = true;
      Write(FrameKind::kStreamEnd, "");
    } else if (chronicle_.is_silent ? !std::exchange(is_silent_, true) : random_.OneIn(8)) {
      v1::ReceiveRequest request;
      request.mutable_credit()->set_records(Troubles(4) ? 0 : AnyCredit());
      Write(FrameKind::kMessage, request.SerializeAsString());
    }
  }

  void Open() {
    if (!chronicle_.has_queue) return;
    broker_ = AnyBroker();
    heard_at_ = Now();
    is_closing_ = false;
    connection_ =
        transport_->Connect(broker_, executor_.get(),
                            {.on_message = [this](Buffer frame) { OnFrame(DecodeFrame(frame)); },
                             .on_closed = [this](const absl::Status&) { Drop(); }});
    v1::ReceiveRequest request;
    NameQueue(request.mutable_open());
    request.mutable_open()->mutable_credit()->set_records(AnyCredit());
    const int64_t lock_ms = chronicle_.plan.lock / milliseconds(1);
    request.mutable_open()->set_processing_timeout_ms(random_.Between(lock_ms, 3 * lock_ms));
    request.mutable_open()->set_resumes(!random_.OneIn(3));
    for (const auto& [receipt, since] : unsettled_) {
      if (!request.open().resumes()) break;
      chronicle_.Count("delivery resumed");
      v1::ReceiveRequest::Held* const held = request.mutable_open()->add_held();
      held->set_receipt(receipt);
      held->set_held_ms((Now() - since) / milliseconds(1));
    }
    Write(FrameKind::kMessage, request.SerializeAsString());
  }

  // It fails only if the connection is broken, which the worker is told.
  void Write(FrameKind kind, const std::string& payload) {
    connection_->Send(EncodeFrame({kind, Method::kReceive, 0, Duration(0), payload})).IgnoreError();
  }

  void Drop() {
    connection_.reset();
    for (const auto& [id, settlements] : std::exchange(unanswered_, {})) {
      for (const v1::Settlement& each : settlements) SendAgain(each);
    }
  }

  void Send(Settlements settlements) override {
    if (connection_ == nullptr || is_closing_) return NativeWorker::Send(std::move(settlements));
    v1::ReceiveRequest request;
    request.mutable_settle()->set_settle_id(++last_settle_id_);
    *request.mutable_settle()->mutable_settlements() = settlements;
    unanswered_[last_settle_id_] = std::move(settlements);
    Write(FrameKind::kMessage, request.SerializeAsString());
  }

  void OnFrame(const Frame& frame) {
    heard_at_ = Now();
    if (frame.kind == FrameKind::kStreamEnd) {
      if (frame.payload.empty()) {
        chronicle_.Count("stream ended well");
        if (!unanswered_.empty()) chronicle_.Violate("a stream ends well without its answers");
      } else {
        chronicle_.OnError("Receive",
                           client::rpc::FromProtoError(ParseOrDie<v1::Error>(frame.payload)));
      }
      return Drop();
    }
    const auto response = ParseOrDie<v1::ReceiveResponse>(frame.payload);
    for (const v1::Delivery& delivery : response.deliveries().deliveries()) Take(delivery);
    if (response.has_lost()) chronicle_.Count("worker told of a lost lock");
    if (const auto answered = unanswered_.extract(response.settled().settle_id())) {
      OnSettled(answered.mapped(), response.settled().failures());
    }
  }

  std::unique_ptr<Connection> connection_;
  MonotonicTime heard_at_;
  bool is_closing_ = false;
  bool is_silent_ = false;  // it has given its last credit before the silence
  int64_t last_settle_id_ = 0;
  std::map<int64_t, Settlements> unanswered_;
};

}  // namespace

Decision Decide(const Chronicle& chronicle, const Job& job, Random& random) {
  const auto up_to = [&](Duration most) -> Duration {
    return milliseconds(random.Between(0, most / milliseconds(1)));
  };
  Decision decision{.verdict = job.is_poisoned ? kRelease : kAccept};
  if (chronicle.is_calm) return decision;
  decision.after = up_to(milliseconds(200));
  if (!random.Chance(chronicle.plan.trouble_chance)) return decision;
  const Duration lock = chronicle.plan.lock;
  constexpr Verdict kTroubles[] = {kRelease, kRelease, kRelease, kReject,
                                   kExtend,  kExtend,  kReturn};
  if (!random.OneIn(5)) decision.verdict = kTroubles[random.Below(std::size(kTroubles))];
  if (random.OneIn(3)) decision.after = up_to(random.OneIn(2) ? lock : 4 * lock);
  if ((decision.verdict == kRelease || decision.verdict == kExtend) && random.OneIn(2)) {
    decision.duration = milliseconds(1) + up_to(2 * lock);
  }
  return decision;
}

std::unique_ptr<Worker> MakeStreamWorker(Chronicle* chronicle, std::string name) {
  return std::make_unique<StreamWorker>(chronicle, std::move(name));
}

std::unique_ptr<Worker> MakePullWorker(Chronicle* chronicle, std::string name) {
  return std::make_unique<PullWorker>(chronicle, std::move(name));
}

}  // namespace catamaran::sim::queues
