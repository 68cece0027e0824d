#include "tests/broker/coordinator/group/group_sim.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace catamaran::broker {
namespace {

constexpr Duration kDisturbed = std::chrono::minutes(6);
constexpr Duration kCalm = std::chrono::seconds(60);
constexpr Duration kIdleFrom = std::chrono::minutes(2);
constexpr Duration kIdleTo = std::chrono::minutes(5);
constexpr MonotonicTime kBegin{std::chrono::hours(1)};
constexpr size_t kMembersMax = 7;

std::string NameOf(const TopicPartitionId& partition) {
  return absl::StrCat(partition.topic.uuid.ToString().substr(0, 8), "-",
                      partition.partition.value());
}

}  // namespace

GroupSim::GroupSim(uint64_t seed, bool has_transactions) : random_(seed), topics_(seed) {
  if (has_transactions) transactions_ = std::make_unique<SimTransactions>(this);
  topics_.Create("a", static_cast<int32_t>(random_.Between(1, 5)));
  if (random_.OneIn(2)) topics_.Create("b1", 3);
}

GroupSim::~GroupSim() = default;

Times GroupSim::Now() const {
  const auto since = std::chrono::duration_cast<std::chrono::milliseconds>(queue_.now() - kBegin);
  return {queue_.now(), TimestampMs(1'700'000'000'000 + since.count())};
}

bool GroupSim::is_idle() const {
  // The last transactions must end.
  if (transactions_ != nullptr && queue_.now() > kBegin + kDisturbed + kCalm / 2) return true;
  return queue_.now() > kBegin + kIdleFrom && queue_.now() < kBegin + kIdleTo;
}

void GroupSim::Fail(const std::string& what) {
  if (failure_.empty()) failure_ = what;
}

campaign::SeedResult GroupSim::Run() {
  NewCoordinator();
  for (int i = 0; i < 2; ++i) ChangeMembers();
  Disturb();
  if (transactions_ != nullptr) Inquire();
  while (failure_.empty() && queue_.now() < kBegin + kDisturbed) {
    queue_.RunOne();
    CheckOwners();
  }
  calm_ = true;
  while (failure_.empty() && queue_.now() < kBegin + kDisturbed + kCalm) {
    queue_.RunOne();
    CheckOwners();
  }
  if (failure_.empty()) CheckSettled();
  for (const auto& member : members_) member->Stop(/*crash=*/true);
  return queue_.Finish(failure_);
}

// ---- faults ----

