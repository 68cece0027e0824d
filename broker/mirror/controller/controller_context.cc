#include "broker/mirror/controller/controller_context.h"

#include "base/backoff.h"
#include "base/text.h"
#include "broker/coordinator/group_coordinators.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kCopyCallBytes = 512 << 10;
// A broker becomes a coordinator a moment after the metadata has made it the leader, and then loads
// its groups. The pauses between these retries double, and add up to 3.15 s.
constexpr int kCopyRetriesMax = 6;

// The calls for each coordinator.
std::vector<std::deque<OffsetCopies>> SplitCopies(const OffsetCopies& all, int32_t coordinators) {
  constexpr size_t kBytesOfNumbers = 60;
  std::vector<std::deque<OffsetCopies>> calls(static_cast<size_t>(coordinators));
  std::vector<size_t> bytes(calls.size(), kCopyCallBytes);
  const auto with_room = [&](PartitionIndex coordinator, size_t more) -> OffsetCopies& {
    const auto at = static_cast<size_t>(coordinator.value());
    if (bytes[at] >= kCopyCallBytes) {
      bytes[at] = 0;
      calls[at].push_back({.coordinator = coordinator,
                           .stamp = all.stamp,
                           .is_last = all.is_last,
                           .only_compares = all.only_compares});
    }
    bytes[at] += kBytesOfNumbers + more;
    return calls[at].back();
  };
  for (const CopiedOffset& copy : all.offsets)
    with_room(PartitionForKey(copy.group, coordinators), copy.group.size() + copy.metadata.size())
        .offsets.push_back(copy);
  for (int32_t each = 0; each < coordinators; ++each) {
    for (const CopiedOffset& start : all.starts)
      with_room(PartitionIndex(each), 0).starts.push_back(start);
    for (const TopicId topic : all.listed)
      with_room(PartitionIndex(each), 0).listed.push_back(topic);
  }
  return calls;
}

// Each coordinator gets one call at a time. A call that was rejected because the coordinator is
// changing is sent again, to the leader in the current metadata.
struct CopyDelivery : std::enable_shared_from_this<CopyDelivery> {
  void SendNext(size_t coordinator, int retries = 0) {
    if (calls[coordinator].empty()) {
      if (++finished == calls.size()) done(std::move(all));
      return;
    }
    const metadata::TopicRef topic = context->metadata->image()->FindTopic(kOffsetsTopic);
    context->mirrors->CopyOffsets(
        topic->partitions[coordinator].leader, calls[coordinator].front(),
        life->Bind(
            std::bind_front(&CopyDelivery::OnAnswer, shared_from_this(), coordinator, retries)));
  }

  void OnAnswer(size_t coordinator, int retries, const absl::StatusOr<CopiedGroups>& answer) {
    if (!answer.ok() && IsMisrouted(answer.status()) && retries < kCopyRetriesMax) {
      return life->After(
          DoublingPause(kRouteAgainAfter, retries),
          std::bind_front(&CopyDelivery::SendNext, shared_from_this(), coordinator, retries + 1));
    }
    calls[coordinator].pop_front();
    if (!answer.ok()) calls[coordinator].clear();
    const CopiedGroups one = answer.value_or(Failed(answer.status()));
    for (const auto list : {&CopiedGroups::listed, &CopiedGroups::kept, &CopiedGroups::problems})
      (all.*list).insert((all.*list).end(), (one.*list).begin(), (one.*list).end());
    for (const auto list : {&CopiedGroups::own, &CopiedGroups::before_adoption})
      (all.*list).insert((all.*list).end(), (one.*list).begin(), (one.*list).end());
    all.last_copied_at = std::max(all.last_copied_at, one.last_copied_at);
    SendNext(coordinator);
  }

  static CopiedGroups Failed(const absl::Status& why) {
    return {
        .problems = {Cat("A group coordinator here doesn't take the offsets. ", why.message())}};
  }

  const ServiceContext* context = nullptr;
  const Lifeline* life = nullptr;
  std::vector<std::deque<OffsetCopies>> calls;
  std::function<void(CopiedGroups)> done;
  CopiedGroups all;
  size_t finished = 0;
};

}  // namespace

void ControllerContext::CopyOffsets(OffsetCopies all, const Lifeline& life,
                                    std::function<void(CopiedGroups)> done) {
  const metadata::TopicRef topic = context.metadata->image()->FindTopic(kOffsetsTopic);
  if (topic == nullptr && all.offsets.empty()) return done({});
  if (topic == nullptr) {
    return groups.Locate(all.offsets.front().group, /*create=*/true, kNever,
                         life.Bind([this, all, &life, done](const auto& place) {
                           place.ok() ? CopyOffsets(all, life, done)
                                      : done(CopyDelivery::Failed(place.status()));
                         }));
  }
  const auto delivery = std::make_shared<CopyDelivery>();
  delivery->context = &context;
  delivery->life = &life;
  delivery->calls = SplitCopies(all, static_cast<int32_t>(topic->partitions.size()));
  delivery->done = std::move(done);
  for (size_t each = 0; each < topic->partitions.size(); ++each) delivery->SendNext(each);
}

}  // namespace catamaran::broker::mirror
