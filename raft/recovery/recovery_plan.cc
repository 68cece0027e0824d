#include "raft/recovery/recovery_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "raft/core/config.h"
#include "raft/core/encoding.h"
#include "raft/core/membership.h"

namespace catamaran::raft {
namespace {

using Reports = std::vector<SurvivorReport>;

absl::Status Refuse(RecoveryRefusal refusal, const std::string& sentence) {
  const Reason reason =
      refusal == RecoveryRefusal::kStale ? Reason::kVersionMismatch : Reason::kDirectoryMismatch;
  return MakeError(reason, sentence, {{"refusal", std::string(RefusalName(refusal))}});
}

std::string NodeText(const SurvivorReport& report) {
  return absl::StrCat("node ", report.replica.node.value());
}

bool IsAnyVoter(const SurvivorReport& report) { return IsVoter(report.membership, report.replica); }

// ---- checks, in the order in which they are made ----

// `others` can have the pick's own report. It's dropped if it still matches the directory.
absl::Status DropOwnReport(const SurvivorReport& pick, Reports* others) {
  const auto own = std::find_if(others->begin(), others->end(), [&](const SurvivorReport& report) {
    return report.replica == pick.replica && report.cluster == pick.cluster;
  });
  if (own == others->end()) return absl::OkStatus();
  const bool older = own->start_counter < pick.start_counter;
  // An interrupted recovery has only raised the counter.
  if (own->start_counter > pick.start_counter || !SameState(*own, pick)) {
    return Refuse(
        RecoveryRefusal::kStale,
        absl::StrCat("The given report of ", NodeText(pick), " is from start ", own->start_counter,
                     ", and its directory is at start ", pick.start_counter,
                     older ? ", with another log, term or vote. Leave out that report: the command "
                             "reads the directory itself."
                           : ". The directory isn't the one in the report, or is an older copy of "
                             "it. Use the directory that was reported."));
  }
  others->erase(own);
  return absl::OkStatus();
}

absl::Status CheckComparable(const Reports& all) {
  const SurvivorReport& pick = all.front();
  std::set<BrokerId> nodes;
  for (const SurvivorReport& report : all) {
    if (report.cluster != pick.cluster) {
      return Refuse(
          RecoveryRefusal::kOtherCluster,
          absl::StrCat("The report of ", NodeText(report), " is from cluster ",
                       report.cluster.uuid.ToString(), ", and the picked directory is from ",
                       pick.cluster.uuid.ToString(), ". Pass only reports of one cluster."));
    }
    if (!nodes.insert(report.replica.node).second) {
      return Refuse(
          RecoveryRefusal::kDuplicate,
          absl::StrCat(
              "There are two reports of ", NodeText(report),
              ". Pass one report per node, and make a new one from its current directory."));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckFresh(const Reports& all) {
  const SurvivorReport& pick = all.front();
  for (const SurvivorReport& witness : all) {
    for (const SurvivorReport& report : all) {
      const auto seen = witness.seen.find(report.replica);
      if (seen == witness.seen.end() || seen->second <= report.start_counter) continue;
      if (seen->second != kShutOutStart) {
        return Refuse(RecoveryRefusal::kStale,
                      absl::StrCat("The report of ", NodeText(report), " is from start ",
                                   report.start_counter, ", but ", NodeText(witness),
                                   " has seen its directory at start ", seen->second,
                                   ". The node was started again after the report, or its "
                                   "directory is a restored backup. Make a new report, or leave "
                                   "the node out if its directory is a restored backup."));
      }
      // Excluded by the pick itself: by an interrupted recovery, which this one completes.
      if (witness.replica == pick.replica) continue;
      return Refuse(RecoveryRefusal::kStale,
                    absl::StrCat(NodeText(witness), " excluded ", Describe(report.replica),
                                 " in an earlier recovery. Continue with that recovery, or start ",
                                 NodeText(witness),
                                 ". Then start the excluded node with an empty directory, and keep "
                                 "its old one, which also has the partitions."));
    }
  }
  return absl::OkStatus();
}

// The first and last known index of each term of a log, in ascending order.
struct TermRange {
  Term term;
  LogIndex first, last;
  bool whole = false;  // `first` is the term's first entry in every log
};

std::vector<TermRange> Ranges(const SurvivorReport& report) {
  std::vector<TermRange> ranges;
  for (size_t i = 0; i < report.terms.size(); ++i) {
    const LogPosition start = report.terms[i];
    const LogIndex last =
        i + 1 < report.terms.size() ? report.terms[i + 1].index - 1 : report.last.index;
    // The first term might have begun before the compacted entries ended.
    const bool cut = start.term == report.base.term && start.index == report.base.index + 1;
    ranges.push_back({start.term, start.index, last, !cut});
  }
  if (ranges.empty() && report.last.index > kNoIndex) {
    ranges.push_back({report.last.term, report.last.index, report.last.index, false});
  }
  return ranges;
}

// Finds the newest term that both logs have entries of, and the last entry of it that both have.
// The logs are equal up to there, by log matching (§5.3). Error: one term begins at two indexes.
absl::StatusOr<std::optional<LogPosition>> Shared(const SurvivorReport& a,
                                                  const SurvivorReport& b) {
  std::optional<LogPosition> shared;
  if (a.base == LogPosition() && b.base == LogPosition()) shared = LogPosition();
  for (const TermRange& here : Ranges(a)) {
    for (const TermRange& there : Ranges(b)) {
      if (here.term != there.term) continue;
      const bool contradict = (here.whole && there.whole && here.first != there.first) ||
                              (here.whole && there.first < here.first) ||
                              (there.whole && here.first < there.first);
      if (contradict) {
        return Refuse(
            RecoveryRefusal::kContradiction,
            absl::StrCat("The logs contradict each other: term ", here.term.value(),
                         " starts at index ", here.first.value(), " in the log of ", NodeText(a),
                         " and at ", there.first.value(), " in the log of ", NodeText(b),
                         ". One of the directories is damaged or mixed up. Leave it out."));
      }
      const LogIndex last = std::min(here.last, there.last);
      if (last >= std::max(here.first, there.first)) shared = LogPosition{here.term, last};
    }
  }
  return shared;
}

absl::Status CheckHistories(const Reports& all) {
  for (const SurvivorReport& a : all) {
    for (const SurvivorReport& b : all) {
      if (&a == &b) continue;
      CATAMARAN_RETURN_IF_ERROR(Shared(a, b).status());
      // A log that is at least as complete has all entries that the other one knows to be committed
      // (Q2 in README.md).
      if (a.last <= b.last && a.committed > b.last.index) {
        return Refuse(
            RecoveryRefusal::kContradiction,
            absl::StrCat("The logs contradict each other: index ", a.committed.value(),
                         " is committed in the log of ", NodeText(a), ", but the log of ",
                         NodeText(b), " ends at ", Describe(b.last),
                         ". One of the directories is damaged or mixed up. Leave it out."));
      }
    }
  }
  return absl::OkStatus();
}

absl::Status CheckMembers(const Reports& all, const Membership& group) {
  for (const SurvivorReport& report : all) {
    if (FindMember(group, report.replica) != nullptr) continue;
    const bool pick = &report == &all.front();
    return Refuse(
        RecoveryRefusal::kNotMember,
        absl::StrCat(Describe(report.replica),
                     " isn't a member in the newest membership that a survivor has. ",
                     pick ? "Pick a survivor that is a member."
                          : "Leave out its report, and start it with an empty directory, so that "
                            "it can join again. Keep its old one, which also has the partitions."));
  }
  return absl::OkStatus();
}

// Checks whether a survivor would get a majority of its own membership from the survivors that
// would vote for it (§5.4.1).
absl::Status CheckNobodyElectable(const Reports& all) {
  for (const SurvivorReport& candidate : all) {
    if (!IsAnyVoter(candidate)) continue;
    const bool wins = HasQuorum(candidate.membership, [&](const ReplicaId& id) {
      return std::any_of(all.begin(), all.end(), [&](const SurvivorReport& voter) {
        return voter.replica == id && voter.last <= candidate.last;
      });
    });
    if (!wins) continue;
    std::set<BrokerId> nodes;
    for (const SurvivorReport& report : all) {
      if (IsVoter(candidate.membership, report.replica)) nodes.insert(report.replica.node);
    }
    std::string voters;
    for (const BrokerId node : nodes) {
      absl::StrAppend(&voters, voters.empty() ? "" : ", ", node.value());
    }
    return Refuse(
        RecoveryRefusal::kQuorumSurvives,
        absl::StrCat("A recovery isn't needed: the survivors are a majority and can elect ",
                     NodeText(candidate), ". Start ", nodes.size() == 1 ? "node " : "nodes ",
                     voters, ". If they can't reach each other, correct their addresses."));
  }
  return absl::OkStatus();
}

bool GoesFirst(const SurvivorReport& a, const SurvivorReport& b) {
  if (a.last != b.last) return a.last > b.last;
  return a.replica.node < b.replica.node;
}

absl::Status CheckPick(const Reports& all, const Membership& group) {
  const SurvivorReport& pick = all.front();
  const bool voter_survived =
      std::any_of(all.begin(), all.end(),
                  [&](const SurvivorReport& report) { return IsVoter(group, report.replica); });
  const SurvivorReport* best = nullptr;
  for (const SurvivorReport& report : all) {
    if (voter_survived && !IsVoter(group, report.replica)) continue;
    if (best == nullptr || GoesFirst(report, *best)) best = &report;
  }
  if (best == &pick) return absl::OkStatus();
  if (voter_survived && !IsVoter(group, pick.replica)) {
    return Refuse(
        RecoveryRefusal::kLearner,
        absl::StrCat(NodeText(pick), " is a learner, and at least one voter survived. Pick ",
                     NodeText(*best), ", whose log ends at ", Describe(best->last), "."));
  }
  return Refuse(
      RecoveryRefusal::kLessComplete,
      absl::StrCat("The log of ", NodeText(pick), " ends at ", Describe(pick.last),
                   ", and the log of ", NodeText(*best), " ends at ", Describe(best->last),
                   best->last == pick.last
                       ? ". Of equal logs, the one of the lowest node id is used"
                       : ", which is more complete",
                   ". Pick ", NodeText(*best), "."));
}

// ---- the plan ----

const SurvivorReport& MostComplete(const Reports& all) {
  const SurvivorReport* best = &all.front();
  for (const SurvivorReport& report : all) {
    if (report.last > best->last) best = &report;
  }
  return *best;
}

// Whether the members without a report are enough to commit an entry: in the newest membership or,
// if it's joint, in the one before or after it.
bool MissingCanCommit(const Membership& group, const Reports& all) {
  const auto is_missing = [&](const ReplicaId& id) {
    return std::none_of(all.begin(), all.end(),
                        [&](const SurvivorReport& report) { return report.replica == id; });
  };
  Membership incoming, outgoing;
  incoming.voters = group.voters;
  outgoing.voters = group.outgoing_voters;
  return HasQuorum(incoming, is_missing) || HasQuorum(outgoing, is_missing);
}

void FindMissing(const Reports& all, RecoveryPlan* plan) {
  std::set<ReplicaId> reported;
  for (const SurvivorReport& report : all) reported.insert(report.replica);
  for (const ReplicaId& id : AllIds(plan->group)) {
    if (reported.contains(id)) continue;
    auto& missing = IsVoter(plan->group, id) ? plan->missing_voters : plan->missing_learners;
    missing.push_back(*FindMember(plan->group, id));
  }
}

absl::Status AddOthers(const Reports& all, RecoveryPlan* plan) {
  for (auto report = all.begin() + 1; report != all.end(); ++report) {
    OtherSurvivor other;
    other.voter = IsVoter(plan->group, report->replica);
    // Replicas that an interrupted recovery has shut out stay so.
    const auto seen = plan->pick.seen.find(report->replica);
    const bool is_shut_out = seen != plan->pick.seen.end() && seen->second == kShutOutStart;
    other.kept = !other.voter && !is_shut_out && report->last <= plan->pick.last;
    CATAMARAN_ASSIGN_OR_RETURN(other.shared, Shared(plan->pick, *report));
    other.report = *report;
    plan->others.push_back(std::move(other));
  }
  std::sort(plan->others.begin(), plan->others.end(),
            [](const OtherSurvivor& a, const OtherSurvivor& b) {
              return a.report.replica < b.report.replica;
            });
  return absl::OkStatus();
}

void AddMembership(const Reports& all, RecoveryPlan* plan) {
  plan->membership.voters.push_back(*FindMember(plan->group, plan->pick.replica));
  std::set<ReplicaId> stay = {plan->pick.replica};
  for (const OtherSurvivor& other : plan->others) {  // sorted
    if (!other.kept) continue;
    plan->membership.learners.push_back(*FindMember(plan->group, other.report.replica));
    stay.insert(other.report.replica);
  }
  std::set<ReplicaId> shut_out;
  for (const SurvivorReport& report : all) {
    for (const ReplicaId& id : AllIds(report.membership)) shut_out.insert(id);
    shut_out.insert(report.replica);
  }
  for (const ReplicaId& id : stay) shut_out.erase(id);
  plan->shut_out.assign(shut_out.begin(), shut_out.end());
  // They might have committed entries that are lost now, so none can come back with its directory.
  std::vector<ReplicaId>& removed = plan->membership.removed;
  removed = all.front().membership.removed;  // reports don't have earlier removals
  for (const std::vector<ReplicaId>& more : {plan->group.removed, plan->shut_out}) {
    for (const ReplicaId& id : more) {
      if (std::find(removed.begin(), removed.end(), id) == removed.end()) removed.push_back(id);
    }
  }
  // A removal that only the pick knows about wasn't committed.
  std::erase_if(removed, [&stay](const ReplicaId& id) { return stay.contains(id); });
  if (removed.size() > kRemovedMax) {
    removed.erase(removed.begin(), removed.end() - static_cast<ptrdiff_t>(kRemovedMax));
  }
}

absl::Status AddTerm(const Reports& all, RecoveryPlan* plan) {
  Term highest;
  for (const SurvivorReport& report : all) highest = std::max(highest, report.hard_state.term);
  if (highest.value() >= kPositionMax - kRecoveryTermMargin ||
      plan->pick.last.index.value() >= kPositionMax - 1) {
    return MakeError(Reason::kLimitExceeded,
                     "The log index or the term has reached its maximum, so no new term is "
                     "possible. Create a new cluster from the existing data.");
  }
  plan->hard_state = {highest + kRecoveryTermMargin, plan->pick.replica};
  plan->membership_index = plan->pick.last.index + 1;
  return absl::OkStatus();
}

std::string PlanId(const RecoveryPlan& plan) {
  SurvivorReport pick = plan.pick;  // without the changes of an interrupted recovery
  pick.start_counter = 1;
  pick.seen.clear();
  uint32_t crc = Crc32c(EncodeReport(pick));
  for (const OtherSurvivor& other : plan.others) {
    crc = ExtendCrc32c(crc, EncodeReport(other.report));
  }
  return absl::StrCat(absl::Hex(crc, absl::kZeroPad8));
}

}  // namespace

std::string_view RefusalName(RecoveryRefusal refusal) {
  switch (refusal) {
#define X(enumerator, name)         \
  case RecoveryRefusal::enumerator: \
    return name;
    CATAMARAN_RECOVERY_REFUSALS(X)
#undef X
  }
  return "?";
}

bool IsSoleVoter(const SurvivorReport& report) {
  return !report.membership.is_joint() && report.membership.voters.size() == 1 &&
         report.membership.voters.front().id == report.replica;
}

absl::StatusOr<RecoveryPlan> PlanRecovery(const SurvivorReport& pick, Reports others) {
  CATAMARAN_RETURN_IF_ERROR(DropOwnReport(pick, &others));
  Reports all = std::move(others);
  all.insert(all.begin(), pick);
  CATAMARAN_RETURN_IF_ERROR(CheckComparable(all));
  CATAMARAN_RETURN_IF_ERROR(CheckFresh(all));
  CATAMARAN_RETURN_IF_ERROR(CheckHistories(all));
  RecoveryPlan plan;
  plan.pick = pick;
  const SurvivorReport& newest = MostComplete(all);
  plan.group = newest.membership;
  CATAMARAN_RETURN_IF_ERROR(CheckNobodyElectable(all));
  CATAMARAN_RETURN_IF_ERROR(CheckMembers(all, plan.group));
  CATAMARAN_RETURN_IF_ERROR(CheckPick(all, plan.group));

  for (const SurvivorReport& report : all) {
    if (report.last <= pick.last) plan.committed = std::max(plan.committed, report.committed);
  }
  plan.loss_possible = MissingCanCommit(plan.group, all);
  FindMissing(all, &plan);
  CATAMARAN_RETURN_IF_ERROR(AddOthers(all, &plan));
  AddMembership(all, &plan);
  CATAMARAN_RETURN_IF_ERROR(Validate(plan.membership));
  CATAMARAN_RETURN_IF_ERROR(AddTerm(all, &plan));
  plan.id = PlanId(plan);
  return plan;
}

}  // namespace catamaran::raft
