#include "tests/sim/consume_link.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace catamaran::sim {
namespace {

constexpr Duration kLinkDelayMin = std::chrono::microseconds(100);
constexpr Duration kLinkDelayMax = std::chrono::milliseconds(3);
constexpr Duration kLinkWatchInterval = std::chrono::milliseconds(20);

absl::Status ConnectionBroke() { return absl::UnavailableError("the connection broke"); }

}  // namespace

std::shared_ptr<ConsumeLink> ConsumeLink::Open(World* world, SimBroker* broker, Events events) {
  auto link = std::make_shared<ConsumeLink>(world, broker, std::move(events));
  broker::BrokerNode* const node = broker->broker_node();
  if (node == nullptr || !node->hand_over()->CheckOpen().ok()) {
    link->Finish(absl::UnavailableError("the broker accepts no stream"));
    return link;
  }
  link->session_ = node->group_api().Consume({}, link);
  link->hand_over_ = node->hand_over()->Add([session = link->session_] { session->OnStopping(); });
  link->WatchBroker();
  return link;
}

bool ConsumeLink::BrokerRuns() const {
  return broker_->starts() == life_ && broker_->broker_node() != nullptr;
}

// The session and the link own each other. This event owns both, and parts them when it's dropped.
void ConsumeLink::WatchBroker() {
  struct Parting {
    void operator()(ConsumeLink* link) const {
      link->hand_over_ = nullptr;
      link->session_ = nullptr;
    }
  };
  world_->Schedule(
      world_->Now() + kLinkWatchInterval, "consume/watch",
      [self = shared_from_this(), parting = std::unique_ptr<ConsumeLink, Parting>(this)]() mutable {
        if (self->session_ == nullptr) return;
        if (!self->BrokerRuns()) return self->Break();
        parting.release()->WatchBroker();
      });
}

void ConsumeLink::Transmit(MonotonicTime* last_arrival, Task arrive) {
  const Duration delay(world_->random().Between(kLinkDelayMin.count(), kLinkDelayMax.count()));
  *last_arrival =
      std::max(std::max(world_->Now(), stalled_until_) + delay, *last_arrival + Duration(1));
  world_->Schedule(*last_arrival, "consume/message",
                   [keep = shared_from_this(), arrive = std::move(arrive)]() mutable { arrive(); });
}

// ---- to the broker ----

void ConsumeLink::Upstream(Item item) {
  Transmit(&last_upstream_, [this, item = std::move(item)]() mutable {
    unread_.push_back(std::move(item));
    Deliver();
  });
}

void ConsumeLink::Deliver() {
  if (session_ == nullptr || !BrokerRuns() || unread_.empty()) return;
  const End* const end = std::get_if<End>(&unread_.front());
  if (end != nullptr && *end == End::kCancel) return EndAtBroker();
  if (!std::exchange(reads_, false)) return;
  if (end != nullptr) {
    session_->OnReadsDone();
  } else {
    session_->OnMessage(std::get<v1::ConsumeRequest>(std::move(unread_.front())));
  }
  unread_.pop_front();
  Deliver();
}

void ConsumeLink::ReadMore() {
  reads_ = true;
  Deliver();
}

void ConsumeLink::Cancel() {
  events_.reset();
  Upstream(End::kCancel);
}

// ---- to the client ----

void ConsumeLink::Send(broker::ConsumeAnswer answer, size_t bytes) {
  Transmit(&last_downstream_, [this, answer = std::move(answer), bytes] {
    if (session_ != nullptr && BrokerRuns()) session_->OnSent(bytes);
    Receive(answer);
  });
}

void ConsumeLink::SendSignOfLife(broker::ConsumeAnswer answer) {
  Transmit(&last_downstream_, [this, answer = std::move(answer)] { Receive(answer); });
}

void ConsumeLink::Receive(const broker::ConsumeAnswer& answer) {
  v1::ConsumeResponse response;
  CATAMARAN_CHECK(response.ParseFromString(answer.SerializeAsString()), "an answer can be read");
  if (events_.has_value()) Events(*events_).on_response(response);
}

// ---- the end ----

void ConsumeLink::Finish(absl::Status status) {
  Transmit(&last_downstream_, [this, status] {
    EndAtBroker();
    EndAtClient(status);
  });
}

void ConsumeLink::Break() {
  EndAtBroker();
  EndAtClient(ConnectionBroke());
}

void ConsumeLink::EndAtClient(const absl::Status& status) {
  if (events_.has_value()) std::exchange(events_, std::nullopt)->on_end(status);
}

void ConsumeLink::EndAtBroker() {
  if (session_ != nullptr && BrokerRuns()) session_->OnClosed();
  hand_over_ = nullptr;
  session_ = nullptr;
}

}  // namespace catamaran::sim
