// The daily scrub of a broker: it has one replica after the other verify its log, on whatever
// shard, at one pace for all. A file has its place, so that a restart continues the round.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/replica/driver/node_seams.h"

namespace catamaran::broker {

class ReplicaShard;

// In the data directory (docs/formats.md).
inline constexpr char kScrubFile[] = "scrub";

struct ScrubPlace {
  // Each stored record was verified or written after this.
  TimestampMs verified_since{0};
  // Of the round that is under way. It's `verified_since` between two rounds.
  TimestampMs began{0};
  // That round has verified all partitions before this one, and this one below `offset`.
  TopicPartitionId partition;
  Offset offset{0};

  bool is_in_round() const { return began != verified_since; }
  bool operator==(const ScrubPlace&) const = default;
};
std::string EncodeScrubPlace(const ScrubPlace& place);
// nullopt: the file is damaged, and counts as missing.
std::optional<ScrubPlace> DecodeScrubPlace(std::string_view text);

// Runs on the first shard. Own it with a shared_ptr: its tasks don't keep it.
//
//   pausing --a round is due--> listing --all shards have answered--> verifying --the last-->
//   pausing
//
// Invariant: one step is under way at most, and the stored place is never ahead of the real one.
class ScrubRounds : public std::enable_shared_from_this<ScrubRounds> {
 public:
  ScrubRounds(NodeSeams seams, ScrubPace pace, std::vector<std::shared_ptr<ReplicaShard>> shards)
      : seams_(std::move(seams)), pace_(pace), shards_(std::move(shards)) {}

  // Any thread. `stored`: what the file has.
  void Start(std::optional<ScrubPlace> stored);
  void Stop() { stopped_ = true; }
  // Any thread. No stored record has gone longer without a check. 0 if the scrub is off.
  Duration OldestCheckAge() const;

 private:
  struct Listed {
    TopicPartitionId partition;
    ReplicaShard* shard = nullptr;
  };

  void After(Duration pause, void (ScrubRounds::*step)());
  void List();
  void Verify();
  void OnStep(std::optional<Offset> reached);
  void EndRound();
  void Save();
  Duration StepPause() const;

  const NodeSeams seams_;
  const ScrubPace pace_;
  const std::vector<std::shared_ptr<ReplicaShard>> shards_;
  std::atomic<bool> stopped_{false};
  std::atomic<TimestampMs> verified_since_{kNoTimestamp};  // as in place_
  ScrubPlace place_;
  std::vector<Listed> left_;  // of this round; the next one is the last
  bool continues_ = false;    // the next replica has yet to learn of place_.offset
  MonotonicTime next_round_;
  MonotonicTime save_again_;
  bool is_saving_ = false;
};

}  // namespace catamaran::broker
