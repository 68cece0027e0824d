#include "storage/recovery/rules.h"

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
    const size_t tail = JudgeBreaks();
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
    Rule beyond = Rule::kEarlier;  // for the batches behind the anchor
    for (size_t i = 0; i < scan_.size() && !is_outdated; ++i) {
      const Stretch& each = scan_[i];
      if (!each.has_batches() || NamedEpoch(each) == kNoLeaderEpoch) continue;
      if (each.epoch == NamedEpoch(each)) {
        behind_anchor = i + 1;
        plan_.named_before = each.end.offset;
        beyond = Rule::kEarlier;
      } else {
        is_outdated = each.epoch > facts_.history->latest_epoch;
        if (behind_anchor > 0 && Contradicts(each, scan_[behind_anchor - 1]))
          beyond = Rule::kOutvoted;
        if (each.epoch > NamedEpoch(each)) beyond = Rule::kLater;
      }
    }
    for (size_t i = 0; i < scan_.size(); ++i) {
      Stretch& each = scan_[i];
      if (!each.has_batches()) continue;
      const bool is_beyond = i >= behind_anchor;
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

  // Offsets must rise, and epochs must not fall.
  void CompareWithPredecessors(size_t i) {
    Stretch& next = scan_[i];
    if (!next.has_batches()) return;
    if (next.epoch < facts_.checked.epoch || Disowns(next, facts_.checked)) {
      return Drop(next, Rule::kOutvoted);
    }
    while (!kept_.empty()) {
      const Stretch& last = scan_[kept_.back()];
      if (next.epoch < last.epoch) return Drop(next, Rule::kOutvoted);
      if (next.begin.offset >= last.end.offset) break;
      DropLastKept(Rule::kOutvoted);  // they overlap, and the later ones have replaced it
    }
    if (!kept_.empty()) CheckJoin(scan_[kept_.back()], next);
    kept_.push_back(i);
  }

  static bool Disowns(const Stretch& next, const LogMark& before) {
    return next.begin.offset == before.end && next.epoch_before != before.epoch &&
           std::min(next.epoch_before, before.epoch) != kNoLeaderEpoch;
  }

  static bool Contradicts(const Stretch& next, const Stretch& last) {
    return next.epoch < last.epoch || next.begin.offset < last.end.offset ||
           Disowns(next, {last.epoch, last.end.offset});
  }

  // Appends can continue an older copy of a file, without a break in the offsets. The hole makes
  // the replica compare its log with another one.
  void CheckJoin(Stretch& last, const Stretch& next) {
    const bool is_apart = next.begin.offset == last.end.offset && next.segment == last.segment &&
                          next.begin.position != last.end.position;
    if (!is_apart && !Disowns(next, {last.epoch, last.end.offset})) return;
    if (last.batches == 1) return DropLastKept(Rule::kDisowned);
    Apply(Rule::kDisowned);
    last.end = last.last;
  }

  // Returns where the tail begins.
  size_t JudgeBreaks() {
    Offset synced = facts_.synced_before;
    for (size_t i : kept_) synced = std::max(synced, scan_[i].synced_end);
    Offset end = facts_.checked.end;
    size_t since = 0;
    size_t holes = 0;
    for (size_t i : kept_) {
      if (scan_[i].begin.offset > end) {
        const Stretch* const bad =
            FindKind(std::span(scan_).subspan(since, i - since), Kind::kUnreadable);
        const bool is_torn = scan_[since].kind == Kind::kTorn && scan_[since].begin.offset == end;
        // A deletion syncs the log first. Only another replica can move its start into a hole.
        const Offset undeleted = facts_.has_replicas ? scan_[i].begin.offset - 1 : end;
        const bool was_synced = end < synced || undeleted < facts_.log_start;
        const Rule rule = RuleOfBreak(end, is_torn && !was_synced, bad != nullptr, ++holes);
        Apply(rule);
        if (rule == Rule::kRefused) Refuse(bad != nullptr ? *bad : scan_[since]);
        if (rule == Rule::kRefused || rule == Rule::kEndingBreak) break;
        if (rule == Rule::kDoubtfulBreak) plan_.doubt_from = std::min(plan_.doubt_from, end);
      }
      plan_.kept.push_back(scan_[i]);
      end = scan_[i].end.offset;
      since = i + 1;
    }
    return since;
  }

  Rule RuleOfBreak(Offset from, bool is_torn, bool is_unreadable, size_t holes) const {
    if (facts_.ends_there && from >= facts_.synced_before) return Rule::kEndingBreak;
    const bool has_room = holes <= kLogHolesMax;
    if (is_torn || from >= plan_.doubt_from) {
      return has_room && facts_.has_replicas ? Rule::kDoubtfulBreak : Rule::kEndingBreak;
    }
    // A read error might pass, and a hole that nobody fills loses its producers for good.
    if (!has_room || (is_unreadable && !facts_.has_replicas)) return Rule::kRefused;
    return is_unreadable ? Rule::kBadSectorBreak : Rule::kDamagedBreak;
  }

  static const Stretch* FindKind(std::span<const Stretch> all, Kind kind) {
    const auto it =
        std::find_if(all.begin(), all.end(), [&](auto& each) { return each.kind == kind; });
    return it == all.end() ? nullptr : &*it;
  }

  void JudgeTail(std::span<const Stretch> tail) {
    if (tail.empty()) return Apply(Rule::kNoTail);
    if (plan_.Applies(Rule::kEndingBreak)) return Apply(Rule::kCutTail);
    if (const Stretch* bad = FindKind(tail, Kind::kUnreadable)) return Refuse(*bad);
    const bool has_rivals = FindKind(tail, Kind::kRival) != nullptr;
    const bool is_only_copy = !facts_.has_replicas && tail[0].batches > 0;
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
