#include "storage/log/recovery_rules.h"

#include <algorithm>

#include "storage/log/log_jobs.h"

namespace catamaran::storage {
namespace {

// One DecideRecovery(). Each step can turn batches of its copy of the scan into damage.
class RecoveryDecision {
 public:
  RecoveryDecision(const RecoveryFacts& facts, std::span<const Stretch> scan)
      : facts_(facts), scan_(scan.begin(), scan.end()) {}

  RecoveryPlan Make() {
    CompareWithHistory();
    for (size_t i = 0; i < scan_.size(); ++i) CompareWithPredecessors(i);
    const size_t tail = JudgeGaps();
    if (!plan_.refused.has_value()) JudgeTail(std::span(scan_).subspan(tail));
    return std::move(plan_);
  }

 private:
  using Kind = Stretch::Kind;
  using Rule = RecoveryRule;

  void Apply(Rule rule) { plan_.rules |= 1u << static_cast<int>(rule); }
  void Drop(Stretch& batches, Rule rule) {
    Apply(rule);
    batches.kind = rule == Rule::kReplaced ? Kind::kWrong : Kind::kRival;
  }
  void DropLastKept(Rule rule) {
    Drop(scan_[kept_.back()], rule);
    kept_.pop_back();
  }
  void Refuse(const Stretch& cause) {
    Apply(Rule::kRefused);
    plan_.refused = cause;
  }

  LeaderEpoch NamedEpoch(const Stretch& batches) const {
    if (facts_.history == nullptr) return kNoLeaderEpoch;
    return facts_.history->epochs.At(batches.end.offset - 1);
  }

  // Where they differ behind the anchor, either the history or the segment is an older copy.
  void CompareWithHistory() {
    size_t behind_anchor = 0;
    bool is_outdated = facts_.history == nullptr;
    Rule beyond = Rule::kEarlier;  // for the proven batches behind the anchor
    for (size_t i = 0; i < scan_.size() && !is_outdated; ++i) {
      const Stretch& each = scan_[i];
      if (!each.has_batches() || NamedEpoch(each) == kNoLeaderEpoch) continue;
      if (each.epoch == NamedEpoch(each)) {
        behind_anchor = i + 1;
        plan_.named_before = each.end.offset;
        beyond = Rule::kEarlier;
      } else if (each.kind == Kind::kProven) {
        is_outdated = each.epoch > facts_.history->latest_epoch;
        if (behind_anchor > 0 && Contradicts(each, scan_[behind_anchor - 1]))
          beyond = Rule::kOutvoted;
        if (each.epoch > NamedEpoch(each)) beyond = Rule::kLater;
      }
    }
    for (size_t i = 0; i < scan_.size(); ++i) {
      Stretch& each = scan_[i];
      if (!each.has_batches()) continue;
      const bool is_beyond = i >= behind_anchor && each.kind == Kind::kProven;
      if (NamedEpoch(each) == kNoLeaderEpoch || (is_beyond && is_outdated)) {
        Apply(Rule::kUnnamed);
      } else if (each.epoch == NamedEpoch(each)) {
        Apply(Rule::kNamed);
      } else if (!is_beyond) {
        Drop(each, Rule::kReplaced);
      } else {
        beyond == Rule::kEarlier ? Apply(beyond) : Drop(each, beyond);
      }
    }
  }

  // Two unproven batches hardly have the same wrong epoch.
  static int WeightOf(const Stretch& batches) {
    return batches.kind == Kind::kProven ? 2 : batches.batches > 1;
  }

  // Offsets must rise, and epochs must not fall.
  void CompareWithPredecessors(size_t i) {
    Stretch& next = scan_[i];
    if (!next.has_batches()) return;
    // What disputes a batch can be the wrong part. So the only copy stays.
    if (next.epoch < facts_.checked.epoch || Disowns(next, facts_.checked) ||
        (next.is_disputed && facts_.has_replicas)) {
      return Drop(next, Rule::kOutvoted);
    }
    while (!kept_.empty()) {
      Stretch& last = scan_[kept_.back()];
      if (next.epoch >= last.epoch && next.begin.offset >= last.end.offset) break;
      const int lead = LeadOver(last, i);
      if (lead == 0) DropLastKept(Rule::kUndecided);
      if (lead <= 0) return Drop(next, lead == 0 ? Rule::kUndecided : Rule::kOutvoted);
      DropLastKept(Rule::kOutvoted);
    }
    if (!kept_.empty()) CheckJoin(scan_[kept_.back()], next);
    kept_.push_back(i);
  }

  // Positive if the batches at `i` are more credible than the last kept ones. 0: nothing tells.
  int LeadOver(const Stretch& last, size_t i) const {
    const Stretch& next = scan_[i];
    if (WeightOf(next) != WeightOf(last)) return WeightOf(next) - WeightOf(last);
    if (next.epoch >= last.epoch)
      return 1;  // they overlap, and the later one has replaced the other
    if (WeightOf(next) > 0) return -1;
    // One epoch has a wrong bit. The other neighbors might tell which.
    if (kept_.size() > 1 && next.epoch < scan_[kept_[kept_.size() - 2]].epoch) return -1;
    if (i + 1 < scan_.size() && scan_[i + 1].has_batches() && scan_[i + 1].epoch < last.epoch) {
      return 1;
    }
    return facts_.has_replicas ? 0 : -1;  // without an election, a raised epoch does no harm
  }

