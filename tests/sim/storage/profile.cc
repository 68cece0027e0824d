#include "tests/sim/storage/profile.h"

#include "base/random.h"
#include "base/text.h"

namespace catamaran::storage_sim {
namespace {

constexpr int kEpisodes = 24;

class Author {
 public:
  explicit Author(uint64_t seed) : random_(seed) {
    story_.flag = Cat("--seed=", seed);
    story_.setting = {.partitions = 1 + Below(3),
                      .uses_journal = random_.OneIn(2),
                      .compacts = random_.OneIn(5),
                      .value_bytes = random_.OneIn(5) ? 900 : 8,
                      .batches_per_segment = random_.OneIn(2) ? 4 : 12,
                      .seed = seed};
    has_transactions_ = random_.OneIn(story_.setting.compacts ? 2 : 3);
    const int kinds = std::ssize(kHarmNames) - (story_.setting.uses_journal ? 0 : 1);
    for (int left = random_.OneIn(8) ? 0 : 2 + Below(2); left > 0; --left) {
      harms_.push_back(static_cast<HarmKind>(Below(kinds)));
    }
    for (int episode = 0; episode < kEpisodes; ++episode) {
      AddTraffic();
      AddFault();
      if (story_.setting.compacts && random_.OneIn(4)) Add(step::Compact{});
      if (random_.OneIn(4)) Add(step::Verify{});
    }
  }
  const Story& story() const { return story_; }

 private:
  int Below(int bound) { return static_cast<int>(random_.Below(bound)); }
  int AnyPartition() { return Below(story_.setting.partitions); }
  Brokers AnyBroker() { return Brokers().set(Below(3)); }
  void Add(const Step& step) { story_.steps.push_back(step); }

  void AddTraffic() {
    if (random_.OneIn(4)) Add(step::Backup{});
    if (random_.OneIn(4)) {
      Add(story_.setting.compacts ? Step(step::Compact{})
                                  : step::DeleteRecords{AnyPartition(), 20 * (1 + Below(5))});
    }
    for (int left = Below(5); left > 0; --left) {
      Add(step::Write{AnyPartition(), static_cast<Content>(has_transactions_ ? Below(4) : 0),
                      Below(12)});
      if (random_.OneIn(6)) Add(step::Wait{random_.OneIn(2) ? 100 : 2'000});
    }
  }

  void AddHarms(int count) {
    const int partition = AnyPartition();
    for (; count > 0 && !harms_.empty(); --count) {
      Add(step::Damage{Below(3), partition, harms_[random_.Below(harms_.size())], random_.Next()});
    }
  }

  void AddFault() {
    if (random_.OneIn(6)) AddHarms(1);
    if (random_.OneIn(4)) return Add(step::FailOver{AnyPartition()});
    const bool is_blackout = !random_.OneIn(3);
    Add(step::Stop{is_blackout ? kAllBrokers : AnyBroker(), static_cast<StopKind>(Below(4)),
                   static_cast<LastWrite>(Below(3)), random_.Next()});
    if (!is_blackout && random_.OneIn(2)) return Add(step::Wait{100});  // it stays down
    AddHarms(Below(4));
    const Brokers late = random_.OneIn(2) ? AnyBroker() : Brokers();
    if (random_.OneIn(8)) Add(step::InterruptedStart{Below(3), 1 + Below(20)});
    Add(step::Start{~late});
    if (late.none()) return;
    Add(step::Wait{random_.OneIn(4) ? 12'000 : 3'500});
    if (random_.OneIn(3)) Add(step::InterruptedStart{Below(3), 1 + Below(40)});
  }

  Random random_;
  Story story_;
  std::vector<HarmKind> harms_;  // empty in a seed that has only ordinary failures
  bool has_transactions_ = false;
};

}  // namespace

Story StoryOfSeed(uint64_t seed) { return Author(seed).story(); }

}  // namespace catamaran::storage_sim
