// A story is a list of steps. Any part of the list is a story, too, so a violation can be shrunk.
#pragma once

#include <bitset>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace catamaran::storage_sim {

using Brokers = std::bitset<3>;
inline constexpr Brokers kAllBrokers{7};

struct Setting {
  int partitions = 1;
  bool uses_journal = false;
  bool compacts = false;
  int value_bytes = 8;
  int batches_per_segment = 3;
  uint64_t seed = 1;  // of the disks
  bool is_former_topic = false;
};

enum class Content : uint8_t { kRecords, kTransactional, kCommit, kAbort };
inline constexpr const char* kContentNames[] = {"records", "transactional records",
                                                "a commit marker", "an abort marker"};

enum class StopKind : uint8_t { kClean, kKill, kPowerLoss, kPowerLossOfAll };
inline constexpr const char* kStopNames[] = {"clean stop", "kill", "power failure",
                                             "power failure that takes all unsynced bytes"};

// What becomes of a last write to each partition, just before a stop.
enum class LastWrite : uint8_t { kNone, kOnlyOnLeader, kDuringSync };

enum class HarmKind : uint8_t {
  kWrongBit,
  kZeros,
  kCut,
  kMissing,
  kOlder,
  kForeign,
  kBadSector,
  kJournal
};
inline constexpr const char* kHarmNames[] = {"wrong bit",  "zeros",        "cut",        "missing",
                                             "older copy", "foreign file", "bad sector", "journal"};

// By storage::RecoveryRule.
inline constexpr const char* kRuleNames[] = {
    "named",          "unnamed",      "replaced",         "earlier",
    "later",          "outvoted",     "disowned",         "damaged break",
    "doubtful break", "ending break", "bad sector break", "no tail",
    "cut tail",       "kept tail",    "refused"};

namespace step {
struct Write {
  int partition = 0;
  Content content = Content::kRecords;
  int key = 0;
};
struct DeleteRecords {
  int partition = 0;
  int percent = 0;
};
struct Wait {
  int milliseconds = 0;
};
struct FailOver {  // the leader's broker is fenced for a moment
  int partition = 0;
};
struct Stop {
  Brokers brokers;
  StopKind kind = StopKind::kKill;
  LastWrite last_write = LastWrite::kNone;
  uint64_t seed = 0;
};
struct Start {
  Brokers brokers;
};
struct InterruptedStart {  // the power fails again at this operation of the disk
  int broker = 0;
  int operation = 1;
};
struct Damage {
  int broker = 0;
  int partition = 0;
  // With a kind, `choice` seeds the choice. Otherwise it's an index into ListHarms().
  std::optional<HarmKind> kind;
  uint64_t choice = 0;
};
struct NamedDamage {  // of the first partition. It's a violation if it's left out
  int broker = 0;
  const char* sort = "";  // see Harm::Sort()
  int index = 0;          // among the harms of that sort. -1: the last one
};
struct Backup {};  // the source of older copies
struct Compact {};
struct Verify {};  // starts all brokers, and runs the checks. Each story also ends so
}  // namespace step

using Step = std::variant<step::Write, step::DeleteRecords, step::Wait, step::FailOver, step::Stop,
                          step::Start, step::InterruptedStart, step::Damage, step::NamedDamage,
                          step::Backup, step::Compact, step::Verify>;

struct Story {
  std::string flag;  // that selects it
  Setting setting;
  std::vector<Step> steps;
};

struct PlayOptions {
  bool beyond_limits = false;
  bool forbids_aside = false;  // also after harm
  bool verbose = false;
};

using Coverage = std::map<std::string, uint64_t>;

struct Outcome {
  // Only the first violation counts. `what` has no numbers, since violations are grouped by it.
  void Fail(const std::string& what, const std::string& more) {
    if (failed()) return;
    violation = what;
    details = more;
  }
  bool failed() const { return !violation.empty(); }

  std::string violation;
  std::string details;
  std::vector<std::string> harms;  // their sorts, since the last verification
  std::vector<std::string> lines;  // what the steps did
  size_t steps_played = 0;
  Coverage coverage;
};

}  // namespace catamaran::storage_sim
