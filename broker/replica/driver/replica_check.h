// How far an operator's verification of replicas has come (replica_verifier.h), and what it has
// found. Plain values: the caller keeps them between two calls, as a token.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "storage/log/log_values.h"

namespace catamaran::storage {
struct ScrubResult;
}

namespace catamaran::broker {

// Repairs that a verification requests for one place, before it reports the place as damaged. The
// first one can be lost in another repair, or in a change of the leader.
inline constexpr int64_t kVerifyRepairsMax = 2;
inline constexpr size_t kVerifyRangesMax = 100;  // that are listed for one replica

// The verification of one replica. A *pass* reads the log from its start. There is another pass if
// the log is opened again, since it can then have other files.
//
// Invariant: each offset in [start, next) was read intact in this pass, or is counted in
// `damaged_offsets`.
struct ReplicaCheck {
  enum class Verdict : uint8_t { kIntact, kRepaired, kDamaged, kUnchecked };

  void BeginPass(int64_t id, Offset log_start, Offset log_end);
  // Leaves out the records that the log has deleted or truncated since the pass began.
  void FitTo(Offset log_start, Offset log_end);
  // Takes the result of a read from `next`. True: request a repair at `next`, and read it again.
  bool TakeRead(const storage::ScrubResult& read);
  // Notes damage at `next`. False: it has had all its repairs.
  bool TryRepair();
  // For a repair that goes on: its place counts neither as repaired nor as damage that stays.
  void StopWaiting();
  // For a report: damage that still waits for its repair counts as damage that stays.
  ReplicaCheck Concluded() const;

  bool awaits_repair() const { return repairs > 0; }
  int64_t found() const;
  int64_t repaired() const;
  Verdict verdict() const;  // of a Concluded() check

  TopicPartitionId partition;
  int64_t log_id = 0;  // tells the opened log of this pass from earlier and later ones
  int64_t passes = 0;
  Offset start{0};
  Offset next{0};
  Offset end{0};
  int64_t read_bytes = 0;  // in all passes

  // Damaged places. A new pass meets those again that weren't repaired, so the passes aren't added.
  int64_t found_in_pass = 0;
  int64_t found_earlier = 0;  // the most that an earlier pass has found
  int64_t lost_in_pass = 0;   // of `found_in_pass`, those that stay damaged
  int64_t repairs = 0;        // requested for the place at `next`. 0: it isn't known as damaged
  bool seeks_intact = false;  // `next` might still belong to the last place that stays damaged
  int64_t damaged_offsets = 0;
  std::vector<storage::DamagedRange> damaged;  // the first kVerifyRangesMax ranges of them

  // No token has these two.
  bool is_complete = false;  // the pass has reached its end, and the replica is in sync
  std::string problem;       // why it isn't complete, or what it waits for

 private:
  void PassDamage(Offset to);
};

// Where a verification continues.
struct VerifyPlace {
  ReplicaCheck check;
  int64_t stalled_ms = 0;  // for how long `check` has made no progress
  int64_t stalls = 0;      // replicas that were given up for that, since the last successful read
};
std::string EncodeVerifyPlace(const VerifyPlace& place);
// nullopt: the token isn't valid. An invented one can only mislead its sender.
std::optional<VerifyPlace> DecodeVerifyPlace(std::string_view token);

}  // namespace catamaran::broker
