#include "broker/replica/core/ruling.h"

#include <algorithm>

namespace catamaran::broker {
namespace {

using Copy = Witness::Copy;
using Kind = Ruling::Kind;

// The answers of all other replicas, summed up.
struct Testimony {
  Testimony(const DamageFacts& damage, std::span<const Witness> witnesses) {
    for (const Witness& each : witnesses) {
      const bool is_silent = each.copy == Copy::kSilent || each.copy == Copy::kOffered;
      const bool lacks = each.copy == Copy::kNone || each.copy == Copy::kUnproven;
      all_answered &= !is_silent;
      has_others = true;
      is_complete &= !is_silent || ((each.is_excused || damage.accepts_loss) && damage.has_waited);
      unproven |= each.copy == Copy::kUnproven || each.copy == Copy::kOffered;
      damaged |= each.copy == Copy::kDamaged;
      other_form |= each.copy == Copy::kOtherForm;
      most_shared = std::max(most_shared, each.shares);
      if (!each.is_candidate) continue;
      most_of_candidate = std::max(most_of_candidate, each.shares);
      candidate_has_other_form |= each.copy == Copy::kOtherForm;
      candidate_lacks |= lacks;
      clean_candidate |= each.is_clean && !is_silent;
      proves_absence |= each.is_clean && lacks;
    }
  }

  bool has_others = false;
  bool all_answered = true;
  bool is_complete = true;  // or those who haven't are excused
  bool unproven = false;
  bool damaged = false;
  bool other_form = false;
  Offset most_shared{0};
  Offset most_of_candidate{0};
  bool candidate_has_other_form = false;
  bool candidate_lacks = false;
  bool clean_candidate = false;
  bool proves_absence = false;  // a clean candidate lacks the batch, so nobody acknowledged it
};

// The leader's log is the partition's. So a follower keeps only what the leader has lost, too.
Ruling RuleForFollower(const DamageFacts& damage, const Testimony& leader) {
  if (!leader.all_answered) return {Kind::kWait};
  if (leader.damaged) return {Kind::kLost};
  if (damage.looks_torn) return {Kind::kEndLog, false, /*needs_consent=*/leader.other_form};
  if (damage.must_keep_log || damage.follows_loss) return {Kind::kLost};
  return {Kind::kGiveUpLog, /*sets_aside=*/!leader.other_form && damage.from < damage.committed};
}

// Another replica has the records, in batches that don't fit here. So that replica has to lead,
// once it has copied this leader's newest records. If its log ends within the damage, it never can.
// A clean candidate must then show that those records weren't acknowledged. Or no replica has the
// batch before them, which isn't known as committed, so that the log would end there in any topic.
bool ShouldMakeWay(const DamageFacts& damage, const Testimony& others) {
  const bool has_heard_enough =
      others.is_complete ||
      (damage.has_waited && (others.candidate_has_other_form || others.proves_absence));
  const bool ends_anyway =
      others.all_answered && others.candidate_has_other_form &&
      others.most_of_candidate >= std::max(others.most_shared, damage.committed);
  const bool loses_nothing =
      others.most_shared >= damage.acknowledged ||
      ((others.clean_candidate || ends_anyway) && others.most_shared < damage.to);
  return has_heard_enough && loses_nothing && !damage.must_keep_log;
}

// No follower can copy past a batch that no replica has, so the partition goes on only if the log
// ends there.
bool ShouldEndLog(const DamageFacts& damage, const Testimony& others) {
  if (damage.from < damage.committed) return false;
  // Two replicas had the batch, so it might have been acknowledged, unless a candidate lacks it.
  if (others.damaged) {
    return others.all_answered &&
           (others.unproven ? others.proves_absence : others.candidate_lacks);
  }
  if (others.proves_absence) return others.all_answered || damage.has_waited;
  return damage.looks_torn ? others.is_complete : others.all_answered && others.has_others;
}

}  // namespace

Ruling RuleOn(const DamageFacts& damage, std::span<const Witness> witnesses) {
  const Testimony others(damage, witnesses);
  if (!damage.leads) return RuleForFollower(damage, others);
  if (!damage.follows_loss && others.other_form && ShouldMakeWay(damage, others)) {
    const bool is_explained = damage.looks_torn && others.clean_candidate;
    return {Kind::kGiveUpLog,
            /*sets_aside=*/damage.acknowledged > damage.committed && !is_explained};
  }
  if (!damage.follows_loss && !others.other_form && ShouldEndLog(damage, others)) {
    const bool is_explained = damage.looks_torn || (others.proves_absence && !others.unproven);
    return {Kind::kEndLog, /*sets_aside=*/others.damaged || !is_explained};
  }
  const bool is_certain = damage.accepts_loss ? others.is_complete : others.all_answered;
  return {is_certain ? Kind::kLost : Kind::kWait};
}

}  // namespace catamaran::broker
