#include "broker/replica/driver/scrub_rounds.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/crc32c.h"
#include "base/join.h"
#include "base/text.h"
#include "broker/clocks/clock_judge.h"
#include "broker/replica/driver/replica_shard.h"

namespace catamaran::broker {
namespace {

// The parts of a round for the pause after a start, if a round is due, and between two saves.
constexpr int kResumeScrubPart = 288;
constexpr Duration kScrubSavePauseMin = std::chrono::seconds(10);
// A derived speed aims at half of a round, since steps wait for checkpoints, and brokers restart.
constexpr int kScrubsPerRound = 2;

}  // namespace

std::string EncodeScrubPlace(const ScrubPlace& place) {
  const std::string fields = Cat(place.verified_since.value(), " ", place.began.value(), " ",
                                 place.partition.topic.uuid.ToString(), " ",
                                 place.partition.partition.value(), " ", place.offset.value());
  return Cat(fields, " ", Crc32c(fields), "\n");
}

std::optional<ScrubPlace> DecodeScrubPlace(std::string_view text) {
  const std::vector<std::string_view> fields = Split(text, ' ');
  if (fields.size() != 6) return std::nullopt;
  const auto number = [&fields](size_t i) {
    int64_t value = 0;
    return absl::SimpleAtoi(ToAbsl(fields[i]), &value) ? value : 0;
  };
  const ScrubPlace place{TimestampMs(number(0)),
                         TimestampMs(number(1)),
                         {TopicId{Uuid::FromString(fields[2]).value_or(Uuid())},
                          PartitionIndex(static_cast<int32_t>(number(3)))},
                         Offset(number(4))};
  return EncodeScrubPlace(place) == text ? std::optional(place) : std::nullopt;
}

void ScrubRounds::Start(std::optional<ScrubPlace> stored) {
  if (pace_.bytes_per_second <= 0) return;
  const TimestampMs now = seams_.clock->WallNow();
  // Times from a clock that was ahead would hide old checks.
  if (stored.has_value() && std::max(stored->began, stored->verified_since) > now) stored.reset();
  // The first round counts from now, so that a broker that keeps restarting gets to it, too.
  place_ = stored.value_or(ScrubPlace{now - 1, now});
  verified_since_ = place_.verified_since;
  if (!stored.has_value()) After(Duration(0), &ScrubRounds::Save);
  Duration pause = pace_.round_min / (stored.has_value() ? kResumeScrubPart : kFirstScrubPart);
  const int64_t since_ms = now - place_.began;
  if (stored.has_value() && !place_.is_in_round() && since_ms < ToMillis(pace_.round_min)) {
    pause = std::max<Duration>(pause, pace_.round_min - std::chrono::milliseconds(since_ms));
  }
  After(pause, &ScrubRounds::List);
}

Duration ScrubRounds::OldestCheckAge() const {
  constexpr int64_t kCenturyMs = int64_t{100} * 365 * 86'400'000;  // more would overflow
  const TimestampMs since = verified_since_;
  if (since == kNoTimestamp) return Duration(0);
  return std::chrono::milliseconds(
      std::clamp<int64_t>(seams_.clock->WallNow() - since, 0, kCenturyMs));
}

void ScrubRounds::After(Duration pause, void (ScrubRounds::*step)()) {
  shards_.front()->executor()->PostAt(seams_.clock->Now() + pause, [weak = weak_from_this(), step] {
    const auto self = weak.lock();
    if (self != nullptr && !self->stopped_) (*self.*step)();
  });
}

// Replicas that begin later have only records that were written after the round began.
void ScrubRounds::List() {
  const TimestampMs now = seams_.clock->WallNow();
  if (place_.partition == TopicPartitionId()) {  // no round has made a step since the last one
    place_ = {std::min(place_.verified_since, now - 1), now};
    Save();
  }
  const int64_t passed_ms = std::clamp<int64_t>(now - place_.began, 0, ToMillis(pace_.round_min));
  next_round_ = seams_.clock->Now() + pace_.round_min - std::chrono::milliseconds(passed_ms);
  using All = std::vector<Listed>;
  const auto join = Join<All>::Of(shards_.size(), {}, [weak = weak_from_this()](All all) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->shards_.front()->executor()->Post([self, left = std::move(all)]() mutable {
      const TopicPartitionId from = self->place_.partition;
      std::erase_if(left, [&from](const Listed& each) { return each.partition < from; });
      std::sort(left.begin(), left.end(),
                [](const Listed& a, const Listed& b) { return b.partition < a.partition; });
      self->continues_ = !left.empty() && left.back().partition == from;
      self->left_ = std::move(left);
      self->Verify();
    });
  });
  for (const std::shared_ptr<ReplicaShard>& shard : shards_) {
    shard->executor()->Post([join, shard] {
      join->Add([&shard](All& all) {
        for (const auto& [id, replica] : shard->replicas()) all.push_back({id, shard.get()});
      });
    });
  }
}

void ScrubRounds::Verify() {
  if (stopped_) return;
  if (left_.empty()) return EndRound();
  const Listed& next = left_.back();
  std::optional<Offset> from;
  if (std::exchange(continues_, false)) from = place_.offset;
  next.shard->Scrub(next.partition, from, [weak = weak_from_this()](std::optional<Offset> reached) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->shards_.front()->executor()->Post([self, reached] { self->OnStep(reached); });
  });
}

void ScrubRounds::OnStep(std::optional<Offset> reached) {
  if (stopped_) return;  // a replica that is closing hasn't verified anything
  if (!reached.has_value()) {
    left_.pop_back();
    return Verify();
  }
  place_.partition = left_.back().partition;
  place_.offset = *reached;
  if (seams_.clock->Now() >= save_again_) Save();
  After(StepPause(), &ScrubRounds::Verify);
}

void ScrubRounds::EndRound() {
  left_ = std::vector<Listed>();
  place_ = {place_.began, place_.began};
  verified_since_ = place_.verified_since;
  Save();
  After(std::max(StepPause(), next_round_ - seams_.clock->Now()), &ScrubRounds::List);
}

// If it fails or is left out, the next start repeats more.
void ScrubRounds::Save() {
  if (is_saving_) return;
  is_saving_ = true;
  save_again_ =
      seams_.clock->Now() + std::max(pace_.round_min / kResumeScrubPart, kScrubSavePauseMin);
  seams_.pool->Submit(
      IoLane::kBackground,
      [fs = seams_.fs, text = EncodeScrubPlace(place_)] {
        WriteFileAtomically(*fs, kScrubFile, text).IgnoreError();
      },
      shards_.front()->executor(),
      [weak = weak_from_this(), was_in_round = place_.is_in_round()] {
        const auto self = weak.lock();
        if (self == nullptr || self->stopped_) return;
        self->is_saving_ = false;
        if (was_in_round && !self->place_.is_in_round()) self->Save();
      });
}

Duration ScrubRounds::StepPause() const {
  auto bytes_per_second = static_cast<double>(pace_.bytes_per_second);
  if (pace_.grows_with_size) {
    const auto stored = static_cast<double>(seams_.counters->Get(Gauge::kLogBytes));
    const double seconds = std::chrono::duration<double>(pace_.round_min).count();
    bytes_per_second = std::max(bytes_per_second, kScrubsPerRound * stored / seconds);
  }
  return std::chrono::nanoseconds(static_cast<int64_t>(1e9 * kScrubStepBytes / bytes_per_second));
}

}  // namespace catamaran::broker