  static bool Disowns(const Stretch& next, const LogMark& before) {
    return next.begin.offset == before.end && next.epoch_before != before.epoch &&
           std::min(next.epoch_before, before.epoch) != kNoLeaderEpoch;
  }

  static bool Contradicts(const Stretch& next, const Stretch& last) {
    return next.epoch < last.epoch || next.begin.offset < last.end.offset ||
           Disowns(next, {last.epoch, last.end.offset});
  }

  // Appends can continue an older copy of a file, without a gap in the offsets. The hole makes the
  // replica compare its log with another one.
  void CheckJoin(Stretch& last, const Stretch& next) {
    const bool is_apart = next.begin.offset == last.end.offset && next.segment == last.segment &&
                          next.begin.position != last.end.position;
    if (!is_apart && !Disowns(next, {last.epoch, last.end.offset})) return;
    if (last.batches == 1) return DropLastKept(Rule::kDisowned);
    Apply(Rule::kDisowned);
    last.end = last.last;
  }

  // Returns where the tail begins.
  size_t JudgeGaps() {
    Offset synced = facts_.synced_before;
    for (size_t i : kept_) synced = std::max(synced, scan_[i].synced_end);
    Offset end = facts_.checked.end;
    size_t gap = 0;
    size_t holes = 0;
    for (size_t i : kept_) {
      if (scan_[i].begin.offset > end) {
        const Stretch* const bad =
            FindKind(std::span(scan_).subspan(gap, i - gap), Kind::kUnreadable);
        const bool is_torn = scan_[gap].kind == Kind::kTorn && scan_[gap].begin.offset == end;
        // A deletion syncs the log first. Only another replica can move its start into a hole.
        const Offset undeleted = facts_.has_replicas ? scan_[i].begin.offset - 1 : end;
        const bool was_synced = end < synced || undeleted < facts_.log_start;
        const Rule rule = RuleOfGap(end, is_torn && !was_synced, bad != nullptr, ++holes);
        Apply(rule);
        if (rule == Rule::kRefused) Refuse(bad != nullptr ? *bad : scan_[gap]);
        if (rule == Rule::kRefused || rule == Rule::kEndingGap) break;
        if (rule == Rule::kDoubtfulGap) plan_.doubt_from = std::min(plan_.doubt_from, end);
      }
      plan_.has_unproven_end = scan_[i].begin.offset > end && WeightOf(scan_[i]) == 0;
      plan_.kept.push_back(scan_[i]);
      end = scan_[i].end.offset;
      gap = i + 1;
    }
    return gap;
  }

  Rule RuleOfGap(Offset from, bool is_torn, bool is_unreadable, size_t holes) const {
    if (facts_.ends_there && from >= facts_.synced_before) return Rule::kEndingGap;
    const bool has_room = facts_.takes_holes && holes <= kLogHolesMax;
    if (is_torn || from >= plan_.doubt_from) {
      return has_room && facts_.has_replicas ? Rule::kDoubtfulGap : Rule::kEndingGap;
    }
    // A read error might pass, and a hole that nobody fills loses its producers for good.
    if (!has_room || (is_unreadable && !facts_.has_replicas)) return Rule::kRefused;
    return is_unreadable ? Rule::kBadSectorGap : Rule::kDamagedGap;
  }

  static const Stretch* FindKind(std::span<const Stretch> all, Kind kind) {
    const auto it =
        std::find_if(all.begin(), all.end(), [&](auto& each) { return each.kind == kind; });
    return it == all.end() ? nullptr : &*it;
  }

  void JudgeTail(std::span<const Stretch> tail) {
    if (tail.empty()) return Apply(Rule::kNoTail);
    if (plan_.Applies(Rule::kEndingGap)) return Apply(Rule::kCutTail);
    if (const Stretch* bad = FindKind(tail, Kind::kUnreadable)) return Refuse(*bad);
    const bool has_rivals = FindKind(tail, Kind::kRival) != nullptr;
    const bool is_only_copy = !facts_.has_replicas && facts_.takes_holes && tail[0].batches > 0;
    Apply(has_rivals || is_only_copy ? Rule::kKeptTail : Rule::kCutTail);
  }

  const RecoveryFacts& facts_;
  std::vector<Stretch> scan_;
  std::vector<size_t> kept_;  // in `scan_`: the batches that don't contradict each other
  RecoveryPlan plan_;
};

}  // namespace

RecoveryPlan DecideRecovery(const RecoveryFacts& facts, std::span<const Stretch> scan) {
  return RecoveryDecision(facts, scan).Make();
}

}  // namespace catamaran::storage
