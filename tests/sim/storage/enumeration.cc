#include "tests/sim/storage/enumeration.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_join.h"
#include "base/random.h"
#include "tests/sim/storage/player.h"

namespace catamaran::storage_sim {
namespace {

enum class Shape : uint8_t {
  kSimple,
  kLargeBatches,
  kDeposedLeader,  // is down, with a tail that was never acknowledged
  kReplacedTail,   // only its older copy has that tail
  kRevivedTail,    // that tail has replaced one of a later epoch
  kMovedStart,
  kTransactions,
  kCompacted
};
constexpr uint32_t kShapes = 8;
constexpr uint32_t kBackupAges = 2;

struct Ending {
  std::optional<StopKind> stop;  // none: the brokers keep running
  bool uses_journal = false;
  LastWrite last_write = LastWrite::kNone;
  // The last write has three batches. No later seal says that they were synced, so harm to them can
  // look like a torn write.
  bool is_long = false;
};
constexpr Ending kEndings[] = {{},
                               {StopKind::kClean},
                               {StopKind::kKill},
                               {StopKind::kPowerLossOfAll},
                               {StopKind::kPowerLossOfAll, true},
                               {StopKind::kPowerLoss, true, LastWrite::kDuringSync},
                               {StopKind::kKill, false, LastWrite::kDuringSync, true}};
constexpr uint32_t kScenes = kShapes * kBackupAges * std::size(kEndings);
constexpr uint32_t kNobody = 3;
constexpr int kPairsPerScene = 300;

Shape ShapeOf(uint32_t scene) { return static_cast<Shape>(scene % kShapes); }
bool HasEarlyBackup(uint32_t scene) { return scene / kShapes % kBackupAges == 1; }
const Ending& EndingOf(uint32_t scene) { return kEndings[scene / kShapes / kBackupAges]; }

// Broker 1 leads, and ends with one or two batches that no other replica has.
void DeposeLeader(Shape shape, bool has_two, std::vector<Step>& steps) {
  const auto stop = [has_two](Brokers brokers) {
    return step::Stop{brokers, StopKind::kPowerLossOfAll, LastWrite::kOnlyOnLeader,
                      /*seed=*/has_two ? 1u : 0u};
  };
  steps.insert(steps.end(), {stop(Brokers().set(1)), step::Wait{100}});
  if (shape == Shape::kDeposedLeader) return;
  if (shape == Shape::kRevivedTail) {
    steps.insert(steps.end(),
                 {stop(kAllBrokers), step::Start{~Brokers().set(0)}, step::Wait{4'000}});
  }
  steps.insert(steps.end(), {step::Backup{}, step::Start{kAllBrokers}});
}

// Two batches in each of three epochs. The last two are newer than the checkpoint and the marks.
std::vector<Step> WriteLog(Shape shape, bool has_early_backup) {
  using enum Content;
  std::vector<Content> contents(6, kRecords);
  std::vector<Step> steps;
  if (shape == Shape::kTransactions) {
    contents = {kTransactional, kCommit, kTransactional, kAbort, kRecords, kTransactional};
  } else if (shape == Shape::kCompacted) {
    // A compacted segment, dirty ones, and a transaction that ends in the active one.
    for (int key : {0, 0, 1, 2, 20, 22}) steps.push_back(step::Write{0, kRecords, key});
    steps.push_back(step::Compact{});
    contents = {kRecords, kRecords, kTransactional, kCommit, kTransactional, kAbort};
  }
  const auto write = [&](int batch) { return step::Write{0, contents[batch], 2 + batch}; };
  steps.insert(steps.end(), {write(0), write(1), step::FailOver{}, write(2)});
  if (has_early_backup) steps.push_back(step::Backup{});
  steps.insert(steps.end(), {write(3), step::Wait{2'000}});
  if (!has_early_backup) steps.push_back(step::Backup{});
  if (shape == Shape::kMovedStart) steps.push_back(step::DeleteRecords{0, 40});
  if (shape >= Shape::kDeposedLeader && shape <= Shape::kRevivedTail) {
    DeposeLeader(shape, /*has_two=*/has_early_backup && shape == Shape::kReplacedTail, steps);
  } else {
    steps.push_back(step::FailOver{});
  }
  steps.insert(steps.end(), {write(4), write(5)});
  return steps;
}

// Up to the moment of the harm.
Story StoryOfScene(uint32_t scene) {
  const Ending& ending = EndingOf(scene);
  Story story;
  story.setting = {.uses_journal = ending.uses_journal,
                   .compacts = ShapeOf(scene) == Shape::kCompacted,
                   .value_bytes = ShapeOf(scene) == Shape::kLargeBatches ? 1'500 : 8,
                   .seed = scene + scene / kShapes};
  // The former tail then reaches from one segment into the next, or begins the last one.
  if (HasEarlyBackup(scene)) {
    if (ShapeOf(scene) == Shape::kReplacedTail) story.setting.batches_per_segment = 5;
    if (ShapeOf(scene) == Shape::kRevivedTail) story.setting.batches_per_segment = 4;
  }
  story.steps = WriteLog(ShapeOf(scene), HasEarlyBackup(scene));
  if (ending.stop)
    story.steps.push_back(
        step::Stop{kAllBrokers, *ending.stop, ending.last_write,
                   ending.is_long ? 2 + 3 * story.setting.seed : story.setting.seed});
  return story;
}

// On broker 1, whose tail was replaced. Two such files can agree with each other.
std::vector<Case> PairsOfOlderCopies(uint32_t scene, const std::vector<HarmKind>& kinds) {
  std::vector<Case> pairs;
  if (ShapeOf(scene) != Shape::kReplacedTail) return pairs;
  for (uint32_t first = 0; first < kinds.size(); ++first) {
    for (uint32_t second = 0; kinds[first] == HarmKind::kOlder && second < first; ++second) {
      if (kinds[second] == HarmKind::kOlder) pairs.push_back({scene, kNobody, 1, first, 1, second});
    }
  }
  return pairs;
}

}  // namespace

std::vector<Case> ListCases(uint64_t seed) {
  Random random(seed);
  const auto below = [&random](size_t bound) { return static_cast<uint32_t>(random.Below(bound)); };
  std::vector<std::pair<double, Case>> ranked;
  // The fewer cases of its kind a scene has, the earlier a case tends to come.
  const auto add = [&](Case numbers, double of_its_kind) {
    ranked.emplace_back(random.Unit() * std::sqrt(of_its_kind), std::move(numbers));
  };
  // Most harms are wrong bits. A pair has fewer of them.
  const auto any_of = [&](const std::vector<HarmKind>& kinds) {
    const uint32_t harm = below(kinds.size());
    return kinds[harm] == HarmKind::kWrongBit ? below(kinds.size()) : harm;
  };
  for (uint32_t scene = 0; scene < kScenes; ++scene) {
    const auto harms = SurveyHarms(StoryOfScene(scene));
    // Otherwise, broker 2 is a follower like broker 1.
    const uint32_t distinct = ShapeOf(scene) == Shape::kDeposedLeader ? 3 : 2;
    for (uint32_t absent = 0; absent <= kNobody; ++absent) {
      add({scene, absent}, 1);
      if (absent >= distinct && absent != kNobody) continue;
      for (uint32_t victim = 0; victim < distinct; ++victim) {
        const std::vector<HarmKind>& kinds = harms[victim];
        for (uint32_t harm = 0; harm < kinds.size(); ++harm) {
          // Only a few older copies reach the rarest rules of recovery.
          const double share = kinds[harm] == HarmKind::kOlder ? 0.02 : 1;
          add({scene, absent, victim, harm},
              share * std::count(kinds.begin(), kinds.end(), kinds[harm]));
        }
      }
    }
    for (Case& pair : PairsOfOlderCopies(scene, harms[1])) add(std::move(pair), 0);
    for (int i = 0; i < kPairsPerScene; ++i) {
      const uint32_t first = below(3);
      const uint32_t second = below(3);
      add({scene, below(kNobody + 1), first, any_of(harms[first]), second, any_of(harms[second])},
          kPairsPerScene);
    }
  }
  std::sort(ranked.begin(), ranked.end());
  std::vector<Case> cases;
  for (auto& [rank, numbers] : ranked) cases.push_back(std::move(numbers));
  return cases;
}

std::optional<Story> StoryOfCase(const Case& numbers) {
  if (numbers.empty() || numbers.size() % 2 != 0 || numbers[0] >= kScenes || numbers[1] > kNobody)
    return std::nullopt;
  Story story = StoryOfScene(numbers[0]);
  story.flag = "--case=" + absl::StrJoin(numbers, ",");
  std::vector<Step>& steps = story.steps;
  for (size_t i = 2; i < numbers.size(); i += 2) {
    if (numbers[i] >= kNobody) return std::nullopt;
    steps.push_back(step::Damage{static_cast<int>(numbers[i]), 0, std::nullopt, numbers[i + 1]});
  }
  if (numbers[1] != kNobody) {
    const Brokers absent = Brokers().set(numbers[1]);
    steps.insert(steps.end(),
                 {step::Stop{absent}, step::Start{~absent}, step::Wait{4'000}, step::Write{}});
  }
  if (story.setting.compacts)
    steps.insert(steps.end(), {step::Start{kAllBrokers}, step::Compact{}});
  return story;
}

}  // namespace catamaran::storage_sim
