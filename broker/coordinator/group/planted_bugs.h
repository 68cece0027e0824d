// One-line bugs like those that group coordinators have had, so that a test can prove that the
// simulation finds each (tests/broker/coordinator/group). They exist only in the variant of the
// library that is compiled with CATAMARAN_GROUP_BUGS; otherwise CATAMARAN_GROUP_BUG is the constant
// false.
#pragma once

#include <string_view>

namespace catamaran::broker {
// Call it before any coordinator runs. Returns false for an unknown bug, and always in released
// builds.
bool PlantGroupBug(std::string_view name);
}  // namespace catamaran::broker

// X(enumerator, name on the command line)
#define CATAMARAN_GROUP_PLANTED_BUGS(X)               \
  X(kGrantsHeld, "grants_held")                       \
  X(kOldOwnedConfirms, "old_owned_confirms")          \
  X(kForgetsRevoking, "forgets_revoking")             \
  X(kCommitsOfAnyEpoch, "commits_of_any_epoch")       \
  X(kCommitsOfFormerOwner, "commits_of_former_owner") \
  X(kLateCommitWins, "late_commit_wins")              \
  X(kReadsUnproven, "reads_unproven")                 \
  X(kRejoinKeepsEpoch, "rejoin_keeps_epoch")          \
  X(kNoSessionAfterLoad, "no_session_after_load")     \
  X(kExpiresLiveGroups, "expires_live_groups")        \
  X(kWaitersForgotten, "waiters_forgotten")           \
  X(kAnyGeneration, "any_generation")                 \
  X(kGenerationUnstored, "generation_unstored")       \
  X(kRemovalUnstored, "removal_unstored")             \
  X(kStableTooEarly, "stable_too_early")              \
  X(kSyncsUnproven, "syncs_unproven")

#if defined(CATAMARAN_GROUP_BUGS)

#include <cstdint>

namespace catamaran::broker {
enum class PlantedGroupBug : uint8_t {
  kNone,
#define X(enumerator, name) enumerator,
  CATAMARAN_GROUP_PLANTED_BUGS(X)
#undef X
};
inline PlantedGroupBug planted_group_bug = PlantedGroupBug::kNone;  // set before any runs
}  // namespace catamaran::broker

#define CATAMARAN_GROUP_BUG(bug) \
  (::catamaran::broker::planted_group_bug == ::catamaran::broker::PlantedGroupBug::bug)
#else
#define CATAMARAN_GROUP_BUG(bug) false
#endif
