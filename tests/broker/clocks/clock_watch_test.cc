// Several brokers' watches in one world of virtual time: who may delete by age, whatever the clocks
// do.
#include "broker/clocks/clock_watch.h"

#include <map>
#include <memory>
#include <set>

#include "gtest/gtest.h"
#include "tests/docs/format_example.h"
#include "tests/sim/sim_executor.h"
#include "tests/sim/sim_file_system.h"

namespace catamaran::broker {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr Duration kMonth = hours(24 * 30);
constexpr Duration kYear = hours(24 * 365);

class ClockedHost {
 public:
  ClockedHost(sim::World* world, int id, std::map<int, std::unique_ptr<ClockedHost>>* all)
      : id_(id),
        all_(*all),
        disk_(static_cast<uint64_t>(id)),
        node_(*world, "n" + std::to_string(id)) {
    Run(/*first_start=*/true);
  }
  ~ClockedHost() { Die(); }

  void Restart(Duration wrong_by) {
    Die();
    node_.Restart();
    SetClock(wrong_by);
    Run(/*first_start=*/false);
  }
  // How far the clock is ahead of the true time.
  void SetClock(Duration wrong_by) {
    node_.clock().JumpWall(wrong_by - wrong_by_);
    wrong_by_ = wrong_by;
  }

  bool MayAge() { return watch_->MayAge(node_.clock().Now(), node_.clock().WallNow()); }
  ClockWatch& watch() { return *watch_; }
  Duration wrong_by() const { return wrong_by_; }
  const std::vector<std::string>& news() const { return news_; }

  std::set<int> cut_off_from;
  bool is_silent = false;

 private:
  void Die() {
    node_.Kill();
    watch_ = nullptr;
    pool_ = nullptr;
    executor_ = nullptr;
  }
  void Run(bool first_start) {
    executor_ = node_.MakeExecutor("shard");
    pool_ = node_.MakeIoPool();
    ClockWatchOptions options;
    options.executor = executor_.get();
    options.clock = &node_.clock();
    options.pool = pool_.get();
    options.fs = &disk_;
    options.first_start = first_start;
    options.others = [this] {
      std::vector<BrokerId> others;
      for (const auto& [id, machine] : all_) {
        if (id != id_) others.push_back(BrokerId(id));
      }
      return others;
    };
    options.ask = [this](BrokerId broker, MonotonicTime, ClockWatchOptions::Answer answer) {
      ClockedHost& other = *all_.at(broker.value());
      if (other.is_silent || !other.node_.alive() || cut_off_from.contains(broker.value())) {
        return answer(absl::UnavailableError("no answer"));
      }
      answer(other.node_.clock().WallNow());
    };
    options.tell = [this](const std::string& text, bool) { news_.push_back(text); };
    watch_ = std::make_shared<ClockWatch>(std::move(options));
    watch_->Start();
  }

  const int id_;
  std::map<int, std::unique_ptr<ClockedHost>>& all_;
  sim::SimFileSystem disk_;
  sim::SimNode node_;
  Duration wrong_by_{0};
  std::unique_ptr<Executor> executor_;
  std::unique_ptr<IoPool> pool_;
  std::shared_ptr<ClockWatch> watch_;
  std::vector<std::string> news_;
};

class ClockWatchTest : public testing::Test {
 protected:
  // All have run for a while, so that each has kept a time that it believes.
  void StartCluster(int machines) {
    for (int id = 1; id <= machines; ++id) {
      machines_[id] = std::make_unique<ClockedHost>(&world_, id, &machines_);
    }
    world_.RunFor(minutes(11));
  }
  // Ids of those that may delete by age.
  std::set<int> Aging() {
    std::set<int> aging;
    for (const auto& [id, machine] : machines_) {
      if (machine->MayAge()) aging.insert(id);
    }
    return aging;
  }
  ClockedHost& operator[](int id) { return *machines_.at(id); }

