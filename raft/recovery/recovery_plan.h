// Compares all survivors of a lost majority. The plan says which log the cluster continues with,
// what might be lost, and what to write. README.md has the invariants (Q1 to Q7). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "raft/recovery/survivor_report.h"

namespace catamaran::raft {

// How far the new term is above every reported one.
inline constexpr int64_t kRecoveryTermMargin = int64_t{1} << 20;

// Why a recovery is rejected, apart from errors in a single report. The error's metadata has the
// name as "refusal". The Reason is kDirectoryMismatch, or kVersionMismatch for kStale.
#define CATAMARAN_RECOVERY_REFUSALS(X)                                         \
  X(kOtherCluster, "OTHER_CLUSTER")     /* reports of several clusters */      \
  X(kDuplicate, "DUPLICATE")            /* two reports of one node */          \
  X(kStale, "STALE")                    /* older than a later start */         \
  X(kContradiction, "CONTRADICTION")    /* impossible logs for one group */    \
  X(kNotMember, "NOT_MEMBER")           /* not in the newest membership */     \
  X(kQuorumSurvives, "QUORUM_SURVIVES") /* the survivors can elect a leader */ \
  X(kLearner, "LEARNER")                /* a learner, but a voter survived */  \
  X(kLessComplete, "LESS_COMPLETE")     /* another voter's log has more */

enum class RecoveryRefusal : uint8_t {
#define X(enumerator, name) enumerator,
  CATAMARAN_RECOVERY_REFUSALS(X)
#undef X
};
std::string_view RefusalName(RecoveryRefusal refusal);

// A survivor other than the pick.
struct OtherSurvivor {
  SurvivorReport report;
  bool voter = false;
  bool kept = false;  // a learner of the new membership
  // The last position up to which its log and the pick's are known to be equal. nullopt: one of
  // them was compacted too far to compare them.
  std::optional<LogPosition> shared;
};

struct RecoveryPlan {
  SurvivorReport pick;
  std::vector<OtherSurvivor> others;  // by node
  // The newest membership that any survivor knows.
  Membership group;
  std::vector<Member> missing_voters;    // voters of `group` without a report
  std::vector<Member> missing_learners;  // learners of `group` without a report; they are excluded
  // Whether the missing voters might have committed entries that no survivor has.
  bool loss_possible = false;
  // All entries up to this one are known to be committed, and are in the pick's log.
  LogIndex committed;

  // What to write.
  HardState hard_state;
  LogIndex membership_index;
  Membership membership;            // the pick is the only voter
  std::vector<ReplicaId> shut_out;  // sorted

  // Identifies this plan: 8 hexadecimal digits, computed from the reports of the pick and of all
  // others. Stays the same if applying the plan was interrupted.
  std::string id;
};

// Whether the replica is already the only voter, as after a recovery. It can then become leader
// alone.
bool IsSoleVoter(const SurvivorReport& report);

// `pick` is the current report of the pick's store. `others` are the reports of all other
// survivors, and can include one of the pick. Errors: RecoveryRefusal, and kLimitExceeded
// if there are no more terms or log indexes.
absl::StatusOr<RecoveryPlan> PlanRecovery(const SurvivorReport& pick,
                                          std::vector<SurvivorReport> others);

// Text for a person, in lines of at most about 100 columns: the survivors, the missing members,
// what might be lost and what is kept.
std::string DescribePlan(const RecoveryPlan& plan);

}  // namespace catamaran::raft
