// The feeds of one mirror on this broker. They share their requests to the source and to the
// controller.
#pragma once

#include "broker/mirror/feed/fetcher.h"

namespace catamaran::broker::mirror {

// Of appends without an answer. The fetches in flight can ask for as much again.
inline constexpr size_t kPendingBytesMax = 64 << 20;

// Keeps a Feed for each partition of the mirror that this broker leads, and a Fetcher for each
// broker of the source that leads one of them. It lists the source's leaders for them every 5 s,
// and sends their changes to the controller together. Mirrors owns it for as long as the mirror
// exists, and uses it only on its executor.
//
// Invariants: one listing and one command are in flight at most. `pending_bytes` is the sum of the
// feeds'.
class Feeds {
 public:
  Feeds(const ServiceContext* the_context, const Lifeline& owner,
        const metadata::Mirror& the_mirror, std::function<void(const std::string&)> warn);

  void SetMirror(const metadata::Mirror& changed);
  // Begins, updates and ends the topic's feeds, by the latest metadata.
  void Refresh(TopicId id);
  const std::map<TopicPartitionId, Feed>& all() const { return feeds_; }
  void CheckInvariants() const;

  // ---- for the feeds and fetchers ----
  void ListSoon();
  // `done` runs when the feed has the metadata after the attempt, unless it has a later change.
  void Commit(metadata::UpdateFeedsCommand::Change change, std::function<void()> done);
  int32_t BytesPerFetch() const;
  void Warn(const std::string& text) const {
    if (warn_) warn_(text);
  }

  const ServiceContext& context;
  Lifeline life;
  metadata::Mirror mirror;
  SourceClient client;
  SourceClient key_client;  // of the key checks, whose fetches must not wait behind the feeds'
  Semaphore key_checks{&life, kKeyChecksAtOnce};
  CopyThrottle throttle;
  size_t pending_bytes = 0;

 private:
  using Change = std::pair<metadata::UpdateFeedsCommand::Change, std::function<void()>>;

  void Tick();
  void List();
  void OnListed(const std::set<std::string>& asked,
                const absl::StatusOr<kafka::MetadataResponse>& listing);
  void Agree(const std::vector<Feed*>& feeds);
  void SubmitChanges();

  const std::function<void(const std::string&)> warn_;
  std::map<TopicPartitionId, Feed> feeds_;
  std::map<int32_t, Fetcher> fetchers_;  // by the source's broker
  std::map<TopicPartitionId, Change> changes_;
  bool is_listing_ = false;
  bool is_submitting_ = false;
};

}  // namespace catamaran::broker::mirror