  sim::World world_{7};
  std::map<int, std::unique_ptr<ClockedHost>> machines_;
};
using Ids = std::set<int>;

TEST_F(ClockWatchTest, RightClocksConfirmEachOther) {
  StartCluster(3);
  EXPECT_EQ(Aging(), (Ids{1, 2, 3}));
}

TEST_F(ClockWatchTest, OneThatIsWrongStandsAlone) {
  StartCluster(3);
  for (Duration wrong_by : {kMonth, kYear, -kMonth, Duration(hours(1))}) {
    (*this)[1].Restart(wrong_by);
    world_.RunFor(hours(5));
    EXPECT_EQ(Aging(), (Ids{2, 3}));
    EXPECT_EQ((*this)[1].watch().Report().verdict.state, ClockState::kContradicted);
  }
  (*this)[1].SetClock(Duration(0));
  EXPECT_EQ(Aging(), (Ids{2, 3}));
  world_.RunFor(hours(1) + minutes(1));
  EXPECT_EQ(Aging(), (Ids{1, 2, 3}));
}

TEST_F(ClockWatchTest, TwoThatDisagreeDeleteNothing) {
  StartCluster(2);
  (*this)[2].Restart(kMonth);
  world_.RunFor(hours(5));
  EXPECT_EQ(Aging(), Ids{});
  // Neither may the one that is left when the other is silent.
  (*this)[1].cut_off_from = {2};
  world_.RunFor(hours(5));
  EXPECT_EQ(Aging(), Ids{});
  (*this)[1].watch().Confirm();
  EXPECT_EQ(Aging(), Ids{1});
}

// A rack with a time server of its own, which then loses its network.
TEST_F(ClockWatchTest, WrongClocksThatAreCutOffTogetherDontConfirmEachOther) {
  StartCluster(5);
  for (int id : {1, 2}) (*this)[id].Restart(kMonth);
  world_.RunFor(hours(2));
  EXPECT_EQ(Aging(), (Ids{3, 4, 5}));
  for (const Ids& silent : {Ids{5}, Ids{4, 5}, Ids{3, 4, 5}}) {
    for (int id : {1, 2}) (*this)[id].cut_off_from = silent;
    world_.RunFor(hours(2));
    EXPECT_EQ(Aging(), (Ids{3, 4, 5})) << silent.size() << " are silent";
  }
}

TEST_F(ClockWatchTest, AClockThatWasJustSetCanBeConfirmed) {
  StartCluster(1);
  (*this)[1].SetClock(kMonth);
  EXPECT_EQ(Aging(), Ids{});
  (*this)[1].watch().Confirm();
  EXPECT_EQ(Aging(), Ids{1});
}

TEST_F(ClockWatchTest, AllWrongTogetherAreRight) {
  StartCluster(3);
  for (int id : {1, 2, 3}) (*this)[id].Restart(kYear);
  world_.RunFor(minutes(59));
  EXPECT_EQ(Aging(), Ids{});
  world_.RunFor(minutes(2));
  EXPECT_EQ(Aging(), (Ids{1, 2, 3}));
}

TEST_F(ClockWatchTest, AJumpCountsAtOnce) {
  StartCluster(3);
  (*this)[2].SetClock(kMonth);
  EXPECT_EQ(Aging(), (Ids{1, 3}));
  world_.RunFor(hours(5));
  EXPECT_EQ(Aging(), (Ids{1, 3}));
  ASSERT_FALSE((*this)[2].news().empty());
  EXPECT_EQ((*this)[2].news().back().find("This broker's clock is 30 days ahead of"), 0u);
}

TEST_F(ClockWatchTest, OneAloneWaitsAnHourAfterADay) {
  StartCluster(1);
  EXPECT_EQ(Aging(), Ids{1});
  (*this)[1].Restart(kMonth);
  world_.RunFor(minutes(59));
  EXPECT_EQ(Aging(), Ids{});
  // Nobody has believed this time yet, so another start changes nothing.
  (*this)[1].Restart(kMonth);
  world_.RunFor(minutes(59));
  EXPECT_EQ(Aging(), Ids{});
  (*this)[1].Restart(Duration(0));
  world_.RunFor(minutes(11));
  EXPECT_EQ(Aging(), Ids{1});
}

TEST_F(ClockWatchTest, BrokersThatDontAnswerDontCount) {
  StartCluster(3);
  for (int id : {1, 2}) (*this)[id].is_silent = true;
  (*this)[3].Restart(Duration(0));
  world_.RunFor(minutes(11));
  EXPECT_TRUE((*this)[3].MayAge());
}

// Clocks are set and wrong, machines restart, and links break, by a seed; a majority is right all
// the time. No clock that has been wrong for a round may delete anything early, and in the end all
// that are right may delete.
TEST_F(ClockWatchTest, AMinorityOfWrongClocksNeverDeletes) {
  StartCluster(5);
  Random random(11);
  for (int step = 0; step < 3'000; ++step) {
    const int id = static_cast<int>(random.Between(1, 5));
    ClockedHost& machine = (*this)[id];
    const Duration wrong_by =
        id <= 2 ? random.OneIn(3) ? Duration(0) : seconds(random.Between(-40'000'000, 40'000'000))
                : Duration(0);
    switch (random.Below(4)) {
      case 0:
        machine.Restart(wrong_by);
        break;
      case 1:
        machine.SetClock(wrong_by);
        break;
      case 2:
        machine.cut_off_from = {static_cast<int>(random.Between(1, 5))};
        break;
      default:
        machine.cut_off_from.clear();
    }
    world_.RunFor(seconds(random.Between(0, 2'000)));
    for (int wrong : {1, 2}) {
      if ((*this)[wrong].wrong_by() <= minutes(10)) continue;
      ASSERT_FALSE((*this)[wrong].MayAge()) << "step " << step << ", machine " << wrong;
    }
  }
  for (auto& [id, machine] : machines_) machine->cut_off_from.clear();
  for (int id : {1, 2}) (*this)[id].SetClock(Duration(0));
  world_.RunFor(hours(2));
  EXPECT_EQ(Aging(), (Ids{1, 2, 3, 4, 5}));
}

TEST(BelievedTimeTest, OnlyAWholeFileIsBelieved) {
  const std::string file = EncodeBelievedTime(TimestampMs(1'800'000'000'000));
  EXPECT_EQ(DecodeBelievedTime(file), TimestampMs(1'800'000'000'000));
  EXPECT_EQ(FormatBlock("text .clock"), file);
  for (size_t size = 0; size < file.size(); ++size) {
    EXPECT_EQ(DecodeBelievedTime(file.substr(0, size)), std::nullopt);
  }
  std::string flipped = file;
  flipped[0] ^= 1;
  EXPECT_EQ(DecodeBelievedTime(flipped), std::nullopt);
}

}  // namespace
}  // namespace catamaran::broker
