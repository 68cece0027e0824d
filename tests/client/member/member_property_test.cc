// Members against a model coordinator in virtual time, from one seed each: they join, leave, crash,
// pause past their session and come back, while requests get lost, are answered late or arrive long
// after. Checked throughout: no partition is read by two at once as they believe it, no position is
// stored that wasn't handled or that undoes a later one; and in the end all is handled and stored.
#include <algorithm>
#include <cstdlib>
#include <memory>
#include <set>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "client/member/member_core.h"
#include "gtest/gtest.h"
#include "tests/client/core/fake_cluster.h"
#include "tests/client/member/model_coordinator.h"

namespace catamaran::client::core {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kPartitions = 7;
constexpr uint64_t kSeeds = 40;
constexpr Duration kTroubledTime = seconds(120);
constexpr Duration kQuietTime = seconds(60);
const TopicId kGrowingTopic{Uuid::FromRandom(5, 6)};

std::vector<GroupPartition> Partitions(int from, int to) {
  std::vector<GroupPartition> partitions;
  for (int i = from; i < to; ++i) partitions.push_back({{"t", PartitionIndex(i)}, kGrowingTopic});
  return partitions;
}

class World;

// A process with a reader: it takes some records of a partition, needs a while for them, and marks
// them as handled.
class Process {
 public:
  Process(World* world, int number, uint64_t seed);

  void Run();  // does what there is to do; later when it is paused
  void Pause(Duration duration);
  void Leave();
  bool is_out() const { return core_.is_out(); }
  bool is_paused() const;
  bool Reads(const GroupPartition& partition) const { return readers_.contains(partition); }
  const std::string& name() const { return name_; }
  const MemberCore& core() const { return core_; }

 private:
  struct Reader {
    Claim claim;
    int64_t position = 0;
    bool busy = false;
    bool revoked = false;
  };
  // Runs it when the process runs, unless it has crashed by then.
  void Later(Duration delay, std::function<void()> run);
  void Read(const GroupPartition& partition);
  void FinishIfRevoked(const GroupPartition& partition);
  template <class Answer>
  std::function<void(Answer)> OnAnswer(MemberRequest request,
                                       void (MemberCore::*event)(MemberRequest, const Answer&,
                                                                 MonotonicTime));

  World* const world_;
  const std::string name_;
  Random random_;
  MemberCore core_;
  std::map<GroupPartition, Reader> readers_;
  MonotonicTime paused_until_;
  MonotonicTime wake_ = kNever;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);

 public:
  ~Process() { *alive_ = false; }
};

class World {
 public:
  explicit World(uint64_t seed) : random_(seed), coordinator_(Partitions(0, kPartitions - 2)) {
    for (const GroupPartition& partition : Partitions(0, kPartitions)) {
      ends_[partition] = random_.Between(50, 400);
    }
    coordinator_.on_store = [this](const PositionOfPartition& stored) { CheckStored(stored); };
    Tick();
  }

  void Run();

  VirtualLoop loop;
  ModelCoordinator& coordinator() { return coordinator_; }
  int64_t EndOf(const GroupPartition& partition) { return ends_.at(partition); }
  void MarkHandled(const GroupPartition& partition, int64_t offset) {
    handled_[partition].insert(offset);
  }
  void CheckOnlyReader(const GroupPartition& partition, const Process* reader) {
    for (const auto& process : processes_) {
      if (process.get() == reader || process->is_paused()) continue;
      // Who isn't paused notices the end of its session by itself.
      EXPECT_FALSE(process->Reads(partition))
          << process->name() << " and " << reader->name() << " read partition "
          << partition.name.partition.value();
    }
  }
  // Carries `call` there and its answer back, or not.
  template <class Answer>
  void Send(std::function<void(std::function<void(Answer)>)> call,
            std::function<void(Answer)> done);

