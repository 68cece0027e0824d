#include "tests/cluster/group_members.h"

#include <algorithm>
#include <cstdio>

#include "absl/strings/str_cat.h"
#include "base/thread_executor.h"
#include "tests/cluster/login.h"

namespace catamaran::cluster {
namespace {

constexpr char kReadingGroup[] = "readers";

}  // namespace

GroupMembers::GroupMembers(const std::vector<std::string>& brokers, int32_t partitions)
    : brokers_(brokers), partitions_(partitions) {
  for (const int life_seconds : {7, 31}) {
    executors_.push_back(MakeThreadExecutor("member", SystemClock()));
    executors_.back()->Post([this, life_seconds] {
      while (!stopping_ && problems == 0) RunMember(std::chrono::seconds(life_seconds));
    });
  }
}

void GroupMembers::RunMember(Duration life) {
  client::GroupConsumerOptions options;
  options.group = kReadingGroup;
  options.subscription.topics = {kTopic};
  options.subscription.session_timeout = std::chrono::seconds(6);  // some faults last longer
  options.offset_reset = client::OffsetReset::kEarliest;
  options.commit_interval = Duration(0);
  const auto member = client::GroupConsumer::Create(OptionsFor(brokers_), options);
  if (!member.ok()) return Problem(member.status().ToString());
  const MonotonicTime end = SystemClock().Now() + life;
  while (!stopping_ && problems == 0 && SystemClock().Now() < end) ReadAndCommit(**member);
}

void GroupMembers::ReadAndCommit(client::GroupConsumer& member) {
  const auto polled = member.Poll(std::chrono::milliseconds(100));
  if (!polled.ok()) return Problem(absl::StrCat("a member: ", polled.status().ToString()));
  Offsets next;
  for (const client::ConsumedRecord& record : *polled) {
    const Place place{record.partition.value(), record.offset.value()};
    if (place.partition % 2 == committing_parity_) next[place.partition] = place.offset + 1;
    MutexLock lock(&mu_);
    if (read_.try_emplace(place, *record.value).first->second == *record.value) continue;
    Problem(absl::StrCat("the group has read two records at partition ", place.partition,
                         " offset ", place.offset));
  }
  client::GroupConsumer::Positions positions;
  for (const auto& [partition, offset] : next) {
    positions.emplace_back(client::TopicPartition{kTopic, PartitionIndex(partition)},
                           client::GroupPosition{Offset(offset), kNoLeaderEpoch, ""});
  }
  if (positions.empty() || !member.Commit(positions).ok()) return;
  MutexLock lock(&mu_);
  for (const auto& [partition, offset] : next) {
    committed_[partition] = std::max(committed_[partition], offset);
  }
}

GroupMembers::Offsets GroupMembers::committed() const {
  MutexLock lock(&mu_);
  return committed_;
}

bool GroupMembers::AwaitNext(client::Admin& admin) {
  Offsets before = committed();
  absl::StatusOr<client::GroupDescription> group;
  if (!Await([&] { return (group = admin.DescribeGroup(kReadingGroup)).ok(); })) return false;
  Offsets stored;
  for (const client::GroupProgress& each : group->positions) {
    if (each.committed) stored[each.partition.partition.value()] = each.committed->offset.value();
  }
  for (const auto& [partition, offset] : before) {
    if (stored[partition] >= offset) continue;
    Problem(absl::StrCat("the group committed offset ", offset, " in partition ", partition,
                         ", and now has ", stored[partition]));
  }
  int32_t next = committing_parity_ ^= 1;
  return Await([&] {
    Offsets now = committed();
    while (next < partitions_ && now[next] > before[next]) next += 2;
    return next >= partitions_;
  });
}

void GroupMembers::Finish(const Records& stored) {
  Await([&] {
    MutexLock lock(&mu_);
    return read_.size() >= stored.size() || problems > 0;
  });
  stopping_ = true;
  executors_.clear();
  MutexLock lock(&mu_);
  std::printf("a consumer group has read %zu records\n", read_.size());
  if (read_ != stored) Problem("the group hasn't read exactly the records that are stored");
}

}  // namespace catamaran::cluster
