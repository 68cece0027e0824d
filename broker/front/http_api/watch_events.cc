#include "broker/front/http_api/watch_events.h"

#include <memory>
#include <utility>

#include "base/text.h"
#include "broker/front/http_api/answers.h"

namespace catamaran::broker {
namespace {

constexpr Duration kWatchRecheckInterval = std::chrono::seconds(1);

// All but Next and Cancel runs on the thread of WebContext::calls.
class WatchEvents final : public HttpStream, public std::enable_shared_from_this<WatchEvents> {
 public:
  WatchEvents(const Exchange& exchange, StreamCredit credit, std::unique_ptr<MetadataWatch> watch)
      : web_(exchange.web),
        caller_(exchange.caller),
        credit_(std::move(credit)),
        watch_(std::move(watch)) {}

  void Next(Take take) override {
    web_->calls.Post([self = shared_from_this(), next = std::move(take)]() mutable {
      self->take_ = std::move(next);
      self->Continue();
    });
  }
  void Cancel() override { watch_->Cancel(); }

  // Until nothing else refers to the watch.
  void RecheckLater() {
    web_->calls.PostAt(web_->Now() + kWatchRecheckInterval, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->Recheck();
    });
  }

 private:
  void Recheck() {
    watch_->Recheck(web_->CheckLogin(caller_));
    if (take_ != nullptr && web_->Now() - sent_at_ >= kEventsIdleMax) Send(":\n\n");
    RecheckLater();
  }

  void Continue() {
    if (take_ == nullptr) return;
    if (!event_.empty()) return Send(std::exchange(event_, {}));
    if (std::exchange(has_asked_, true)) return;
    watch_->Next([self = shared_from_this()](absl::StatusOr<v1::WatchMetadataResponse> event) {
      self->web_->calls.Post([self, result = std::move(event)] { self->OnEvent(result); });
    });
  }

  void OnEvent(const absl::StatusOr<v1::WatchMetadataResponse>& event) {
    has_asked_ = false;
    if (event.ok()) {
      event_ = Cat("data: ", JsonOf(*event), "\n\n");
    } else {
      event_ = Cat("event: error\ndata: ", JsonOf(event.status()), "\n\n");
      then_ = Then::kEnd;
    }
    Continue();
  }

  void Send(std::string bytes) {
    sent_at_ = web_->Now();
    std::exchange(take_, nullptr)(std::move(bytes), then_);
  }

  const WebRef web_;
  const Caller caller_;
  const StreamCredit credit_;
  const std::unique_ptr<MetadataWatch> watch_;
  Take take_;               // null: the socket has no room
  bool has_asked_ = false;  // an event is to come
  std::string event_;       // that waits for room
  Then then_ = Then::kMore;
  MonotonicTime sent_at_ = web_->Now();
};

}  // namespace

void ServeWatch(Exchange exchange, const std::string& request) {
  absl::StatusOr<StreamCredit> credit = exchange.web->AdmitStream(exchange.caller);
  if (!credit.ok()) return exchange.Fail(credit.status());
  v1::WatchMetadataRequest parsed;
  if (!parsed.ParseFromString(request)) {
    return exchange.Fail(MakeError(Reason::kInvalidArgument, "The request isn't a valid watch."));
  }
  auto watch = exchange.web->handlers.cluster->WatchMetadata({.caller = exchange.caller}, parsed);
  if (!watch.ok()) return exchange.Fail(watch.status());
  const auto events =
      std::make_shared<WatchEvents>(exchange, *std::move(credit), *std::move(watch));
  events->RecheckLater();
  exchange.reply(StreamResponse(events, kEventStreamType));
}

}  // namespace catamaran::broker