 private:
  void Tick() {
    coordinator_.Tick(loop.now());
    loop.After(milliseconds(100), [this] { Tick(); });
  }
  Duration Delay() { return microseconds(random_.Between(100, 20'000)); }
  void CheckStored(const PositionOfPartition& stored);
  void Start();
  void Disturb();

  Random random_;
  ModelCoordinator coordinator_;
  std::map<GroupPartition, int64_t> ends_;
  std::map<GroupPartition, std::set<int64_t>> handled_;
  std::vector<std::unique_ptr<Process>> processes_;
  int started_ = 0;
  bool troubled_ = true;
  MonotonicTime no_coordinator_until_;
};

Process::Process(World* world, int number, uint64_t seed)
    : world_(world),
      name_(absl::StrCat("m", number)),
      random_(seed),
      core_({.commit_interval = seconds(1), .commit_timeout = seconds(10)}, Random(seed + 1)) {
  core_.Subscribe(
      {.topics = {"t"}, .session_timeout = seconds(6), .rebalance_timeout = seconds(10)},
      world_->loop.now());
}

bool Process::is_paused() const { return world_->loop.now() < paused_until_; }

void Process::Pause(Duration duration) {
  paused_until_ = std::max(paused_until_, world_->loop.now() + duration);
}

void Process::Later(Duration delay, std::function<void()> run) {
  world_->loop.After(delay, [this, alive = alive_, run = std::move(run)] {
    if (!*alive) return;
    if (is_paused()) {
      Later(paused_until_ - world_->loop.now(), run);
    } else {
      run();
    }
  });
}

template <class Answer>
std::function<void(Answer)> Process::OnAnswer(
    MemberRequest request, void (MemberCore::*event)(MemberRequest, const Answer&, MonotonicTime)) {
  return [this, alive = alive_, request, event](Answer answer) {
    if (!*alive) return;
    Later(Duration(0), [this, request, event, answer = std::move(answer)] {
      (core_.*event)(request, answer, world_->loop.now());
      Run();
    });
  };
}

void Process::Run() {
  const MonotonicTime now = world_->loop.now();
  MemberCore::Output out = core_.Advance(now);
  core_.CheckInvariants();
  for (const GroupPartition& partition : out.lost) readers_.erase(partition);
  for (const GroupPartition& partition : out.revoked) readers_.at(partition).revoked = true;
  for (const MemberCore::Taken& taken : out.taken) {
    world_->CheckOnlyReader(taken.partition, this);
    const int64_t from = taken.position.has_value() ? taken.position->offset.value() : 0;
    EXPECT_TRUE(readers_.emplace(taken.partition, Reader{taken.claim, from}).second);
    Later(Duration(0), [this, partition = taken.partition] { Read(partition); });
  }
  ModelCoordinator& coordinator = world_->coordinator();
  if (out.heartbeat.has_value()) {
    using Answer = absl::StatusOr<HeartbeatAnswer>;
    world_->Send<Answer>(
        [&coordinator, name = name_, world = world_, send = *out.heartbeat](auto reply) {
          coordinator.Heartbeat(name, send, world->loop.now(), std::move(reply));
        },
        OnAnswer(out.heartbeat->request, &MemberCore::OnHeartbeat));
  }
  if (out.commit.has_value()) {
    world_->Send<CommitAnswer>([&coordinator, name = name_, send = *out.commit](
                                   auto reply) { reply(coordinator.Commit(name, send)); },
                               OnAnswer(out.commit->request, &MemberCore::OnCommit));
  }
  if (out.fetch_positions.has_value()) {
    world_->Send<FetchPositionsAnswer>(
        [&coordinator, send = *out.fetch_positions](auto reply) { reply(coordinator.Fetch(send)); },
        OnAnswer(out.fetch_positions->request, &MemberCore::OnPositions));
  }
  for (const GroupPartition& partition : out.revoked) FinishIfRevoked(partition);
  ASSERT_GT(out.wake_at, now) << "would spin";
  if (out.wake_at != wake_ && out.wake_at != kNever) {
    wake_ = out.wake_at;
    Later(out.wake_at - now, [this, at = out.wake_at] {
      if (at != wake_) return;
      wake_ = kNever;
      Run();
    });
  }
}

void Process::Read(const GroupPartition& partition) {
  Run();  // a pause may have cost it the partition
  auto it = readers_.find(partition);
  if (it == readers_.end() || it->second.busy || it->second.revoked) return;
  Reader& reader = it->second;
  const int64_t end = std::min(world_->EndOf(partition), reader.position + random_.Between(1, 30));
  if (end == reader.position) {
    Later(milliseconds(500), [this, partition] { Read(partition); });
    return;
  }
  reader.busy = true;
  const Duration needed = random_.OneIn(200) ? seconds(15) : milliseconds(random_.Between(1, 900));
  Later(needed, [this, partition, end, claim = reader.claim, from = reader.position] {
    for (int64_t offset = from; offset < end; ++offset) world_->MarkHandled(partition, offset);
    core_.MarkHandled(partition.name, claim, {Offset(end), LeaderEpoch(0), ""});
    auto found = readers_.find(partition);
    if (found != readers_.end() && found->second.claim == claim) {
      found->second.busy = false;
      found->second.position = end;
      FinishIfRevoked(partition);
    }
    Read(partition);
  });
}

void Process::FinishIfRevoked(const GroupPartition& partition) {
  auto it = readers_.find(partition);
  if (it == readers_.end() || it->second.busy || !it->second.revoked) return;
  const Claim claim = it->second.claim;
  readers_.erase(it);
  core_.Release(partition.name, claim, world_->loop.now());
  Later(Duration(0), [this] { Run(); });
}

void Process::Leave() {
  core_.Leave(false, world_->loop.now(), world_->loop.now() + seconds(8));
  Run();
}

template <class Answer>
void World::Send(std::function<void(std::function<void(Answer)>)> call,
                 std::function<void(Answer)> done) {
  const absl::Status broken = absl::UnavailableError("connection reset");
  const bool lost = troubled_ && random_.OneIn(20);
  const bool late = lost && random_.OneIn(3);
  const bool answer_lost = troubled_ && random_.OneIn(20);
  if (lost) loop.After(Delay(), [done, broken] { done(broken); });
  if (lost && !late) return;
  const Duration delay = late ? Duration(seconds(random_.Between(1, 30))) : Delay();
  loop.After(delay, [this, call, done, broken, lost, answer_lost] {
    if (loop.now() < no_coordinator_until_) {
      if (!lost) done(MakeError(Reason::kLeaderUnknown, "No coordinator now."));
      return;
    }
    call([this, done, broken, lost, answer_lost](Answer answer) {
      if (lost) return;
      loop.After(Delay(), [done, broken, answer_lost, answer = std::move(answer)] {
        done(answer_lost ? Answer(broken) : answer);
      });
    });
  });
}

void World::CheckStored(const PositionOfPartition& stored) {
  const std::set<int64_t>& handled = handled_[stored.partition];
  const int64_t position = stored.position.offset.value();
  auto before = coordinator_.stored().find(stored.partition);
  const int64_t from = before == coordinator_.stored().end() ? 0 : before->second.offset.value();
  EXPECT_GE(position, from) << "a later position was undone";
  for (int64_t offset = from; offset < position; ++offset) {
    ASSERT_TRUE(handled.contains(offset)) << "offset " << offset << " was never handled";
  }
}

void World::Start() {
  processes_.push_back(std::make_unique<Process>(this, started_++, random_.Next()));
  processes_.back()->Run();
}

void World::Disturb() {
  const bool start = processes_.size() < 2 || (processes_.size() < 6 && random_.OneIn(3));
  if (start) return Start();
  const size_t which = random_.Below(processes_.size());
  Process& process = *processes_[which];
  switch (random_.Below(6)) {
    case 0:
      processes_.erase(processes_.begin() + static_cast<ptrdiff_t>(which));  // kill -9
      break;
    case 1:
      if (!process.is_paused()) process.Leave();
      break;
    case 2:
      process.Pause(milliseconds(random_.Between(100, 12'000)));
      break;
    case 3:
      coordinator_.Fence(process.name());
      break;
    case 4:
      no_coordinator_until_ = loop.now() + milliseconds(random_.Between(100, 3000));
      break;
    default:
      break;
  }
  for (size_t i = 0; i < processes_.size();) {
    if (processes_[i]->is_out()) {
      processes_.erase(processes_.begin() + static_cast<ptrdiff_t>(i));
    } else {
      ++i;
    }
  }
}

void World::Run() {
  const MonotonicTime quiet_from = loop.now() + kTroubledTime;
  MonotonicTime next = loop.now();
  bool grown = false;
  while (loop.now() < quiet_from) {
    Disturb();
    next = next + milliseconds(random_.Between(50, 4000));
    while (loop.Step(next)) {
    }
    if (!grown && loop.now() > quiet_from - kTroubledTime / 2) {
      grown = true;
      coordinator_.AddPartitions(Partitions(kPartitions - 2, kPartitions));
    }
  }
  troubled_ = false;
  Start();  // all others may be leaving
  const MonotonicTime end = loop.now() + kQuietTime;
  while (loop.Step(end)) {
  }
  for (const auto& [partition, last] : ends_) {
    auto stored = coordinator_.stored().find(partition);
    ASSERT_NE(stored, coordinator_.stored().end()) << partition.name.partition.value();
    EXPECT_EQ(stored->second.offset.value(), last);
  }
  for (const auto& process : processes_) {
    EXPECT_TRUE(process->is_out() || process->core().is_settled())
        << process->name() << ": " << process->core().trouble();
  }
}

// CATAMARAN_CLIENT_SEEDS: how many.
TEST(MemberPropertyTest, ReadByOneAtATimeAndHandledBeforeItIsStored) {
  const char* given = std::getenv("CATAMARAN_CLIENT_SEEDS");
  const uint64_t seeds = given != nullptr ? std::strtoull(given, nullptr, 10) : kSeeds;
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    World(seed).Run();
    if (testing::Test::HasFailure()) return;
  }
}

}  // namespace
}  // namespace catamaran::client::core
