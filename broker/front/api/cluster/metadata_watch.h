// One running WatchMetadata: an ImageWatch whose events are messages. It expires when the caller
// can describe other topics than it has been shown, so that the client starts over with a snapshot.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "base/mutex.h"
#include "broker/service/admin/image_watch.h"
#include "catamaran/v1/cluster_service.pb.h"

namespace catamaran::broker {

// Notices that ACLs, users or the setting for open names have changed, whenever it's asked.
// Thread-safe.
class RightsChanges {
 public:
  struct Last {
    MetadataRevision revision{0};  // the change is no later
    bool settled = true;           // the authorizer, which follows the image, has it by now
  };
  Last Look(const metadata::MetadataImage& image, MonotonicTime now);

 private:
  Mutex mu_;
  std::shared_ptr<const metadata::SecurityState> seen_ ABSL_GUARDED_BY(mu_);
  bool had_open_names_ ABSL_GUARDED_BY(mu_) = false;
  MetadataRevision revision_ ABSL_GUARDED_BY(mu_){0};
  MonotonicTime noticed_at_ ABSL_GUARDED_BY(mu_);
};

// Thread-safe. `context` and `changes` must outlive it.
class MetadataWatch {
 public:
  // As ImageWatch::Start. Also kWatchExpired if rights might have changed since `from`.
  static absl::StatusOr<std::unique_ptr<MetadataWatch>> Start(const ServiceContext* context,
                                                              RightsChanges* changes,
                                                              const Caller& caller,
                                                              std::optional<MetadataRevision> from);
  void Next(Reply<v1::WatchMetadataResponse> on_event);
  void Cancel() { watch_->Cancel(); }
  // As StreamSession::Recheck.
  void Recheck(const absl::Status& login);

 private:
  // Shared with the events, since one can be on its way when the watch is destroyed.
  struct Seen;

  std::vector<TopicId> VisibleIn(const metadata::MetadataImage& image) const;
  absl::Status CheckTopics();

  const ServiceContext* context_ = nullptr;
  RightsChanges* changes_ = nullptr;
  Caller caller_;
  std::shared_ptr<Seen> seen_;
  std::unique_ptr<ImageWatch> watch_;
};

}  // namespace catamaran::broker