void GroupSim::Disturb() {
  if (calm_) return;
  switch (random_.Below(12)) {
    case 0:
      log_.ChangeLeader();
      NewCoordinator();
      break;
    case 1:
      log_.Compact();
      break;
    case 2:
      ChangeTopics();
      break;
    case 3:
      if (transactions_ == nullptr) ResetPosition();
      break;
    case 4:
    case 5:
      Pick()->Pause(Ms(random_.Between(100, 12'000)));
      break;
    default:
      ChangeMembers();
  }
  queue_.After(Ms(random_.Between(100, 8'000)), [this] { Disturb(); });
}

// The first one isn't touched, so that the group always has somebody.
std::shared_ptr<SimMember> GroupSim::Pick() {
  return members_[members_.size() == 1 ? 0 : 1 + random_.Below(members_.size() - 1)];
}

void GroupSim::ChangeMembers() {
  const auto start = [this](const std::string& instance) {
    members_.push_back(
        std::make_shared<SimMember>(this, absl::StrCat("m", next_member_++), instance));
    members_.back()->Start();
  };
  if (members_.size() < 2 || (members_.size() < kMembersMax && random_.OneIn(2))) {
    const bool is_static = random_.OneIn(3);
    return start(is_static ? absl::StrCat("i", next_member_) : "");
  }
  const std::shared_ptr<SimMember> member = Pick();
  if (member == members_[0]) return;
  members_.erase(std::find(members_.begin(), members_.end(), member));
  member->Stop(random_.OneIn(2));
  if (member->instance_id().empty()) return;
  queue_.After(Ms(random_.Between(0, 5'000)),
               [start, instance = member->instance_id()] { start(instance); });
}

void GroupSim::ChangeTopics() {
  std::vector<TopicId> removed;
  const metadata::TopicRef a = image()->FindTopic("a");
  const metadata::TopicRef b = image()->FindTopic("b1");
  if (random_.OneIn(2) && a->partitions.size() < 9) {
    topics_.Grow("a", static_cast<int32_t>(a->partitions.size() + 1 + random_.Below(2)));
  } else if (b == nullptr) {
    topics_.Create("b1", static_cast<int32_t>(random_.Between(1, 4)));
  } else {
    removed.push_back(b->id);
    topics_.Delete("b1");
  }
  for (const auto& coordinator : coordinators_) {
    queue_.After(Ms(random_.Between(0, 1'000)), [this, coordinator, removed] {
      coordinator->Submit([this, removed](GroupCoordinator& core, const Times&) {
        core.SetTopics(image(), removed);
      });
    });
  }
}

// Back to the beginning. Until it's certain what became of it, no position is.
void GroupSim::ResetPosition() {
  const TopicPartitionId partition{image()->FindTopic("a")->id, PartitionIndex(0)};
  floors_[partition] = 0;
  reset_done_ = queue_.now() + std::chrono::seconds(10);
  Send(
      [partition](GroupCoordinator& core, const Times& now, std::function<void()> done) {
        AlterOffsetsCommand command;
        command.group = kGroup;
        command.fence_members = true;
        command.offsets = {{partition, StoredOffset{}}};
        command.reply = [done = std::move(done)](const auto&) { done(); };
        core.Handle(std::move(command), now);
      },
      [] {}, /*may_repeat=*/false);
}

// ---- coordinators and the network ----

void GroupSim::NewCoordinator() {
  auto coordinator = std::make_shared<SimCoordinator>(this, log_.epoch());
  if (!coordinators_.empty()) {
    // The old one learns of it later.
    queue_.After(Ms(random_.Between(0, 15'000)), [old = coordinators_.back()] { old->Die(); });
  }
  coordinators_.push_back(coordinator);
  queue_.After(Ms(random_.Between(10, 1'500)), [coordinator] {
    if (!coordinator->is_gone()) coordinator->Load();
  });
}

void GroupSim::Inquire() {
  if (coordinators_.back()->serves()) transactions_->AbortOrphans(coordinators_.back()->core());
  queue_.After(std::chrono::seconds(2), [this] { Inquire(); });
}

void GroupSim::OnCoordinatorGone(int32_t epoch) {
  if (epoch == log_.epoch() && coordinators_.back()->is_gone()) NewCoordinator();
}

void GroupSim::Send(const Call& call, const std::function<void()>& on_answer, bool may_repeat) {
  const auto trouble = [this](uint64_t n) { return !calm_ && random_.OneIn(n); };
  std::shared_ptr<SimCoordinator> to = coordinators_.back();
  if (trouble(4) && coordinators_.size() > 1) {
    to = coordinators_[coordinators_.size() - 2];
  }
  const auto deliver = [call](const std::shared_ptr<SimCoordinator>& coordinator,
                              const std::function<void()>& done) {
    coordinator->Submit(
        [call, done](GroupCoordinator& core, const Times& now) { call(core, now, done); });
  };
  const auto answer = [this, on_answer, trouble] {
    if (trouble(30)) return;
    queue_.After(std::chrono::microseconds(random_.Between(100, 30'000)), on_answer);
  };
  if (!trouble(30)) {
    queue_.After(std::chrono::microseconds(random_.Between(100, 30'000)),
                 [deliver, to, answer] { deliver(to, answer); });
  }
  if (may_repeat && trouble(10)) {
    queue_.After(Ms(random_.Between(50, 30'000)),
                 [this, deliver] { deliver(coordinators_.back(), [] {}); });
  }
}

// ---- what must hold ----

void GroupSim::CheckOwners() {
  std::map<TopicPartitionId, const SimMember*> owners;
  for (const auto& member : members_) {
    for (const TopicPartitionId& partition : member->Reading()) {
      const auto [it, is_first] = owners.emplace(partition, member.get());
      if (is_first) continue;
      Fail(absl::StrCat("G1: ", NameOf(partition), " is read by ", it->second->id(), " and ",
                        member->id()));
    }
  }
}

void GroupSim::OnStored(const GroupCoordinator& core) {
  const auto group = core.groups().find(kGroup);
  for (const auto& [partition, floor] : floors_) {
    if (floor == 0 || image()->FindPartition(partition) == nullptr) continue;
    if (group != core.groups().end() && group->second.pending.contains(partition)) continue;
    const auto stored = group == core.groups().end() ? std::map<TopicPartitionId, StoredOffset>()
                                                     : group->second.offsets;
    const auto it = stored.find(partition);
    const int64_t position = it == stored.end() ? -1 : it->second.offset.value();
    if (position < floor) {
      Fail(absl::StrCat("G5, G7: the position of ", NameOf(partition), " went from ", floor, " to ",
                        position));
    }
  }
}

void GroupSim::Handled(const TopicPartitionId& partition, int64_t from, int64_t to) {
  int64_t& handled = handled_[partition];
  if (from > handled) Fail(absl::StrCat("records of ", NameOf(partition), " were passed over"));
  handled = std::max(handled, to);
}

void GroupSim::Committed(const TopicPartitionId& partition, int64_t position, MonotonicTime sent) {
  if (sent < reset_done_) return;
  int64_t& floor = floors_[partition];
  floor = std::max(floor, position);
}

void GroupSim::Fetched(const TopicPartitionId& partition, int64_t floor, int64_t position) {
  if (position >= std::min(floor, floors_[partition])) return;
  if (image()->FindPartition(partition) == nullptr) return;
  Fail(absl::StrCat("G5: ", NameOf(partition), " is read from ", position, " though ", floor,
                    " was acknowledged"));
}

void GroupSim::CheckSettled() {
  const SimCoordinator& coordinator = *coordinators_.back();
  if (!coordinator.serves()) return Fail("G8: there is no coordinator");
  const auto group = coordinator.core().groups().find(kGroup);
  if (group == coordinator.core().groups().end() || PhaseOf(group->second) != GroupPhase::kStable) {
    return Fail("G8: the group isn't stable");
  }
  if (transactions_ != nullptr) transactions_->CheckSettled(coordinator.core());
  std::set<TopicPartitionId> read;
  std::string states;
  for (const auto& member : members_) {
    states += member->Describe();
    for (const TopicPartitionId& partition : member->Reading()) read.insert(partition);
  }
  for (const char* name : {"a", "b1"}) {
    const metadata::TopicRef topic = image()->FindTopic(name);
    if (topic == nullptr) continue;
    for (size_t p = 0; p < topic->partitions.size(); ++p) {
      const TopicPartitionId partition{topic->id, PartitionIndex(static_cast<int32_t>(p))};
      if (!read.contains(partition)) {
        Fail(absl::StrCat("G8: nobody reads ", NameOf(partition), "; ", states));
      }
    }
  }
}

}  // namespace catamaran::broker
