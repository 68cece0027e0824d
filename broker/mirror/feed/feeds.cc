#include "broker/mirror/feed/feeds.h"

#include "base/check.h"
#include "broker/mirror/source/listing.h"

namespace catamaran::broker::mirror {
namespace {

using namespace std::chrono_literals;

constexpr Duration kFeedsTick = 5s;

}  // namespace

Feeds::Feeds(const ServiceContext* the_context, const Lifeline& owner,
             const metadata::Mirror& the_mirror, std::function<void(const std::string&)> warn)
    : context(*the_context),
      life(owner.Branch()),
      client(context.sources, the_mirror, life),
      key_client(context.sources, the_mirror, life),
      warn_(std::move(warn)) {
  SetMirror(the_mirror);
  Tick();
}

void Feeds::SetMirror(const metadata::Mirror& changed) {
  if (changed.revision == mirror.revision) return;
  mirror = changed;
  throttle.SetRate(mirror.bytes_per_second);
  ListSoon();
}

void Feeds::Refresh(TopicId id) {
  const CatalogTopicRef topic = context.catalog->FindById(id).value_or(nullptr);
  if (topic == nullptr) {
    feeds_.erase(feeds_.lower_bound({id, PartitionIndex(0)}),
                 feeds_.upper_bound({id, PartitionIndex(INT32_MAX)}));
    return;
  }
  int32_t index = 0;
  for (const metadata::PartitionState& state : topic->topic->partitions) {
    const TopicPartitionId partition{id, PartitionIndex(index++)};
    const bool is_here = state.leader == context.self && state.is_fed();
    const auto known = feeds_.find(partition);
    if (known != feeds_.end() &&
        (!is_here || known->second.report().leader_epoch != state.leader_epoch))
      feeds_.erase(known);
    if (is_here)
      feeds_.try_emplace(partition, this, topic, partition.partition).first->second.SetTopic(topic);
  }
}

void Feeds::CheckInvariants() const {
  size_t sum = 0;
  for (const auto& [partition, feed] : feeds_) {
    feed.CheckInvariants();
    sum += feed.pending_bytes();
  }
  CATAMARAN_CHECK(sum == pending_bytes, mirror.name);
  CATAMARAN_CHECK(is_submitting_ || changes_.empty(), mirror.name);
}

int32_t Feeds::BytesPerFetch() const {
  auto bytes = static_cast<int64_t>(kPendingBytesMax / std::max<size_t>(1, fetchers_.size()));
  if (mirror.bytes_per_second > 0) bytes = std::min(bytes, mirror.bytes_per_second / 4);
  return static_cast<int32_t>(std::min<int64_t>(bytes, 8 << 20));
}

void Feeds::Tick() {
  life.After(kFeedsTick, [this] { Tick(); });
  std::erase_if(fetchers_, [](const auto& entry) { return entry.second.is_idle(); });
  if (mirror.is_paused) return;
  for (auto& [partition, feed] : feeds_) feed.Tick();
  ListSoon();
}

// ---- the source's leaders ----

void Feeds::ListSoon() {
  if (!std::exchange(is_listing_, true)) life.After(50ms, [this] { List(); });
}

void Feeds::List() {
  std::set<std::string> names;
  for (const auto& [partition, feed] : feeds_) names.insert(feed.topic().name);
  is_listing_ = !names.empty() && !mirror.is_paused;
  if (is_listing_) client.List(names, life.Bind(std::bind_front(&Feeds::OnListed, this, names)));
}

void Feeds::OnListed(const std::set<std::string>& asked,
                     const absl::StatusOr<kafka::MetadataResponse>& listing) {
  is_listing_ = false;
  const Listing listed(listing);
  std::vector<Feed*> found;
  for (auto& [id, feed] : feeds_) {
    const metadata::TopicState& topic = feed.topic();
    if (!asked.contains(topic.name)) {
      if (feed.seeks_leader()) ListSoon();
    } else if (feed.OnLeader(listed.Find(topic.name, topic.mirror->source_id, id.partition))) {
      found.push_back(&feed);
    }
  }
  Agree(found);
}

void Feeds::Agree(const std::vector<Feed*>& feeds) {
  const auto askers = std::make_shared<
      std::map<std::pair<std::string, int32_t>, std::pair<std::weak_ptr<char>, Feed*>>>();
  std::vector<Bounds> questions;
  for (Feed* feed : feeds) {
    const Bounds& question = feed->source();
    // The feed of a deleted topic can be here beside that of its successor.
    if (askers->try_emplace({question.topic, question.partition}, feed->attempt(), feed).second) {
      questions.push_back(question);
    } else {
      feed->Retry(absl::UnavailableError("The topic was just created."));
    }
  }
  ReadBounds(client, life, questions, [this, askers](const std::vector<Bounds>& answers) {
    for (const Bounds& bounds : answers) {
      const auto& [attempt, feed] = askers->at({bounds.topic, bounds.partition});
      if (!attempt.expired() && feed->OnBounds(bounds))
        fetchers_.try_emplace(bounds.leader, this, bounds.leader).first->second.Add(feed);
    }
  });
}

// ---- the controller ----

void Feeds::Commit(metadata::UpdateFeedsCommand::Change change, std::function<void()> done) {
  changes_[change.partition] = {change, std::move(done)};
  if (!std::exchange(is_submitting_, true)) life.After(1ms, [this] { SubmitChanges(); });
}

void Feeds::SubmitChanges() {
  is_submitting_ = !changes_.empty();
  if (!is_submitting_) return;
  metadata::UpdateFeedsCommand command;
  std::map<TopicId, std::vector<std::function<void()>>> waiting;
  while (!changes_.empty() && command.changes.size() < metadata::kFeedChangesMax) {
    auto [change, done] = std::move(changes_.extract(changes_.begin()).mapped());
    waiting[change.partition.topic].push_back(std::move(done));
    command.changes.push_back(std::move(change));
  }
  context.metadata->Submit(std::move(command), {},
                           life.Bind([this, waiting](const absl::StatusOr<metadata::Answer>&) {
                             for (const auto& [topic, all] : waiting) {
                               Refresh(topic);
                               for (const auto& done : all) done();
                             }
                             SubmitChanges();
                           }));
}

}  // namespace catamaran::broker::mirror
