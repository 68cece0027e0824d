#include "broker/front/api/cluster/metadata_watch.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "broker/front/api/proto_convert.h"
#include "broker/front/api/waiting_read.h"
#include "broker/service/access.h"
#include "metadata/image/open_names.h"

namespace catamaran::broker {
namespace {

constexpr Duration kRightsSettleTime = std::chrono::seconds(2);

absl::Status RightsChanged() {
  return MakeError(Reason::kWatchExpired,
                   "Permissions have changed, so the watch can't continue. Start a new one without "
                   "from_revision.");
}

std::vector<TopicId> SortedIdsOf(const std::vector<metadata::TopicRef>& topics) {
  std::vector<TopicId> ids;
  for (const metadata::TopicRef& topic : topics) ids.push_back(topic->id);
  std::sort(ids.begin(), ids.end());
  return ids;
}

}  // namespace

RightsChanges::Last RightsChanges::Look(const metadata::MetadataImage& image, MonotonicTime now) {
  const std::shared_ptr<const metadata::SecurityState>& state = image.security();
  const bool has_open_names = metadata::HasOpenNames(image);
  MutexLock lock(&mu_);
  const bool differs = seen_ == nullptr
                           ? !state->acls->empty() || !state->users->empty()
                           : seen_->acls != state->acls || seen_->users != state->users;
  if ((differs || has_open_names != had_open_names_) && image.revision() > revision_) {
    seen_ = state;
    had_open_names_ = has_open_names;
    revision_ = image.revision();
    noticed_at_ = now;
  }
  return {revision_, seen_ == nullptr || now - noticed_at_ >= kRightsSettleTime};
}

struct MetadataWatch::Seen {
  void Add(const ImageEvent& event) {
    MutexLock lock(&mu);
    revision = event.delta.to;
    if (event.is_snapshot) {
      topics = SortedIdsOf(event.delta.topics_updated);
      return;
    }
    for (const metadata::TopicRef& topic : event.delta.topics_removed)
      std::erase(topics, topic->id);
    for (const metadata::TopicRef& topic : event.delta.topics_updated) {
      const auto at = std::lower_bound(topics.begin(), topics.end(), topic->id);
      if (at == topics.end() || *at != topic->id) topics.insert(at, topic->id);
    }
  }

  Mutex mu;
  // Sorted. Both are kept only if rights are checked.
  std::vector<TopicId> topics ABSL_GUARDED_BY(mu);
  std::optional<MetadataRevision> revision ABSL_GUARDED_BY(mu);
  MetadataRevision compared ABSL_GUARDED_BY(mu){0};  // the last change of rights that `topics` fit
  absl::Status end ABSL_GUARDED_BY(mu);              // in place of the next event
};

absl::StatusOr<std::unique_ptr<MetadataWatch>> MetadataWatch::Start(
    const ServiceContext* context, RightsChanges* changes, const Caller& caller,
    std::optional<MetadataRevision> from) {
  auto watch = std::make_unique<MetadataWatch>();
  watch->context_ = context;
  watch->changes_ = changes;
  watch->caller_ = caller;
  watch->seen_ = std::make_shared<Seen>();
  if (ChecksRights(*context)) {
    const metadata::ImageRef image = context->metadata->image();
    const RightsChanges::Last change = changes->Look(*image, context->clock->Now());
    if (from.has_value() && *from < change.revision) return RightsChanged();
    Seen& seen = *watch->seen_;
    MutexLock lock(&seen.mu);
    seen.revision = from;
    if (from.has_value()) seen.topics = watch->VisibleIn(*image);
  }
  CATAMARAN_ASSIGN_OR_RETURN(watch->watch_, ImageWatch::Start(*context, caller, from));
  return watch;
}

void MetadataWatch::Next(Reply<v1::WatchMetadataResponse> on_event) {
  watch_->Next([seen = seen_, keeps = ChecksRights(*context_),
                on_event = std::move(on_event)](const absl::StatusOr<ImageEvent>& event) mutable {
    absl::Status end;
    {
      MutexLock lock(&seen->mu);
      end = seen->end.ok() ? event.status() : seen->end;
    }
    if (!end.ok()) return on_event(end);
    if (keeps) seen->Add(*event);
    v1::WatchMetadataResponse response;
    if (event->is_snapshot) {
      response.set_revision(event->delta.to.value());
      ToProto(*event->image, event->delta.topics_updated, response.mutable_snapshot());
    } else {
      ToProto(event->delta, *event->image, &response);
    }
    on_event(std::move(response));
  });
}

void MetadataWatch::Recheck(const absl::Status& login) {
  const absl::Status end = login.ok() ? CheckTopics() : login;
  if (end.ok()) return;
  {
    MutexLock lock(&seen_->mu);
    seen_->end.Update(end);
  }
  Cancel();
}

std::vector<TopicId> MetadataWatch::VisibleIn(const metadata::MetadataImage& image) const {
  return SortedIdsOf(TopicsFor(*context_, image, caller_));
}

// A watch that is behind is compared when it has caught up. Its events are filtered meanwhile.
absl::Status MetadataWatch::CheckTopics() {
  if (!ChecksRights(*context_)) return absl::OkStatus();
  const metadata::ImageRef image = context_->metadata->image();
  const RightsChanges::Last change = changes_->Look(*image, context_->clock->Now());
  MutexLock lock(&seen_->mu);
  if (seen_->compared == change.revision || seen_->revision != image->revision()) {
    return absl::OkStatus();
  }
  if (seen_->topics != VisibleIn(*image)) return RightsChanged();
  if (change.settled) seen_->compared = change.revision;
  return absl::OkStatus();
}

}  // namespace catamaran::broker
