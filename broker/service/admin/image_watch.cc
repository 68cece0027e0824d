#include "broker/service/admin/image_watch.h"

#include <utility>

#include "base/error.h"
#include "base/mutex.h"
#include "broker/security/budgets.h"
#include "broker/service/access.h"
#include "broker/service/rights.h"

namespace catamaran::broker {

using metadata::WatchHub;

// Shared by the watch and the hub's wake-ups, which may outlive it.
struct ImageWatch::State {
  // Answers the outstanding Next() when there is something.
  void Deliver() {
    Reply<ImageEvent> on_event;
    absl::StatusOr<std::optional<WatchHub::Event>> event = std::nullopt;
    {
      MutexLock lock(&mu);
      if (!waiting) return;
      if (cancelled) {
        event = MakeError(Reason::kCancelled, "The metadata watch was canceled.");
      } else {
        event = context->metadata->watch_hub().Next(id);
      }
      if (event.ok() && !event->has_value()) return;  // the hub will wake us
      on_event = std::exchange(waiting, nullptr);
    }
    if (!event.ok()) return on_event(event.status());
    ImageEvent seen = AsSeen(**event);
    // Otherwise the caller would miss changes without knowing it.
    const absl::Status admitted = CheckAdmitted(*context->authorizer, caller);
    if (!admitted.ok()) return on_event(admitted);
    on_event(std::move(seen));
  }

  ImageEvent AsSeen(const WatchHub::Event& event) const {
    if (event.snapshot != nullptr) {
      return {event.snapshot,
              true,
              {.to = event.snapshot->revision(),
               .topics_updated = TopicsFor(*context, *event.snapshot, caller)}};
    }
    ImageEvent seen{context->metadata->image(), false, *event.delta};
    const auto is_hidden = [this](const metadata::TopicRef& topic) {
      return !context->authorizer->May(caller, Operation::kDescribe, TopicNamed(topic->name));
    };
    // To a client, a topic is removed when it loses its name, and created when it gets one.
    seen.delta.topics_removed = std::exchange(seen.delta.names_removed, {});
    std::erase_if(seen.delta.topics_updated, [&](const metadata::TopicRef& topic) {
      return topic->deletion || is_hidden(topic);
    });
    std::erase_if(seen.delta.topics_removed, is_hidden);
    return seen;
  }

  const ServiceContext* context = nullptr;
  Caller caller;
  StreamCredit credit;  // of the caller's budget
  Mutex mu;
  WatchHub::WatcherId id ABSL_GUARDED_BY(mu){0};
  Reply<ImageEvent> waiting ABSL_GUARDED_BY(mu);
  bool cancelled ABSL_GUARDED_BY(mu) = false;
};

absl::StatusOr<std::unique_ptr<ImageWatch>> ImageWatch::Start(
    const ServiceContext& context, const Caller& caller, std::optional<MetadataRevision> from) {
  CATAMARAN_RETURN_IF_ERROR(CheckAdmitted(*context.authorizer, caller));
  auto state = std::make_shared<State>();
  state->context = &context;
  state->caller = caller;
  CATAMARAN_ASSIGN_OR_RETURN(state->credit, TakeOne(context.security, &Budgets::watches, caller));
  auto wake = [weak = std::weak_ptr<State>(state)] {
    if (const auto alive = weak.lock()) alive->Deliver();
  };
  CATAMARAN_ASSIGN_OR_RETURN(const WatchHub::WatcherId id,
                             context.metadata->watch_hub().Add(from, std::move(wake)));
  {
    MutexLock lock(&state->mu);
    state->id = id;
  }
  return std::make_unique<ImageWatch>(std::move(state));
}

ImageWatch::~ImageWatch() {
  Unregister();
  MutexLock lock(&state_->mu);
  state_->waiting = nullptr;
}

void ImageWatch::Next(Reply<ImageEvent> on_event) {
  {
    MutexLock lock(&state_->mu);
    state_->waiting = std::move(on_event);
  }
  state_->Deliver();
}

void ImageWatch::Cancel() {
  Unregister();
  state_->Deliver();
}

void ImageWatch::Unregister() {
  WatchHub::WatcherId id{0};
  {
    MutexLock lock(&state_->mu);
    if (std::exchange(state_->cancelled, true)) return;
    id = state_->id;
  }
  state_->context->metadata->watch_hub().Remove(id);
}

}  // namespace catamaran::broker
